#!/usr/bin/env bash
# Measures how long a node takes to download a snapshot, and the effect on client latency.
#
#   snapshot.sh [--keys N] [--value-size SIZE] [--other-disk DIR]
#
# The script stops one of three local nodes and writes 2,000,000 keys of 1 KiB by default, so that the logs are trimmed
# past that node. It restarts the node under half of the full load, and reports latency every ten seconds. No request may
# fail. With --other-disk, such as /dev/shm, the returning node uses that disk and the lowest CPU priority, which
# approximates a separate machine.
set -euo pipefail

top=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
bin=${DECREE_BIN:-$top/build/bin}
keys=2000000 value_size=1KiB other_disk=
source "$top/bench/scripts/options.sh"
read_options "keys=number value-size=size other-disk=directory" "$@"
need_built decree-bench

data=$(mktemp -d)
cat >"$data/cluster.toml" <<END
base-port = $((20000 + RANDOM % 20000))
[decreed]
tail-size = "1MiB"
log-keep-max = "$((keys / 4096))MiB"
END
cluster() { ${run_by:-} "$top/deploy/cluster.sh" --data "$data/cluster" --config "$data/cluster.toml" "$@"; }
[ -z "$other_disk" ] || other_disk=$(mktemp -d "$other_disk/decree.XXXXXX")
trap 'cluster wipe; rm -rf "$data" ${other_disk:+"$other_disk"}' EXIT
up=$(cluster up)
eval "${up##*$'\n'}"

# bench OPTIONS...: requests a second, and within how many milliseconds 99 % of them were answered.
bench() {
  "$bin/decree-bench" --endpoints "$others" --keys "$keys" --value-size "$value_size" --warm-up 0 --json "$@" |
    python3 -c 'import json, sys; r = json.load(sys.stdin); print(round(r["throughput"]), r["latency_us"]["p99"] / 1000)'
}
# field NODE EXPRESSION: of a node's status.
field() {
  { "$bin/decree" status --json || true; } | python3 -c "import json, sys
rows = [row for row in json.load(sys.stdin) if row.get('node') == $1]
print(eval(sys.argv[1], {'s': rows[0]}) if rows else '')" "$2"
}

away=$(($(field 1 's["leader"]') % 3 + 1))
cluster stop "$away"
if [ -n "$other_disk" ]; then
  mv "$data/cluster/n$away" "$other_disk"
  ln -s "$other_disk/n$away" "$data/cluster/n$away"
fi
# The load has nothing to do with the node that is away.
others=$(tr ',' '\n' <<<"$DECREE_ENDPOINTS" | sed "${away}d" | paste -sd ,)
"$bin/decree-bench" --endpoints "$others" --keys "$keys" --value-size "$value_size" --preload-only >/dev/null
read -r rate p99 < <(bench --mix put=50,get=50 --duration 20s)
echo "two nodes answer $rate requests a second"
# As many independent clients: nobody's request waits for the answer to another's.
half=(--mix put=50,get=50 --rate $((rate / 2)) --in-flight 1000 --duration 10s)
before=() meanwhile=()
# What the burst has left to the disk and the store is no measure of quiet times.
bench "${half[@]}" >/dev/null
for round in 1 2 3 4 5; do
  read -r rate p99 < <(bench "${half[@]}") || fail "a request has failed"
  echo "$rate a second, while node $away is away: 99 % within $p99 ms"
  before+=("$p99")
done

began=$SECONDS
run_by=${other_disk:+nice -n 19} cluster start "$away"
# Where the kernel shares the processors out among sessions, a process of its own session is as nice as that is.
autogroup=/proc/$(cluster pid "$away")/autogroup
[ -z "$other_disk" ] || [ ! -w "$autogroup" ] || echo 19 >"$autogroup"
while true; do
  read -r rate p99 < <(bench "${half[@]}") || fail "a request has failed"
  meanwhile+=("$p99")
  progress=$(field "$away" '"{received_bytes} of {total_bytes} bytes".format(**s["snapshot"]) if s["snapshot"] else ""')
  echo "$rate a second, $((SECONDS - began)) s after its start: 99 % within $p99 ms; ${progress:-no snapshot under way}"
  grep -q 'installed a snapshot' "$data/cluster/n$away.log" && [ "$(field "$away" 's["lag"]')" -lt 100 ] && break
done
python3 -c 'import statistics, sys
before, meanwhile = (statistics.mean(map(float, part.split())) for part in sys.argv[1:])
print(f"99 % within {before:.1f} ms before and {meanwhile:.1f} ms meanwhile, on average: {meanwhile / before:.2f} times")
' "${before[*]}" "${meanwhile[*]}"
grep -h 'snapshot: ' "$data"/cluster/n?.log | cut -c1-200
