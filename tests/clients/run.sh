#!/usr/bin/env bash
# The part `clients` of tests/run.sh. The tools are kept beside the build directory, in build-clients.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
top=$(cd "$here/../.." && pwd)
build=${BUILD_DIR:-$top/build}
tools=$build-clients
export DECREE_BIN=$build/bin PYTHONPATH=$top/tests/process/support
skip() { echo "client tests: $*" >&2; exit 77; }

"$top/deploy/packages.sh" --clients || skip "cannot install the packages"
[ -x "$tools/bin/grpcurl" ] ||
  micromamba create --yes --quiet --prefix "$tools" --override-channels --channel conda-forge grpcurl go-nocgo ||
  skip "cannot install grpcurl and Go from conda-forge with micromamba"
"$top/deploy/build.sh" -DDECREE_TESTS=ON decreed decree slow_sync

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
/usr/bin/python3 -m venv "$work/venv"
export GOBIN=$tools/bin PATH=$work/venv/bin:$PATH:$tools/bin
pip install --quiet build grpcio-status || skip "cannot install packages from PyPI"

# A repository with the working tree, so that uncommitted changes are tested too.
mkdir -p "$work/source/rpc"
cp -a "$top/proto" "$top/.gitignore" "$work/source"
cp -a "$top/rpc/python" "$work/source/rpc"
cd "$work/source"
git init --quiet --initial-branch main
git add --all
git -c user.name=test -c user.email=test@localhost commit --quiet -m test
git clean --quiet -dfx
python -m build --outdir "$work/dist" rpc/python >"$work/build.log" 2>&1 || { cat "$work/build.log"; exit 1; }
for source in "git+file://$work/source#subdirectory=rpc/python" ./rpc/python "$work"/dist/*.whl; do
  pip uninstall --quiet --yes decree 2>/dev/null
  CC=false CXX=false pip install --quiet "$source"
  python -c 'import decree'
done
timeout 900 python -B "$here/python_test.py"
timeout 1800 python -B "$here/manual_test.py"
