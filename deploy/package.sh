#!/usr/bin/env bash
# Builds the Debian packages decree and libdecree-dev into build/packages, and prints the path of the first.
# Installs missing build dependencies with apt.
#
#   package.sh [-DNAME=VALUE...]     for example -DDECREE_MAINTAINER='Your Name <you@example.com>'
#
# BUILD_DIR sets the build directory (default: build).
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
build=${BUILD_DIR:-$top/build}
case ${1:-} in -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;; esac

{
  "$top/deploy/packages.sh" --package
  "$top/deploy/build.sh" "$@" decreed decree decree-bench decree_client
  rm -rf "$build/packages"
  cpack --config "$build/CPackConfig.cmake"
  rm -rf "$build/packages/_CPack_Packages"
} >&2
echo "$build"/packages/decree_*.deb
