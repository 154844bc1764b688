#!/usr/bin/env bash
# The number of build jobs follows the cores, the free memory and the limits of a container.
#   build_jobs_test.sh REPOSITORY
set -euo pipefail

top=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=tests/process/scripts/expect.sh
source "$top/tests/process/scripts/expect.sh"
groups=$work/sys/fs/cgroup
mkdir -p "$work/proc/self" "$groups/outer/inner"
echo 0::/outer/inner >"$work/proc/self/cgroup"
free_gib() { echo "MemAvailable: $(($1 << 20)) kB" >"$work/proc/meminfo"; }
# nproc reports the value of OMP_NUM_THREADS.
jobs_are() { expect 0 env OMP_NUM_THREADS=16 "$top/deploy/jobs.sh" "$work" && says "^$1\$"; }

free_gib 64
jobs_are 16
free_gib 20
jobs_are 10
echo max >"$groups/outer/inner/memory.max"
echo "max 100000" >"$groups/outer/inner/cpu.max"
jobs_are 10
echo $((12 << 30)) >"$groups/outer/memory.max"
jobs_are 6
echo "250000 100000" >"$groups/cpu.max"
jobs_are 3
free_gib 1
jobs_are 1
