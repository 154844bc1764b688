#!/usr/bin/env bash
# Runs one of the deployment parts of tests/run.sh: monitoring, packages, hosts or containers.
# Tools and Debian root directories are kept beside the build directory, in build-deployment.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
top=$(cd "$here/../.." && pwd)
build=${BUILD_DIR:-$top/build}
export TOOLS=$build-deployment DECREE_BIN=$build/bin PYTHONPATH=$top/tests/process/support
mkdir -p "$TOOLS"

skip() { echo "deployment tests: $*" >&2; exit 77; }
need_packages() { "$top/deploy/packages.sh" "$1" || skip "cannot install the packages"; }
need_root() { unshare --mount --net --pid --fork true 2>/dev/null || skip "this part needs root, to create namespaces"; }
# Nothing that the command mounts or starts outlives it.
isolated() { unshare --mount --pid --fork --kill-child --mount-proc "$@"; }

# The package would start a server, so it is only unpacked.
need_prometheus() {
  [ ! -x "$TOOLS/prometheus/usr/bin/promtool" ] || return 0
  (cd "$TOOLS" && apt-get download prometheus) || skip "cannot download Prometheus"
  dpkg-deb -x "$TOOLS"/prometheus_*.deb "$TOOLS/prometheus"
  rm "$TOOLS"/prometheus_*.deb
}

need_bare_root() {  # NAME SUITE
  [ ! -d "$TOOLS/$1" ] || return 0
  rm -rf "$TOOLS/bare.part"
  isolated debootstrap --variant=minbase "$2" "$TOOLS/bare.part" >"$TOOLS/debootstrap.log" || skip "debootstrap failed"
  mv "$TOOLS/bare.part" "$TOOLS/$1"
}

# A server as a provider delivers it. The hosts have no route out, so apt's cache holds the package's dependencies.
need_host_root() {  # PACKAGE [SUFFIX]
  local root=$TOOLS/host${2:-} depends
  depends=$(dpkg-deb -f "$1" Depends)
  [ "$(cat "$root.depends" 2>/dev/null)" != "$depends" ] || return 0
  rm -rf "$root" "$root.depends"
  cp -a "$TOOLS/bare${2:-}" "$root"
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
  # shellcheck disable=SC2016 # The inner shell expands it.
  DEBIAN_FRONTEND=noninteractive isolated chroot "$root" sh -ec 'apt-get update; apt-get install -y --no-install-recommends systemd-sysv dbus openssh-server sudo
    apt-get satisfy -y --no-install-recommends --download-only "$1"' sh "$depends" >"$root.log" 2>&1 || skip "cannot prepare the hosts; see $root.log"
  rm "$root/usr/sbin/policy-rc.d"
  : >"$root/etc/machine-id"
  echo "$depends" >"$root.depends"
}

need_kubernetes_tools() {
  [ ! -x "$TOOLS/conda/bin/kube-apiserver" ] || return 0
  command -v micromamba >/dev/null || skip "micromamba is missing; see https://mamba.readthedocs.io"
  micromamba create --yes --quiet --prefix "$TOOLS/conda" --override-channels --channel conda-forge \
    kubernetes-helm kubernetes-server kubernetes-client etcd docker-compose || skip "cannot install the tools from conda-forge"
}

# Sets TARBALL and PACKAGE, and NEXT_PACKAGE to one with a higher version and feature level.
need_debs() {
  local next=$TOOLS/next
  "$top/deploy/build.sh" -DDECREE_TESTS=ON next_decreed
  TARBALL=$("$top/deploy/package.sh" --tarball)
  PACKAGE=$(echo "${TARBALL%/*}"/decree_*.deb)
  NEXT_PACKAGE=$next.deb
  rm -rf "$next"
  dpkg-deb -R "$PACKAGE" "$next"
  install -s "$DECREE_BIN/next_decreed" "$next/usr/bin/decreed"
  sed -i -e '/^Version:/s/$/+next/' -e '/^Provides:/s/= /= 1/' "$next/DEBIAN/control"
  echo "# An option of the next version." >>"$next/etc/decree/decreed.toml"
  dpkg-deb -Zgzip -z1 -b "$next" "$NEXT_PACKAGE" >/dev/null
  export TARBALL PACKAGE NEXT_PACKAGE
}

case ${1:-} in
  monitoring)
    need_packages --monitoring
    need_prometheus
    "$top/deploy/build.sh" decreed decree decree-bench
    timeout 600 "$here/prometheus_test.py"
    timeout 600 "$here/page_test.py"
    ;;
  packages | hosts)
    need_root
    need_packages --hosts
    need_bare_root bare bookworm
    need_bare_root bare13 trixie
    need_debs
    if [ "$1" = packages ]; then
      for root in bare bare13; do isolated timeout 600 "$here/portable_test.sh" "$TOOLS/$root"; done
      isolated timeout 1800 "$here/packages_test.sh"
    else
      need_host_root "$PACKAGE"
      need_host_root "$PACKAGE" 13
      "$here/lab.sh" 8 timeout 1800 "$here/hosts_test.sh"
    fi
    ;;
  containers)
    need_root
    need_packages --containers
    need_kubernetes_tools
    need_bare_root bare bookworm
    "$top/deploy/build.sh" decreed decree
    isolated --net timeout 900 "$here/chart_test.py"
    isolated timeout 3600 "$here/image_test.sh"
    ;;
  *) echo "run.sh: give monitoring, packages, hosts or containers" >&2; exit 2 ;;
esac
