#!/usr/bin/env bash
# What distance costs: puts by one client and by many, Decree beside etcd, three nodes each, with this round trip
# between any two nodes. The clients are near.
#
#   distance.sh [--round-trip MS] [--duration SECONDS] [--clients "N..."] [--systems "decree etcd"] [--base-port P]
#
# By default 10 ms, 10 seconds each for 1, 64, 256 and 1024 clients, and nine ports from 17001 on.
set -euo pipefail

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
round_trip=10 duration=10 clients="1 64 256 1024" systems="decree etcd" base_port=17001
source "$top/bench/options.sh"
read_options "round-trip=number duration=number clients=numbers systems=systems base-port=number" "$@"
[ -e "$bin/distant_link" ] || fail "$bin/distant_link is missing; ./tests/run.sh builds it"

# Node N serves clients at port clients_at+N. The others reach it at links_at+N, which leads to peers_at+N.
clients_at=$((base_port - 1)) links_at=$((base_port + 2)) peers_at=$((base_port + 5))
nodes=$(mktemp -d)
pids=()
etcd_cluster() { PEERS_AT=$links_at "$top/bench/etcd_cluster.sh" --data "$nodes/etcd" "$@"; }
end_processes() {
  [ ${#pids[@]} -eq 0 ] || kill "${pids[@]}" 2>/dev/null || true
  wait
  pids=()
}
trap 'end_processes; etcd_cluster wipe; rm -rf "$nodes"' EXIT

link() {  # PEERS_AT
  local n ways=()
  for n in 1 2 3; do ways+=("$((links_at + n)):$(($1 + n))"); done
  "$bin/distant_link" $((round_trip * 500)) "${ways[@]}" &
  pids+=($!)
}

decree_up() {
  local n members=()
  for n in 1 2 3; do members+=(--member "$n=127.0.0.1:$((links_at + n)),127.0.0.1:$((clients_at + n))"); done
  for n in 1 2 3; do
    "$bin/decreed" init --data "$nodes/n$n" --cluster distance --node "$n" "${members[@]}" >/dev/null
    "$bin/decreed" serve --data "$nodes/n$n" --listen-peer "127.0.0.1:$((peers_at + n))" >"$nodes/n$n.log" 2>&1 &
    pids+=($!)
  done
  endpoints=127.0.0.1:$((clients_at + 1)),127.0.0.1:$((clients_at + 2)),127.0.0.1:$((clients_at + 3))
  for ((n = 0; n < 100; n++)); do
    "$bin/decree" --endpoints "$endpoints" put ready yes >/dev/null 2>&1 && return
    sleep 0.1
  done
  fail "no leader after ten seconds: $(tail -n 1 "$nodes/n1.log")"
}
etcd_up() {
  etcd_cluster up
  endpoints=$(etcd_cluster endpoints)
}

measure() {  # SYSTEM CLIENTS
  "$bin/decree-bench" --target "$1" --endpoints "$endpoints" --load put --in-flight "$2" --keys 10000 \
    --duration "${duration}s" --json | python3 -c '
import json, sys
result = json.load(sys.stdin)
print("|", " | ".join([*sys.argv[1:], str(round(result["throughput"])), *("%.1f" % (result["by_kind"]["put"][point] / 1000)
      for point in ("p50", "p99"))]), "|")' "$1" "$2"
}

echo "| system | clients | puts/s | median ms | p99 ms |"
echo "| --- | ---: | ---: | ---: | ---: |"
for system in $systems; do
  case $system in
    decree) link "$peers_at" ;;
    etcd) link 23890 ;;
  esac
  "${system}_up"
  for count in $clients; do measure "$system" "$count"; done
  [ "$system" = decree ] || etcd_cluster wipe
  end_processes
done
