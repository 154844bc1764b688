#!/usr/bin/env bash
# Fuzzes everything that reads bytes of others, with clang's libFuzzer: fuzz.sh [--build-only] [SECONDS [TARGET...]]
# Each target of tests/fuzz/README.md runs for so many seconds, 60 unless it is said, one per core. What it finds, and every
# input that is new to it, stays in build-fuzz/tests/fuzz/TARGET.
# BUILD_DIR names another build directory than ./build; the one of the fuzzers stands beside it.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}-fuzz
build_only=false
if [ "${1:-}" = --build-only ]; then build_only=true; shift; fi
seconds=${1:-60}
[[ $seconds =~ ^[1-9][0-9]{0,5}$ ]] || { echo "fuzz.sh: $seconds is not a number of seconds" >&2; exit 2; }
targets=("${@:2}")
[ ${#targets[@]} -gt 0 ] || mapfile -t targets < <(basename -s _fuzz.cc "$top"/tests/fuzz/*_fuzz.cc)

"$top/deploy/packages.sh" --fuzz || exit 77
BUILD_DIR=$build "$top/deploy/build.sh" -DCMAKE_CXX_COMPILER=clang++ -DDECREE_FUZZ=ON -DDECREE_FUZZ_SECONDS="$seconds" \
  "${targets[@]/%/_fuzz}"
if $build_only; then exit 0; fi
names=$(IFS='|'; echo "${targets[*]}")
ctest --test-dir "$build" --output-on-failure --no-tests=error -j"$("$top/deploy/jobs.sh")" -L fuzz -R "^fuzz/($names)\$"
