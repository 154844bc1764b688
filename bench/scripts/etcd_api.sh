#!/usr/bin/env bash
# Compares Decree and etcd 3.7 through etcd's API: keys, watches, leases and locks, on three nodes each.
#
#   etcd_api.sh [--rounds N] [--duration SECONDS]
#
# In each round (default: 3) each system gets a new cluster. Each key workload runs for --duration (5) on 10,000 keys,
# and also through Decree's native unary calls. The table shows medians. Builds etcd, which needs Go or micromamba.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
tools=${BUILD_DIR:-$top/build}-etcd
rounds=3 duration=5
# shellcheck source=/dev/null
source "$top/bench/scripts/options.sh"
read_options "rounds=number duration=number" "$@"
need_built decree-bench
"$top/tests/etcd/tools.sh" "$tools"
export ETCD=${ETCD:-$tools/etcd}

work=$(mktemp -d)
decree_cluster() { "$top/deploy/cluster.sh" --data "$work/decree" --base-port 17001 "$@"; }
etcd_cluster() { "$top/bench/scripts/etcd_cluster.sh" --data "$work/etcd" "$@"; }
trap 'decree_cluster wipe >/dev/null; etcd_cluster wipe; rm -rf "$work"' EXIT

bench() { "$bin/decree-bench" --endpoints "$address" --keys 10000 --channels 8 --warm-up 1 --duration "$duration" "$@"; }
field() { grep -o "\"$1\": *[0-9.]*" | sed -n '1s/.*: *//p'; }
measure() {  # COLUMN OPTION...
  local rate
  rate=$(bench --json --load "$load" --in-flight "$in_flight" "${@:2}" | field throughput)
  printf '%s\t%s\t%s\n' "$1" "$load, $in_flight in flight, 1/s" "$rate"
}

for ((round = 1; round <= rounds; ++round)); do
  for system in decree etcd; do
    echo "round $round of $rounds: $system" >&2
    "${system}_cluster" up >/dev/null
    if [ "$system" = etcd ]; then
      leader=$(etcd_cluster leader)
      address=127.0.0.1:$((23790 + leader))
    else
      leader=$("$bin/decree" status --json --endpoints 127.0.0.1:17001 | field leader)
      address=127.0.0.1:$((17000 + leader))
    fi
    bench --target etcd --in-flight 256 --preload-only >/dev/null
    for load in get range put txn; do
      for in_flight in 64 256; do
        measure "$system" --target etcd
        [ "$system" = etcd ] || measure native --unary
      done
    done
    timeout 600 "$tools/coordination" "$address" "$("${system}_cluster" pid "$leader")" | sed "s/^/$system\t/"
    "${system}_cluster" wipe >/dev/null
  done
done >"$work/results"

python3 - "$work/results" <<'PYTHON'
import collections, statistics, sys
rows = collections.defaultdict(lambda: {"etcd": [], "decree": [], "native": []})
for line in open(sys.argv[1]):
    column, name, value = line.split("\t")
    rows[name][column].append(float(value))
print("| Workload | etcd | Decree, etcd's API | Decree, native unary |\n| --- | ---: | ---: | ---: |")
for name, row in rows.items():
    print("|", " | ".join([name, *(f"{statistics.median(runs):,.0f}" if runs else "" for runs in row.values())]), "|")
PYTHON
