#!/usr/bin/env bash
# Runs the quick tier with the newest compiler, gRPC, Protobuf, glog and other libraries that conda-forge has.
# Needs micromamba. Options go to ctest.
# BUILD_DIR sets the usual build directory (default: build); this build and its libraries go beside it.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}-current
prefix=$build/conda

skip() { echo "current_libraries.sh: $*" >&2; exit 77; }

if [ ! -x "$prefix/bin/grpc_cpp_plugin" ] || [ ! -e "$prefix/include/crypt.h" ]; then
  command -v micromamba >/dev/null || skip "micromamba is missing; see https://mamba.readthedocs.io"
  micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge \
    cxx-compiler pkg-config libgrpc libprotobuf glog leveldb snappy zlib openssl xxhash gperftools cli11 nlohmann_json \
    tomlplusplus gtest gmock benchmark libboost-headers prometheus-cpp libxcrypt || skip "cannot install the libraries from conda-forge"
fi
# conda-forge has no libcsv, and its compiler does not search the system's directories.
"$top/deploy/packages.sh" --tests || skip "cannot install the packages"
ln -sf /usr/include/csv.h "$prefix/include/"
ln -sf "/usr/lib/$(gcc -print-multiarch)"/libcsv.so* "$prefix/lib/"
echo "Testing with $("$prefix/bin/c++" --version | head -n 1) and:"
basename -s .json "$prefix"/conda-meta/{libgrpc,libprotobuf,glog}-[0-9]*.json

export CXX=$prefix/bin/c++ CMAKE_PREFIX_PATH=$prefix PKG_CONFIG_PATH=$prefix/lib/pkgconfig
BUILD_DIR=$build exec "$top/tests/run.sh" --werror --part quick "$@"
