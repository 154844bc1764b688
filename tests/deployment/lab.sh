#!/usr/bin/env bash
# lab.sh COUNT COMMAND...: runs a command on a private network with COUNT Debian hosts, 10.86.0.11 and up. Each is a
# container with systemd and sshd, made from $TOOLS/host or, for every second one, Debian 13 in $TOOLS/host13.
# Everything is removed afterwards.
#
# The command gets $LAB, a directory with `ssh_config`, and can run `lab.sh boot N` and `lab.sh crash N`.
set -euo pipefail
self=$(realpath "${BASH_SOURCE[0]}")

# The directories of this process's own control groups, in the hierarchies that systemd uses.
own_cgroups() {
  local unified named
  unified=$(findmnt -rno TARGET -t cgroup2 | head -n 1)
  named=$(findmnt -rno TARGET -t cgroup -O name=systemd | head -n 1)
  [ -z "$unified" ] || echo "$unified$(sed -n 's/^0:://p' /proc/self/cgroup)"
  [ -z "$named" ] || echo "$named$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)"
}

create() {  # N
  local root=$LAB/host$1 images=(host13 host)
  mkdir -p "$root" "$root.upper" "$root.work"
  mount -t overlay overlay -o "lowerdir=$TOOLS/${images[$1 % 2]},upperdir=$root.upper,workdir=$root.work" "$root"
  echo "host$1" >"$root/etc/hostname"
  echo "127.0.1.1 host$1" >>"$root/etc/hosts"
  useradd --prefix "$root" --create-home --password '*' admin
  echo 'admin ALL=NOPASSWD: ALL' >"$root/etc/sudoers.d/admin"
  install -D -m 644 "$LAB/key.pub" "$root/home/admin/.ssh/authorized_keys"
  ip netns add "host$1"
  ip link add "link$1" type veth peer name eth0 netns "host$1"
  ip link set "link$1" master lab up
  ip -n "host$1" address add "10.86.0.$((10 + $1))/24" dev eth0
  ip -n "host$1" link set eth0 up
  ip -n "host$1" link set lo up
}

boot() {  # N
  local cgroup limit=$((SECONDS + 120))
  ip link set "link$1" up
  (
    while read -r cgroup; do
      cgroup=$(mktemp -d "$cgroup/host$1-XXXX")
      chmod 755 "$cgroup"
      echo $BASHPID >"$cgroup/cgroup.procs"
    done <"$LAB/cgroups"
    exec setsid systemd-nspawn --directory "$LAB/host$1" --boot --register=no --keep-unit --link-journal=no --resolv-conf=off \
      --console=passive --network-namespace-path "/run/netns/host$1" --system-call-filter='@keyring bpf'
  ) >"$LAB/host$1.log" 2>&1 </dev/null &
  echo $! >"$LAB/host$1.pid"
  until ssh -F "$LAB/ssh_config" "10.86.0.$((10 + $1))" test ! -e /run/nologin 2>/dev/null; do
    [[ $SECONDS -lt $limit && -d /proc/$(cat "$LAB/host$1.pid") ]] || { cat "$LAB/host$1.log"; echo "lab.sh: systemd does not boot in a container here" >&2; exit 77; }
    sleep 0.3
  done
}

crash() {  # N
  local supervisor
  supervisor=$(cat "$LAB/host$1.pid")
  ip link set "link$1" down
  pkill -KILL --parent "$supervisor"
  while [[ -d /proc/$supervisor && $(ps -o state= -p "$supervisor") != Z ]]; do sleep 0.1; done
}

inside() {  # COUNT COMMAND...
  local n
  mount -t tmpfs tmpfs /run
  ip link set lo up
  ip link add lab type bridge
  ip address add 10.86.0.1/24 dev lab
  ip link set lab up
  ssh-keygen -q -t ed25519 -N '' -f "$LAB/key"
  sed 's/^/* /' "$TOOLS"/host{,13}/etc/ssh/ssh_host_ed25519_key.pub >"$LAB/known_hosts"
  printf '%s\n' "User admin" "IdentityFile $LAB/key" "UserKnownHostsFile $LAB/known_hosts" "BatchMode yes" "ConnectTimeout 10" >"$LAB/ssh_config"
  for ((n = 1; n <= $1; n++)); do create $n; boot $n; done
  "${@:2}"
}

clean_up() {
  local cgroup
  while read -r cgroup; do find "$cgroup" -depth -type d -exec rmdir {} +; done <"$LAB/cgroups"
  rm -rf "$LAB"
}

case ${1:-} in
  boot | crash | inside) "$@" ;;
  [1-9])
    LAB=$(mktemp -d)
    export LAB
    : >"$LAB/cgroups"
    trap clean_up EXIT
    for cgroup in $(own_cgroups); do
      mkdir "$cgroup/decree-lab-$$" || { echo "lab.sh: cannot create a control group" >&2; exit 77; }
      echo "$cgroup/decree-lab-$$" >>"$LAB/cgroups"
    done
    unshare --mount --net --pid --fork --kill-child --mount-proc "$self" inside "$@"
    ;;
  *) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$self" >&2; exit 2 ;;
esac
