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
round_trip=10 duration=10 clients="1 64 256 1024" systems="decree etcd" base_port=17001 count=3
source "$top/bench/options.sh"
read_options "round-trip=number duration=number clients=numbers systems=systems base-port=number" "$@"
source "$top/bench/distant_cluster.sh"

nodes=$(mktemp -d)
etcd_cluster() { PEERS_AT=$links_at "$top/bench/etcd_cluster.sh" --data "$nodes/etcd" "$@"; }
trap 'end_processes; etcd_cluster wipe; rm -rf "$nodes"' EXIT

etcd_up() {
  link 23890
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
  "${system}_up"
  for in_flight in $clients; do measure "$system" "$in_flight"; done
  [ "$system" = decree ] || etcd_cluster wipe
  end_processes
done
