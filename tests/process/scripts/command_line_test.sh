#!/usr/bin/env bash
# The programs as people use them: cluster.sh and every command of decree, with exit codes and bytes.
#   command_line_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
export DECREE_BIN=$2
work=$(mktemp -d)
cluster() { "$top/deploy/cluster.sh" --data "$work/cluster" "$@"; }
trap 'cluster wipe || true; rm -rf "$work"' EXIT
decree() { timeout 30 "$DECREE_BIN/decree" "$@"; }
source "$top/tests/process/scripts/expect.sh"
reserve_ports

expect 0 cluster up --base-port "$port"
says "The cluster is up"
eval "$(tail -n 1 "$work/out")"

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
expect 2 decree get colour --read at-least=null && says '"null" is no token'
expect 2 decree get colour --read bounded=0 && says "must be above 0"
expect 2 decree get colour --read bounded=200 && says "needs a unit, such as 200ms"
expect 2 decree get colour --read at-least=5 && says "is no token" && never_says "has its default"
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
expect 0 decree put --json put --timeout 15s get && says '"version":1'
expect 0 decree help put && says "Usage: decree put"
expect 1 bash -c '"$DECREE_BIN/decree" put closed x >&-' && says "standard output cannot be written" && says "All else was done"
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
  "member list" "alarm list" "upgrade finish --dry-run" "leader transfer"; do
  decree $command --json 2>"$work/err" >"$work/out" || true
  /usr/bin/python3 -c 'import json, sys; sys.exit(not [json.loads(line) for line in sys.stdin])' <"$work/out" ||
    { cat "$work/out" "$work/err"; fail "$command --json prints more, or less, than JSON lines"; }
done
! decree export - 2>/dev/null | grep '^#' || fail "a pipe gets remarks"

# ---- The loop around a swap ----
updaters=()
for _ in 1 2 3 4; do
  for _ in 1 2 3 4 5; do decree cas tally --with 'cat; printf x' --timeout 25s; done >/dev/null &
  updaters+=($!)
done
wait "${updaters[@]}"
[ "$(decree get tally | wc -c)" -eq 20 ] || fail "updates were lost or doubled"
expect 1 decree cas tally --with 'echo half; exit 7' && says "exited with 7, so nothing was written"
expect 2 decree cas tally --with yes && says "limit"
expect 4 decree cas tally --with "'$DECREE_BIN/decree' append tally y" --timeout 1s && says "not as expected"
expect 2 decree cas tally new --with cat && says "either NEW or --with"
expect 0 decree del tally

# ---- Import and export ----
for ((i = 10000; i < 12000; i++)); do printf 'key%d\tvalue %d\\twith\\\\\\x01\\n escapes\n' $i $i; done >"$work/lines"
expect 0 decree import "$work/lines" && says "imported 2000 keys"
cut -f1 "$work/lines" | xargs timeout 30 "$DECREE_BIN/decree" get | cmp - "$work/lines" ||
  fail "what was imported does not come back"
