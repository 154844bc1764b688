#!/usr/bin/env bash
# Installs missing packages, builds Decree and runs its tests.
#
#   run.sh [CTEST_OPTION...]               the quick tier; -L unit, for example, selects a label
#   run.sh -R REGEX                        the tests whose names match, quick or long
#   run.sh --all                           every part, with a summary
#   run.sh --part NAME [CTEST_OPTION...]   one part
#
# Parts:
#   quick          unit tests, scenarios, a short simulation, fuzz corpora, compatibility, docs and process tests
#   simulation     more simulator seeds
#   processes      the long process tests: slow links and disks, overload, rolling restarts
#   upgrade        a rolling upgrade from the last release, which it builds from the git history
#   hostile        clients that flood, stall or never read
#   soak           a cluster under load and faults for a minute
#   front-threads  the process tests of the parts above, with four front threads instead of none
#   planted-bugs   checks that the simulator finds each deliberate bug
#   sanitizers     the address, undefined behaviour and thread sanitizers
#   fuzz           each fuzz target for a minute
#   libraries      the quick tier with the newest compiler, gRPC, Protobuf and glog, from conda-forge
#   clients        the Python client as pip installs it, and the examples of docs/api.md in grpcurl, Python and Go
#   etcd           a comparison with a real etcd, its clients, Kubernetes and Patroni
#   monitoring     the alerts, a real Prometheus, and the status page in Chromium
#   packages       the .deb files and the tarball in a bare Debian 12 and 13, and FetchContent; needs root
#   hosts          deploy/hosts.sh on hosts with systemd and sshd; needs root
#   containers     the image, the Compose files and the Helm chart; needs root
#   lint           clang-tidy, shellcheck, ruff and mypy
#
# --werror, as the first option, makes compiler warnings errors in this build directory from now on.
# BUILD_DIR sets the build directory (default: build).
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}

readonly all_parts=(quick simulation processes upgrade hostile soak front-threads planted-bugs sanitizers fuzz
  libraries clients etcd monitoring packages hosts containers lint)
readonly skipped=77  # the exit code of a part that cannot run here

usage_error() { echo "run.sh: $*; see run.sh --help" >&2; exit 2; }

# Process tests mostly wait, so three tests share a core.
run_ctest() {  # LABELS [CTEST_OPTION...]
  local cores
  cores=$("$top/deploy/jobs.sh")
  "$top/deploy/packages.sh" --tests &&
    "$top/deploy/build.sh" "${settings[@]}" &&
    DECREED_FRONT_THREADS=${front_threads:-0} \
      ctest --test-dir "$build" --output-on-failure --no-tests=error --parallel $((3 * cores)) -L "^($1)\$" "${@:2}"
}

# Parallel tests can stall each other's syncs for longer than an election timeout, so the quick tier keeps its data in
# memory if there is enough. The other parts use the disk.
memory_directory() {
  local free_kib
  free_kib=$(df --output=avail /dev/shm 2>/dev/null | tail -n 1) || return
  [ "$free_kib" -ge $((4 << 20)) ] && [ -w /dev/shm ] && [[ $(findmnt -no OPTIONS /dev/shm) != *noexec* ]] && echo /dev/shm
}

run_part() {  # NAME [CTEST_OPTION...]
  case $1 in
    quick) TMPDIR=${TMPDIR:-$(memory_directory || echo /tmp)} run_ctest 'unit|sim|fuzz|compat|docs|cluster' "${@:2}" ;;
    simulation) run_ctest long-sim "${@:2}" ;;
    processes) run_ctest long-cluster "${@:2}" ;;
    hostile | soak) run_ctest "$@" ;;
    front-threads)
      local front_threads=4 quick_code=0
      run_part quick -L '^cluster$' "${@:2}" || quick_code=$?
      run_ctest 'long-cluster|hostile|soak' "${@:2}" && return "$quick_code"
      ;;
    upgrade) "$top/tests/compat/rolling_upgrade.sh" ;;
    planted-bugs) "$top/tests/sim/planted_bugs.sh" "${@:2}" ;;
    libraries) "$top/tests/current_libraries.sh" "${@:2}" ;;
    clients | etcd) "$top/tests/$1/run.sh" "${@:2}" ;;
    monitoring | packages | hosts | containers) "$top/tests/deployment/run.sh" "$@" ;;
    sanitizers | fuzz | lint) "$top/tests/$1.sh" "${@:2}" ;;
    *) usage_error "there is no part \"$1\"; the parts are ${all_parts[*]}" ;;
  esac
}

run_all() {
  local part started code result summary=() failed=0
  for part in "${all_parts[@]}"; do
    echo "== $part"
    started=$SECONDS code=0
    run_part "$part" || code=$?
    case $code in
      0) result=passed ;;
      "$skipped") result=skipped ;;
      *) result=FAILED failed=1 ;;
    esac
    summary+=("$(printf '%-14s %-8s %5d s' "$part" "$result" $((SECONDS - started)))")
  done
  printf '%s\n' "== summary" "${summary[@]}"
  return "$failed"
}

settings=(-DDECREE_TESTS=ON)
if [ "${1:-}" = --werror ]; then
  settings+=(-DDECREE_WERROR=ON)
  shift
fi
# A developer's own settings must not point the tests at another cluster.
unset "${!DECREE_@}" "${!DECREED_@}"
case ${1:-} in
  -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" ;;
  --all) [ $# -eq 1 ] || usage_error "--all takes no other options"; run_all ;;
  --part) [ $# -ge 2 ] || usage_error "--part needs a name"; run_part "${@:2}" ;;
  -R | --tests-regex) run_ctest '.*' "$@" ;;
  "" | -*) run_part quick "$@" ;;
  *) usage_error "\"$1\" is not an option; to run one part, use --part $1" ;;
esac
