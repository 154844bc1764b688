#!/usr/bin/env bash
# Compares the throughput of this build with that of another build, under the workloads of compare.sh.
#
#   regression.sh --old DIR [--rounds N] [--duration SECONDS] [--keys N]
#
# DIR holds the other build's decreed and decree. In each round (default: 10) both builds get a new cluster, and they take
# turns to go first. Each workload runs for --duration (2) over --keys keys (10,000). The table shows new/old with its
# standard error. On a shared machine it takes many rounds to resolve a difference of 5%.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
old= rounds=10 duration=2 keys=10000
source "$top/bench/scripts/options.sh"
source "$top/bench/scripts/loads.sh"
read_options "old=directory rounds=number duration=number keys=number" "$@"
[ -n "$old" ] || wrong_usage "--old is missing"
[ -x "$old/decreed" ] && [ -x "$old/decree" ] || wrong_usage "--old: $old does not have decreed and decree"
need_built decree-bench
[ "$rounds" -ge 2 ] || wrong_usage "--rounds needs 2 or more"

work=$(mktemp -d)
declare -A programs=([old]=$old [new]=$bin)
build=new
cluster() { DECREE_BIN=${programs[$build]} "$top/deploy/cluster.sh" --data "$work/nodes" --base-port 17001 "$@"; }
trap 'cluster wipe; rm -rf "$work"' EXIT

bench() {
  "$bin/decree-bench" --endpoints 127.0.0.1:17001,127.0.0.1:17002,127.0.0.1:17003 --keys "$keys" --value-size 256 \
    --channels 8 --warm-up 1 --duration "$duration" --seed "$round" "$@"
}
measure() {  # NAME OPTIONS...
  local result
  result=$(bench --json "${@:2}") || fail "the $build build failed under $1"
  echo "$1 $build ${result//$'\n'/}" >>"$work/results"
}

order=(old new)
for ((round = 1; round <= rounds; ++round)); do
  echo "round $round of $rounds" >&2
  for build in "${order[@]}"; do
    cluster up >/dev/null
    bench --preload-only >/dev/null
    each_load measure
    cluster wipe
  done
  order=("${order[1]}" "${order[0]}")
done

python3 - "$work/results" <<'END'
import json, math, statistics, sys
rates = {}
for line in open(sys.argv[1]):
    load, build, result = line.split(maxsplit=2)
    rates.setdefault(load, {"old": [], "new": []})[build].append(json.loads(result)["throughput"])
print("| load | old, 1/s | new, 1/s | ratio | standard error |\n| --- | ---: | ---: | ---: | ---: |")
for load, of in rates.items():
    old, new = statistics.geometric_mean(of["old"]), statistics.geometric_mean(of["new"])
    spread = statistics.stdev(math.log(n / o) for o, n in zip(of["old"], of["new"]))
    print(f"| {load} | {old:.0f} | {new:.0f} | {new / old:.2f} | {new / old * spread / math.sqrt(len(of['new'])):.2f} |")
END
