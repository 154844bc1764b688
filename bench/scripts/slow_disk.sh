#!/usr/bin/env bash
# Measures half gets and half puts in Decree and etcd, first on this machine's disk and then with slower syncs.
#
#   slow_disk.sh [--delay MS] [--in-flight N] [--duration SECONDS]
#
# By default each sync takes 5 ms longer, with 64 requests in flight for 10 seconds. A preloaded library delays Decree's
# syncs, and strace delays etcd's.
# ETCD names the etcd binary (default: Debian's package, which is downloaded but not installed).
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
delay=5 in_flight=64 duration=10
source "$top/bench/scripts/options.sh"
read_options "delay=number in-flight=number duration=number" "$@"
source "$top/bench/scripts/slowed_clusters.sh"

measure() {  # SYSTEM LABEL
  "$bin/decree-bench" --target "$1" --endpoints "$endpoints" --mix put=50,get=50 --in-flight "$in_flight" \
    --keys 10000 --preload --duration "${duration}s" --json | python3 -c '
import json, sys
result = json.load(sys.stdin)
median = {kind: "%.2f" % (latency["p50"] / 1000) for kind, latency in result["by_kind"].items()}
print("|", " | ".join([sys.argv[1], str(round(result["throughput"])), median["get"], median["put"]]), "|")' "$2"
}

echo "| system, sync | operations/s | get, median ms | put, median ms |"
echo "| --- | ---: | ---: | ---: |"
for system in decree etcd; do
  for extra in 0 "$delay"; do
    up "$system" $((extra * 1000))
    measure "$system" "$system, $([ "$extra" = 0 ] && echo "as it is" || echo "$extra ms longer")"
    "${system}_cluster" wipe
  done
done
