#!/usr/bin/env bash
# The .deb files in a bare Debian 12, and the client library by FetchContent. Run it in its own mount and pid namespaces.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
work=$(mktemp -d)
root=$work/root
trap 'umount -R "$root"; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
reserve_ports
library=$(echo "${PACKAGE%/*}"/libdecree-dev_*.deb)

mkdir "$root" "$work/upper" "$work/overlay"
mount -t overlay overlay -o "lowerdir=$TOOLS/bare,upperdir=$work/upper,workdir=$work/overlay,volatile" "$root"
mount -t proc proc "$root/proc"
cp "$PACKAGE" "$root/decree.deb"
cp "$NEXT_PACKAGE" "$root/next.deb"
cp "$library" "$root/library.deb"
inside() { chroot "$root" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "DECREE_ENDPOINTS=127.0.0.1:$((port + 1))" "$@"; }
apt_install() { expect 0 inside apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-confold "$@"; }
start_nodes() {
  nodes=()
  for node in 1 2 3; do
    chroot --userspec decree:decree "$root" decreed run --config /etc/decree/decreed.toml --data "/var/lib/decree/$node" --cluster test \
      --self "127.0.0.1:$((port + 10 + node))" --members "$(for n in 1 2 3; do echo "$n=127.0.0.1:$((port + 10 + n)),127.0.0.1:$((port + n))"; done)" \
      2>>"$work/log" &
    nodes+=($!)
  done
}
stop_nodes() { kill "${nodes[@]}" && wait "${nodes[@]}"; }

lintian --allow-root --fail-on error "$PACKAGE" "$library" || fail "lintian has found errors"

expect 0 inside apt-get update
apt_install /decree.deb
for file in share/man/man1/decreed-run.1.gz share/bash-completion/completions/decree lib/systemd/system/decree-backup.timer; do
  [ -s "$root/usr/$file" ] || fail "/usr/$file is missing"
done
[ "$(inside stat -c %U:%a /var/lib/decree)" = decree:700 ] || fail "the data directory is not private"
start_nodes
expect 0 inside decree put greeting hello --timeout 60s
echo '# mine' >>"$root/etc/decree/decreed.toml"
apt_install /next.deb
grep -qx '# mine' "$root/etc/decree/decreed.toml" || fail "the upgrade has replaced the configuration"
stop_nodes
start_nodes
expect 0 inside decree get greeting --timeout 60s && says hello

mkdir "$root/app"
cat >"$root/app/main.cc" <<'SOURCE'
#include <iostream>
#include "decree/client.h"
int main(int, char** argv) { std::cout << decree::Client::Create({.endpoints = {argv[1]}}).value()->Get("greeting").value().kv().value(); }
SOURCE
write_project() {  # HOW-TO-FIND-DECREE
  printf '%s\n' 'cmake_minimum_required(VERSION 3.25)' 'project(app CXX)' "$@" 'add_executable(app main.cc)' \
    'target_link_libraries(app decree::client)' >"$root/app/CMakeLists.txt"
}
apt_install /library.deb g++ cmake make
write_project 'find_package(decree REQUIRED)'
expect 0 inside cmake -S /app -B /app/build
expect 0 inside cmake --build /app/build
expect 0 inside /app/build/app "127.0.0.1:$((port + 1))" && says hello

# A repository with the working tree, so that uncommitted changes are tested too.
git init --quiet --bare --initial-branch main "$work/decree.git"
git -C "$top" --git-dir "$work/decree.git" --work-tree "$top" add --all
git -C "$top" --git-dir "$work/decree.git" --work-tree "$top" -c user.name=test -c user.email=test@localhost commit --quiet -m test
write_project 'include(FetchContent)' "FetchContent_Declare(decree GIT_REPOSITORY file://$work/decree.git GIT_TAG main)" 'FetchContent_MakeAvailable(decree)'
expect 0 cmake -S "$root/app" -B "$work/fetched" -G Ninja
expect 0 cmake --build "$work/fetched" --parallel "$("$top/deploy/jobs.sh")"
expect 0 "$work/fetched/app" "127.0.0.1:$((port + 1))" && says hello

stop_nodes
expect 0 inside apt-get purge -y decree libdecree-dev && says "/var/lib/decree was kept"
[[ ! -e $root/usr/bin/decreed && ! -e $root/etc/decree/decreed.toml ]] || fail "the purge has left files"
[ -e "$root/var/lib/decree/1/log/identity" ] || fail "the purge has deleted data"
echo "all as expected"
