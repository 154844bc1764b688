#!/usr/bin/env bash
# shellcheck disable=SC2016,SC2086 # Inner shells expand the quoted text, and loop variables hold several words.
# Single keys, bytes and JSON.
#   cli_keys_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
# shellcheck source=tests/process/scripts/cli_cluster.sh
source "$1/tests/process/scripts/cli_cluster.sh" "$1" "$2"

# ---- Keys ----
expect 0 decree put colour blue && says "revision 2, version 1"
expect 0 decree get colour && [ "$(cat "$work/out")" = blue ]
# Followers learn of it within a heartbeat.
until decree get colour --read stale >/dev/null 2>&1; do sleep 0.05; done
expect 0 decree get colour --json
token=$(sed 's/.*"token":"\([^"]*\)".*/\1/' "$work/out")
for mode in quorum "at-least=$token" bounded=1m; do
  for prefer in nearest leader spread; do
    expect 0 decree get colour --read "$mode" --prefer "$prefer" --json && says '"staleness_us":'
  done
  expect 0 decree list --read "$mode"
  expect 0 decree txn --read "$mode" <<<'get colour'
done
expect 0 decree get colour --or-linearizable --read bounded=1us && says blue
expect 1 decree get colour --read "at-least=fffff$token" && says "the cluster's newest is 2"
expect 2 decree get colour --read at-least=null && says '"null" is not a read token'
expect 2 decree get colour --read bounded=0 && says "must be above 0"
expect 2 decree get colour --read bounded=200 && says "needs a unit, such as 200ms"
expect 2 decree get colour --read at-least=5 && says "is not a read token" && never_says "its default applies"
expect 0 decree get colour --read 0 --json && says '"read":"linearizable"'
expect 0 decree get colour --read 1 --json && says '"read":"stale"'
expect 2 decree get colour --read bounded && says "bounded=DURATION"
expect 2 decree get colour --or-linearizable && says "needs --read bounded"
expect 3 decree get nothing && says "no such key: nothing"
expect 3 decree get '[colour]' && says "no such key"
expect 0 decree cas colour green --expect blue && says "version 2"
expect 4 decree cas colour red --expect blue && says "version 2" && says green
expect 4 decree cas nothing x --expect-version 1 && says "no such key"
expect 0 decree cas colour red --expect-version 2
expect 0 decree cas colour black --expect-revision 4
expect 0 decree cas fresh x --expect-absent
expect 4 decree cas fresh y --expect-absent
expect 0 decree del colour
expect 3 decree del colour

# ---- Keys that look like something else; options between them ----
for key in -x --help --endpoints=x get ++ --; do
  expect 0 decree put --endpoints "$DECREE_ENDPOINTS" -- "$key" "$key" && says revision
  expect 0 decree get --endpoints="$DECREE_ENDPOINTS" -- "$key" && [ "$(cat "$work/out")" = "$key" ]
done
expect 0 decree put --json put --timeout 2m get && says '"version":1'
expect 0 decree help put && says "Usage: decree put"
expect 1 bash -c '"$DECREE_BIN/decree" put closed x >&-' && says "standard output cannot be written" && says "The command itself succeeded"
expect 0 decree get closed
expect 1 bash -c '"$DECREE_BIN/decree" export - >&-' && says "cannot be written"
[ ! -e /dev/full ] || expect 1 bash -c '"$DECREE_BIN/decree" get put >/dev/full' && says "standard output cannot be written"

# ---- Bytes in, the same bytes out ----
head -c 1572864 /dev/urandom >"$work/bytes"
expect 0 decree put bytes - <"$work/bytes"
decree get bytes | cmp - "$work/bytes" || fail "bytes do not come back as they were"
expect 0 decree put empty ""
expect 0 decree get empty && [ ! -s "$work/out" ]
head -c 1572865 /dev/zero >"$work/bytes"
expect 2 decree put bytes - --json <"$work/bytes" && says "the limit is 1572864 bytes" && says REASON_TOO_LARGE
expect 2 decree put "" x && says "the key is empty"
expect 2 decree get "" && says "the key is empty"
expect 0 decree put bytes kept
for nothing in "put bytes -" "cas bytes - --expect kept"; do
  expect 1 decree $nothing <"$work" && says "standard input cannot be read"
  expect 1 decree $nothing <&- && says "standard input cannot be read"
done
expect 0 decree get bytes && [ "$(cat "$work/out")" = kept ]

# ---- JSON ----
expect 0 decree put colour blue --json && says '"version":1'
expect 0 decree get colour --json && says '"value":"blue"' && says '"read":"linearizable"'
expect 3 decree get colour nothing --json && says '"found":false,"key":"nothing"'
expect 0 decree cas colour blue --expect blue --json && says '"previous":{' && says '"version":2}'
expect 4 decree cas colour red --expect x --json && says '"swapped":false'
expect 0 decree status --json && says '"role":"leader"'
expect 2 decree put "" x --json && says '"may_have_happened":false' && says '"transient":false'
for command in "put j 1 --previous" "put j 2 --if-absent" "get j nothing" "incr j" "max j 9" "min j 1" "append j 0" \
  "cas j --with cat" "history j" list "list --keys-only" count "export -" "export $work/json" "import $work/json" \
  "backup $work/json.backup" "backup --verify $work/json.backup" "del j nothing" "del --prefix j --yes" status health \
  "member list" "alarm list" "upgrade finish --dry-run"; do
  decree $command --json 2>"$work/err" >"$work/out" || true
  /usr/bin/python3 -c 'import json, sys; sys.exit(not [json.loads(line) for line in sys.stdin])' <"$work/out" ||
    { cat "$work/out" "$work/err"; fail "$command --json prints more, or less, than JSON lines"; }
done
! decree export - 2>/dev/null | grep '^#' || fail "a pipe gets remarks"

# ---- The loop around a swap ----
updaters=()
for _ in 1 2 3 4; do
  for _ in 1 2 3 4 5; do decree cas tally --with 'cat; printf x'; done >/dev/null &
  updaters+=($!)
done
wait "${updaters[@]}"
[ "$(decree get tally | wc -c)" -eq 20 ] || fail "updates were lost or doubled"
expect 1 decree cas tally --with 'echo half; exit 7' && says "exited with 7, so nothing was written"
expect 2 decree cas tally --with yes && says "limit"
expect 4 decree cas tally --with "'$DECREE_BIN/decree' append tally y" --timeout 1s && says "not as expected"
expect 2 decree cas tally new --with cat && says "either NEW or --with"
expect 0 decree del tally

# ---- One command takes one slot of the log ----
chosen() { { decree status --json || true; } | grep -o '"chosen_index":[0-9]*' | cut -d: -f2 | sort -n | tail -n 1; }
before=$(chosen)
expect 0 decree put colour blue
[ "$(chosen)" -eq $((before + 1)) ] || fail "a put took $(($(chosen) - before)) slots"
