#!/usr/bin/env bash
# Machines join a cluster, take each other's place and go, as operators do it.
#   members_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
export DECREE_BIN=$2
work=$(mktemp -d)
source "$top/tests/process/scripts/expect.sh"
cluster() { timeout 300 "$top/deploy/cluster.sh" --data "$work/cluster" "$@"; }
decree() { timeout 300 "$DECREE_BIN/decree" "$@"; }
decreed() { timeout 300 "$DECREE_BIN/decreed" "$@"; }
trap 'cluster wipe >/dev/null 2>&1 || true; rm -rf "$work"' EXIT
reserve_ports
client() { echo "127.0.0.1:$((port + $1 - 1))"; }
peer() { echo "127.0.0.1:$((port + 100 + $1 - 1))"; }

expect 0 cluster up --base-port "$port"
export DECREE_ENDPOINTS=$(client 1),$(client 2),$(client 3),$(client 4),$(client 5)
expect 0 decree put colour blue

# ---- With cluster.sh ----
expect 0 cluster add && says "node 4 has joined"
expect 0 cluster kill 2
expect 0 cluster replace 2 && says "node 5 has joined"
expect 0 decree member list && says "^n5 *yes" && never_says "^n2 "
# A node that has gone is told so when it comes back, and disturbs nobody.
expect 0 cluster stop 4
cp -r "$work/cluster/n4" "$work/gone"
expect 0 decree member remove n4
expect 3 decreed serve --data "$work/gone" && says "n4 was removed from the cluster" && says "decreed join"
expect 0 cluster remove 4
expect 1 cluster remove 5 && says "would tolerate no failure"
expect 0 cluster roll
# Whoever interrupts it leaves all nodes running.
for pause in 0.3 0.4 0.5 0.6 0.7 0.8; do
  setsid "$top/deploy/cluster.sh" --data "$work/cluster" roll >/dev/null 2>&1 & rolling=$!
  sleep "$pause"
  kill -TERM -- "-$rolling" 2>/dev/null || true
  wait "$rolling" || true
  for node in 1 3 5; do expect 0 cluster pid "$node"; done
done

# ---- By hand ----
to_join() {  # NODE OPTION...: sets $command to what a machine does that is to become this node
  command=("$DECREE_BIN/decreed" join --data "$work/n$1" --endpoints "$(client 1),$(client 3)"
    --peer-address "$(peer "$1")" --client-address "$(client "$1")" "${@:2}")
}
join() { to_join "$@"; timeout 300 "${command[@]}"; }
expect 1 join 6 --replace n9 && says "the cluster has never had a member n9"
expect 1 decreed join --data "$work/n6" --endpoints "$(client 1)" --peer-address "$(peer 3)" \
  --client-address "$(client 6)" && says "the same address"
# It may be killed at any moment, and is the same member when it is tried again.
for ((i = 0; i < 20; i++)); do
  to_join 6
  "${command[@]}" >/dev/null 2>&1 &
  sleep "0.0$((RANDOM % 10))"
  kill -KILL $! 2>/dev/null || true
  wait $! || true
done
[ -f "$work/n6/log/identity" ] || expect 0 join 6
expect 0 decree member list && says "^n6 *no " && never_says "^n7 "
expect 1 join 6 && says "formatted already, for node 6" && says "if you replace the node"
# Two machines at once.
join 7 >"$work/seven" 2>&1 & one=$!
join 8 >"$work/eight" 2>&1 & two=$!
wait "$one" && wait "$two" || { cat "$work/seven" "$work/eight"; fail "two cannot join at once"; }
expect 0 decree member list && says "^n7 *no " && says "^n8 *no "
# One machine twice at once is one member.
join 9 >/dev/null 2>&1 & one=$!
join 9 >/dev/null 2>&1 & two=$!
wait "$one" || true
wait "$two" || true
[ -f "$work/n9/log/identity" ] || fail "none of two at once has joined"
expect 0 decree member list && says "^n9 *no " && never_says "^n10 "
for node in 6 7 8 9; do expect 0 decree member remove "$node"; done
# A machine that has lost its disk comes back at its old addresses.
expect 0 cluster kill 3
rm -r "$work/cluster/n3"
expect 1 decreed serve --data "$work/cluster/n3" && says "decreed join --replace"
expect 0 join 3 --replace 3
"$DECREE_BIN/decreed" serve --data "$work/n3" >"$work/log" 2>&1 & node=$!
for ((i = 0; i < 200; i++)); do
  decree member list >"$work/out" 2>&1 && grep -q "^n10 *yes" "$work/out" && break
  sleep 0.1
done
expect 0 decree member list && says "^n10 *yes *$(peer 3) " && never_says "^n3 "
expect 0 decree get colour --endpoints "$(client 3)" && says blue
kill -TERM "$node"
wait "$node"
# cluster.sh goes on with it under its old number.
mv "$work/n3" "$work/cluster/n3"
expect 0 cluster start 3
# A node that has just started may not lead yet.
for ((i = 0; i < 100; i++)); do
  decree leader transfer n10 >"$work/out" 2>&1 && break
  sleep 0.1
done
expect 0 decree status --endpoints "$(client 3)" && says "n10 leads"
expect 0 cluster roll
echo "all as expected"
