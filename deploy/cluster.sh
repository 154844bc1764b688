#!/usr/bin/env bash
# Runs a Decree cluster on this machine, for development and experiments.
#
# Commands:
#   up                  format new nodes, start stopped ones, and wait until the cluster is healthy
#   down                shut down all nodes gracefully
#   wipe                shut down all nodes and delete their data
#   status              show the state of every node
#   roll                restart the nodes one at a time, the leader last
#   stop N | start N    shut down node N gracefully | start it and wait until it serves
#   kill N              send SIGKILL to node N
#   pause N | resume N  send SIGSTOP | SIGCONT to node N
#   add                 add a node
#   replace N           replace node N, running or not, with a new node, and delete N's data
#   remove N            remove node N from the cluster and delete its data
#   logs N | pid N      print the end of node N's log | its process id
#
# Options, before or after the command:
#   --data DIR          directory for all nodes (default: ${XDG_STATE_HOME:-~/.local/state}/decree)
#   --nodes 3|5         with `up`: size of a new cluster (default: 3)
#   --base-port P       with `up`: client ports start at P and peer ports at P+100 (default: 7001)
#   --backup FILE       with `up`: restore a new cluster from this backup
#   --tls               with `up`: secure a new cluster with mutual TLS, with certificates in DIR/cluster.certs
#   --config FILE       with `up` or `roll`: a TOML file with `nodes`, `base-port` and a [decreed] section
#                       of options that each node uses from its next start
#   --accept-risk       with `remove`: proceed even if one more node failure would then stop the cluster
#
# The script runs the programs in $DECREE_BIN (default: build/bin), and signals only processes that it started.
set -euo pipefail

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
data=${XDG_STATE_HOME:-~/.local/state}/decree
nodes=
base_port=
config=
backup=
tls=
accept_risk=()
words=()

fail() { echo "cluster.sh: $*" >&2; exit 1; }
# This script for this cluster, to be typed.
self() { printf 'cluster.sh --data %q' "$data"; }
usage() { sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit "$1"; }

while [ $# -gt 0 ]; do
  case $1 in
    --data) [ $# -ge 2 ] || fail "--data needs a directory"; data=$2; shift 2 ;;
    --nodes) [ $# -ge 2 ] || fail "--nodes needs a number"; nodes=$2; shift 2 ;;
    --base-port) [ $# -ge 2 ] || fail "--base-port needs a number"; base_port=$2; shift 2 ;;
    --config) [ $# -ge 2 ] || fail "--config needs a file"; config=$2; shift 2 ;;
    --backup) [ $# -ge 2 ] || fail "--backup needs a file"; backup=$2; shift 2 ;;
    --tls) tls=1; shift ;;
    --accept-risk) accept_risk=(--accept-risk); shift ;;
    -h|--help) usage 0 ;;
    -*) fail "$1 is not an option; see cluster.sh --help" ;;
    *) words+=("$1"); shift ;;
  esac
done

# ---- What is remembered of a cluster: how many nodes it began with, its ports, and which nodes it has ----