expect 0 decree export "$work/keys" --prefix key && says "exported 2000 keys"
grep -v '^#' "$work/keys" | cmp - "$work/lines" || fail "what was exported is not what was imported"
[ "$(tail -n 1 "$work/keys")" = "# end of export, keys: 2000" ] || fail "the export has no end"
revision=$(sed -n '1s/.*revision \([0-9]*\),.*/\1/p' "$work/keys")
expect 0 decree import "$work/keys" && says "imported 2000 keys"
# As it was before that.
expect 0 decree export - --prefix key --revision "$revision" && cmp "$work/out" "$work/keys"
expect 1 decree export - --revision 1000000 && says "is not made yet"
# A part is gone on with, behind its last whole line, at its revision; not with that of another export.
expect 0 decree del key10999
expect 0 decree put key10500 changed
head -n 1000 "$work/keys" >"$work/again.part"
printf 'key10999\tcut of' >>"$work/again.part"
expect 1 decree export "$work/again" --resume && says 'left of another export: cluster "local", revision [0-9]*, prefix "key"'
expect 1 decree export "$work/again" --resume --prefix key --revision 1 && says "left of another export"
expect 0 decree export "$work/again" --resume --prefix key && says "behind 999 keys" && says "exported 2000 keys"
cmp "$work/again" "$work/keys" || fail "an export that was gone on with differs"
# Another cluster may have the same name.
head -n 999 "$work/keys" | sed '1s/, id [0-9]*/, id 1/' >"$work/again.part"
expect 1 decree export "$work/again" --resume --prefix key && says 'another cluster "local"'
head -n 999 "$work/keys" >"$work/again.part"
printf 'key10998\tother\n' >>"$work/again.part"
expect 1 decree export "$work/again" --resume --prefix key && says "does not end with a key and value that there were"
rm "$work/again.part"
[ ! -e "$work/again.part" ] || fail "the part is still there"
expect 0 decree export "$work/again" --resume --prefix key --json --read stale && says '"exported":1999'
expect 1 decree export "$work/absent/keys" && says "absent/keys.part cannot be opened"
# Unless asked to go on, it begins anew.
head -n 1000 "$work/keys" >"$work/anew.part"
expect 0 decree put key99999 new
expect 0 decree export "$work/anew" --prefix key99999 && says "exported 1 key "
expect 2 decree export "" && says "the name of the file is empty"
expect 1 decree export "$work/$(printf 'x%.0s' {1..300})" && says "cannot be opened: File name too long"
# It replaces what a link leads to, and opens nothing to others.
touch "$work/private" && chmod 600 "$work/private" && ln -s private "$work/link"
expect 0 decree export "$work/link" --prefix key99999
[ -L "$work/link" ] && [ "$(stat -c %a "$work/private")" = 600 ] && grep -q key99999 "$work/private" ||
  fail "a link or the rights of a file were lost: $(ls -l "$work")"
# It goes on behind the longest key that there may be.
longest=$(printf 'z%.0s' {1..4096})
expect 0 decree put "$longest" 1
expect 0 decree put zz 2
expect 0 decree export "$work/long" --prefix zz && says "exported 2 keys"
mv "$work/long" "$work/long.part"
sed -i '$d' "$work/long.part"
expect 0 decree export "$work/long" --resume --prefix zz && says "behind 2 keys" && says "exported 2 keys"
# One that was cut off is not taken for a whole one, and nothing of it is imported.
head -n -1 "$work/keys" >"$work/cut"
revision=$(decree put a 1 | sed 's/revision \([0-9]*\),.*/\1/')
expect 1 decree import "$work/cut" && says "it was cut off" && says "nothing was imported"
expect 0 decree put a 1 && says "revision $((revision + 1)),"
sed 5d "$work/keys" >"$work/cut"
expect 1 decree import "$work/cut" && says "had 2000 keys, and the file has 1999"
# What was interrupted goes on from the line that is named.
printf 'a\t1\n# a note\nno tab\n\nc\t3\n' >"$work/lines"
expect 1 decree import "$work/lines" && says "line 3" && says "nothing was imported"
expect 1 decree import - <"$work/lines" && says "line 3" && says "imported 1 key; when that line is corrected" &&
  says "--from-line 3"
