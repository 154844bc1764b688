#!/usr/bin/env bash
# Lists, counters, guards, transactions and histories.
#   cli_ranges_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
# shellcheck source=tests/process/scripts/cli_cluster.sh
source "$1/tests/process/scripts/cli_cluster.sh" "$1" "$2"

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
expect 2 decree list 'users/\q' && says "is not a valid escape"
# What it prints is what the others take.
for key in $(decree list users/ --keys-only) 'C:\\temp' '{}' '[a,b]' '%%'; do
  expect 0 decree put "$key" 1
  expect 0 decree get "$key" && [ "$(cat "$work/out")" = 1 ]
  expect 0 decree list "$key" --keys-only && [ "$(cat "$work/out")" = "$key" ]
done
expect 2 decree get 'C:\dir' && says '"\\dir" is not a valid escape'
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
expect 2 decree del && says "either one or more KEYs, or --prefix"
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

# ---- Counters, guards, ranges ----
expect 0 decree incr n/a && prints 1
expect 0 decree incr n/a 010 --json && says '"new":11,.*"old":1,'
expect 4 decree incr n/a -12 --min 0 && says "the counter is at 11"
expect 4 decree incr n/a --max 11 --json && says '"current":11' && says REASON_OUT_OF_BOUNDS
expect 2 decree incr n/a 9223372036854775808 && says "not a whole number"
expect 0 decree max n/a 5 && prints 11
expect 0 decree min n/a -5 --previous && prints $'-5\nn/a\t11'
expect 0 decree append n/b one && says "length 3"
expect 0 decree append n/b two --json && says '"new_length":6,.*"old_length":3'
expect 4 decree append n/b s --length-max 6 && says "has 6 bytes"
expect 4 decree incr n/b && says "not a counter"
expect 0 decree cas n/c c --expect-version 0

token=$(decree put 'lock@home' me --if-absent | tr -dc 0-9)
expect 4 decree put lock@home you --if-absent && prints me
expect 0 decree put n/c C --guard "lock@home@$token" --previous && says $'^n/c\tc$'
expect 4 decree put n/c x --guard lock@home@0 && says "created at revision $token"
expect 4 decree del lock@home --expect you && prints me
expect 0 decree del lock@home --expect me --previous && says $'^lock@home\tme$'
for write in "put n/c x" "put n/d x --if-absent" "cas n/c x --expect C" "del n/c" "del n/c --expect C" "incr n/a" \
  "max n/a 9" "min n/a -9" "append n/b x" "del --prefix n/ --yes"; do
  # shellcheck disable=SC2086 # It holds several words.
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
expect 4 decree txn --guard t/frozen@0 <<<'del t/bob' && says "the guard failed"
expect 2 decree txn <<<$'get a\nput b' && says "standard input:2:6: expected VALUE"
expect 2 decree txn <<<"put a 'b'" && says "1:7: single quotes"
expect 2 decree txn <<<$'put a 1\ndel a' && says "then 2: an earlier operation writes the same key"
expect 1 decree txn "$work" && says "cannot be read"
expect 2 decree txn /dev/zero && says "too long"
expect 0 decree txn <<<'del --prefix t/' && says "del t/: 3 keys"
expect 0 decree put t/alice 1
expect 0 decree history t/alice
[ "$(cut -f2- "$work/out")" = $'put\t1\ndel\nput\t5\nput\t15' ] || fail "history"
expect 0 decree history t/bob --limit 1 --json && says '"deleted":true' && never_says '"value"'
expect 3 decree history t/nobody --json && says '^{.*"error":"no such key'
for letter in a b c; do head -c 600000 /dev/zero | tr '\0' $letter | decree put t/alice - >/dev/null; done
expect 0 decree history t/alice --limit 4
[ "$(cut -f3 "$work/out" | cut -c1 | tr -d '\n')" = cba1 ] || fail "pages"
expect 0 decree del t/alice
