#!/usr/bin/env bash
# The part `etcd` of tests/run.sh. Arguments select classes of clients_test.py.
# The tools are kept beside the build directory, in build-etcd.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
top=$(cd "$here/../.." && pwd)
build=${BUILD_DIR:-$top/build}
export TOOLS=$build-etcd ETCD=$build-etcd/etcd DECREE_BIN=$build/bin PYTHONPATH=$top/tests/process/support
skip() { echo "etcd tests: $*" >&2; exit 77; }

"$top/deploy/packages.sh" --etcd || skip "cannot install the packages"
"$here/tools.sh" "$TOOLS"
if [ ! -x "$TOOLS/kubernetes/bin/kubectl" ]; then
  micromamba create --yes --quiet --prefix "$TOOLS/kubernetes" --override-channels --channel conda-forge \
    kubernetes-server=1.34 kubernetes-client=1.34 || skip "cannot install Kubernetes from conda-forge with micromamba"
fi
if [ ! -s "$TOOLS/classpath" ]; then
  mvn --quiet --batch-mode --file "$here/java/pom.xml" dependency:build-classpath -Dmdep.outputFile="$TOOLS/classpath" ||
    skip "cannot download jetcd"
fi
"$top/deploy/build.sh" -DDECREE_TESTS=ON decreed decree decree-bench slow_sync

[ $# -gt 0 ] || timeout 900 "$here/differential_test.py" Live
[ $# -gt 0 ] || timeout 900 "$here/mirror_test.py"
[ $# -gt 0 ] || timeout 900 "$here/benchmarks_test.py"
timeout 2400 "$here/clients_test.py" --verbose "$@"