sed -i 's/no tab/b\t2/' "$work/lines"
expect 0 decree import "$work/lines" --from-line 3 && says "imported 2 keys"
expect 0 decree get b && [ "$(cat "$work/out")" = 2 ]
expect 1 decree import "$work/absent" && says "cannot be read: No such file"
expect 1 decree import "$work/lines" --from-line 9 && says "is beyond the end: there are 5 lines"
expect 2 decree import "$work/lines" --from-line 0 && says "0 is not allowed; allowed is 1 or more"
expect 1 decree import /dev/zero && says "line 1: it has more bytes than any key and value can have"
printf 'a\t1\r\n' >"$work/lines"
iconv -t utf-16 "$work/lines" | gzip | expect 0 decree import -
expect 0 decree get a && [ "$(cat "$work/out")" = 1 ]
printf '\357\273\277if value a > 05\rget a\rend\r' >"$work/lines"
expect 0 decree txn "$work/lines" && says "write .number. for .value."
expect 4 decree txn <<<$'if number a > 5\nend' && never_says warning
printf 'a\t\\\303\251\n' >"$work/lines"  # a letter of two bytes behind a backslash
expect 1 decree import "$work/lines" --json && says '"may_have_happened":false' && says "is no escape"
# The last line of a key wins, however many are under way.
for ((i = 0; i < 3000; i++)); do printf 'again\t%d\n' "$i"; done >"$work/lines"
expect 0 decree import "$work/lines"
expect 0 decree get again && [ "$(cat "$work/out")" = 2999 ]
# More than the client has under way at a time.
large=$(head -c 786432 /dev/zero | tr '\0' x)
for ((i = 0; i < 120; i++)); do printf 'large%d\t%s\n' "$i" "$large"; done >"$work/lines"
expect 0 decree import "$work/lines" --timeout 20s && says "imported 120 keys"
expect 0 decree import - <<<$'b\t2'
expect 1 decree import - <"$work" && says "line 1: cannot be read"
mkfifo "$work/pipe"
"$DECREE_BIN/decree" import - <"$work/pipe" >"$work/import.out" 2>"$work/import.err" &
importing=$!
exec 9>"$work/pipe"
printf 'd\t1\n' >&9
until decree get d >/dev/null 2>&1; do sleep 0.05; done
kill -INT "$importing"
# It sees the signal when the next line comes; which line that is is a matter of chance.
trap '' PIPE
while kill -0 "$importing" 2>/dev/null; do
  printf 'd\t1\n' >&9 2>/dev/null || true
  sleep 0.05
done
exec 9>&-
trap - PIPE
code=0
wait "$importing" || code=$?
[ "$code" -eq 130 ] || { cat "$work"/import.*; fail "an interrupted import ended with $code"; }
cp "$work/import.out" "$work/out" && cp "$work/import.err" "$work/err"
imported=$(sed 's/.*(imported \([0-9]*\) key.*/\1/' "$work/err")
says "interrupted" && says "the same command with --from-line $((imported + 1)) goes on)"

# ---- Lists, and all keys with a prefix ----
for key in users/alice users/bob $'users/\001'; do expect 0 decree put "$key" 1; done
expect 0 decree list users/ && [ "$(cat "$work/out")" = $'users/\\x01\t1\nusers/alice\t1\nusers/bob\t1' ]
expect 0 decree list users/ --keys-only --limit 2 && [ "$(cat "$work/out")" = $'users/\\x01\nusers/alice' ]
expect 0 decree list users/ --count && [ "$(cat "$work/out")" = 3 ]
expect 0 decree list 'users/\x01' --json && says '"version":1'
expect 0 decree list nobody/ && [ ! -s "$work/out" ]
expect 0 decree list --prefix users/ --count && [ "$(cat "$work/out")" = 3 ]
# Whatever the bytes, the lines are text.
printf '\357\273\277 \377\376 gr\303\274n' | decree put marked - >/dev/null
expect 0 decree list marked && [ "$(cat "$work/out")" = $'marked\t\\xef\\xbb\\xbf \\xff\\xfe gr\303\274n' ]
expect 2 decree list 'users/\q' && says "is no escape"
# What it prints is what the others take.
for key in $(decree list users/ --keys-only) 'C:\\temp' '{}' '[a,b]' '%%'; do
  expect 0 decree put "$key" 1
  expect 0 decree get "$key" && [ "$(cat "$work/out")" = 1 ]
  expect 0 decree list "$key" --keys-only && [ "$(cat "$work/out")" = "$key" ]
