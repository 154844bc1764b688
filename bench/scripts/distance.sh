#!/usr/bin/env bash
# Measures puts in Decree and etcd with a simulated round trip between the nodes. Clients have no added latency.
#
#   distance.sh [--round-trip MS] [--duration SECONDS] [--clients "N..."] [--systems "decree etcd"] [--base-port P]
#
# By default the round trip is 10 ms, and 1, 64, 256 and 1024 clients run for 10 seconds each, on nine ports from 17001.
# ETCD names the etcd binary (default: Debian's package, which is downloaded but not installed).
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
round_trip=10 duration=10 clients="1 64 256 1024" systems="decree etcd" base_port=17001 count=3
source "$top/bench/scripts/options.sh"
read_options "round-trip=number duration=number clients=numbers systems=systems base-port=number" "$@"
source "$top/bench/scripts/distant_cluster.sh"

nodes=$(mktemp -d)
etcd_cluster() { PEERS_AT=$links_at "$top/bench/scripts/etcd_cluster.sh" --data "$nodes/etcd" "$@"; }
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
