#!/usr/bin/env bash
# A node whose wall clock is set, forward or back, goes on serving: new clients too. And it ends when told to.
#   wall_clock_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
bin=$2
work=$(mktemp -d)
pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
reserve_ports
decree() { timeout 300 "$bin/decree" --endpoints "127.0.0.1:$port" --timeout 20s "$@"; }

expect 0 "$bin/decreed" init --data "$work/n1" --cluster test --node 1 --member "1=127.0.0.1:$((port + 1)),127.0.0.1:$port"
echo 0 >"$work/moved"
with_moved_clock() { exec env LD_PRELOAD="$bin/libmoved_wall_clock.so" WALL_CLOCK_MOVED_BY="$work/moved" "$@"; }
with_moved_clock "$bin/decreed" serve --data "$work/n1" 2>"$work/log" &
pids+=($!)
for ((tries = 0; tries < 100; tries++)); do
  decree put colour blue >/dev/null 2>&1 && break
  kill -0 "${pids[0]}" 2>/dev/null || { cat "$work/log"; fail "the node has ended"; }
  sleep 0.1
done

for seconds in 3600 0 -1000000000 1000000000 0; do
  echo "$seconds" >"$work/moved"
  sleep 0.5
  expect 0 decree put -- colour "$seconds"
done
echo -1000000000 >"$work/moved"
sleep 0.5
[ "$(with_moved_clock date +%s)" -lt $(($(date +%s) - 999999999)) ] || fail "the clock has not moved"
kill -TERM "${pids[0]}"
for ((tries = 0; tries < 300; tries++)); do
  kill -0 "${pids[0]}" 2>/dev/null || break
  sleep 0.1
done
code=0
! kill -0 "${pids[0]}" 2>/dev/null || fail "the node has not ended within 30 seconds"
wait "${pids[0]}" || code=$?
[ "$code" -eq 0 ] || fail "the node has ended with $code"
echo "all as expected"
