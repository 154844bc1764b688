#!/usr/bin/env bash
# Installs the Debian packages that the build needs. Needs root or sudo only if a package is missing.
# On a system without apt it installs nothing, and fails with a list if the build lacks a tool or library.
#   --tests   also those for the tests
#   --fuzz    also those for the tests and the fuzzers
#   --lint    also those for the linters
#   --bench   also those for the benchmark scripts
#   --package, --clients, --etcd, --monitoring, --hosts, --containers
#             also those for building .deb files, or for that part of the tests
set -euo pipefail

packages=(
  build-essential cmake ninja-build mold ccache pkg-config
  libgrpc++-dev protobuf-compiler-grpc libprotobuf-dev protobuf-compiler libabsl-dev
  libleveldb-dev libsnappy-dev libgoogle-glog-dev libxxhash-dev libcli11-dev nlohmann-json3-dev
  libtomlplusplus-dev libssl-dev openssl libboost-dev prometheus-cpp-dev
  libgoogle-perftools-dev libcrypt-dev libcsv-dev zlib1g-dev
  libgtest-dev libgmock-dev libbenchmark-dev
)
for_tests=(systemd clang-format groff-base python3-grpcio python3-protobuf python3-yaml procps xz-utils curl)  # systemd for systemd-analyze
case ${1:-} in
  --tests) packages+=("${for_tests[@]}") ;;
  --fuzz) packages+=("${for_tests[@]}" clang libclang-rt-dev) ;;
  --lint) packages+=(clang clang-tidy shellcheck python3-venv) ;;
  --bench) packages+=(python3 python3-venv strace) ;;
  --clients) packages+=("${for_tests[@]}" git python3-venv) ;;
  --package) packages+=(dpkg-dev file) ;;
  --etcd) packages+=("${for_tests[@]}" etcd-client python3-etcd3 python3-etcd patroni postgresql maven default-jdk-headless) ;;
  --monitoring) packages+=(python3 chromium chromium-driver fonts-dejavu-core) ;;
  --hosts) packages+=(dpkg-dev file lintian debootstrap systemd-container iproute2 openssh-client git curl) ;;
  --containers) packages+=(buildah debootstrap iproute2 python3-yaml) ;;
  "") ;;
  -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;;
  *) echo "packages.sh: unknown option $1; see packages.sh --help" >&2; exit 2 ;;
esac

if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
  exec "$(dirname "${BASH_SOURCE[0]}")/check_dependencies.sh" "$@"
fi

missing=()
for package in "${packages[@]}"; do
  status=$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null || true)
  [ "$status" = installed ] || missing+=("$package")
done
[ ${#missing[@]} -eq 0 ] && exit 0

as_root=()
if [ "$(id -u)" -ne 0 ]; then
  command -v sudo >/dev/null || {
    echo "packages.sh: these packages are missing, and there is no sudo to install them with;" \
         "as root, run: apt-get install ${missing[*]}" >&2
    exit 1
  }
  as_root=(sudo)
fi

echo "Installing: ${missing[*]}"
"${as_root[@]}" apt-get update -q
"${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
  apt-get install -q -y --no-install-recommends "${missing[@]}"
