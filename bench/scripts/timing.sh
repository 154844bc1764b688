#!/usr/bin/env bash
# Measures failover, catch-up and similar scenarios against their speed targets.
#
#   timing.sh [GTEST_FILTER]
#
# The scenarios are tests that call ReportTiming. They run one at a time for about four minutes, on a machine that should
# be idle. The table shows the measurement closest to each target. The exit code is 1 if a target is missed.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
# shellcheck source=bench/scripts/options.sh
source "$top/bench/scripts/options.sh"
[[ ${1:-} != -* ]] || read_options "" "$@"
need_built cluster_test
need_built rpc_test

scenarios=('*CutOffLeaderTest.*' 'IsolatedNodeTest.*' 'HandOverTest.AnIdle*' 'LibraryCutTest.*'
  'BoundsTest.APipeline*' 'SlowLinkTest.*' '*CatchUpTest.*' 'LineTest.AClientWith*' 'ReturnTest.*'
  'ClientTest.PassesOverAnEndpoint*')
filter=${1:-$(IFS=:; echo "${scenarios[*]}")}

output=$(mktemp)
trap 'rm -f "$output"' EXIT
for program in rpc_test cluster_test; do
  DECREED=$bin/decreed "$bin/$program" --gtest_filter="$filter" >>"$output" 2>&1 ||
    { tail -n 50 "$output" >&2; fail "a scenario failed"; }
done
grep -q '^timing: ' "$output" || fail "no scenario matches $filter"

echo "| scenario | measured, s | target, s | result |"
echo "| --- | ---: | ---: | --- |"
sed -n 's/^timing: //p' "$output" | awk -F' [|] ' '
  !($1 in ratio) { names[++count] = $1; ratio[$1] = -1 }
  $2 / $3 > ratio[$1] { ratio[$1] = $2 / $3; row[$1] = sprintf("%.3f | %.3f", $2, $3) }
  END {
    for (i = 1; i <= count; i++) {
      name = names[i]
      printf "| %s | %s | %s |\n", name, row[name], ratio[name] <= 1 ? "met" : "MISSED"
      if (ratio[name] > 1) missed = 1
    }
    exit missed
  }'
