#!/usr/bin/env bash
# Builds etcd and the Go programs of the tests and benchmarks into a directory. Exits with 77 if that cannot be done here.
#
#   tools.sh DIRECTORY
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
[[ $# -eq 1 && $1 != -* ]] || { echo "usage: tools.sh DIRECTORY" >&2; exit 2; }
mkdir -p "$1"
tools=$(realpath "$1")
skip() { echo "tools.sh: $*" >&2; exit 77; }

cd "$here/go"
export PATH=$tools/go/bin:$PATH
# Debian 12's Go is too old for etcd.
if ! go list -m >/dev/null 2>&1; then
  micromamba create --yes --quiet --prefix "$tools/go" --override-channels --channel conda-forge go-nocgo ||
    skip "a current Go is missing; install it, or micromamba (https://mamba.readthedocs.io)"
  hash -r
fi
go list -deps -test ./... >/dev/null || skip "cannot download the Go modules"
go build -o "$tools/" ./cmd/...
go build -o "$tools/coordination" ../../../bench/coordination/main.go
go test -c -o "$tools/" ./client ./storage
