#!/usr/bin/env bash
# The part `upgrade` of tests/run.sh: builds the last release from the git history, and upgrades a running cluster from it.
# RELEASE_BIN names a folder that has the release's programs already.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
build=${BUILD_DIR:-$top/build}
readonly commit=4ca88f4
release=$build-$commit

"$top/deploy/packages.sh" --tests || exit 77
if [ -z "${RELEASE_BIN:-}" ]; then
  git -C "$top" cat-file -e "$commit" || { echo "upgrade test: needs a git clone with commit $commit" >&2; exit 77; }
  mkdir -p "$release"
  git -C "$top" archive "$commit" | tar -x -C "$release"
  BUILD_DIR=$release/build "$release/deploy/build.sh" -DDECREE_TESTS=OFF decreed decree
fi
"$top/deploy/build.sh" decreed decree
timeout 900 "$top/tests/compat/rolling_upgrade_test.py" "${RELEASE_BIN:-$release/build/bin}" "$build/bin"