done
expect 2 decree get 'C:\dir' && says '"\\dir" is no escape'
expect 2 decree list --count --keys-only
expect 1 decree del --prefix users/ </dev/null && says "add --yes"
expect 2 decree del --prefix '' --yes && says "the range has no bounds"
expect 2 decree del --range '' '' --yes && says "the range has no bounds"
expect 2 decree del --prefix log/ --prefix users/ --yes && says "given more than once"
expect 2 decree del --range a b --range c d --yes
expect 2 decree put k v --guard a@1 --guard b@1 && says "given more than once"
expect 2 decree cas k v --expect a --expect b && says "given more than once"
expect 0 decree del --range '\xff\xff' '' --yes && says "END of --range is empty"
expect 0 decree del --range '\xff\xff' '' --yes --json && says '^{"warning":"END of --range is empty'
expect 0 decree del --range '\xff\xff' '' --yes --open-ended && never_says warning
expect 2 decree get --prefix users/ && says "write decree list PREFIX"
expect 2 decree del && says "either KEY, one or several, or --prefix"
for key in one two; do expect 0 decree put "$key" 1; done
expect 3 decree del one three two && says "deleted one at" && says "deleted two at" && says "no such key: three"
expect 0 decree del --prefix users/ --yes && says "deleted 3 keys"
expect 0 decree list users/ --count && [ "$(cat "$work/out")" = 0 ]
# A person is asked.
expect 0 decree put users/carol 1
expect 1 script -qec "$DECREE_BIN/decree del --prefix users/" "$work/typed" <<<n && says "Delete 1 key that" && says "nothing was deleted"
expect 0 script -qec "$DECREE_BIN/decree del --prefix users/" "$work/typed" <<<y && says "deleted 1 key"
# Meanwhile old versions may go, and what is new stays.
for key in users/carol users/dora; do expect 0 decree put "$key" 1; done
expect 0 script -qfec "$DECREE_BIN/decree del --prefix users/" "$work/slowly" < <(
  until grep -q "Delete 2 keys" "$work/slowly"; do sleep 0.05; done 2>/dev/null
  { decree put users/dora 2; decree put users/emil 1; decree compact; } >/dev/null
  echo y)
says "deleted 2 keys"
expect 0 decree del users/emil
# An export that compaction has overtaken cannot be gone on with.
head -n 1000 "$work/keys" >"$work/late.part"
expect 1 decree export "$work/late" --resume --prefix key && says "was compacted.*begin anew, or use .decree backup"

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
} | expect 0 decree import - && says "imported 2 keys"

# A signal ends it behind the requests under way. Nothing goes on until then, for two of three nodes stand still.
for key in users/dora users/emil; do expect 0 decree put "$key" 1; done
for node in 1 2; do expect 0 cluster pause "$node"; done
"$DECREE_BIN/decree" del --prefix users/ --yes --timeout 20s >"$work/del.out" 2>"$work/del.err" &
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

# ---- Counters, guards, ranges ----
prints() { [ "$(cat "$work/out")" = "$1" ] || fail "printed \"$(cat "$work/out")\" instead of \"$1\""; }
expect 0 decree incr n/a && prints 1
expect 0 decree incr n/a 010 --json && says '"new":11,.*"old":1,'
expect 4 decree incr n/a -12 --min 0 && says "the counter is at 11"
expect 4 decree incr n/a --max 11 --json && says '"current":11' && says REASON_OUT_OF_BOUNDS
expect 2 decree incr n/a 9223372036854775808 && says "no whole number"
expect 0 decree max n/a 5 && prints 11
expect 0 decree min n/a -5 --previous && prints $'-5\nn/a\t11'
expect 0 decree append n/b one && says "length 3"
expect 0 decree append n/b two --json && says '"new_length":6,.*"old_length":3'
expect 4 decree append n/b s --length-max 6 && says "has 6 bytes"
expect 4 decree incr n/b && says "not a decimal number"
expect 0 decree cas n/c c --expect-version 0

