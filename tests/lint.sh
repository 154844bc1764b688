#!/usr/bin/env bash
# Runs the linters on every file that is not listed in tests/lint/exempt.txt. Any finding is an error.
# BUILD_DIR sets the build directory (default: build); the compile commands for clang-tidy go beside it.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}-lint
cache=${XDG_CACHE_HOME:-$HOME/.cache}/decree
[ $# -eq 0 ] || { echo "lint.sh: there are no options" >&2; exit 2; }

"$top/deploy/packages.sh" --lint || exit 77
# Debian 12 has no package of ruff.
readonly ruff_version=0.17.8
ruff=$cache/ruff-$ruff_version
if [ ! -x "$ruff/bin/ruff" ]; then
  /usr/bin/python3 -m venv "$ruff"
  "$ruff/bin/pip" install --quiet "ruff==$ruff_version" || { echo "lint.sh: cannot install ruff from PyPI" >&2; exit 77; }
fi
export PATH=$ruff/bin:$PATH

BUILD_DIR=$build "$top/deploy/build.sh" -DCMAKE_CXX_COMPILER=clang++ -DCMAKE_UNITY_BUILD=OFF \
  -DDECREE_PRECOMPILE_HEADERS=OFF decree_generated_sources
"$top/tests/lint/lint_test.py"
"$top/tests/lint/lint.py" "$top" "$build" "$cache/clang-tidy"
