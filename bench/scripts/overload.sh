#!/usr/bin/env bash
# Measures goodput during and after overload. Puts arrive at 0.7 times the measured capacity, then at 3 times, then at
# 0.7 times again. Clients make three attempts with a timeout of one second each.
#
#   overload.sh [--systems "decree etcd"] [--surge SECONDS] [--after SECONDS] [--delay MS] [--plot FILE]
#
# By default the surge starts after 10 seconds and lasts 30, and the run continues for 30 more. To make the disk the
# bottleneck instead of the CPU, each sync takes --delay (20) longer and batches are kept small (Decree's --batch-max,
# etcd's --backend-batch-limit).
# ETCD names the etcd binary (default: Debian's package, which is downloaded but not installed).
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
systems="decree etcd" before=10 surge=30 after=30 delay=20 plot=
source "$top/bench/scripts/options.sh"
read_options "systems=systems surge=number after=number delay=number plot=file" "$@"
source "$top/bench/scripts/slowed_clusters.sh"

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
python3 "$top/bench/scripts/overload_report.py" "$nodes/results" "$before" "$surge" ${plot:+"$plot"}
