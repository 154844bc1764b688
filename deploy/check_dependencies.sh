#!/usr/bin/env bash
# Lists the tools and libraries that the build needs and this system lacks, without a package manager. Exits with 1 if
# there are any. Takes the options of packages.sh, and respects CXX, CXXFLAGS and CMAKE_PREFIX_PATH.
set -euo pipefail

commands=("${CXX:-c++}" cmake protoc grpc_cpp_plugin)
libraries=(
  gRPC:grpcpp/grpcpp.h Protobuf:google/protobuf/message.h Abseil:absl/status/status.h LevelDB:leveldb/db.h
  glog:glog/logging.h xxHash:xxhash.h CLI11:CLI/CLI.hpp nlohmann-json:nlohmann/json.hpp toml++:toml++/toml.h
  OpenSSL:openssl/ssl.h gperftools:gperftools/tcmalloc.h GoogleTest:gtest/gtest.h GoogleMock:gmock/gmock.h
  Boost:boost/beast/http.hpp prometheus-cpp:prometheus/text_serializer.h "Google Benchmark:benchmark/benchmark.h"
  libxcrypt:crypt.h libcsv:csv.h zlib:zlib.h
)
case ${1:-} in
  --tests) commands+=(openssl pkg-config python3 clang-format groff xz curl) ;;
  --fuzz) commands+=(clang++) ;;
  --lint) commands+=(clang++ clang-tidy shellcheck python3) ;;
  --bench) commands+=(python3 strace) ;;
  --package) commands+=(dpkg-deb objdump) ;;
  --clients | --etcd | --monitoring | --hosts | --containers) commands+=(apt-get) ;;
  "") ;;
  -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;;
  *) echo "check_dependencies.sh: unknown option $1; see packages.sh --help" >&2; exit 2 ;;
esac

read -ra flags <<<"${CXXFLAGS:-}"
IFS=: read -ra prefixes <<<"${CMAKE_PREFIX_PATH:-}"
for prefix in "${prefixes[@]}"; do
  flags+=(-isystem "$prefix/include")
  PATH+=:$prefix/bin
done

missing=()
for name in "${commands[@]}"; do
  command -v "$name" >/dev/null || missing+=("the command $name")
done
command -v ninja >/dev/null || command -v make >/dev/null || missing+=("the command ninja or make")
if ! command -v "${CXX:-c++}" >/dev/null; then
  missing+=("perhaps libraries, which cannot be checked without a compiler: ${libraries[*]%%:*}")
elif ! complaint=$("${CXX:-c++}" "${flags[@]}" -E -x c++ - 2>&1 </dev/null); then
  missing+=("a compiler that works with CXXFLAGS=\"${CXXFLAGS:-}\"; ${CXX:-c++} says: ${complaint%%$'\n'*}")
else
  for library in "${libraries[@]}"; do
    printf '#if !__has_include(<%s>)\n#error\n#endif\n' "${library#*:}" |
      "${CXX:-c++}" "${flags[@]}" -E -x c++ - >/dev/null 2>&1 || missing+=("${library%%:*}, with its header ${library#*:}")
  done
fi
[ ${#missing[@]} -gt 0 ] || { echo "All tools and libraries are installed."; exit 0; }

{
  echo "Install the following with this system's package manager, or add their prefix to CMAKE_PREFIX_PATH:"
  printf '  %s\n' "${missing[@]}"
} >&2
exit 1
