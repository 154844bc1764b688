#!/usr/bin/env bash
# planted_bugs.sh [PATH-TO-DECREE-SIM]: breaks one rule after another on purpose and demands that the
# simulator finds each. Without a path it builds the simulator with -DDECREE_PLANTED_BUGS=ON, in build-planted.
# BUGS names some of them, instead of all.
set -euo pipefail

case ${1:-} in -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;; esac
if [ $# -eq 0 ]; then
  top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
  build=${BUILD_DIR:-$top/build}-planted
  "$top/deploy/packages.sh" || exit 77
  BUILD_DIR=$build "$top/deploy/build.sh" -DDECREE_PLANTED_BUGS=ON decree-sim
fi
sim=${1:-$build/bin/decree-sim}
seeds_max=${SEEDS_MAX:-3000}
seconds_max=${SECONDS_MAX:-600}
missed=0

bugs=${BUGS:-$("$sim" --plant list)}
[ -n "$bugs" ] || { echo "planted_bugs.sh: $sim lists no bugs; is it decree-sim?" >&2; exit 1; }
for bug in $bugs; do
  found=
  # 3 nodes find most; flexible quorums and longer chains of leaders need 5, quorums that differ in more 7.
  # A bug that needs a rare coincidence is sought with only the faults that cause it.
  sizes=(3 5 7) focus=()
  case $bug in
    lease-from-ack) focus=(--faults "pause,long-delay,split" --basic-workload --service none) ;;
    grant-replaced) focus=(--faults "cut-at-barrier,member-changes" --basic-workload --service none) ;;
    refused-value-is-proof) sizes=(5 3 7) ;;
  esac
  began=$SECONDS
  for nodes in "${sizes[@]}"; do
    log=$(mktemp)
    if ! timeout "$seconds_max" "$sim" --plant "$bug" --nodes "$nodes" --runs "$seeds_max" "${focus[@]}" \
        --jobs "$(nproc)" >"$log" 2>&1; then
      command=$(grep -m1 -o 'decree-sim --seed .*' "$log" || true)
    else
      command=
    fi
    cause=$(grep -m1 -o 'Check failed: .*\|F[0-9]* .*' "$log" | cut -c1-160 || true)
    rm -f "$log"
    if [[ -n $command ]]; then
      found=1
      echo "found   $bug in $((SECONDS - began)) s: $command"
      echo "        $cause"
      read -ra words <<<"${command%% --plant *}"
      if ! "$sim" "${words[@]:1}" >/dev/null 2>&1; then
        echo "FAILED  $bug: that seed also fails without the planted bug"
        missed=1
      fi
      break
    fi
  done
  if [[ -z $found ]]; then
    echo "MISSED  $bug"
    missed=1
  fi
done
exit "$missed"
