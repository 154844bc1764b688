#!/usr/bin/env bash
# Compares the puts of Decree's Python client with those of aetcd on etcd, with 64 asyncio calls in flight.
#
#   python.sh [--rounds N] [--duration SECONDS]
#
# In each round (default: 3), each system gets a new cluster of three nodes, and the client writes to its leader for
# --duration (5). ETCD names the etcd binary. Installs both clients from PyPI into temporary environments.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
rounds=3 duration=5
# shellcheck source=/dev/null
source "$top/bench/scripts/options.sh"
read_options "rounds=number duration=number" "$@"
need_built decreed

work=$(mktemp -d)
decree_cluster() { "$top/deploy/cluster.sh" --data "$work/decree" --base-port 17001 "$@"; }
etcd_cluster() { "$top/bench/scripts/etcd_cluster.sh" --data "$work/etcd" "$@"; }
trap 'decree_cluster wipe >/dev/null; etcd_cluster wipe; rm -rf "$work"' EXIT
install_client() { python3 -m venv "$work/$1-client" && "$work/$1-client/bin/pip" install --quiet "$2"; }
measure() { no_proxy=127.0.0.1 "$work/$1-client/bin/python" "$top/bench/scripts/python_puts.py" "$1" "127.0.0.1:$2" "$duration"; }

install_client decree "$top/rpc/python"
install_client etcd aetcd
printf '%s\n' '| aetcd on etcd, 1/s | Decree, 1/s | Ratio |' '| ---: | ---: | ---: |'
for ((round = 1; round <= rounds; ++round)); do
  decree_cluster up >/dev/null
  "$bin/decree" leader transfer n1 --endpoints 127.0.0.1:17001 >/dev/null
  ours=$(measure decree 17001)
  decree_cluster wipe >/dev/null
  etcd_cluster up
  theirs=$(measure etcd $((23790 + $(etcd_cluster leader))))
  etcd_cluster wipe
  awk -v a="$theirs" -v b="$ours" 'BEGIN { printf "| %d | %d | %.2f |\n", a, b, b / a }'
done
