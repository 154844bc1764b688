#!/usr/bin/env bash
# Transactions and ranges, Decree beside etcd: three nodes each, in turn, with every write synced.
#
#   keys.sh [--rounds N] [--duration SECONDS] [--keys N] [--counted N]
#
# In each round (default: 3) both get a fresh cluster with so many keys (100,000), and each load lasts so long (10), 64
# in flight: reads of 100 keys in a row, and transactions of one compare and two puts. Then both get --counted keys
# (1,000,000) of 16 bytes, which one client counts. It prints medians, and Decree's rate by etcd's round by round.
set -euo pipefail

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
rounds=3 duration=10 keys=100000 counted=1000000
source "$top/bench/options.sh"
read_options "rounds=number duration=number keys=number counted=number" "$@"
need_built decree-bench

work=$(mktemp -d)
decree_cluster() { "$top/deploy/cluster.sh" --data "$work/decree" --base-port 17001 "$@"; }
etcd_cluster() { "$top/bench/etcd_cluster.sh" --data "$work/etcd" "$@"; }
trap 'decree_cluster wipe; etcd_cluster wipe; rm -rf "$work"' EXIT

bench() {
  local endpoints=127.0.0.1:17001,127.0.0.1:17002,127.0.0.1:17003
  [ "$system" = decree ] || endpoints=$(etcd_cluster endpoints)
  "$bin/decree-bench" --target "$system" --endpoints "$endpoints" --channels 8 --warm-up 1 --duration "$duration" "$@"
}
measure() {  # LOAD OPTIONS...
  local result
  result=$(bench --json --load "$@") || fail "$system failed under $1"
  echo "$1 $system ${result//$'\n'/}" >>"$work/results"
}

for ((round = 1; round <= rounds; ++round)); do
  for system in decree etcd; do
    echo "round $round of $rounds: $system" >&2
    "${system}_cluster" up >/dev/null
    bench --keys "$keys" --in-flight 256 --preload-only >/dev/null
    for load in range txn; do measure "$load" --keys "$keys" --in-flight 64 --seed "$round"; done
    "${system}_cluster" wipe
  done
done
for system in decree etcd; do
  echo "$counted keys: $system" >&2
  "${system}_cluster" up >/dev/null
  bench --keys "$counted" --value-size 16 --in-flight 1024 --preload-only >/dev/null
  measure count --keys "$counted" --in-flight 1 --timeout 60
  "${system}_cluster" wipe
done

python3 - "$work/results" <<'EOF'
import collections, json, statistics, sys
runs = collections.defaultdict(list)
for line in open(sys.argv[1]):
    load, system, result = line.split(" ", 2)
    runs[load, system].append(json.loads(result))
print("| load | Decree, 1/s | etcd, 1/s | ratios | p50, ms |")
print("| --- | ---: | ---: | --- | ---: |")
for load in ("txn", "range", "count"):
    both = runs[load, "decree"], runs[load, "etcd"]
    rates = ["%.1f" % statistics.median(run["throughput"] for run in one) for one in both]
    ratios = ", ".join("%.2f" % (ours["throughput"] / theirs["throughput"]) for ours, theirs in zip(*both))
    p50 = " : ".join("%.1f" % (statistics.median(run["by_kind"][load]["p50"] for run in one) / 1000) for one in both)
    print("|", " | ".join([load, *rates, ratios, p50]), "|")
EOF
