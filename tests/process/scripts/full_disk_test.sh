#!/usr/bin/env bash
# Three nodes whose disks are full live on, serve reads, and take deletes; they write again as soon as there is room, and
# have lost nothing.
#   full_disk_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
export DECREE_BIN=$2
if [ -z "${HAS_OWN_MOUNTS:-}" ]; then
  unshare --map-root-user --mount true 2>/dev/null || { echo "skipped: there can be no namespaces here"; exit 77; }
  HAS_OWN_MOUNTS=yes exec unshare --map-root-user --mount "$0" "$@"
fi

work=$(mktemp -d)
cluster() { timeout 300 "$top/deploy/cluster.sh" --data "$work/nodes" "$@"; }
trap 'cluster down || true; umount "$work"/nodes/n? || true; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
reserve_ports
export DECREE_ENDPOINTS="127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))"
decree() { timeout 300 "$DECREE_BIN/decree" "$@"; }

for n in 1 2 3; do
  mkdir -p "$work/nodes/n$n"
  mount -t tmpfs -o size=300m tmpfs "$work/nodes/n$n"
done
cat >"$work/options.toml" <<'END'
[decreed]
disk-reserve = "100MiB"
segment-size = "16MiB"
tail-size = "16MiB"
checkpoint-size = "16MiB"
END
expect 0 cluster up --base-port "$port" --config "$work/options.toml"

# Each value is written once, and is acknowledged or not.
head -c 900000 /dev/zero | tr '\0' x >"$work/value"
acknowledged=()
for ((i = 0; i < 1000; i++)); do
  if { echo -n "$i"; cat "$work/value"; } | decree --timeout 3s put "key$i" - >/dev/null 2>"$work/err"; then
    acknowledged+=("$i")
    continue
  fi
  # Room may come back a moment later, when a log is trimmed or tables are merged.
  decree health >"$work/out" && code=0 || code=$?
  [ "$code" -ne 1 ] || break
done
[ "$i" -lt 1000 ] || fail "the disks are never full"
[ "${#acknowledged[@]}" -gt 20 ] || fail "only ${#acknowledged[@]} writes before the disks were full: $(cat "$work/err")"
says "the disk or the --store-quota of n[123] lacks [0-9]* MiB of free space at .*nodes/n[123]"
says "^cluster: read-only"
for n in 1 2 3; do
  expect 0 decree --endpoints "127.0.0.1:$((port + n - 1))" get --read stale key0 && says "^0xxx"
done
expect 0 decree get key1 && says "^1xxx"
expect 0 decree del key2
unset 'acknowledged[2]'

# Somebody else takes the rest while a node is away. It starts, and serves reads, on what it has kept for that.
for n in 1 2 3; do
  expect 0 cluster stop "$n"
  rm -f "$work/nodes/n$n/log/segment.spare"  # Would do, too.
  head -c "$(df --output=avail -B1 "$work/nodes/n$n" | tail -1)" /dev/zero >"$work/nodes/n$n/of-others" || true
  expect 0 cluster start "$n"
  expect 0 decree --endpoints "127.0.0.1:$((port + n - 1))" get --read stale key0 && says "^0xxx"
done
expect 0 decree get key1 && says "^1xxx"

for n in 1 2 3; do mount -o remount,size=600m "$work/nodes/n$n"; done
for ((tries = 0; tries < 100; tries++)); do
  decree --timeout 1s put last write >/dev/null 2>&1 && break
done
expect 0 decree get last && says "^write"
for i in "${acknowledged[@]}"; do
  expect 0 decree get "key$i" && says "^${i}xxx"
done
echo "all as expected"
