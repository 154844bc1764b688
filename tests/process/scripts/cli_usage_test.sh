#!/usr/bin/env bash
# The examples of --help, and usage errors.
#   cli_usage_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
# shellcheck source=tests/process/scripts/cli_cluster.sh
source "$1/tests/process/scripts/cli_cluster.sh" "$1" "$2"

# ---- Every example of every --help is a command that there is ----
cd "$work"
for command in alarm put get del cas incr max min append txn count history export health import leader list outcome \
  status; do
  "$DECREE_BIN/decree" "$command" --help | sed '1,/^Examples:/d; s/^  //' >"$work/examples"
  [ -s "$work/examples" ] || fail "$command --help has no examples"
  while read -r example; do
    got=0
    PATH=$DECREE_BIN:$PATH timeout 2 bash -c "$example" >"$work/out" 2>"$work/err" </dev/null || got=$?
    [ "$got" -ne 2 ] || { cat "$work/err"; fail "$example is refused"; }
  done <"$work/examples"
done

# ---- Wrong use ----
expect 2 decree
expect 2 decree get colour --endpoints "127.0.0.1:1;127.0.0.1:2" && says "separate addresses with commas"
expect 2 "$DECREE_BIN/decree-sim" --runs 0 && says "it must be 1 or more"
printf '3 7\nseven\n' >"$work/seeds"
expect 2 "$DECREE_BIN/decree-sim" --seeds-file "$work/seeds" && says 'line 2: it is no line "NODES SEED"'
expect 2 "$DECREE_BIN/decree-sim" --seeds-file "$work" && says "cannot be read"
# shellcheck disable=SC2016 # The inner shell expands it.
[ ! -e /dev/full ] || expect 1 bash -c '"$DECREE_BIN/decree-sim" --runs 1 --virtual-seconds 1 >/dev/full'
expect 2 decree gte colour && says "there is no command gte; did you mean get?"
expect 2 decree put colour && says "VALUE is required"
expect 2 decree put colour light blue && says '"blue" is one argument too many'
expect 2 decree get --raed stale colour && says "there is no option --raed"
expect 2 env DECREE_ENDPOINTS= "$DECREE_BIN/decree" get colour && says "DECREE_ENDPOINTS is set in the environment, but empty"
for nothing in '""' '[""]'; do
  echo "endpoints = $nothing" >"$work/empty.toml"
  expect 2 env -u DECREE_ENDPOINTS "$DECREE_BIN/decree" get colour --config "$work/empty.toml" && says "has no port"
done
{ printf 'a.%.0s' {1..200000}; echo "a = 1"; } >"$work/deep.toml"
expect 2 decree get colour --config "$work/deep.toml" && says "too many dots"
for program in decreed decree-bench decree-sim decree-bench-report; do
  expect 2 "$DECREE_BIN/$program" --nonsense && says "^$program: there is no option --nonsense"
done
expect 2 decree get colour --read sometimes && says sometimes
expect 2 decree get colour --timeout never && says "--timeout is set on the command line"
expect 2 decree get colour --endpoints nowhere && says '"nowhere" has no port; write HOST:PORT'
expect 1 decree get colour --endpoints 127.0.0.1:1 --timeout 0.5 && says "cannot connect to 127.0.0.1:1"
expect 1 decree get colour --endpoints "127.0.0.1:$((port + 100))" && says "this port is for other nodes; the client address is 127.0.0.1:$port"
