#!/usr/bin/env bash
# bundle.sh PREFIX: copies the shared libraries of the programs in PREFIX/bin to PREFIX/lib/decree, except for the C and
# C++ runtimes and OpenSSL. The licences of all third-party code go to PREFIX/share/doc/decree/third-party.
set -euo pipefail
prefix=$1
libraries=$prefix/lib/decree
licences=$prefix/share/doc/decree/third-party
readonly system='^(ld-linux.*|lib(c|m|dl|rt|pthread|gcc_s|stdc\+\+|ssl|crypto))\.so'
# One header of each library that is compiled into the programs.
readonly compiled_in=(absl/base/config.h boost/version.hpp CLI/CLI.hpp google/protobuf/message.h grpc/grpc.h grpcpp/grpcpp.h
  leveldb/db.h nlohmann/json.hpp re2/re2.h toml++/toml.h xxhash.h)

fail() { echo "bundle.sh: $*" >&2; exit 1; }
needed_by() { objdump -p "$1" | awk '$1 == "NEEDED" { print $2 }' | { grep -vE "$system" || true; }; }

add_licence() {  # FILE
  local path owner
  path=$(realpath "$1")
  owner=$(dpkg-query -S "$path" 2>/dev/null || dpkg-query -S "${path#/usr}") || fail "$path is not from a Debian package, so its licence is unknown"
  owner=${owner%%: *}
  cp "/usr/share/doc/${owner%:*}/copyright" "$licences/${owner%:*}.txt"
  dpkg-query -W -f='${Package} ${Version}, from the Debian source package ${source:Package}\n' "$owner" >>"$licences/versions.txt"
}

mkdir -p "$libraries" "$licences"
for program in "$prefix"/bin/*; do
  direct=$(needed_by "$program")
  for name in $direct; do
    if [ ! -e "$libraries/$name" ]; then
      path=$(ldd "$program" | awk -v name="$name" '$1 == name { print $3 }')
      install -m 644 "$path" "$libraries/$name"
      add_licence "$path"
    fi
    for indirect in $(needed_by "$libraries/$name"); do
      grep -qxF "$indirect" <<<"$direct" ||
        fail "$name needs $indirect, which RUNPATH would not find; build with -DDECREE_STATIC_LIBRARIES=ON, or link it in deploy/CMakeLists.txt"
    done
  done
done
for header in "${compiled_in[@]}"; do add_licence "/usr/include/$header"; done
sort -u -o "$licences/versions.txt" "$licences/versions.txt"
# Debian's copyright files refer to these texts, which other systems lack.
for text in /usr/share/common-licenses/*; do
  if grep -qF "$text" "$licences"/*.txt; then cp "$text" "$licences/"; fi
done
