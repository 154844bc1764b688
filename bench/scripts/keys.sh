#!/usr/bin/env bash
# Compares transactions, ranges and counts between Decree and etcd: three nodes each, with every write synced.
#
#   keys.sh [--rounds N] [--duration SECONDS] [--keys N] [--counted N]
#
# In each round (default: 3) each system gets a new cluster with --keys keys (100,000) and runs two workloads for
# --duration (10) with 64 requests in flight: ranges of 100 keys, and transactions of one compare and two puts. Then one
# client counts --counted keys (1,000,000) of 16 bytes. The table shows medians, and the ratio of each round.
# ETCD names the etcd binary (default: Debian's package, which is downloaded but not installed).
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
rounds=3 duration=10 keys=100000 counted=1000000
source "$top/bench/scripts/options.sh"
read_options "rounds=number duration=number keys=number counted=number" "$@"
need_built decree-bench

work=$(mktemp -d)
decree_cluster() { "$top/deploy/cluster.sh" --data "$work/decree" --base-port 17001 "$@"; }
etcd_cluster() { "$top/bench/scripts/etcd_cluster.sh" --data "$work/etcd" "$@"; }
trap 'decree_cluster wipe; etcd_cluster wipe; rm -rf "$work"' EXIT

bench() {
  local endpoints=127.0.0.1:17001,127.0.0.1:17002,127.0.0.1:17003
  [ "$system" = decree ] || endpoints=$(etcd_cluster endpoints)
  "$bin/decree-bench" --target "$system" --endpoints "$endpoints" --channels 8 --warm-up 1 --duration "$duration" "$@"
}
measure() {  # LOAD OPTIONS...
  local result way ways=(etcd)
  [ "$system" = etcd ] || ways=(unary pipelines)
  for way in "${ways[@]}"; do
    result=$(bench --json --load "$@" $([ "$way" != unary ] || echo --unary)) || fail "$system failed under $1"
    echo "$1 $way ${result//$'\n'/}" >>"$work/results"
  done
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
print("| workload | etcd, 1/s | Decree unary, 1/s | ratios | Decree pipelines, 1/s | ratios |")
print("| --- | ---: | ---: | --- | ---: | --- |")
for load in ("txn", "range", "count"):
    rates = {way: [run["throughput"] for run in runs[load, way]] for way in ("etcd", "unary", "pipelines")}
    cells = [load, "%.1f" % statistics.median(rates["etcd"])]
    for way in ("unary", "pipelines"):
        ratios = ", ".join("%.2f" % (ours / theirs) for ours, theirs in zip(rates[way], rates["etcd"]))
        cells += ["%.1f" % statistics.median(rates[way]), ratios]
    print("|", " | ".join(cells), "|")
EOF
