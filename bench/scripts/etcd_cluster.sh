#!/usr/bin/env bash
# Runs three local etcd nodes with etcd's default settings, for the benchmark scripts.
#
#   etcd_cluster.sh --data DIR COMMAND
#
# Commands:
#   fetch        unless ETCD is set, unpack Debian's etcd into DIR without installing it
#   up           start the stopped nodes and wait until all are healthy
#   endpoints    print the client addresses; node N serves clients on port 23790+N
#   leader       print the number of the leader
#   version      print etcd's version
#   pid N | kill N | stop N | start N
#   wipe         stop all nodes and delete their data
#
# Environment:
#   ETCD         the etcd binary, version 3.4 or later
#   RUN_BY       a command that wraps each node, such as strace
#   WITH         more flags for each node
#   PEERS_AT     advertise peer port PEERS_AT+N; a proxy must forward it to port 23890+N
set -euo pipefail

fail() { echo "etcd_cluster.sh: $*" >&2; exit 1; }
usage() { sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
case ${1:-} in -h | --help) usage; exit ;; esac
[ $# -ge 3 ] && [ "$1" = --data ] || { usage >&2; exit 1; }
data=$2 command=$3 node=${4:-}
etcd=${ETCD:-$data/debian/usr/bin/etcd}

client() { echo "127.0.0.1:$((23790 + $1))"; }
peer() { echo "127.0.0.1:$((23890 + $1))"; }
reached_at() { echo "http://127.0.0.1:$((${PEERS_AT:-23890} + $1))"; }
endpoints() { echo "$(client 1),$(client 2),$(client 3)"; }
# Whether a page of a node's HTTP interface has a line that matches. Unlike etcdctl, this works with any version.
page_has() {  # NODE PATH PATTERN
  local page
  page=$(exec 2>/dev/null; exec 3<>"/dev/tcp/127.0.0.1/$((23790 + $1))" &&
    printf 'GET %s HTTP/1.0\r\n\r\n' "$2" >&3 && timeout 2 cat <&3) && grep -q "$3" <<<"$page"
}
is_healthy() { page_has "$1" /health '"health":"true"'; }

pid_of() {
  local pid since
  [ -f "$data/e$1.pid" ] || return 1
  read -r pid since <"$data/e$1.pid"
  [ "$(started_at "$pid")" = "$since" ] && echo "$pid"
}
# Nothing for a process that has ended.
started_at() { sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | awk '$1 != "Z" { print $20 }'; }

fetch() {
  if [ -n "${ETCD:-}" ]; then
    [[ $("$etcd" --version 2>/dev/null) == "etcd Version"* ]] ||
      fail "ETCD is $ETCD, which is not an etcd server binary; docs/benchmarks.md says how to get one"
  fi
  mkdir -p "$data"
  command -v "$etcd" >/dev/null && return
  echo "etcd_cluster.sh: using Debian's etcd, which is old; set ETCD to compare with a current one" >&2
  mkdir -p "$data/debian"
  (cd "$data/debian" && apt-get download -q etcd-server >/dev/null 2>&1) ||
    fail "apt-get download etcd-server has failed; run apt-get update as root first"
  local package
  for package in "$data"/debian/*.deb; do dpkg -x "$package" "$data/debian"; done
}

start_node() {
  pid_of "$1" >/dev/null && return
  ! (exec 2>/dev/null 3<>"/dev/tcp/127.0.0.1/$((23790 + $1))") ||
    fail "$(client "$1") is in use; stop the process that listens there"
  # shellcheck disable=SC2086  # several words
  setsid ${RUN_BY:-} "$etcd" --name "e$1" --data-dir "$data/e$1" --logger zap --log-level error ${WITH:-} \
    --listen-client-urls "http://$(client "$1")" --advertise-client-urls "http://$(client "$1")" \
    --listen-peer-urls "http://$(peer "$1")" --initial-advertise-peer-urls "$(reached_at "$1")" \
    --initial-cluster "e1=$(reached_at 1),e2=$(reached_at 2),e3=$(reached_at 3)" \
    >>"$data/e$1.log" 2>&1 </dev/null &
  local pid=$!
  disown "$pid"
  echo "$pid $(started_at "$pid")" >"$data/e$1.pid"
}

stop_node() {
  local pid tries
  pid=$(pid_of "$1") || return 0
  kill -TERM "$pid"
  for ((tries = 0; tries < 200; tries++)); do
    pid_of "$1" >/dev/null || return 0
    sleep 0.05
  done
  fail "node $1 (pid $pid) does not stop"
}

case $command in
  fetch) fetch ;;
  up)
    fetch
    for n in 1 2 3; do start_node "$n"; done
    for ((tries = 0; tries < 150; tries++)); do
      is_healthy 1 && is_healthy 2 && is_healthy 3 && exit 0
      sleep 0.2
    done
    fail "not healthy within half a minute; see $data/e1.log"
    ;;
  endpoints) endpoints ;;
  leader)
    for n in 1 2 3; do
      ! page_has "$n" /metrics '^etcd_server_is_leader 1' || echo "$n"
    done
    ;;
  pid) pid_of "$node" ;;
  kill) kill -KILL "$(pid_of "$node")" ;;
  stop) stop_node "$node" ;;
  start) start_node "$node" ;;
  version) "$etcd" --version | awk 'NR == 1 { print $3 }' ;;
  wipe)
    for n in 1 2 3; do
      stop_node "$n"
      rm -rf "$data/e$n" "$data/e$n.log" "$data/e$n.pid"
    done
    ;;
  *) fail "$command is not a command" ;;
esac
