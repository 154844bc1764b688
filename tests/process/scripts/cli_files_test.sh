#!/usr/bin/env bash
# Import and export.
#   cli_files_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
# shellcheck source=tests/process/scripts/cli_cluster.sh
source "$1/tests/process/scripts/cli_cluster.sh" "$1" "$2"

# ---- Import and export ----
for ((i = 10000; i < 12000; i++)); do printf 'key%d\tvalue %d\\twith\\\\\\x01\\n escapes\n' $i $i; done >"$work/lines"
expect 0 decree import "$work/lines" && says "imported 2000 keys"
cut -f1 "$work/lines" | xargs timeout 300 "$DECREE_BIN/decree" get | cmp - "$work/lines" ||
  fail "what was imported does not come back"
expect 0 decree export "$work/keys" --prefix key && says "exported 2000 keys"
grep -v '^#' "$work/keys" | cmp - "$work/lines" || fail "what was exported is not what was imported"
[ "$(tail -n 1 "$work/keys")" = "# end of export, keys: 2000" ] || fail "the export has no end"
revision=$(sed -n '1s/.*revision \([0-9]*\),.*/\1/p' "$work/keys")
expect 0 decree import "$work/keys" && says "imported 2000 keys"
# As it was before that.
expect 0 decree export - --prefix key --revision "$revision" && cmp "$work/out" "$work/keys"
expect 1 decree export - --revision 1000000 && says "does not exist yet"
# A part is gone on with, behind its last whole line, at its revision; not with that of another export.
expect 0 decree del key10999
expect 0 decree put key10500 changed
head -n 1000 "$work/keys" >"$work/again.part"
printf 'key10999\tcut of' >>"$work/again.part"
expect 1 decree export "$work/again" --resume && says 'left over from another export: cluster "local", revision [0-9]*, prefix "key"'
expect 1 decree export "$work/again" --resume --prefix key --revision 1 && says "left over from another export"
expect 0 decree export "$work/again" --resume --prefix key && says "after 999 keys" && says "exported 2000 keys"
cmp "$work/again" "$work/keys" || fail "an export that was gone on with differs"
# Another cluster may have the same name.
head -n 999 "$work/keys" | sed '1s/, id [0-9]*/, id 1/' >"$work/again.part"
expect 1 decree export "$work/again" --resume --prefix key && says 'another cluster "local"'
head -n 999 "$work/keys" >"$work/again.part"
printf 'key10998\tother\n' >>"$work/again.part"
expect 1 decree export "$work/again" --resume --prefix key && says "ends with a record that does not match the store"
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
{ [ -L "$work/link" ] && [ "$(stat -c %a "$work/private")" = 600 ] && grep -q key99999 "$work/private"; } ||
  fail "a link or the rights of a file were lost: $(ls -l "$work")"
# It goes on behind the longest key that there may be.
longest=$(printf 'z%.0s' {1..4096})
expect 0 decree put "$longest" 1
expect 0 decree put zz 2
expect 0 decree export "$work/long" --prefix zz && says "exported 2 keys"
mv "$work/long" "$work/long.part"
sed -i '$d' "$work/long.part"
expect 0 decree export "$work/long" --resume --prefix zz && says "after 2 keys" && says "exported 2 keys"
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
expect 2 decree import "$work/lines" --from-line 0 && says "0 is not allowed; it must be 1 or more"
expect 1 decree import /dev/zero && says "line 1: the record exceeds the size limits of a key and a value"
printf 'a\t1\r\n' >"$work/lines"
iconv -t utf-16 "$work/lines" | gzip | expect 0 decree import -
expect 0 decree get a && [ "$(cat "$work/out")" = 1 ]
printf '\357\273\277if value a > 05\rget a\rend\r' >"$work/lines"
expect 0 decree txn "$work/lines" && says "write .number. for .value."
expect 4 decree txn <<<$'if number a > 5\nend' && never_says warning
printf 'a\t\\\303\251\n' >"$work/lines"  # a letter of two bytes behind a backslash
expect 1 decree import "$work/lines" --json && says '"may_have_happened":false' && says "is not a valid escape"
# The last line of a key wins, however many are under way.
for ((i = 0; i < 3000; i++)); do printf 'again\t%d\n' "$i"; done >"$work/lines"
expect 0 decree import "$work/lines"
expect 0 decree get again && [ "$(cat "$work/out")" = 2999 ]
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
says "interrupted" && says "the same command with --from-line $((imported + 1)) continues)"

expect 0 decree import /dev/null && says "the input has no keys"
expect 0 decree compact
# An export that compaction has overtaken cannot be gone on with.
head -n 1000 "$work/keys" >"$work/late.part"
expect 1 decree export "$work/late" --resume --prefix key && says "was compacted.*export again, or use .decree backup"
