#!/usr/bin/env bash
# Large imports and ranges, and commands that meet paused nodes.
#   cli_bulk_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
# shellcheck source=tests/process/scripts/cli_cluster.sh
source "$1/tests/process/scripts/cli_cluster.sh" "$1" "$2"

# More than the client has under way at a time.
large=$(head -c 786432 /dev/zero | tr '\0' x)
for ((i = 0; i < 120; i++)); do printf 'large%d\t%s\n' "$i" "$large"; done >"$work/lines"
expect 0 decree import "$work/lines" && says "imported 120 keys"
seq -f $'many/%05g\tv' 25000 | decree import - >/dev/null
expect 0 decree count many/ && prints 25000
expect 0 decree count many/ --limit 21000 && prints 21000
expect 0 decree list many/ --reverse --keys-only && seq -f many/%05g 25000 -1 1 | cmp - "$work/out"
expect 1 decree list many/ --sort version && says "too many to sort"
expect 0 decree del --prefix many/ --yes && says "deleted 25000 keys, in 3 parts"

# A write of which nobody knows how it ended names the numbers by which to ask.
{
  printf 'early\t1\n'
  until decree get early >/dev/null 2>&1; do sleep 0.05; done
  for node in 1 2; do cluster pause "$node"; done
  printf 'late\t1\n'
} | expect 1 decree import - --timeout 1s --json && says '"may_have_happened":true' && says '"session":[1-9]'
for node in 1 2; do expect 0 cluster resume "$node"; done

# Left to itself, an import waits longer than a single write does.
{
  printf 'earlier\t1\n'
  until decree get earlier >/dev/null 2>&1; do sleep 0.05; done
  for node in 1 2; do cluster pause "$node"; done >/dev/null
  printf 'later\t1\n'
  sleep 6
  for node in 1 2; do cluster resume "$node"; done >/dev/null
} | expect 0 "$DECREE_BIN/decree" import - && says "imported 2 keys"

# A signal ends it behind the requests under way. Nothing goes on until then, for two of three nodes stand still.
for key in users/dora users/emil; do expect 0 decree put "$key" 1; done
for node in 1 2; do expect 0 cluster pause "$node"; done
"$DECREE_BIN/decree" del --prefix users/ --yes >"$work/del.out" 2>"$work/del.err" &
deleting=$!
# Until it waits for SIGINT, the second lowest bit. Before it is the program it is a shell, which may do so as well.
until grep -q '^Name:.*decree$' "/proc/$deleting/status"; do sleep 0.01; done
until grep -q '^SigCgt:.*[2367abef]$' "/proc/$deleting/status"; do sleep 0.01; done
kill -INT "$deleting"
for node in 1 2; do expect 0 cluster resume "$node"; done
code=0
wait "$deleting" || code=$?
cp "$work/del.out" "$work/out" && cp "$work/del.err" "$work/err"
[ "$code" -eq 130 ] || { cat "$work/err"; fail "an interrupted del ended with $code"; }
says "interrupted (deleted 0 keys)"
expect 0 decree list users/ --count && [ "$(cat "$work/out")" = 2 ]
