#!/usr/bin/env bash
# Measures disk use under repeated overwrites, the restart time afterwards, and the space left after deleting all keys.
#
#   disk_use.sh [--minutes N] [--keys N] [--value-size SIZE]
#
# By default the script overwrites 100,000 keys of 1 KiB on three local nodes at full speed for 4 minutes. It then
# restarts each node twice, after SIGTERM and after SIGKILL.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
minutes=4 keys=100000 value_size=1KiB
source "$top/bench/scripts/options.sh"
read_options "minutes=number keys=number value-size=size" "$@"
need_built decree-bench

data=$(mktemp -d)
cluster() { "$top/deploy/cluster.sh" --data "$data" "$@"; }
trap 'cluster wipe; rm -rf "$data"' EXIT
up=$(cluster up --base-port $((20000 + RANDOM % 20000)))
eval "${up##*$'\n'}"

# LevelDB removes files meanwhile.
size() { { du -sm "$@" 2>/dev/null || true; } | cut -f1 | tr '\n' ' '; }
sizes() { echo "the logs take $(size "$data"/n?/log)MiB, the stores $(size "$data"/n?/store*)MiB"; }

written=0
for ((part = 1; part <= 3 * minutes; ++part)); do
  result=$("$bin/decree-bench" --load put --keys "$keys" --value-size "$value_size" --in-flight 64 --warm-up 0 \
    --duration 20s --seed "$part" --json) || fail "a put has failed"
  read -r bytes rate p99 < <(python3 -c 'import json, sys; r = json.load(sys.stdin); print(
    r["operations"] * r["value_bytes"] >> 20, round(r["throughput"]), round(r["latency_us"]["p99"] / 1000))' <<<"$result")
  written=$((written + bytes))
  echo "$written MiB written, $rate puts a second, 99 % of them within $p99 ms; $(sizes)"
done

# Milliseconds from the start of the process until it serves.
start() {
  local began lines
  lines=$(wc -l <"$data/n$1.log")
  began=$(date +%s%N)
  cluster start "$1" &
  until tail -n +$((lines + 1)) "$data/n$1.log" | grep -q " serves: "; do
    [ $(($(date +%s%N) - began)) -lt 60000000000 ] || fail "node $1 does not serve within a minute"
    sleep 0.01
  done
  echo $((($(date +%s%N) - began) / 1000000))
  wait
}
for node in 1 2 3; do
  cluster stop "$node"
  line="n$node serves $(start "$node") ms after it was started"
  cluster kill "$node"
  echo "$line, and $(start "$node") ms after it was killed"
done

"$bin/decree" del --range '\x00' '' --yes
"$bin/decree" compact
sleep 30
echo "30 s after all keys were deleted: $(sizes)"
