#!/usr/bin/env bash
# Where nodes are far apart a put waits for its own round trip, and not for that of the slot before it as well.
#   distance_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
export DECREE_BIN=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"

expect 2 "$top/bench/distance.sh" --round-trip 10ms && says "needs a whole number"
expect 2 "$top/bench/distance.sh" --clients && says "needs whole numbers"
expect 2 "$top/bench/distance.sh" --far && says "is not an option"
expect 0 "$top/bench/distance.sh" --help && says "By default" && never_says pipefail

reserve_ports
# So far that the speed of this machine does not count.
expect 0 "$top/bench/distance.sh" --systems decree --round-trip 80 --clients "1 64" --duration 2 \
  --base-port "$port"
cat "$work/out"
awk -F'|' '{ median[$3 + 0] = $5 + 0 } END { exit !(median[64] >= 80 && median[64] <= 1.4 * median[1]) }' "$work/out" ||
  fail "the puts of 64 clients should take one round trip, like those of one"
