#!/usr/bin/env bash
# Runs the ```sh blocks of a page as printed, in order, in one shell, against a new cluster of three nodes.
#
#   commands.sh REPOSITORY BUILD_DIR PAGE
#
# Every command must succeed, unless its line ends in "# exits with N". A line that ends in "# prints TEXT" must print
# exactly that. The cluster has its own ports and directory, so one that the reader has started is left alone.
set -euo pipefail

top=$1
export BUILD_DIR=$2
page=$3
work=$(mktemp -d)
export DECREE_BIN=$BUILD_DIR/bin XDG_STATE_HOME=$work/state
trap '"$top/deploy/cluster.sh" wipe; rm -rf "$work"' EXIT
# shellcheck source=tests/process/scripts/expect.sh
source "$top/tests/process/scripts/expect.sh"
port=
reserve_ports
expect 0 "$top/deploy/cluster.sh" up --base-port "$port"
export DECREE_ENDPOINTS=127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))

# The commands run in a stand-in for the checkout, so that the files they write are not left in the repository.
mkdir -p "$work/checkout/deploy"
cd "$work/checkout"
ln -s "$BUILD_DIR" build
forward() {  # SCRIPT [ARGUMENT...]
  printf '#!/bin/bash\nexec %q %s "$@"\n' "$top/$1" "${*:2}" >"$1"
  chmod +x "$1"
}
forward deploy/cluster.sh
forward deploy/quickstart.sh
forward deploy/build.sh
[ "$page" = README.md ] || PATH=$DECREE_BIN:$PATH  # The other pages assume the README's first steps.

# shellcheck disable=SC2016  # sed writes these variables into the generated script.
awk '/^```/ { is_shell = $0 == "```sh"; next } is_shell' "$top/$page" |
  sed -E -e 's/^(.*[^ ]) +# exits with ([0-9]+).*$/code=0; \1 || code=$?; [ $code = \2 ]/' \
         -e "s/^(.*[^ ]) +# prints (.*)\$/output=\$(\\1); [ \"\$output\" = '\\2' ]/" >"$work/commands"
grep -q 'decree ' "$work/commands" || fail "$page has no commands"
bash -eux -o pipefail "$work/commands" </dev/null || fail "the last command above, from $page"