token=$(decree put 'lock@home' me --if-absent | tr -dc 0-9)
expect 4 decree put lock@home you --if-absent && prints me
expect 0 decree put n/c C --guard "lock@home@$token" --previous && says $'^n/c\tc$'
expect 4 decree put n/c x --guard lock@home@0 && says "created at revision $token"
expect 4 decree del lock@home --expect you && prints me
expect 0 decree del lock@home --expect me --previous && says $'^lock@home\tme$'
for write in "put n/c x" "put n/d x --if-absent" "cas n/c x --expect C" "del n/c" "del n/c --expect C" "incr n/a" \
  "max n/a 9" "min n/a -9" "append n/b x" "del --prefix n/ --yes"; do
  expect 4 decree $write --guard "lock@home@$token" && says "its key does not exist"
done
expect 2 decree put n/c x --guard lock && says KEY@REVISION
expect 2 decree del n/a n/b --expect x && says "exactly one KEY"
expect 2 decree del --prefix n/ --yes --expect x && says "exactly one KEY"
expect 4 decree del n/c --expect ""

expect 0 decree list n/ --reverse --limit 2 && prints $'n/c\tC\nn/b\tonetwo'
expect 0 decree list n/ --sort value --keys-only && prints $'n/a\nn/c\nn/b'
expect 0 decree list n/ --min-mod-revision "$token" && prints $'n/c\tC'
expect 0 decree count n/ --range n/b "" && prints 2
expect 0 decree count n/ --read stale --json && says '"node":' && says '"token":'
expect 2 decree del --yes --range n/a && says "needs 2 values"
expect 2 decree list --range n/c n/a --reverse && says "END comes before FIRST"
expect 2 decree list --bogus --json && says '^{.*"error":"there is no option --bogus'
expect 2 decree get n/a --revision 2 && says "decree history KEY"
expect 0 decree export /dev/stdout --prefix n/a --json && says '"key":"n/a"' && never_says "^#"
expect 0 decree del --range n/a n/c --yes --previous && prints $'n/a\t-5\nn/b\tonetwo\ndeleted 2 keys'
seq -f $'many/%05g\tv' 25000 | decree import - >/dev/null
expect 0 decree count many/ && prints 25000
expect 0 decree count many/ --limit 21000 && prints 21000
expect 0 decree list many/ --reverse --keys-only && seq -f many/%05g 25000 -1 1 | cmp - "$work/out"
expect 1 decree list many/ --sort version && says "too many to sort"
expect 0 decree del --prefix many/ --yes && says "deleted 25000 keys, in 3 parts"

# ---- Transactions, histories ----
cat >"$work/transfer" <<'EOF'
if missing t/frozen
  incr t/bob 10
  incr t/alice -10 --min 0
  list t/
else
  get t/frozen
end
EOF
expect 0 decree put t/alice 15
expect 0 decree txn "$work/transfer" && says "^if: holds" && says "^  incr t/alice: 5" && says $'^    t/bob\t10$'
expect 4 decree txn "$work/transfer" && says "operation 2: the counter is at 5"
expect 0 decree get t/bob && prints 10
expect 0 decree txn <<<'put t/frozen "for now"'
expect 4 decree txn "$work/transfer" --json && says '"succeeded":false' && says '"value":"for now".*"operation":"get"'
expect 0 decree txn --read stale <<<'count none/' && says "^count none/: 0 keys"
expect 1 decree txn --keys-max 2 <<<'del --prefix t/' && says "budget"
expect 4 decree txn --guard t/frozen@0 <<<'del t/bob' && says "the guard fails"
expect 2 decree txn <<<$'get a\nput b' && says "standard input:2:6: expected VALUE"
expect 2 decree txn <<<"put a 'b'" && says "1:7: single quotes"
expect 2 decree txn <<<$'put a 1\ndel a' && says "then 2: an earlier operation writes the same key"
expect 1 decree txn "$work" && says "cannot be read"
expect 2 decree txn /dev/zero && says "too long"
expect 0 decree txn <<<'del --prefix t/' && says "del t/: 3 keys"
expect 0 decree put t/alice 1
expect 0 decree history t/alice && [ "$(cut -f2- "$work/out")" = $'put\t1\ndel\nput\t5\nput\t15' ] || fail "history"
expect 0 decree history t/bob --limit 1 --json && says '"deleted":true' && never_says '"value"'
expect 3 decree history t/nobody --json && says '^{.*"error":"no such key'
for letter in a b c; do head -c 600000 /dev/zero | tr '\0' $letter | decree put t/alice - >/dev/null; done
expect 0 decree history t/alice --limit 4 && [ "$(cut -f3 "$work/out" | cut -c1 | tr -d '\n')" = cba1 ] || fail "pages"
expect 0 decree del t/alice

