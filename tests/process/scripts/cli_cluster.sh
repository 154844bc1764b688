# Starts a cluster for a test of the command line, and removes it when the script exits.
#   source cli_cluster.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
# shellcheck shell=bash
set -euo pipefail

top=$1
export DECREE_BIN=$2
work=$(mktemp -d)
cluster() { "$top/deploy/cluster.sh" --data "$work/cluster" "$@"; }
trap 'cluster wipe || true; rm -rf "$work"' EXIT
decree() { DECREE_TIMEOUT=${DECREE_TIMEOUT-1m} timeout 300 "$DECREE_BIN/decree" "$@"; }
prints() { [ "$(cat "$work/out")" = "$1" ] || fail "printed \"$(cat "$work/out")\" instead of \"$1\""; }
source "$top/tests/process/scripts/expect.sh"
reserve_ports

expect 0 cluster up --base-port "$port" && says "The cluster is up"
eval "$(tail -n 1 "$work/out")"
