#!/usr/bin/env bash
# Measures the time to take, verify and restore a backup, and the extra memory of the node that serves it.
#
#   backup.sh [--keys N] [--value-size SIZE]
#
# The script starts three local nodes and loads them with 1,000,000 keys of 256 bytes by default.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
keys=1000000 value_size=256B
source "$top/bench/scripts/options.sh"
read_options "keys=number value-size=size" "$@"
need_built decree-bench

data=$(mktemp -d)
port=$((20000 + RANDOM % 20000))
cluster() { "$top/deploy/cluster.sh" --data "$data/cluster" "$@"; }
restored() { "$top/deploy/cluster.sh" --data "$data/restored" "$@"; }
trap 'cluster wipe; restored wipe; rm -rf "$data"' EXIT
cluster up --base-port "$port" >/dev/null
export DECREE_ENDPOINTS=127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))
"$bin/decree-bench" --keys "$keys" --value-size "$value_size" --preload-only >/dev/null

# peak NODE: the most memory in KiB that it has had in use since `forget_peaks`.
peak() { awk '/^VmHWM/ { print $2 }' "/proc/$(cluster pid "$1")/status"; }
forget_peaks() { for n in 1 2 3; do echo 5 >"/proc/$(cluster pid "$n")/clear_refs"; done; }
seconds() { awk "BEGIN { printf \"%.1f\", $(date +%s.%N) - $1 }"; }

forget_peaks
before=($(peak 1) $(peak 2) $(peak 3))
began=$(date +%s.%N)
"$bin/decree" backup "$data/backup" 2>/dev/null
echo "written in $(seconds "$began") s: $(stat -c %s "$data/backup" | numfmt --to=iec)"
more=0
for n in 1 2 3; do
  grown=$(($(peak "$n") - before[n - 1]))
  [ "$grown" -le "$more" ] || more=$grown
done
echo "the node that was read took up to $((more / 1024)) MiB of memory more"
began=$(date +%s.%N)
"$bin/decree" backup --verify "$data/backup" >/dev/null 2>&1
echo "verified in $(seconds "$began") s"
began=$(date +%s.%N)
restored up --base-port "$((port + 10))" --backup "$data/backup" >/dev/null
echo "restored to three nodes, which serve, in $(seconds "$began") s"
