#!/usr/bin/env bash
# A node that comes back at another address under its old name is found again, by the other nodes and by clients.
#   moved_names_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
bin=$2
# Only this script and its children see its /etc/hosts.
if [ -z "${MOVED_HOSTS:-}" ]; then
  hosts=$(mktemp)
  trap 'rm -f "$hosts"' EXIT
  unshare --map-root-user --mount true 2>/dev/null || { echo "skipped: there can be no namespaces here"; exit 77; }
  MOVED_HOSTS=$hosts unshare --map-root-user --mount \
    bash -c 'mount --bind "$MOVED_HOSTS" /etc/hosts && "$@"' - "$0" "$@"
  exit
fi

work=$(mktemp -d)
pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
reserve_ports
place() { printf '127.0.0.%d node%d.test\n' 1 1 2 2 "$1" 3 >/etc/hosts; }  # where node 3 is
serve() {  # NODE ADDRESS
  "$bin/decreed" serve --data "$work/n$1" --listen-client "127.0.0.$2:$port" --listen-peer "127.0.0.$2:$((port + 1))" \
    2>>"$work/n$1.log" &
  pids[$1]=$!
}
decree() { timeout 300 "$bin/decree" --endpoints "$1" "${@:2}"; }
is_connected() { decree "127.0.0.1:$port" status --json | grep -q '"peers_connected":2'; }
# Runs the command until it succeeds, and fails after some seconds: gRPC looks names up every 30 s by itself.
soon() {
  local tries
  for ((tries = 0; tries < 100; tries++)); do
    "$@" >"$work/out" 2>"$work/err" && return
    sleep 0.1
  done
  cat "$work/out" "$work/err"
  fail "not within ten seconds: $*"
}

place 3
members=()
for n in 1 2 3; do members+=(--member "$n=node$n.test:$((port + 1)),node$n.test:$port"); done
for n in 1 2 3; do
  expect 0 "$bin/decreed" init --data "$work/n$n" --cluster test --node "$n" "${members[@]}"
  serve "$n" "$n"
done
soon decree "127.0.0.1:$port" put colour blue
soon is_connected

# A client that has known the node for a while, and is not restarted.
decree "node3.test:$port" --timeout 1s status --watch 100ms >"$work/watched" 2>&1 &
pids+=($!)
soon grep -q "^node3.test.* n3 " "$work/watched"
sleep 1.2  # An address is looked up once a second.
kill -TERM "${pids[3]}" && wait "${pids[3]}"
place 4
serve 3 4
soon is_connected
: >"$work/watched"
soon grep -q "^node3.test.* n3 " "$work/watched"
echo "all as expected"
