#!/usr/bin/env bash
# Members, the leader, status and health.
#   cli_admin_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
# shellcheck source=tests/process/scripts/cli_cluster.sh
source "$1/tests/process/scripts/cli_cluster.sh" "$1" "$2"

# ---- Alarms (what raises them is tested elsewhere) ----
expect 0 decree alarm list && says "no alarms"
expect 0 decree alarm list --json && [ "$(cat "$work/out")" = "[]" ]
expect 0 decree alarm clear && says "no alarms"
expect 2 decree alarm

expect 2 decree list --prefix a --prefix b && says "more than once"
expect 2 decree count --range a b --range c d && says "more than once"
expect 0 decree count a --timeout 500 && says "has no unit and is read as 8m20s"

# ---- Upgrades ----
expect 0 decree upgrade finish --dry-run && says "No upgrade is pending"
expect 0 decree upgrade finish && says "at feature level 9"
expect 0 decree upgrade finish --json && says '"feature_level":9'
expect 2 decree upgrade

# ---- Leader and outcome ----
expect 0 decree leader transfer && says " leads"
expect 0 decree leader transfer --json && says '^{.*}$'
# Any node will do.
for node in 0 1 2; do
  expect 0 decree leader transfer "n$((node + 1))" --endpoints "127.0.0.1:$((port + (node + 1) % 3))"
done
expect 0 decree status --endpoints "127.0.0.1:$port" && says "n3 is the leader, but is not in --endpoints"
expect 1 decree leader transfer 9 && says "n9 is not a voting member"
expect 1 decree outcome 1 1 && says "the session has expired or was closed"

expect 2 decree outcome 0 0 && says "it must be 1 or more"

# ---- Members ----
expect 0 decree member list && says "^n2 *yes *127.0.0.1:$((port + 101)) *127.0.0.1:$((port + 1))$"
expect 0 decree member list --json && says '"node":3,"peer_address":"[^"]*","voter":true'
expect 0 decree member add && says "decreed join --data .* --endpoints $DECREE_ENDPOINTS " && says "will be n4"
expect 1 decree member remove n2 && says "would tolerate no failure"
expect 0 decree member remove n2 --accept-risk --dry-run && says "Nothing was changed" && never_says "^n2 "
expect 1 decree member promote n7 && says "the cluster has never had a member n7"
expect 1 decree member replace n1 --by n2 && says "n2 is already a voting member"
expect 1 decree member update-address n1 --client-address "127.0.0.1:$((port + 1))" && says "the same address"
expect 2 decree member update-address n1 && says "give --peer-address, --client-address or both"
expect 2 decree member update-address n1 --client-address nowhere && says '"nowhere" has no port'
expect 2 decree member && says "A subcommand is required"
expect 0 decree member list && says "^n2 "

# ---- cluster.sh ----
expect 0 cluster status && says leader
expect 3 decree status --endpoints "$DECREE_ENDPOINTS,127.0.0.1:1" && says "127.0.0.1:1 .*cannot connect" &&
  says LAG && says "^problem: 127.0.0.1:1 " && never_says "problem: n"
expect 0 decree status --json && says '"lag":0' && says '"disk_free_bytes":[1-9]' && says '"problems":\[\]'
expect 1 decree status --endpoints 127.0.0.1:1 && says "cannot connect"
[ "$(decree status --watch 100ms | grep -c -m 2 ENDPOINT)" -eq 2 ] || fail "status --watch does not repeat"
expect 2 decree status --watch 0 && says "--watch"
expect 1 cluster up --nodes 5 && says "holds a cluster of 3 nodes" && says "cluster.sh --data $work/cluster add"
expect 1 cluster up --base-port 0"$port" && says "from 1 to 65400"
# Options that do not fit the cluster are refused before a node is touched.
printf '[decreed]\nheartbeat = "1s"\nelection-timeout-min = "3s"\nelection-timeout-max = "6s"\n' >"$work/slow.toml"
expect 1 cluster roll --config "$work/slow.toml" && says "lower the heartbeat"
printf '[decreed]\nheartbeet = 1\n' >"$work/slow.toml"
expect 1 cluster roll --config "$work/slow.toml" && says "$work/slow.toml, line 2: heartbeet"
expect 0 decree health
expect 1 cluster kill 7 && says "there is no node 7"

# ---- Health, as a script or a monitor asks for it ----
expect 0 decree health && [ "$(wc -l <"$work/out")" -eq 4 ] && says "^cluster: healthy" && says "^n2 127.0.0.1:$((port + 1)) "
expect 0 decree health --json && says '"health":"well"'
# It asks the members whom no endpoint names, too, and tells endpoints that are no member's.
expect 0 decree health --endpoints "127.0.0.1:$port" && says "^n3 127.0.0.1:$((port + 2)) "
expect 3 decree health --endpoints "127.0.0.1:$port,127.0.0.1:1" && says "No member has this address"
expect 0 cluster kill 1
expect 3 decree health && says "^n1 127.0.0.1:$port silent: cannot connect" && says "^problem: n1 does not respond"
expect 0 cluster kill 2
# The last one notices within some hundred milliseconds.
for ((i = 0; i < 1000; i++)); do "$DECREE_BIN/decree" health >/dev/null && code=0 || code=$?; [ "$code" -ne 1 ] || break; sleep 0.1; done
expect 1 decree health --json && says '"health":"no service"' && says 'no connection to n2 .*(for [0-9]*s)'
expect 1 decree status
expect 0 cluster up
expect 0 decree status && never_says problem
awk '!/^warning: / && length > 80 { exit 1 }' "$work/out" || { cat "$work/out"; fail "decree status is wider than a terminal"; }