# ---- Alarms (what raises them is tested elsewhere) ----
expect 0 decree alarm list && says "no alarms"
expect 0 decree alarm list --json && [ "$(cat "$work/out")" = "[]" ]
expect 0 decree alarm clear && says "no alarms"
expect 2 decree alarm

expect 2 decree list --prefix a --prefix b && says "more than once"
expect 2 decree count --range a b --range c d && says "more than once"
expect 0 decree count a --timeout 500 && says "has no unit and is read as 8m20s"

# ---- Upgrades ----
expect 0 decree upgrade finish --dry-run && says "Nothing was changed" && says "speaks feature level 8"
expect 0 decree upgrade finish && says "Every member speaks feature level 8"
expect 0 decree upgrade finish --json && says '"feature_level":8'
expect 2 decree upgrade

# ---- One command takes one slot of the log ----
chosen() { { decree status --json || true; } | grep -o '"chosen_index":[0-9]*' | cut -d: -f2 | sort -n | tail -n 1; }
before=$(chosen)
expect 0 decree put colour blue
[ "$(chosen)" -eq $((before + 1)) ] || fail "a put took $(($(chosen) - before)) slots"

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

# ---- Leader and outcome ----
expect 0 decree leader transfer --timeout 15 && says " leads"
# Any node will do.
for node in 0 1 2; do
  expect 0 decree leader transfer "n$((node + 1))" --endpoints "127.0.0.1:$((port + (node + 1) % 3))" --timeout 15
done
expect 0 decree status --endpoints "127.0.0.1:$port" && says "n3 leads, and is none of these endpoints"
expect 1 decree leader transfer 9 --timeout 15 && says "n9 is no voting member"
expect 1 decree outcome 1 1 --timeout 15 && says "the session has expired or was closed"

expect 2 decree outcome 0 0 && says "allowed is 1 or more"

# ---- Members ----
expect 0 decree member list && says "^n2 *yes *127.0.0.1:$((port + 101)) *127.0.0.1:$((port + 1))$"
expect 0 decree member list --json && says '"node":3,"peer_address":"[^"]*","voter":true'
expect 0 decree member add && says "decreed join --data .* --endpoints $DECREE_ENDPOINTS " && says "will be n4"
expect 1 decree member remove n2 && says "one more death would then stop the cluster"
expect 0 decree member remove n2 --accept-risk --dry-run && says "Nothing was changed" && never_says "^n2 "
expect 1 decree member promote n7 && says "no member was ever called n7"
expect 1 decree member replace n1 --by n2 && says "n2 has a vote of its own"
expect 1 decree member update-address n1 --client-address "127.0.0.1:$((port + 1))" && says "the same address"
expect 2 decree member update-address n1 && says "give --peer-address, --client-address or both"
expect 2 decree member update-address n1 --client-address nowhere && says '"nowhere" has no port'
expect 2 decree member && says "A subcommand is required"
expect 0 decree member list && says "^n2 "

