#!/usr/bin/env bash
# decree-bench while nodes are killed and restarted.
#   bench_faults_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
export DECREE_BIN=$2
work=$(mktemp -d)
cluster() { "$top/deploy/cluster.sh" --data "$work/cluster" "$@"; }
trap 'cluster wipe || true; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
reserve_ports
bench() { timeout 300 "$DECREE_BIN/decree-bench" --keys 200 --warm-up 0.1 --duration 0.3 "$@"; }

expect 0 cluster up --base-port "$port"
endpoints=$(tail -n 1 "$work/out" | sed 's/.*=//')
bench_here() { bench --endpoints "$endpoints" "$@"; }

# ---- A node fewer ----
"$DECREE_BIN/decree" status --json --endpoints "$endpoints" >"$work/status" || true
leader=$(grep -o '"leader":[1-9]' "$work/status" | head -n 1 | cut -d: -f2)
bench_here --load put --in-flight 2 --duration 4 --timeout 0.3 --json >"$work/killed" &
load=$!
sleep 1
cluster kill "$leader"
wait "$load" && fail "puts failed, and it ended with 0"
grep -q '"UNAVAILABLE"\|"DEADLINE_EXCEEDED"' "$work/killed" || { cat "$work/killed" "$work/status"; fail "the death of node $leader, the leader, was not noticed"; }
grep -A4 '"over_time"' "$work/killed" | grep -q done || fail "nothing over time"
cluster start "$leader"

# ---- Nodes that are restarted one by one cost a client that never tries again nothing ----
"$DECREE_BIN/decree" health --endpoints "$endpoints" >/dev/null || sleep 2
for way in "" --unary; do
  bench_here --mix put=50,get=50 --preload --rate 300 --duration 6 --warm-up 0 --json $way >"$work/rolled" 2>"$work/err" &
  load=$!
  sleep 0.5
  expect 0 cluster roll
  wait "$load" || { cat "$work/rolled" "$work/err"; fail "requests failed while the nodes were restarted: $way"; }
done

echo "all as expected"
