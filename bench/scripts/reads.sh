#!/usr/bin/env bash
# Measures every read mode at each of five nodes, with and without a simulated round trip between the nodes.
#
#   reads.sh [--round-trips "MS..."] [--duration SECONDS] [--in-flight N] [--pairs N] [--plot FILE] [--base-port P]
#
# By default the round trips are 0 and 10 ms, and each mode runs for 3 seconds per node with 64 gets in flight, on fifteen
# ports from 17001. A second client writes 100 keys per second meanwhile. Stale and bounded reads differ by less than
# the noise, so they also alternate in --pairs (8) short runs.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
round_trips="0 10" duration=3 in_flight=64 pairs=8 plot= base_port=17001 count=5
source "$top/bench/scripts/options.sh"
read_options "round-trips=numbers duration=number in-flight=number pairs=number plot=file base-port=number" "$@"
source "$top/bench/scripts/distant_cluster.sh"

nodes=$(mktemp -d)
trap 'end_processes; rm -rf "$nodes"' EXIT
touch "$nodes/pairs"
load=("$bin/decree-bench" --keys 10000)

status_of() { "$bin/decree" --endpoints "$1" status --json || true; }

# Adds a line: the distance, the mode, the node's status before, the result, and its status after.
measure() {  # MODE ENDPOINT
  local before result
  before=$(status_of "$2")
  # It fails if a read does, which the table tells.
  result=$("${load[@]}" --endpoints "$2" --load get --read "$1" --read-at "$2" --in-flight "$in_flight" \
    --warm-up 300ms --duration "$duration" --json) || [ -n "$result" ] || fail "$1 reads at $2 have failed"
  echo "[$round_trip, \"$1\", \"$2\", $before, ${result//$'\n'/}, $(status_of "$2")]" >>"$nodes/results"
}

# Adds a line for each pair: the distance, and the results of stale and of bounded reads.
measure_pairs() {  # ENDPOINT
  local order=(stale bounded=200ms) mode pair
  local -A of
  for ((pair = 0; pair < pairs; ++pair)); do
    for mode in "${order[@]}"; do
      of[${mode%=*}]=$("${load[@]}" --endpoints "$1" --load get --read "$mode" --read-at "$1" \
        --in-flight "$in_flight" --warm-up 50ms --duration 300ms --json | tr -d '\n') ||
        [ -n "${of[${mode%=*}]}" ] || fail "$mode reads at $1 have failed"
    done
    echo "[$round_trip, ${of[stale]}, ${of[bounded]}]" >>"$nodes/pairs"
    order=("${order[1]}" "${order[0]}")
  done
}

for round_trip in $round_trips; do
  decree_up
  "${load[@]}" --endpoints "$endpoints" --in-flight 256 --preload-only >/dev/null
  "${load[@]}" --endpoints "$endpoints" --load put --rate 100 --duration 1h >/dev/null 2>&1 &
  pids+=($!)
  for endpoint in ${endpoints//,/ }; do
    echo "$round_trip ms: $endpoint" >&2
    for mode in linearizable quorum at-least bounded=200ms stale; do measure "$mode" "$endpoint"; done
    measure_pairs "$endpoint"
  done
  end_processes
done
python3 "$top/bench/scripts/reads_report.py" "$nodes/results" "$nodes/pairs" ${plot:+"$plot"}
