#!/usr/bin/env bash
# Measures how long a cluster of three local nodes has no leader after its leader receives SIGTERM.
#
#   hand_over.sh [ROUNDS]
#
# The time runs from the signal to the new leader's log line. There are 20 rounds by default, idle and then under load.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
source "$top/bench/scripts/options.sh"
[[ ${1:-} != -* ]] || read_options "" "$@"
rounds=${1:-20}
[[ $rounds =~ ^[1-9][0-9]{0,3}$ ]] || { echo "hand_over.sh: $rounds is not a number of rounds" >&2; exit 2; }
need_built decree-bench
data=$(mktemp -d)
bench=
cluster() { "$top/deploy/cluster.sh" --data "$data/cluster" "$@"; }
clean_up() {
  [ -z "$bench" ] || kill "$bench" 2>/dev/null || true
  cluster wipe >/dev/null || true
  rm -rf "$data"
}
trap clean_up EXIT
cluster --base-port 7401 up >/dev/null

# The number of the leader, and when it began to lead, in nanoseconds.
leader() {
  local line
  line=$(grep -h ' leads: ' "$data"/cluster/*.log | sort | tail -n 1)
  [[ $line =~ ^I([0-9]{8})\ ([0-9:.]+)\ .*\]\ n([0-9]+)\ leads ]] || return 1
  echo "${BASH_REMATCH[3]} $(date -d "${BASH_REMATCH[1]} ${BASH_REMATCH[2]}" +%s%N)"
}

measure() {  # NAME
  local round node next began since tries times=()
  for ((round = 1; round <= rounds; round++)); do
    sleep 1.2  # a node that has just started cannot take over yet
    read -r node _ < <(leader)
    began=$(date +%s%N)
    cluster stop "$node" >/dev/null
    for ((tries = 0; tries < 100; tries++)); do
      read -r next since < <(leader)
      [ "$next" = "$node" ] || break
      sleep 0.1
    done
    [ "$next" != "$node" ] || { echo "hand_over.sh: nobody leads after node $node for ten seconds" >&2; exit 1; }
    times+=($(((since - began) / 1000000)))
    cluster start "$node" >/dev/null
  done
  printf '%s: without a leader for %s ms\n' "$1" "$(printf '%s\n' "${times[@]}" | sort -n | paste -sd ' ')"
}

measure idle
"$bin/decree-bench" --endpoints 127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403 \
  --mix put=50,get=50 --rate 2000 --duration 86400 >/dev/null 2>&1 &
bench=$!
measure 'under load'
