#!/usr/bin/env bash
# Builds the image with buildah over a debootstrap base, and runs it alone and as the services of both Compose files.
# Run it in its own mount and pid namespaces.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
work=$(mktemp -d)
trap '[ $? = 0 ] || tail -n 30 "$work"/n?.log || true
  buildah rm --all >/dev/null || true; umount -R "$work/storage/overlay" 2>/dev/null || true; rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
export BUILDAH_ISOLATION=chroot
buildah() { command buildah --root "$work/storage" --runroot "$work/run" --storage-driver overlay "$@"; }
compose() { "$TOOLS/conda/bin/docker-compose" "$@"; }
mount -t tmpfs tmpfs /run

base=$(buildah from scratch)
buildah add --quiet "$base" "$TOOLS/bare" / >/dev/null
buildah run "$base" sh -c 'rm -rf /var/cache/apt/archives/*.deb /var/lib/apt/lists/*_*'
buildah commit --quiet "$base" localhost/bare >/dev/null
mkdir -p "$TOOLS/image-ccache"
expect 0 buildah build --format docker --pull-never --build-arg BASE=localhost/bare --volume "$TOOLS/image-ccache:/root/.cache/ccache" \
  --file "$top/deploy/docker/Dockerfile" --tag localhost/decree "$top"
buildah images
buildah inspect --type image localhost/decree >"$work/image.json"
query() { python3 -c "import json, sys; data = json.load(open(sys.argv[1])); print(*($2), sep='\n')" "$1"; }
mapfile -t command < <(query "$work/image.json" 'data["Docker"]["config"]["Cmd"]')
mapfile -t check < <(query "$work/image.json" 'data["Docker"]["config"]["Healthcheck"]["Test"][1:]')
[ "$(query "$work/image.json" 'data["Docker"]["config"]["Volumes"]')" = /var/lib/decree ] || fail "the image declares no data volume"

ip netns add switch
ip -n switch link add lab type bridge
ip -n switch link set lab up
for n in 1 2 3 4 5; do
  ip netns add "n$n"
  ip -n switch link add "link$n" type veth peer name eth0 netns "n$n"
  ip -n switch link set "link$n" master lab up
  ip -n "n$n" address add "10.86.0.$n/24" dev eth0
  ip -n "n$n" link set eth0 up
  ip -n "n$n" link set lo up
  echo "10.86.0.$n n$n" >>"$work/hosts"
  buildah from --name "$n" localhost/decree >/dev/null
  # If the image's VOLUME and a --volume have the same path, buildah 1.28 mounts either one at random.
  buildah config --volume /var/lib/decree- "$n"
done
options=()
inside() {  # N COMMAND...
  nsenter "--net=/run/netns/n$1" buildah --root "$work/storage" --runroot "$work/run" --storage-driver overlay run --no-hosts \
    --volume "$work/volume$1:/var/lib/decree" --volume "$work/hosts:/etc/hosts:ro" "${options[@]}" "$1" "${@:2}"
}
start() {  # N [COMPOSE_JSON]
  local options=()
  [ $# -eq 1 ] || mapfile -t options < <(query "$2" "f'--env={k}={v}' for k, v in data['services']['n$1']['environment'].items()")
  install -d -o 10001 -g 10001 "$work/volume$1"
  inside "$1" "${command[@]}" >>"$work/n$1.log" 2>&1 &
}
# Removes the node and its volume.
destroy() {  # N
  local pid killed=0
  for pid in $(ip netns pids "n$1"); do
    [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = decreed ] || continue
    kill -KILL "$pid"
    killed=$((killed + 1))
  done
  [ "$killed" -eq 1 ] || fail "n$1 ran $killed servers instead of one"
  while [ -n "$(ip netns pids "n$1")" ]; do sleep 0.1; done
  [ -n "$(ls -A "$work/volume$1")" ] || fail "n$1 kept its data outside its volume"
  rm -rf "$work/volume$1"
}
await_healthy() {  # N...
  local n limit=$((SECONDS + 120))
  for n; do
    until inside "$n" "${check[@]}" >/dev/null 2>&1; do
      [ $SECONDS -lt $limit ] || fail "n$n is not healthy"
      sleep 0.3
    done
  done
}

start 1
await_healthy 1
expect 0 inside 1 decree put alone yes
expect 0 inside 1 id -u && says '^10001$'
expect 1 inside 1 sh -c 'test -e /usr/bin/g++'
destroy 1

for file in compose.yaml compose-5.yaml; do
  compose --file "$top/deploy/docker/$file" config --format json >"$work/compose.json"
  mapfile -t nodes < <(query "$work/compose.json" 'name[1:] for name in data["services"]')
  start 1 "$work/compose.json"
  expect 1 inside 1 "${check[@]}"
  for n in "${nodes[@]:1}"; do start "$n" "$work/compose.json"; done
  await_healthy "${nodes[@]}"
  expect 0 inside 1 decree put greeting hello --timeout 60s
  destroy 2
  start 2 "$work/compose.json"
  await_healthy 2
  expect 0 inside 2 decree get greeting --read stale && says hello
  expect 0 inside 2 decree member list && says "^n$((${#nodes[@]} + 1)) *yes *n2:7101" && never_says '^n2 '
  for n in "${nodes[@]}"; do destroy "$n"; done
done
echo "all as expected"