# ---- Wrong use ----
expect 2 decree
expect 2 decree get colour --endpoints "127.0.0.1:1;127.0.0.1:2" && says "separated by commas"
expect 2 "$DECREE_BIN/decree-sim" --runs 0 && says "allowed is 1 or more"
printf '3 7\nseven\n' >"$work/seeds"
expect 2 "$DECREE_BIN/decree-sim" --seeds-file "$work/seeds" && says 'line 2: it is no line "NODES SEED"'
expect 2 "$DECREE_BIN/decree-sim" --seeds-file "$work" && says "cannot be read"
[ ! -e /dev/full ] || expect 1 bash -c '"$DECREE_BIN/decree-sim" --runs 1 --virtual-seconds 1 >/dev/full'
expect 2 decree gte colour && says "there is no command gte; did you mean get?"
expect 2 decree put colour && says "VALUE is required"
expect 2 decree put colour light blue && says '"blue" is one word too many'
expect 2 decree get --raed stale colour && says "there is no option --raed"
expect 2 env DECREE_ENDPOINTS= "$DECREE_BIN/decree" get colour && says "DECREE_ENDPOINTS is set in the environment, and empty"
for nothing in '""' '[""]'; do
  echo "endpoints = $nothing" >"$work/empty.toml"
  expect 2 env -u DECREE_ENDPOINTS "$DECREE_BIN/decree" get colour --config "$work/empty.toml" && says "has no port"
done
for program in decreed decree-bench decree-sim decree-bench-report; do
  expect 2 "$DECREE_BIN/$program" --nonsense && says "^$program: there is no option --nonsense"
done
expect 2 decree get colour --read sometimes && says sometimes
expect 2 decree get colour --timeout never && says "--timeout is set on the command line"
expect 2 decree get colour --endpoints nowhere && says '"nowhere" has no port; an address is HOST:PORT'
expect 1 decree get colour --endpoints 127.0.0.1:1 --timeout 0.5 && says "cannot connect to 127.0.0.1:1"
expect 1 decree get colour --endpoints "127.0.0.1:$((port + 100))" && says "this port is for other nodes; clients call 127.0.0.1:$port"

# ---- cluster.sh ----
expect 0 cluster status && says leader
expect 3 decree status --endpoints "$DECREE_ENDPOINTS,127.0.0.1:1" && says "127.0.0.1:1 .*cannot connect" &&
  says LAG && never_says problem
expect 0 decree status --json && says '"lag":0' && says '"disk_free_bytes":[1-9]' && says '"problems":\[\]'
expect 1 decree status --endpoints 127.0.0.1:1 && says "cannot connect"
[ "$(decree status --watch 100ms | grep -c -m 2 ENDPOINT)" -eq 2 ] || fail "status --watch does not repeat"
expect 2 decree status --watch 0 && says "--watch"
expect 1 cluster up --nodes 5 && says "holds a cluster of 3 nodes" && says "cluster.sh --data $work/cluster add"
expect 1 cluster up --base-port 0"$port" && says "allowed is 1 to 65400"
# Options that do not fit the cluster are refused before a node is touched.
printf '[decreed]\nheartbeat = "1s"\nelection-timeout-min = "3s"\nelection-timeout-max = "6s"\n' >"$work/slow.toml"
expect 1 cluster roll --config "$work/slow.toml" && says "lower the heartbeat"
printf '[decreed]\nheartbeet = 1\n' >"$work/slow.toml"
expect 1 cluster roll --config "$work/slow.toml" && says "$work/slow.toml, line 2: heartbeet"
expect 0 decree health
expect 1 cluster kill 7 && says "there is no node 7"

