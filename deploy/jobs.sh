#!/usr/bin/env bash
# Prints how many compilers fit this machine or container: one per core, and one per 2 GiB of available memory.
#
#   jobs.sh [ROOT]     reads proc/ and sys/ below ROOT instead of /
set -euo pipefail

case ${1:-} in -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;; esac
root=${1:-}
readonly job_bytes=$((2 << 30))

jobs=$(nproc)
limit_to() { jobs=$(($1 < jobs ? $1 : jobs)); }

available_kib=$(awk '$1 == "MemAvailable:" { print $2 }' "$root/proc/meminfo")
limit_to $((available_kib * 1024 / job_bytes))

# The limits of this process's cgroup (version 2) and of its ancestors all apply.
group=$(sed -n 's/^0:://p' "$root/proc/self/cgroup")
while true; do
  directory=$root/sys/fs/cgroup$group
  if read -r bytes 2>/dev/null <"$directory/memory.max" && [ "$bytes" != max ]; then
    limit_to $((bytes / job_bytes))
  fi
  if read -r quota period 2>/dev/null <"$directory/cpu.max" && [ "$quota" != max ]; then
    limit_to $(((quota + period - 1) / period))
  fi
  [ -n "$group" ] || break
  group=${group%/*}
done
echo $((jobs < 1 ? 1 : jobs))
