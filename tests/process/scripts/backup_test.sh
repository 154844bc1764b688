#!/usr/bin/env bash
# Backups of clusters that run and of what is left of one, and new clusters made of them.
#   backup_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS [long]
set -euo pipefail

top=$1
export DECREE_BIN=$2
is_long=${3:+1}
work=$(mktemp -d)
source "$top/tests/process/scripts/expect.sh"
old() { timeout 300 "$top/deploy/cluster.sh" --data "$work/old" "$@"; }
new() { timeout 300 "$top/deploy/cluster.sh" --data "$work/new" "$@"; }
decree() { timeout 300 "$DECREE_BIN/decree" "$@"; }
decreed() { timeout 300 "$DECREE_BIN/decreed" "$@"; }
trap 'old wipe >/dev/null 2>&1 || true; new wipe >/dev/null 2>&1 || true; rm -rf "$work"' EXIT
reserve_ports
endpoints() { echo "127.0.0.1:$1,127.0.0.1:$(($1 + 1)),127.0.0.1:$(($1 + 2))"; }

expect 0 old up --base-port "$port"
export DECREE_ENDPOINTS=$(endpoints "$port")
expect 0 decree put colour red
revision=$(sed -n 's/.*revision \([0-9]*\).*/\1/p' "$work/out")
expect 0 decree put colour blue
expect 0 decree put gone 1
expect 0 decree del gone
head -c 60000 /dev/urandom | base64 -w0 >"$work/value"
for ((i = 0; i < (is_long ? 1500 : 40); i++)); do printf 'large%03d\t' "$i"; cat "$work/value"; echo; done >"$work/lines"
expect 0 decree import "$work/lines"

# ---- A backup goes on while nodes die ----
for ((round = 0; round < (is_long ? 3 : 1); round++)); do
  decree backup "$work/backup" >"$work/out" 2>"$work/err" & saving=$!
  sleep "0.$((RANDOM % 4))"
  old kill $((round + 1))
  wait "$saving" || { cat "$work/err"; fail "no backup while n$((round + 1)) died"; }
  old start $((round + 1))
done
expect 0 decree backup --verify "$work/backup" && says "valid: a backup of cluster 'local'"
expect 0 decree export "$work/keys"
token=$(decree get colour --json | sed 's/.*"token":"\([^"]*\)".*/\1/')
head -c 1000000 "$work/backup" >"$work/cut"
expect 1 decree backup --verify "$work/cut" && says "$work/cut: the backup is damaged after byte .* truncated"

# ---- A new cluster has everything, history too, and goes on above ----
expect 0 new up --base-port "$((port + 10))" --backup "$work/backup"
export DECREE_ENDPOINTS=$(endpoints "$((port + 10))")
expect 0 decree get colour && says blue
expect 1 decree get colour --read "at-least=$token" && says "older than a restore"
expect 3 decree get gone
expect 0 decree list colour --revision "$revision" && says red
expect 0 decree export "$work/again"
cmp <(sed 's/^# decree export.*//' "$work/keys") <(sed 's/^# decree export.*//' "$work/again") || fail "the keys differ"
expect 0 decree status --json && says '"store_epoch":2'
expect 0 decree put colour green
[ "$(sed -n 's/.*revision \([0-9]*\).*/\1/p' "$work/out")" -gt $((revision + 2 ** 32)) ] || fail "revisions have not jumped"
[ "$(sed -n 's/.*revision \([0-9]*\).*/\1/p' "$work/out")" -lt $((10 ** 14)) ] || fail "Lua would round the revision"
expect 1 decree list colour --revision $((2 ** 20)) && says "from before a restore"
[ "$(stat -c %a "$work/backup" "$work/again" | sort -u)" = 600 ] || fail "others can read a backup or an export"
expect 1 new up --backup "$work/backup" && says "holds a cluster already, and a backup becomes a new one"
expect 0 new roll
# Members come, though the log does not go back to the beginning.
expect 0 new kill 2
rm -r "$work/new/n2"
expect 1 new up && says "the directory of node 2 is gone.* replace 2"
expect 0 new replace 2
expect 0 decree get colour && says green

((is_long)) || exit 0

# ---- A node that does not begin with the same is no member ----
expect 0 new wipe
alone=(--data "$work/alone" --cluster local --node 1 --member "1=127.0.0.1:$((port + 111)),127.0.0.1:$((port + 11))")
expect 0 decreed restore "$work/backup" "${alone[@]}" && says "from the same file"
# As if it had been killed before the end.
rm -r "$work"/alone/store*
expect 1 decreed serve --data "$work/alone" && says "backup is incomplete" && says "decreed restore"
expect 1 decreed restore "$work/cut" --data "$work/new/n1" --cluster local --node 1 --member 1=127.0.0.1:1,127.0.0.1:2
[ ! -e "$work/new/n1" ] || fail "a damaged backup has left a directory"
members=()
for n in 1 2 3; do members+=(--member "$n=127.0.0.1:$((port + 109 + n)),127.0.0.1:$((port + 9 + n))"); done
expect 0 decreed init --data "$work/new/n3" --cluster local --node 3 "${members[@]}"
timeout 300 "$top/deploy/cluster.sh" --data "$work/new" up --base-port "$((port + 10))" --backup "$work/backup" \
  >/dev/null 2>&1 &
starting=$!
is_told() { grep -qs "restored from different backups" "$work/new"/n*.log; }
until is_told || ! kill -0 "$starting" 2>/dev/null; do sleep 0.1; done
kill "$starting" 2>/dev/null || true
wait "$starting" || true
is_told || fail "nobody says that n3 does not fit"
expect 0 new wipe

# ---- Two of three nodes are lost for good ----
export DECREE_ENDPOINTS=$(endpoints "$port")
expect 0 decree put last acknowledged
until decree get last --read stale --endpoints "127.0.0.1:$((port + 2))" >/dev/null 2>&1; do sleep 0.1; done
for n in 1 2 3; do old kill "$n"; done
rm -r "$work/old/n1" "$work/old/n2"
cp -r "$work/old/n3" "$work/before"
expect 0 decreed backup "$work/rest" --data "$work/old/n3" && says "all chosen writes up to slot" && says "are missing"
expect 0 new up --base-port "$((port + 10))" --backup "$work/rest"
export DECREE_ENDPOINTS=$(endpoints "$((port + 10))")
expect 0 decree get last && says acknowledged
expect 0 decree get colour && says blue
echo "all as expected"
