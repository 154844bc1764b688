#!/usr/bin/env bash
# Whether overload ends when its cause ends: puts are due at 0.7 of what a cluster can carry, then at 3 times that, then
# at 0.7 again. Clients wait a second for each attempt, and make three, with next to no pause.
#
#   overload.sh [--systems "decree etcd"] [--surge SECONDS] [--after SECONDS] [--delay MS] [--plot FILE]
#
# By default the surge begins after 10 seconds and lasts for 30, and 30 more follow. The disk is to be what holds, so
# that load and refusals find a processor: each sync takes 20 ms longer, and carries little (Decree's --batch-max, etcd's
# --backend-batch-limit). Each system's capacity is measured first.
set -euo pipefail

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
systems="decree etcd" before=10 surge=30 after=30 delay=20 plot=
source "$top/bench/options.sh"
read_options "systems=systems surge=number after=number delay=number plot=file" "$@"
source "$top/bench/slowed_clusters.sh"

# It fails if a request does, which the table tells.
load() { "$bin/decree-bench" --target "$system" --endpoints "$endpoints" --load put --keys 10000 --json "$@" || [ $? = 1 ]; }
statuses() { if [ "$system" = decree ]; then "$bin/decree" --endpoints "$endpoints" status --json; else echo "[]"; fi; }

# Adds a line: the name, the capacity, the nodes' status before, the result, and their status after.
measure() {  # NAME OPTIONS...
  local capacity status result
  echo "$1" >&2
  DECREED_BATCH_MAX=16KiB WITH="--backend-batch-limit 40" up "$system" $((delay * 1000))
  capacity=$(load --in-flight 256 --duration 5 | python3 -c 'import json, sys; print(round(json.load(sys.stdin)["throughput"]))')
  status=$(statuses || true)
  result=$(load --rate $((capacity * 7 / 10)) --surge $((capacity * 3)) --surge-after "$before" --surge-for "$surge" \
    --duration $((before + surge + after)) --in-flight 100000 --timeout 1s --attempts 3 "${@:2}")
  echo "[\"$1\", $capacity, $status, ${result//$'\n'/}, $(statuses || true)]" >>"$nodes/results"
  "${system}_cluster" wipe
}

for system in $systems; do
  case $system in
    decree) measure "Decree, calls" --unary; measure "Decree, pipelines" ;;
    etcd) measure etcd ;;
  esac
done
python3 "$top/bench/overload_report.py" "$nodes/results" "$before" "$surge" ${plot:+"$plot"}
