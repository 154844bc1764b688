#!/usr/bin/env bash
# Configures and builds Decree. The programs end up in build/bin.
#
#   build.sh [-DNAME=VALUE...] [TARGET...]
#
# Without a target it builds everything, including the tests. CMake remembers -D options for later builds.
#
# Environment:
#   BUILD_DIR                    the build directory (default: build)
#   CMAKE_BUILD_PARALLEL_LEVEL   the number of jobs (default: as many as the cores and the free memory allow)
set -euo pipefail

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}

settings=()
targets=()
for argument; do
  case $argument in
    -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;;
    -D*) settings+=("$argument") ;;
    -*) echo "build.sh: unknown option $argument; see build.sh --help" >&2; exit 2 ;;
    *) targets+=("$argument") ;;
  esac
done

# CMake reads this variable only for a new build directory.
if command -v ninja >/dev/null; then export CMAKE_GENERATOR=${CMAKE_GENERATOR:-Ninja}; fi
cmake -S "$top" -B "$build" "${settings[@]}" >/dev/null
cmake --build "$build" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-$("$top/deploy/jobs.sh")}" --target "${targets[@]:-all}"
