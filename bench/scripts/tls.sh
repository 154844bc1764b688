#!/usr/bin/env bash
# Compares the throughput with mutual TLS on all connections to that with clear text.
#
#   tls.sh [--rounds N] [--duration SECONDS]
#
# In each round (default: 3) both modes get a new cluster, and they take turns to go first. Each workload of compare.sh
# runs for --duration (2).
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
rounds=3
duration=2
# shellcheck source=bench/scripts/options.sh
source "$top/bench/scripts/options.sh"
# shellcheck source=bench/scripts/loads.sh
source "$top/bench/scripts/loads.sh"
read_options "rounds=number duration=number" "$@"
need_built decree-bench

work=$(mktemp -d)
cluster() { "$top/deploy/cluster.sh" --data "$work/nodes" --base-port 17001 "$@"; }
trap 'cluster wipe; rm -rf "$work"' EXIT

bench() { "$bin/decree-bench" --keys 10000 --value-size 256 --warm-up 1s --duration "${duration}s" "$@"; }
measure() {  # NAME OPTION...
  echo "$1 $mode $(bench --json "${@:2}" | python3 -c 'import json, sys; print(json.load(sys.stdin)["throughput"])')"
}

order=(clear tls)
for ((round = 1; round <= rounds; ++round)); do
  echo "round $round of $rounds" >&2
  for mode in "${order[@]}"; do
    flags=()
    [ "$mode" = clear ] || flags=(--tls)
    unset DECREE_CACERT DECREE_CERT DECREE_KEY
    eval "$(cluster up "${flags[@]}" | grep '^  export ')"
    bench --preload-only >/dev/null
    each_load measure >>"$work/results"
    cluster wipe
  done
  order=("${order[1]}" "${order[0]}")
done

echo "| load | clear text, 1/s | mutual TLS, 1/s | ratio |"
echo "| --- | ---: | ---: | ---: |"
awk -v rounds="$rounds" '
  !($1 in seen) { seen[$1]; names[++count] = $1 }
  { logs[$1, $2] += log($3) / rounds }
  END {
    for (i = 1; i <= count; i++) {
      clear = exp(logs[names[i], "clear"]); tls = exp(logs[names[i], "tls"])
      printf "| %s | %.0f | %.0f | %.2f |\n", names[i], clear, tls, tls / clear
    }
  }' "$work/results"
