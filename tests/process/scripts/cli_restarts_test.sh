#!/usr/bin/env bash
# cluster.sh through failures, rolling restarts and upgrades.
#   cli_restarts_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
# shellcheck source=tests/process/scripts/cli_cluster.sh
source "$1/tests/process/scripts/cli_cluster.sh" "$1" "$2"

expect 0 cluster pause 1
expect 0 cluster resume 1
# An heir that dies at that moment. Whoever has just started may not lead yet.
lead() { until decree leader transfer "$1" >"$work/out" 2>&1; do sleep 0.1; done; }
lead 2
lead 1
expect 0 cluster pause 2
expect 1 decree leader transfer 2 && says "is the leader again\|n2 did not take over in time; .* is the leader"
expect 0 cluster resume 2
# What cannot simply be repeated has a session, so its fate is known or can be asked.
lead 1
for node in 2 3; do expect 0 cluster pause "$node"; done
expect 1 decree incr unsure --timeout 1s --endpoints "127.0.0.1:$port" && says "was not carried out"
for node in 2 3; do expect 0 cluster resume "$node"; done
expect 3 decree get unsure
expect 0 cluster kill 2
expect 1 cluster kill 2 && says "not running"
expect 0 cluster start 2
expect 0 cluster stop 3
expect 0 decree put colour grey
expect 0 cluster up
expect 0 cluster logs 1
expect 0 cluster pid 1 && grep -q "^decreed" "/proc/$(cat "$work/out")/comm"

# A node that ends at once is told with its reason, and does not count as running.
expect 0 cluster stop 2
mv "$work/cluster/n2/log/identity" "$work/identity"
expect 1 cluster start 2 && says "n2/log/identity is missing; restore it" && says "node 2 has exited"
expect 0 cluster stop 2
mv "$work/identity" "$work/cluster/n2/log/identity"
# One that finds no quorum is there, and does not serve.
expect 0 cluster stop 1
expect 0 cluster stop 3
expect 1 cluster start 2 && says "does not serve within ten seconds" && says "no response from n1"
expect 0 cluster up

# Restarted one by one under load, with new options; not one request fails.
cat >"$work/cluster.toml" <<TOML
nodes = 3 # as before
[decreed]
requests-max = 4321
TOML
# The import has 256 puts in flight all the time, and ends at the first that fails.
for ((i = 0; ; i++)); do
  printf 'rolled%d\t%d\n' $((i % 100)) "$i" || break
  [ ! -e "$work/is_rolled" ] || break
done | "$DECREE_BIN/decree" import - >"$work/writes" 2>&1 &
writing=$!
expect 0 decree put shape round
while [ ! -e "$work/is_rolled" ]; do "$DECREE_BIN/decree" get shape || exit 1; done >"$work/reads" 2>&1 &
reading=$!
expect 0 cluster roll --config "$work/cluster.toml" && says "node 1 is back" && says "node 3 is back"
touch "$work/is_rolled"
wait "$writing" || fail "a put failed while the nodes were restarted: $(cat "$work/writes")"
wait "$reading" || fail "a get failed while the nodes were restarted: $(tail -n 1 "$work/reads")"
[ "$(sed 's/[^0-9]//g' "$work/writes")" -gt 1000 ] || fail "too few puts for a load: $(cat "$work/writes")"
expect 0 cluster pid 2
tr '\0' ' ' <"/proc/$(cat "$work/out")/cmdline" | grep -q -- "--config $work/cluster/decreed.toml" ||
  fail "the options of the file are not in force"
printf '\nnode = 3\n' >"$work/cluster.toml"
expect 1 cluster roll --config "$work/cluster.toml" && says "line 2" && says "allowed are nodes and base-port"
printf '[decreed]\nrequests-max = 0\n' >"$work/cluster.toml"
expect 1 cluster roll --config "$work/cluster.toml" && says "requests-max" && says "line 2"
expect 1 cluster up --config "$work/absent" && says "cannot be read"

expect 0 cluster down
expect 1 decree get colour --timeout 0.5
# Two at once: one waits for the other, and no node is forgotten.
cluster up >"$work/up" &
other=$!
expect 0 cluster up
wait "$other"
expect 0 cluster down
! pgrep -f "decreed serve --data $work/cluster" >/dev/null || fail "a node is left running"
printf '[decreed]\nlisten-client = "127.0.0.1:1"\n' >"$work/cluster.toml"
expect 1 cluster up --config "$work/cluster.toml" && says "cannot be the same for all nodes"
mkdir "$work/elsewhere"
expect 1 env DECREE_BIN="$work/elsewhere" "$top/deploy/cluster.sh" status && says "build first"
"$DECREE_BIN/decree-echo" "127.0.0.1:$((port + 101))" &
taken=$!
until (exec 3<>"/dev/tcp/127.0.0.1/$((port + 101))") 2>/dev/null; do sleep 0.05; done
expect 1 cluster up && says "node 2 needs port $((port + 101)), and another process has it"
kill "$taken"
wait "$taken" || true
expect 0 cluster up
expect 0 decree get colour && [ "$(cat "$work/out")" = grey ]

# ---- From one version to the next ----
mkdir "$work/next"
ln -s "$DECREE_BIN/decree" "$work/next/decree"
ln -s "$DECREE_BIN/next_decreed" "$work/next/decreed"
expect 0 cluster stop 2
DECREE_BIN=$work/next expect 0 cluster up
expect 0 decree status && says "^version [0-9.]* (n1, n3) and next (n2)$"
DECREE_BIN=$work/next expect 0 cluster roll
expect 0 decree upgrade finish
expect 0 decree get colour --endpoints "127.0.0.1:$port"
expect 0 cluster down
# Commands that first look for a node retry until their timeout.
waiting=()
for command in "export -" "backup $work/late.backup" "member list" "alarm list"; do
  # shellcheck disable=SC2086  # The command has several words.
  decree $command >/dev/null & waiting+=($!)
done
DECREE_BIN=$work/next expect 0 cluster up
for pid in "${waiting[@]}"; do wait "$pid" || fail "a command has not waited for the nodes to start"; done
expect 0 cluster down
expect 1 "$DECREE_BIN/decreed" backup --data "$work/cluster/n1" "$work/backup" && says "install version next"

expect 0 cluster wipe
[ ! -e "$work/cluster" ] || fail "wipe leaves something behind: $(ls "$work/cluster")"