remembered=$data/cluster
options=$data/decreed.toml
certs=$(realpath -m -- "$data/cluster.certs")
remember() {
  mkdir -p "$data"
  echo "$nodes $base_port ${ids[*]}" >"$remembered.new"
  mv "$remembered.new" "$remembered"
}
recall() {
  [ -f "$remembered" ] || return 1
  local known_nodes known_port
  read -r known_nodes known_port ids <"$remembered"
  read -ra ids <<<"${ids:-$(seq -s ' ' "$known_nodes")}"
  [ -z "$nodes" ] || [ "$nodes" = ${#ids[@]} ] ||
    fail "$data holds a cluster of ${#ids[@]} nodes, not $nodes; \`$(self) add\` and \`$(self) remove N\` change that"
  [ -z "$base_port" ] || [ "$base_port" = "$known_port" ] ||
    fail "$data holds a cluster on port $known_port, not $base_port; \`$(self) wipe\` removes it"
  nodes=$known_nodes base_port=$known_port
}
# Takes nodes and base-port from the file, where no flag gives them, and keeps the nodes' options.
read_config() {
  [ -n "$config" ] || return 0
  [ -f "$config" ] && [ -r "$config" ] || fail "$config: cannot be read; it should be a TOML file"
  local number=0 line
  while IFS= read -r line || [ -n "$line" ]; do
    number=$((number + 1))
    case $line in
      '[decreed]'*) break ;;
    esac
    if [[ $line =~ ^[[:space:]]*(#.*)?$ ]]; then
      continue
    elif [[ $line =~ ^(nodes|base-port)[[:space:]]*=[[:space:]]*([0-9]+)[[:space:]]*(#.*)?$ ]]; then
      case ${BASH_REMATCH[1]} in
        nodes) nodes=${nodes:-${BASH_REMATCH[2]}} ;;
        base-port) base_port=${base_port:-${BASH_REMATCH[2]}} ;;
      esac
    else
      fail "$config, line $number: \"$line\" is not allowed; allowed are nodes and base-port, a number each," \
           "and options of the nodes behind a line [decreed]"
    fi
  done <"$config"
  # Each node has its own, or none.
  ! grep -qE '^ *"?(data|cluster|node|listen-client|listen-peer|listen-http|log-dir)"? *=' "$config" ||
    fail "$config: data, cluster, node, listen-client, listen-peer, listen-http and log-dir cannot be the same for all nodes"
  mkdir -p "$data"
  # Line numbers stay as they are in the file, for what is said about them.
  awk 'is_nodes { print; next } { print "#" } /^\[decreed\]/ { is_nodes = 1 }' "$config" >"$options.new"
  # With the directory of a node, if there is one, for some options depend on what it was formatted with.
  local refusal
  refusal=$("$bin/decreed" serve --data "$data/n1" --config "$options.new" --print-config 2>&1 >/dev/null) ||
    { rm -f "$options.new"; fail "${refusal//$options.new/$config}"; }
  mv "$options.new" "$options"
}
# Only one of these scripts works on a cluster at a time. The nodes do not inherit the lock.
lock() {
  [ -d "$data" ] || return 0
  exec 9>"$data/lock"
  flock -n 9 || echo "waiting for another cluster.sh, which works on $data" >&2
  flock -w 60 9 || fail "another cluster.sh has been working on $data for a minute"
}
need_cluster() { recall || fail "there is no cluster in $data; \`$(self) up\` makes one"; }

client_address() { echo "127.0.0.1:$((base_port + $1 - 1))"; }
peer_address() { echo "127.0.0.1:$((base_port + 100 + $1 - 1))"; }
endpoints() {
  local list= n
  for n in "${ids[@]}"; do list+=${list:+,}$(client_address "$n"); done
  echo "$list"
}
decree() { "$bin/decree" --endpoints "$(endpoints)" "$@"; }

# A cluster has TLS if it has certificates. Variables that are meant for another cluster must not reach this one.
use_certs() {
  unset DECREE_CACERT DECREE_CERT DECREE_KEY
  [ -d "$certs" ] || return 0
  export DECREE_CACERT=$certs/ca.crt DECREE_CERT=$certs/admin.crt DECREE_KEY=$certs/admin.key
  export DECREED_CACERT=$DECREE_CACERT DECREED_CERT=$DECREE_CERT DECREED_KEY=$DECREE_KEY
}
make_certs() {
  [ -d "$certs" ] || ! has_run ||
    fail "$data holds a cluster without TLS; \`$(self) wipe\` removes it, or give the new one another --data and --base-port"
  [ -f "$certs/ca.crt" ] || "$top/deploy/certs.sh" "$certs" init >/dev/null
  [ -f "$certs/admin.crt" ] || "$top/deploy/certs.sh" "$certs" client admin >/dev/null
  use_certs
}

# ---- Processes, by pid and start time: a number that was given to another process is not ours ----

# Nothing for a process that has ended, also if nobody has collected its status yet. While it has further
# threads it has its ports, too.
started_at() { sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | awk '$1 != "Z" || $18 > 1 { print $20 }'; }
pid_of() {
  local pid since
  [ -f "$data/n$1.pid" ] || return 1
  read -r pid since <"$data/n$1.pid"
  # A node that ended at once has no time of its start.
  [ -n "$since" ] && [ "$(started_at "$pid")" = "$since" ] && echo "$pid"
}
need_node() {
  [ ${#words[@]} -eq 2 ] || fail "${words[0]} needs the number of a node"
  [[ " ${ids[*]} " == *" ${words[1]} "* ]] || fail "there is no node ${words[1]}; the cluster has nodes ${ids[*]}"
}
# A node that has ended since it was started says why in its log.
need_alive() { pid_of "$1" >/dev/null || { tail -n 3 "$data/n$1.log" >&2; fail "node $1 has exited"; }; }
need_pid() { pid_of "$1" || fail "node $1 is not running"; }

# All nodes are formatted before the first one starts.
has_run() { compgen -G "$data/n*.log" >/dev/null; }
format_node() {
  [ -d "$data/n$1" ] && [ -f "$data/n$1/log/identity" ] && return
  ! has_run || fail "the directory of node $1 is gone, and it may not come back under its old number: it has forgotten" \
    "what it promised. Let a new one take its place: $(self) replace $1"
  local members=() n
  for ((n = 1; n <= nodes; n++)); do
    members+=(--member "$n=$(peer_address "$n"),$(client_address "$n")")
  done
  local format=(init)
  [ -z "$backup" ] || format=(restore "$backup")
  "$bin/decreed" "${format[@]}" --data "$data/n$1" --cluster local --node "$1" "${members[@]}"
}

is_listening() { (exec 3<>"/dev/tcp/${1%:*}/${1#*:}") 2>/dev/null; }
need_port() {
  ! is_listening "$1" ||
    fail "node $2 needs port ${1#*:}, and another process has it (\`ss -ltnp\` tells which);" \
         "end that one, or give the cluster another --base-port"
}

start_node() {
  pid_of "$1" >/dev/null && return
  launch_node "$1"
  await_port "$1"
}
launch_node() {
  need_port "$(client_address "$1")" "$1"
  need_port "$(peer_address "$1")" "$1"
  local arguments=(--data "$data/n$1")
  [ ! -f "$options" ] || arguments+=(--config "$options")
  if [ -d "$certs" ]; then
    [ -f "$certs/n$1.crt" ] || "$top/deploy/certs.sh" "$certs" node "n$1" 127.0.0.1 localhost >/dev/null
    local side
    for side in client peer; do
      arguments+=("--$side-cert" "$certs/n$1.crt" "--$side-key" "$certs/n$1.key" "--$side-ca" "$certs/ca.crt")
    done
  fi
  setsid "$bin/decreed" serve "${arguments[@]}" >>"$data/n$1.log" 2>&1 </dev/null 9>&- &
  local pid=$!
  disown "$pid"
  echo "$pid $(started_at "$pid")" >"$data/n$1.pid"
}
# Its port is open when it has read its log. That may take minutes; the node logs how far it is.
await_port() {
  local began=$SECONDS told=$SECONDS
  until is_listening "$(client_address "$1")"; do
    need_alive "$1"
    [ $((SECONDS - began)) -lt 900 ] || fail "node $1 has not opened its port for a quarter of an hour; see: cluster.sh logs $1"
    [ $((SECONDS - told)) -lt 10 ] || { told=$SECONDS; echo "node $1 is starting: $(tail -n 1 "$data/n$1.log")" >&2; }
    sleep 0.05
  done
}

stop_node() {
  local pid
  pid=$(pid_of "$1") || return 0
  kill -CONT "$pid" && kill -TERM "$pid"
  await_end "$1"
}
kill_node() {
  local pid
  pid=$(need_pid "$1")
  kill -KILL "$pid"
  # Or a start right after it would find it running.
  await_end "$1"
}
await_end() {
  local tries
  for ((tries = 0; tries < 100; tries++)); do
    pid_of "$1" >/dev/null || return 0
    sleep 0.05
  done
  fail "node $1 (pid $(pid_of "$1")) did not exit"
}

# Waits until every node serves and none has a problem. One that stays is shown, and does not matter here.
wait_until_well() {
  local tries health code
  for ((tries = 0; tries < 100; tries++)); do
    code=0
    health=$(decree health 2>&1) || code=$?
    [ "$code" -ne 0 ] || return 0
    sleep 0.1
  done
  [ "$code" -eq 3 ] || fail "no leader within ten seconds; see: cluster.sh logs 1"
  echo "$health" >&2
}

# Waits until the node leads or hears from a leader.
wait_until_serving() {
  local tries
  for ((tries = 0; tries < 100; tries++)); do
    ! status_of "$1" | grep -q '"serving":true' || return 0
    need_alive "$1"
    sleep 0.1
  done
  fail "node $1 runs, but does not serve within ten seconds:"$'\n'"$(decree health)"
}

# One node's status, as JSON.
status_of() {
  # It exits with an error if another node is down.
  "$bin/decree" --endpoints "$(client_address "$1")" --timeout 2 status --json 2>/dev/null || true
}
# A number of it; nothing if the node does not answer.
number_of() {  # NODE FIELD
  status_of "$1" | grep -o "\"$2\":[0-9]*" | head -n 1 | cut -d: -f2
}
leader() {
  local n
  for n in "${ids[@]}"; do
    # By its role, not its id: one that has joined by hand in the place of another has a new one.
    ! status_of "$n" | grep -q '"role":"leader"' || { echo "$n"; return; }
  done
  fail "there is no leader; see: cluster.sh status"
}
# Everybody is there, and the node has applied what was chosen when it was asked first.
wait_until_caught_up() {  # NODE SLOT
  local tries applied
  for ((tries = 0; tries < 600; tries++)); do
    applied=$(number_of "$1" applied_index || true)
    [ "${applied:-0}" -ge "$2" ] && [ "$(number_of "$1" leader)" != 0 ] &&
      [ "$(number_of "$1" peers_connected)" = $((${#ids[@]} - 1)) ] && return
    need_alive "$1"
    sleep 0.1
  done
  fail "node $1 has not caught up within a minute; see: cluster.sh status"
}
roll_node() {
  local chosen
  # Whoever interrupts this leaves no node down.
  trap '' INT TERM
  stop_node "$1"
  launch_node "$1"
  trap - INT TERM
  await_port "$1"
  chosen=$(number_of "$(leader)" chosen_index)
  wait_until_caught_up "$1" "$chosen"
  echo "node $1 is back"
}
roll() {
  local n last
  for n in "${ids[@]}"; do
    pid_of "$n" >/dev/null || fail "node $n is not running; first \`$(self) start $n\`, or \`remove $n\` if it has left"
  done
  for n in "${ids[@]}"; do wait_until_caught_up "$n" 0; done
  last=$(leader)
  for n in "${ids[@]}"; do [ "$n" = "$last" ] || roll_node "$n"; done
  roll_node "$last"
  wait_until_well
}

# ---- Members ----

tell_clients() {
  echo "For clients:"
  echo "  export DECREE_ENDPOINTS=$(endpoints)"
  [ ! -d "$certs" ] || printf '  export %s=%q\n' DECREE_CACERT "$DECREE_CACERT" DECREE_CERT "$DECREE_CERT" DECREE_KEY "$DECREE_KEY"
}
# A node joins, and is waited for until it has its vote: one more, or that of the node REPLACED.
join_node() {  # [REPLACED]
  local new tries
  new=$(decree member add --json | grep -o '"node":[0-9]*' | tr -dc 0-9)
  "$bin/decreed" join --data "$data/n$new" --endpoints "$(endpoints)" --peer-address "$(peer_address "$new")" \
    --client-address "$(client_address "$new")" ${1:+--replace "$1"} >/dev/null
  ids+=("$new")
  remember
  start_node "$new"
  for ((tries = 0; tries < 600; tries++)); do
    if decree member list --json | grep -q "\"node\":$new,[^}]*\"voter\":true"; then
      echo "node $new has joined"
      return
    fi
    need_alive "$new"
    sleep 0.1
  done
  fail "node $new is not a voting member after a minute; see: cluster.sh status"
}

# The directory may be a link to another, and stays, empty, where a disk is mounted on it.
remove_files() {
  [ ! -d "$data/n$1" ] || find "$data/n$1/" -mindepth 1 -delete
  rm -f "$data/n$1.log" "$data/n$1.pid"
  rm -d "$data/n$1" 2>/dev/null || true
}

# It ends by itself when the others can do without it.
forget_node() {
  local n left=()
  await_end "$1"
  remove_files "$1"
  for n in "${ids[@]}"; do [ "$n" = "$1" ] || left+=("$n"); done
  ids=("${left[@]}")
  remember
}

# ---- Commands ----

[ -x "$bin/decreed" ] && [ -x "$bin/decree" ] || fail "decreed and decree are not in $bin; build first: $top/deploy/build.sh decreed decree"
[ ${#words[@]} -ge 1 ] || usage 1
[[ -z $base_port || $base_port =~ ^[1-9][0-9]*$ ]] && [ "${base_port:-7001}" -ge 1 ] && [ "${base_port:-7001}" -le 65400 ] ||
  fail "--base-port is $base_port; it must be from 1 to 65400"
[ -z "$tls" ] || [ "${words[0]}" = up ] || fail "--tls is an option of \`up\` only"
[ "${words[0]}" != up ] || mkdir -p "$data"
case ${words[0]} in status | logs | pid) ;; *) lock ;; esac
use_certs

case ${words[0]} in
  up)
    read_config
    recall || { nodes=${nodes:-3}; base_port=${base_port:-7001}; ids=($(seq "$nodes")); }
    [ "$nodes" = 3 ] || [ "$nodes" = 5 ] || fail "a cluster must have 3 or 5 nodes, not $nodes"
    [ -z "$backup" ] || ! has_run ||
      fail "$data holds a cluster already, and a backup becomes a new one; give that another --data and --base-port"
    remember
    [ -z "$tls" ] || make_certs
    for n in "${ids[@]}"; do format_node "$n"; done
    for n in "${ids[@]}"; do start_node "$n"; done
    wait_until_well
    for n in "${ids[@]}"; do need_alive "$n"; done
    echo "The cluster is up."
    tell_clients
    ;;
  down)
    need_cluster
    for n in "${ids[@]}"; do stop_node "$n"; done
    ;;
  status) need_cluster; decree status ;;
  roll) read_config; need_cluster; roll ;;
  kill) need_cluster; need_node; kill_node "${words[1]}" ;;
  stop) need_cluster; need_node; stop_node "${words[1]}" ;;
  start) need_cluster; need_node; start_node "${words[1]}"; wait_until_serving "${words[1]}" ;;
  add) need_cluster; join_node; wait_until_well; tell_clients ;;
  replace) need_cluster; need_node; join_node "${words[1]}"; forget_node "${words[1]}"; wait_until_well; tell_clients ;;
  remove)
    need_cluster; need_node
    decree member remove "${words[1]}" "${accept_risk[@]}"
    forget_node "${words[1]}"
    tell_clients
    ;;
  pause) need_cluster; need_node; kill -STOP "$(need_pid "${words[1]}")" ;;
  resume) need_cluster; need_node; kill -CONT "$(need_pid "${words[1]}")" ;;
  pid) need_cluster; need_node; need_pid "${words[1]}" ;;
  logs) need_cluster; need_node; tail -n 50 "$data/n${words[1]}.log" ;;
  wipe)
    recall || { rm -f "$data/lock"; rmdir "$data" 2>/dev/null || true; exit 0; }
    for n in "${ids[@]}"; do stop_node "$n"; done
    for n in "${ids[@]}"; do remove_files "$n"; done
    rm -rf "$data/cluster.certs"
    rm -f "$remembered" "$options" "$data/lock"
    rmdir "$data" 2>/dev/null || true
    ;;
  *) fail "${words[0]} is not a command; see cluster.sh --help" ;;
esac
