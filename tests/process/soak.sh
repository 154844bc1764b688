#!/usr/bin/env bash
# Keeps a cluster under load for as long as it is told, while its nodes crash, stop, stay away and lose their disks. Fails
# if an acknowledged write is missing in the end, a node does not recover, or one takes more and more of its machine.
#   soak.sh [--minutes N] [--seed S]
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
build=${BUILD_DIR:-$top/build}
"$top/deploy/build.sh" decree-soak decreed decree >&2
DECREED=$build/bin/decreed exec "$build/bin/decree-soak" "$@"
