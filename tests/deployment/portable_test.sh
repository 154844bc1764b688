#!/usr/bin/env bash
# portable_test.sh ROOT: the tarball and the package in a bare Debian. Run it in its own mount and pid namespaces.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
work=$(mktemp -d)
root=$work/root
trap 'umount -lR "$root"; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"

mkdir "$root" "$work/upper" "$work/overlay"
mount -t overlay overlay -o "lowerdir=$1,upperdir=$work/upper,workdir=$work/overlay,volatile" "$root"
mount -t proc proc "$root/proc"
inside() { chroot "$root" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "$@"; }

try_programs() {  # PREFIX
  local program endpoints node
  for program in decree decreed decree-bench; do
    expect 0 inside ldd "$1/bin/$program"
    # Debian 13's OpenSSL needs libzstd.
    ! grep -F '=>' "$work/out" | grep -vE '/lib/decree/|lib(c|m|pthread|gcc_s|stdc\+\+|ssl|crypto|zstd)\.so' ||
      fail "$program takes these libraries from the system"
  done
  grep -q Apache "$root$1/share/doc/decree/third-party/libgrpc-dev.txt" || fail "gRPC's licence is missing"
  exec 3< <(exec chroot --userspec nobody:nogroup "$root" env -i "$1/bin/decreed" dev --port 0)
  node=$!
  read -r endpoints <&3
  expect 0 inside "$endpoints" "$1/bin/decree" put colour blue
  expect 0 inside "$endpoints" "$1/bin/decree" get colour && says blue
  expect 2 inside "$1/bin/decree" get --wrong  # This throws an exception.
  expect 0 inside "$endpoints" "$1/bin/decree-bench" --load put --warm-up 0 --duration 200ms
  kill "$node"
  wait "$node"
}

expect 0 inside apt-get update
expect 0 inside apt-get install -y --no-install-recommends libssl3
mkdir "$root/any where"
tar -C "$root/any where" --strip-components 1 -xf "$TARBALL"
try_programs "/any where"

cp "$PACKAGE" "$root/decree.deb"
expect 0 inside apt-get install -y --no-install-recommends /decree.deb
try_programs /usr
echo "all as expected on Debian $(cat "$root/etc/debian_version")"
