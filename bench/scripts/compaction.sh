#!/usr/bin/env bash
# Measures how compaction affects the p99 latency of puts.
#
#   compaction.sh [--rounds N]
#
# In each round (default: 5), 64 clients write to three local nodes at full speed: for ten seconds to build up history,
# then for five seconds before `decree compact` and five seconds after it.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
rounds=5
source "$top/bench/scripts/options.sh"
read_options "rounds=number" "$@"
need_built decree-bench

data=$(mktemp -d)
cluster() { "$top/deploy/cluster.sh" --data "$data/cluster" "$@"; }
trap 'cluster wipe; rm -rf "$data"' EXIT
printf '[decreed]\ncompaction = "off"\n' >"$data/cluster.toml"
port=$((20000 + RANDOM % 10000))

p99() {  # SECONDS
  "$bin/decree-bench" --load put --keys 10000 --in-flight 64 --warm-up 0 --duration "$1s" --json |
    python3 -c 'import json, sys; print(json.load(sys.stdin)["latency_us"]["p99"] / 1000)'
}

echo "| p99 before, ms | p99 while compacting, ms | ratio |"
echo "| ---: | ---: | ---: |"
for ((round = 0; round < rounds; ++round)); do
  up=$(cluster up --base-port "$port" --config "$data/cluster.toml")
  eval "${up##*$'\n'}"
  p99 10 >/dev/null
  before=$(p99 5)
  "$bin/decree" compact >/dev/null
  meanwhile=$(p99 5)
  awk -v a="$before" -v b="$meanwhile" 'BEGIN { printf "| %.1f | %.1f | %.2f |\n", a, b, b / a }'
  cluster wipe
done