# ---- Health, as a script or a monitor asks for it ----
expect 0 decree health && [ "$(wc -l <"$work/out")" -eq 3 ] && says "^n2 127.0.0.1:$((port + 1)) "
expect 0 decree health --json && says '"health":"well"'
# It asks the members whom no endpoint names, too, and tells endpoints that are no member's.
expect 0 decree health --endpoints "127.0.0.1:$port" && says "^n3 127.0.0.1:$((port + 2)) "
expect 3 decree health --endpoints "127.0.0.1:$port,127.0.0.1:1" && says "No member has this address"
expect 0 cluster kill 1
expect 3 decree health && says "^? 127.0.0.1:$port silent: cannot connect"
expect 0 cluster kill 2
# The last one notices within some hundred milliseconds.
for ((i = 0; i < 50; i++)); do "$DECREE_BIN/decree" health >/dev/null && code=0 || code=$?; [ "$code" -ne 1 ] || break; sleep 0.1; done
expect 1 decree health --json && says '"health":"no service"' && says 'no connection to n2 .*(for [0-9]*s)'
expect 1 decree status
expect 0 cluster up
expect 0 decree status && never_says problem
awk '!/^warning: / && length > 80 { exit 1 }' "$work/out" || { cat "$work/out"; fail "decree status is wider than a terminal"; }

expect 0 cluster pause 1
expect 0 cluster resume 1
# An heir that dies at that moment. Whoever has just started may not lead yet.
lead() { until decree leader transfer "$1" >"$work/out" 2>&1; do sleep 0.1; done; }
lead 2
lead 1
expect 0 cluster pause 2
expect 1 decree leader transfer 2 --timeout 15 && says "leads again\|n2 was to lead, but has not .* leads"
expect 0 cluster resume 2
# What cannot simply be repeated has a session, so its fate is known or can be asked.
lead 1
for node in 2 3; do expect 0 cluster pause "$node"; done
expect 1 decree incr unsure --timeout 1s --endpoints "127.0.0.1:$port" && says "was not carried out"
for node in 2 3; do expect 0 cluster resume "$node"; done
expect 3 decree get unsure --timeout 15
expect 0 cluster kill 2
expect 1 cluster kill 2 && says "not running"
expect 0 cluster start 2
expect 0 cluster stop 3
expect 0 decree put colour grey --timeout 15
expect 0 cluster up
expect 0 cluster logs 1
expect 0 cluster pid 1 && grep -q "^decreed" "/proc/$(cat "$work/out")/comm"

# A node that ends at once is told with its reason, and does not count as running.
expect 0 cluster stop 2
mv "$work/cluster/n2/log/identity" "$work/identity"
expect 1 cluster start 2 && says "n2/log/identity is missing; restore it" && says "node 2 has ended"
expect 0 cluster stop 2
mv "$work/identity" "$work/cluster/n2/log/identity"
# One that finds no quorum is there, and does not serve.
expect 0 cluster stop 1
expect 0 cluster stop 3
expect 1 cluster start 2 && says "does not serve within ten seconds" && says "no connection to n1"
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
expect 0 decree get colour --timeout 15 && [ "$(cat "$work/out")" = grey ]

# ---- From one version to the next ----
mkdir "$work/next"
ln -s "$DECREE_BIN/decree" "$work/next/decree"
ln -s "$DECREE_BIN/next_decreed" "$work/next/decreed"
expect 0 cluster stop 2
DECREE_BIN=$work/next expect 0 cluster up
expect 0 decree status && says "^version [0-9.]* (n1, n3) and next (n2)$"
DECREE_BIN=$work/next expect 0 cluster roll
expect 0 decree upgrade finish --timeout 15
expect 0 decree get colour --endpoints "127.0.0.1:$port"
expect 0 cluster down
# Commands that first look for a node retry until their timeout.
waiting=()
for command in "export -" "backup $work/late.backup" "member list" "alarm list"; do
  # shellcheck disable=SC2086  # The command has several words.
  decree $command --timeout 25s >/dev/null & waiting+=($!)
done
DECREE_BIN=$work/next expect 0 cluster up
for pid in "${waiting[@]}"; do wait "$pid" || fail "a command has not waited for the nodes to start"; done
expect 0 cluster down
expect 1 "$DECREE_BIN/decreed" backup --data "$work/cluster/n1" "$work/backup" && says "install version next"

expect 0 cluster wipe
[ ! -e "$work/cluster" ] || fail "wipe leaves something behind: $(ls "$work/cluster")"
echo "all as expected"
