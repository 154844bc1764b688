#!/usr/bin/env bash
# decree-bench as people use it: every load on a small cluster, figures that add up, clear refusals.
#   bench_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS [long]
set -euo pipefail

top=$1
export DECREE_BIN=$2
work=$(mktemp -d)
cluster() { "$top/deploy/cluster.sh" --data "$work/cluster" "$@"; }
trap 'cluster wipe || true; [ -z "${echo_pid:-}" ] || kill "$echo_pid"; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
reserve_ports
bench() { timeout 300 "$DECREE_BIN/decree-bench" --keys 200 --warm-up 0 --duration 0.6 "$@"; }

loads=(mixed txn) unary_loads=(put)
if [ -n "${3:-}" ]; then
  loads=(put get stale-get swap modify insert add range txn count mixed ycsb-{a..f})
  unary_loads=(put get stale-get swap add range txn)
fi

expect 0 cluster up --base-port "$port"
endpoints=$(tail -n 1 "$work/out" | sed 's/.*=//')
bench_here() { bench --endpoints "$endpoints" "$@"; }

# ---- Every load; no error, and no read of a key that is not there ----
expect 0 bench_here --preload-only
for load in "${loads[@]}"; do
  expect 0 bench_here --load "$load" --in-flight 8
  says "operations/s" && says "decreed 127.0.0.1:$port" && never_says "errors:"
  [ "$load" = ycsb-d ] || never_says "a key that is not there"
done
for load in "${unary_loads[@]}"; do
  expect 0 bench_here --load "$load" --in-flight 8 --unary
  says "operations/s" && never_says "errors:"
done
expect 2 bench_here --read-at elsewhere && says "one of --endpoints"
for mode in quorum at-least bounded=1m; do
  expect 0 bench_here --mix put=1,get=3,range=1 --read "$mode" --read-at any
done
expect 0 bench_here --mix put=1,get=3 --read stale --preload
says "stale-get"

DECREE_ENDPOINTS=$endpoints expect 0 bench --load get
expect 0 bench --version

# ---- Figures that add up ----
expect 0 bench_here --load put --in-flight 4 --rate 200 --json --plot "$work/plot.svg"
says '"target": "decree"' && says '"rate": 200' && says '"errors": {}'
grep -q '<polyline' "$work/plot.svg" || fail "the plot has no line"
revision() {  # of the node that is furthest
  { "$DECREE_BIN/decree" status --json --endpoints "$endpoints" || true; } | grep -o '"revision":[0-9]*' | cut -d: -f2 |
    sort -n | tail -n 1
}
before=$(revision)
expect 0 bench_here --load put --duration 1 --in-flight 4 --json
done_count=$(grep -m1 -o '"operations": [0-9]*' "$work/out" | tr -dc 0-9)
written=$(($(revision) - before))
# What was in flight at the end was answered later.
[ "$written" -ge "$done_count" ] && [ "$written" -le $((done_count + 4)) ] ||
  fail "$done_count puts were counted, and the revision rose by $written"

# ---- The echo server ----
"$DECREE_BIN/decree-echo" "127.0.0.1:$((port + 50))" &
echo_pid=$!
expect 0 bench --target echo --endpoints "127.0.0.1:$((port + 50))" --load get
says "get on echo" && says "decree-echo 127.0.0.1"
kill "$echo_pid" && wait "$echo_pid" || fail "decree-echo does not end in order"
echo_pid=

# ---- What makes no sense ----
expect 2 bench_here --load everything && says "no load" && says "ycsb-f"
expect 2 bench_here --mix put && says "KIND=SHARE"
expect 2 bench_here --mix put=1 --load get && says "excludes"
expect 1 bench_here --plot "$work/absent/plot.svg" && says "cannot write" && never_says "operations"
expect 2 bench_here --in-flight 0 && says "in-flight is 0"
expect 2 bench_here --key-size 5 && says "16"
expect 2 bench_here --target redis && says "decree, etcd or echo"
expect 2 bench --endpoints nowhere && says '"nowhere" has no port'
expect 1 bench --endpoints "127.0.0.1:$((port + 60))" && says "no connection to 127.0.0.1:$((port + 60))"
expect 2 "$top/bench/regression.sh" && says "old is missing"
expect 2 "$top/bench/regression.sh" --old "$work" && says "does not have decreed"
for script in backup compaction disk_use hand_over keys snapshot; do
  DECREE_BIN=$work expect 1 "$top/bench/$script.sh" && says "decree-bench is missing; build it"
done
echo "all as expected"
