#!/usr/bin/env bash
# Builds the Debian packages decree and libdecree-dev into build/packages, and prints the path of the first.
# Installs missing build dependencies with apt.
#
#   package.sh [--tarball] [-DNAME=VALUE...]     for example -DDECREE_MAINTAINER='Your Name <you@example.com>'
#
# --tarball also packs the programs into an archive that needs no installation, and prints its path instead.
# Built on Debian 12, the package decree and the archive run on Debian 12 and 13.
#
# BUILD_DIR sets the build directory (default: build).
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}
settings=() tarball=
for argument; do
  case $argument in
    -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;;
    --tarball) tarball=yes ;;
    -D* | [!-]*) settings+=("$argument") ;;
    *) echo "package.sh: unknown option $argument; see package.sh --help" >&2; exit 2 ;;
  esac
done

{
  "$top/deploy/packages.sh" --package
  "$top/deploy/build.sh" "${settings[@]}" decreed decree decree-bench decree_client
  rm -rf "$build/packages"
  cpack --config "$build/CPackConfig.cmake"
  rm -rf "$build/packages/_CPack_Packages"
} >&2
package=$(echo "$build"/packages/decree_*.deb)
[ -n "$tarball" ] || { echo "$package"; exit; }

name=decree-$(dpkg-deb -f "$package" Version)-linux-$(dpkg-deb -f "$package" Architecture)
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
for deb in "$build"/packages/*.deb; do dpkg-deb -x "$deb" "$stage"; done
mv "$stage/usr" "$stage/$name"
tar -C "$stage" --owner=0 --group=0 -czf "$build/packages/$name.tar.gz" \
  "$name"/{bin,lib/decree,share/{bash-completion,decree,doc/decree,man}}
echo "$build/packages/$name.tar.gz"
