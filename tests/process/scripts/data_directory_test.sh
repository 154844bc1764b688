#!/usr/bin/env bash
# What `decreed init` and `serve` do with the directories that operators give them.
#   data_directory_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
bin=$2
work=$(mktemp -d)
node=
trap '[ -z "$node" ] || kill -KILL "$node"; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
reserve_ports
decreed() { timeout 300 "$bin/decreed" "$@"; }
init() { decreed init --cluster test --node 1 --member "1=127.0.0.1:$((port + 1)),127.0.0.1:$port" --data "$@"; }
# Runs a node until it serves, or has ended; then $node is its pid, or its exit code stands in $code.
serve() {
  : >"$work/err"  # It may still say what the node before has said.
  "$bin/decreed" serve --data "$work/data" >"$work/out" 2>"$work/err" &
  node=$! code=
  until grep -q " serves: " "$work/err"; do
    kill -0 "$node" 2>/dev/null || { wait "$node" && code=0 || code=$?; node=; return 0; }
    sleep 0.05
  done
}
stop() { kill -TERM "$node" && wait "$node"; node=; }
decree() { timeout 300 "$bin/decree" --endpoints "127.0.0.1:$port" "$@"; }

# ---- A new disk, and for nobody else ----
mkdir -p -m 755 "$work/data/lost+found"
expect 0 init "$work/data"
expect 1 init "$work/data" && says "the directory is formatted already"
expect 2 decreed serve --data "$work/data" --cluster other && says "belongs to cluster \"test\""
expect 2 decreed serve --data "$work/data" --node 2 && says "belongs to node 1"
mkdir "$work/full" && touch "$work/full/diary"
expect 1 init "$work/full" && says "the directory holds diary; give an empty one"
expect 0 init "$work/logged" --log-dir "$work/logged"
mkdir "$work/lost" && cp -r "$work/data/log" "$work/lost/log" && mkdir "$work/lost/store" && rm "$work/lost/log/identity"
for command in "init --cluster test --node 1 --member 1=a:1,a:2" serve; do
  expect 1 decreed $command --data "$work/lost" && says "a node has used the directory" && says "lost/log/identity is missing"
done
serve
expect 0 decree put colour blue
stop
# Two at once.
for ((i = 0; i < 5; i++)); do
  init "$work/both$i" >/dev/null 2>&1 & one=$!
  init "$work/both$i" >/dev/null 2>&1 & two=$!
  done_count=0
  wait "$one" && done_count=$((done_count + 1))
  wait "$two" && done_count=$((done_count + 1))
  [ "$done_count" -eq 1 ] || fail "$done_count of two have formatted one directory"
done
# Closed files are not taken for others: the log would end in the middle of the data.
"$bin/decreed" serve --data "$work/data" <&- >&- 2>&- &
node=$!
until decree get colour >/dev/null 2>&1; do sleep 0.05; done
for file in 0 1 2; do
  [[ $(readlink "/proc/$node/fd/$file") != "$work"* ]] || fail "file $file is $(readlink "/proc/$node/fd/$file")"
done
stop
others=$(find "$work/data" -perm /077 ! -name lost+found)
[ -z "$others" ] || fail "others may use $others"

# ---- Whose it is ----
if [ "$(id -u)" -eq 0 ]; then
  chown nobody "$work/data"
  serve
  [ "$code" = 1 ] && says "belongs to user nobody" && says "sudo -u nobody decreed"
  mkdir "$work/theirs" && chown nobody "$work/theirs"
  expect 1 init "$work/theirs" && says "belongs to user nobody"
  chown root "$work/data"
fi

# ---- The last line of a node's log is the reason of its end ----
expect 0 init "$work/unwell"
printf x | dd of="$work/unwell/log/promise" bs=1 seek=40 conv=notrunc status=none
printf x | dd of="$work/unwell/log/promise" bs=1 seek=4136 conv=notrunc status=none
expect 1 decreed serve --data "$work/unwell" --log-dir "$work/logs" && says "neither of its two copies can be read"
tail -n 1 "$work/logs/decreed.log" | grep -q "neither of its two copies" || fail "the log does not tell the reason"
# A limit for files is an error like a full disk.
(ulimit -f 600; exec "$bin/decreed" serve --data "$work/data" 2>"$work/err") & node=$!
for ((i = 0; i < 100; i++)); do head -c 100000 /dev/zero | decree put large - >/dev/null 2>&1 || break; done
wait "$node" && code=0 || code=$?
node=
[ "$code" = 1 ] && tail -n 1 "$work/err" | grep -q "File too large" || { cat "$work/err"; fail "it ended with $code"; }

# ---- Signals ----
mkfifo "$work/fifo"
"$bin/decreed" serve --data "$work/data" --config "$work/fifo" & node=$!
sleep 0.2
kill -TERM "$node" && wait "$node" && fail "it ended well, and had not begun" || node=
serve
kill -USR2 "$node"
sleep 0.1
expect 0 decree get colour
stop

# ---- Damage in a table of the store, found when it is read ----
# LevelDB writes a table when it has gathered 16 MiB.
serve
head -c 1000000 /dev/zero >"$work/value"
for ((i = 0; i < 24; i++)); do expect 0 decree put "key$i" - <"$work/value"; done
stop
tables=("$work"/data/store/*.ldb)
[ -e "${tables[0]}" ] || fail "there is no table"
for table in "${tables[@]}"; do
  printf '%-4000s' damage | dd of="$table" conv=notrunc status=none
done
serve
if [ -n "$node" ]; then
  decree get key0 >/dev/null 2>&1 || true
  wait "$node" && code=0 || code=$?
  node=
fi
[ "$code" = 1 ] || { cat "$work/err"; fail "it ended with $code"; }
tail -n 1 "$work/err" | grep -q "the store in $work/data/store is damaged: .* Run .decreed rebuild --data $work/data" ||
  { cat "$work/err"; fail "the last line is not the reason"; }
expect 0 decreed rebuild --data "$work/data" && says "rebuilds it from its log"
serve
expect 0 decree get colour && [ "$(cat "$work/out")" = blue ]
stop

# ---- Others that hold no node's data ----
expect 1 decreed serve --data "$work" && says "the directory holds no node's data"
mkdir "$work/joining" && echo 5 >"$work/joining/joining"
expect 1 decreed serve --data "$work/joining" && says "decreed join. did not finish here"
echo "all as expected"
