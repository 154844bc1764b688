#!/usr/bin/env bash
# Runs the linters on every file that is not listed in tests/lint/exempt.txt. Any finding is an error.
# BUILD_DIR sets the build directory (default: build); the compile commands for clang-tidy go beside it.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}-lint
cache=${XDG_CACHE_HOME:-$HOME/.cache}/decree
[ $# -eq 0 ] || { echo "lint.sh: there are no options" >&2; exit 2; }

"$top/deploy/packages.sh" --lint || exit 77
# Debian 12 has no package of ruff, and its mypy cannot read the current type stubs of gRPC and Protobuf.
requirements=$top/tests/lint/requirements.txt
tools=$cache/python-tools
if ! cmp -s "$requirements" "$tools/requirements.txt"; then
  /usr/bin/python3 -m venv --clear "$tools"
  "$tools/bin/pip" install --quiet -r "$requirements" || { echo "lint.sh: cannot install the linters from PyPI" >&2; exit 77; }
  cp "$requirements" "$tools/"
fi
export PATH=$tools/bin:$PATH MYPYPATH=$build/python
mkdir -p "$MYPYPATH"
python -m grpc_tools.protoc -I"$top/proto" --pyi_out="$MYPYPATH" "$top"/proto/decree/v1/*.proto
touch "$MYPYPATH/decree/v1/__init__.pyi"

BUILD_DIR=$build "$top/deploy/build.sh" -DCMAKE_CXX_COMPILER=clang++ -DCMAKE_UNITY_BUILD=OFF \
  -DDECREE_PRECOMPILE_HEADERS=OFF decree_generated_sources
"$top/tests/lint/lint_test.py"
"$top/tests/lint/lint.py" "$top" "$build" "$cache/clang-tidy"
