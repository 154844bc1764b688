#!/usr/bin/env bash
# Runs tests once more in instrumented builds:
#   address, undefined   all unit tests, and a short simulation with 3 and with 5 nodes
#   thread               the unit tests of rpc/, and processes whose threads are the server's own, with no front
#                        threads and with four
# With --build-only, it builds them and runs nothing.
# BUILD_DIR names another build directory than ./build; the instrumented ones stand beside it.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}
address=$build-address
thread=$build-thread
[[ $* =~ ^(--build-only)?$ ]] || { echo "sanitizers.sh: the only option is --build-only" >&2; exit 2; }

instrument() {  # DIRECTORY SANITIZERS TARGET...
  BUILD_DIR=$1 "$top/deploy/build.sh" -DDECREE_TESTS=ON -DDECREE_SANITIZE="$2" "${@:3}"
}

"$top/deploy/packages.sh" --tests || exit 77
"$top/deploy/build.sh" -DDECREE_TESTS=ON cluster_test decree
instrument "$address" address,undefined \
  paxos_base_test paxos_core_test paxos_fs_test paxos_log_test paxos_node_test kv_test rpc_test bench_test support_test \
  decree-sim decree-scenario
instrument "$thread" thread decreed rpc_test
[ $# -eq 0 ] || exit 0

echo "== address and undefined behaviour"
ctest --test-dir "$address" --output-on-failure -j"$(nproc)" -L unit
for nodes in 3 5; do
  timeout 600 "$address/bin/decree-sim" --seed 1 --runs 50 --nodes "$nodes"
done

echo "== threads"
reports=$(mktemp -d)
trap 'rm -r "$reports"' EXIT
export TSAN_OPTIONS="suppressions=$top/tests/thread_sanitizer.supp log_path=$reports/report"
failed=0
# Left out are megabytes that gRPC's own threads have passed on, a suppressed race at every word.
timeout 300 "$thread/bin/rpc_test" --gtest_brief=1 \
  --gtest_filter=-PipelineTest.LargeRequestsAreSpreadOverBatches:ForwarderTest.LargeOnesAreFewerAtOnce || failed=1
# The memory that the sanitizer itself takes is no reason to reset connections.
export DECREED=$thread/bin/decreed DECREED_MEMORY=64GiB
for threads in 0 4; do
  export DECREED_FRONT_THREADS=$threads
  timeout 600 "$build/bin/cluster_test" --gtest_brief=1 \
    --gtest_filter='HandOverTest.*:StandardServicesTest.*:ClusterTest.Sigterm*:SessionTest.Old*:RangeTest.Pages*:TransactionTest.A*:PipelineTest.*:-HandOverTest.*AtOnce' ||
    failed=1
  PYTHONPATH=$top/tests/process/support DECREE_BIN=$build/bin timeout 600 "$top/tests/process/scripts/http_test.py" \
    Server Probes.test_without_a_quorum Probes.test_during_shutdown || failed=1
  PYTHONPATH=$top/tests/process/support DECREE_BIN=$build/bin timeout 600 "$top/tests/etcd/api_test.py" Gateway || failed=1
done
if compgen -G "$reports/report*" >/dev/null; then
  cat "$reports"/report*
  failed=1
fi
[ "$failed" -eq 0 ]
echo "sanitizers: nothing found"
