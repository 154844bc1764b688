#!/usr/bin/env bash
# Measures goodput during and after overload. Requests arrive at 0.7 times the measured capacity, then at 3 times, then
# at 0.7 times again. Clients make three attempts with a timeout of one second each.
#
#   overload.sh [--limit disk|cpu] [--load put|get] [--systems "decree etcd"] [--surge SECONDS] [--after SECONDS]
#               [--delay MS] [--in-flight N] [--busy N] [--plot FILE]
#
# By default the surge starts after 10 seconds and lasts 30, and the run continues for 30 more. Both systems get puts.
# --plot also draws goodput and latency over time in an SVG file.
#
# --limit disk, the default, makes the disk the bottleneck: each sync takes --delay (20) longer and batches are kept
# small (Decree's --batch-max, etcd's --backend-batch-limit). Clients send every request that is due.
#
# --limit cpu pins the three nodes to one core, and the load generator to the others. --busy N (0) adds processes that
# compete for the nodes' core. Clients have at most --in-flight (4096) requests open, and drop the others.
#
# ETCD names the etcd binary (default: Debian's package, which is downloaded but not installed). DECREE_BIN names the
# directory of Decree's programs (default: build/bin). Nodes listen from ports 17001 and 23791 on.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
systems="decree etcd" before=10 surge=30 after=30 delay=20 plot='' limit=disk load=put in_flight=4096 busy=0
source "$top/bench/scripts/options.sh"
read_options "systems=systems surge=number after=number delay=number plot=file limit=limit load=load in-flight=number busy=number" "$@"
source "$top/bench/scripts/slowed_clusters.sh"
[[ $systems != *etcd* ]] || etcd_cluster fetch
[ -z "$plot" ] || : >>"$plot" || fail "--plot: cannot write $plot"

node_core=() client_cores=() clients=(--in-flight 100000) spinners=() probe=5
if [ "$limit" = cpu ]; then
  read -r first others < <(python3 -c 'import os; a, *b = map(str, sorted(os.sched_getaffinity(0))); print(a, ",".join(b))')
  [ -n "$others" ] || fail "--limit cpu needs two cores"
  node_core=(taskset -c "$first") client_cores=(taskset -c "$others") clients=(--in-flight "$in_flight" --drop-excess)
  # Long enough to include a merge of LevelDB's tables, or the capacity would be one that the nodes cannot sustain.
  probe=20
fi

# It fails if a request does, which the table tells.
load() {
  "${client_cores[@]}" "$bin/decree-bench" --target "$target" --endpoints "$endpoints" --load "$load" --keys 10000 --json "$@" ||
    [ $? = 1 ]
}
statuses() { if [ "$system" = decree ]; then "$bin/decree" --endpoints "$endpoints" status --json; else echo "[]"; fi; }

# Adds a line: the name, the capacity, the nodes' status before, the result, and their status after.
measure() {  # NAME OPTIONS...
  local capacity status result
  echo "$1" >&2
  if [ "$limit" = disk ]; then
    DECREED_BATCH_MAX=16KiB WITH="--backend-batch-limit 40" up "$system" $((delay * 1000))
  else
    up "$system" 0
  fi
  [ "$load" = put ] || load --preload-only --in-flight 256
  for ((i = 0; i < busy; i++)); do
    # They end by themselves if this script is interrupted.
    "${node_core[@]}" timeout $((probe + before + surge + after + 30)) sha256sum /dev/zero &
    spinners+=($!)
  done
  capacity=$(load --in-flight 256 --duration "$probe" "${@:2}" | python3 -c 'import json, sys; print(round(json.load(sys.stdin)["throughput"]))')
  status=$(statuses || true)
  result=$(load --rate $((capacity * 7 / 10)) --surge $((capacity * 3)) --surge-after "$before" --surge-for "$surge" \
    --duration $((before + surge + after)) "${clients[@]}" --timeout 1s --attempts 3 "${@:2}")
  echo "[\"$1\", $capacity, $status, ${result//$'\n'/}, $(statuses || true)]" >>"$nodes/results"
  [ "$busy" = 0 ] || kill "${spinners[@]}"
  spinners=()
  "${system}_cluster" wipe
}

for system in $systems; do
  target=$system
  case $system in
    decree)
      measure "Decree, calls" --unary
      measure "Decree, pipelines"
      target=etcd measure "Decree, etcd's API"
      ;;
    etcd) measure etcd ;;
  esac
done
python3 "$top/bench/scripts/overload_report.py" "$nodes/results" "$before" "$surge" ${plot:+"$plot"}
