#!/usr/bin/env bash
# dependencies_test.sh SOURCE_DIR: on a system without apt, packages.sh names what is missing, and succeeds if nothing is.
set -euo pipefail
packages=$1/deploy/packages.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "FAILED: $*" >&2; cat "$work/err" >&2; exit 1; }
check() { PATH=$work "$packages" 2>"$work/err"; }

for name in bash dirname sed c++ cmake ninja grpc_cpp_plugin; do ln -s "$(command -v "$name")" "$work/$name"; done
unset CXX CXXFLAGS CMAKE_PREFIX_PATH
if check; then fail "protoc is missing"; fi
[ "$(tail -n +2 "$work/err")" = "  the command protoc" ] || fail "only protoc is missing"
ln -s "$(command -v protoc)" "$work/protoc"
check || fail "nothing is missing"
if CXXFLAGS=--no-such-flag check; then fail "the compiler rejects the flag"; fi
[[ $(tail -n +2 "$work/err") = "  a compiler that works"*no-such-flag* ]] || fail "only the flag is wrong"
if CXXFLAGS=-nostdinc check; then fail "no header can be found"; fi
grep -q "LevelDB, with its header leveldb/db.h" "$work/err" || fail "LevelDB is missing"
CXXFLAGS=-nostdinc CMAKE_PREFIX_PATH=/absent:/usr check || fail "the prefix has the headers"
