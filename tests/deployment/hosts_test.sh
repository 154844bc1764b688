#!/usr/bin/env bash
# The life of a cluster under deploy/hosts.sh, on the eight hosts of lab.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
top=$here/../..
work=$LAB/work
mkdir "$work"
source "$top/tests/process/scripts/expect.sh"
inventory=$work/prod

section() { echo "[${SECONDS}s] $*"; }
address() { echo "10.86.0.$((10 + $1))"; }
on() { ssh -n -F "$LAB/ssh_config" "$(address "$1")" sudo "${@:2}"; }
hosts() { "$top/deploy/hosts.sh" "$inventory" "$@"; }
decree() { "$DECREE_BIN/decree" --config "$inventory.state/client.toml" "$@"; }
https() { curl -sS --noproxy '*' --cacert "$inventory.state/certs/ca.crt" --cert "$inventory.state/certs/prometheus.crt" \
  --key "$inventory.state/certs/prometheus.key" "https://$(address "$1"):7001$2"; }
await() {  # COMMAND...
  local limit=$((SECONDS + 120))
  until "$@" >"$work/out" 2>"$work/err"; do
    [ $SECONDS -lt $limit ] || { cat "$work/out" "$work/err"; fail "timed out: $*"; }
    sleep 0.3
  done
}
list_hosts() {  # N...
  local n
  printf '%s\n' "package = $PACKAGE" "ssh-config = $LAB/ssh_config" "options = options.toml" "backups-kept = 2" >"$inventory"
  for n; do address "$n"; done >>"$inventory"
}
# Presses Ctrl-C as soon as the command has printed this text twice.
interrupt_at() {  # TEXT ARGUMENT...
  local job code=0
  set -m
  hosts "${@:2}" >"$work/interrupted" 2>&1 &
  job=$!
  set +m
  until [ "$(grep -c "$1" "$work/interrupted")" -ge 2 ]; do
    kill -0 $job || { cat "$work/interrupted"; fail "it ended before: $1"; }
    sleep 0.02
  done
  kill -INT -- -$job
  wait $job || code=$?
  [ $code -eq 130 ] || { cat "$work/interrupted"; fail "the interrupted command ended with $code"; }
}
# One client stays connected, and another connects for each request. Neither may see an error.
start_load() {
  rm -f "$work/stop"
  decree del counter >/dev/null 2>&1 || true
  while [ ! -e "$work/stop" ]; do decree incr counter --timeout 30s || exit; sleep 0.05; done >"$work/load" &
  loads=($!)
  while [ ! -e "$work/stop" ]; do seq -f $'load/%g\tv' 100; sleep 0.05; done | decree import - --timeout 30s >/dev/null &
  loads+=($!)
}
stop_load() {
  touch "$work/stop"
  for job in "${loads[@]}"; do wait "$job" || fail "a request failed"; done
  seq "$(decree get counter)" | cmp - "$work/load" || fail "an increment was lost or repeated"
}

section "the checks change nothing"
: >"$work/options.toml"
list_hosts 1 2 9
on 2 systemd-run --quiet --unit squatter systemd-socket-activate -l 7101 true
expect 1 hosts up && says "10.86.0.19: ssh: " && says "10.86.0.12: port 7101 is in use" && says "nothing was changed"
on 2 systemctl stop squatter
list_hosts 1 2 3
expect 0 hosts up --dry-run && says "10.86.0.13: would format"
on 1 test ! -e /usr/bin/decreed

section "three hosts, with Ctrl-C in the middle"
interrupt_at "install decree" up
interrupt_at "format the data" up
expect 0 hosts up && says "is up, with 3 nodes"
expect 0 decree put greeting hello
mv "$inventory.state/client.toml" "$work/linked.toml"
chmod 640 "$work/linked.toml"
ln -s "$work/linked.toml" "$inventory.state/client.toml"
expect 0 hosts up && never_says "install decree\|format"
[[ -L $inventory.state/client.toml && $(stat -c %a "$work/linked.toml") = 640 ]] || fail "client.toml lost its link or mode"
expect 0 hosts status && says leader
expect 0 hosts logs "$(address 2)" && says "client_tls=mutual peer_tls=mutual"
expect 0 hosts decree get greeting && says hello
expect 1 "$DECREE_BIN/decree" --endpoints "$(address 1):7001" get greeting --timeout 1s
expect 0 https 1 / && says "<title>Decree"
expect 0 https 1 /metrics && says "^decree_last_backup_timestamp_seconds [1-9]"

echo 'cluster = renamed' >>"$inventory"
expect 1 hosts up && says "cannot change" && says "nothing was changed"
list_hosts 1 2 3

section "scheduled backups keep the last two"
on 1 systemctl is-active --quiet decree-backup.timer
for _ in 1 2; do sleep 1; on 1 systemctl start decree-backup; done
[ "$(on 1 ls /var/lib/decree-backups | grep -c '\.backup$')" -eq 2 ] || fail "not two backups"

section "restart and upgrade under load"
start_load
echo 'no-such-option = 1' >"$work/options.toml"
expect 1 hosts restart && says "line 1: no-such-option" && never_says "restart the node"
echo 'log-dir = "/nonexistent"' >"$work/options.toml"
expect 1 hosts restart --wait 5 && says "to go back" && says /nonexistent
[ "$(grep -c 'restart the node' "$work/out")" -eq 1 ] || fail "it went on after a failure"
echo 'requests-max = 5000' >"$work/options.toml"
expect 0 hosts restart
leader=$(decree status --json | grep -o '"leader":[0-9]*' | head -n 1 | cut -d: -f2)
expect 0 hosts restart --dry-run
tail -n 1 "$work/out" | grep -q "^$(address "$leader"): would restart" || fail "the leader is not last"
interrupt_at "restart the node" upgrade "$NEXT_PACKAGE"
expect 0 hosts upgrade "$NEXT_PACKAGE" && says "already runs"
expect 0 hosts status && never_says "restart pending"
[ "$(grep -c '+next' "$work/out")" -eq 3 ] || fail "not all were upgraded"
on 3 grep -q requests-max /etc/decree/decreed.toml
section "a downgrade, and new certificates"
expect 1 hosts upgrade && says "To downgrade, give the package"
expect 0 hosts upgrade "$PACKAGE"
expect 0 hosts renew-certs
cmp <(on 1 cat /etc/decree/node.crt) "$inventory.state"/certs/node-10.86.0.11-*.crt
stop_load

section "a node that hangs is restarted by the watchdog"
on 1 mkdir /run/systemd/system/decreed.service.d
on 1 "sh -c 'printf \"[Service]\nWatchdogSec=4\n\" >/run/systemd/system/decreed.service.d/short.conf'"
on 1 systemctl daemon-reload
on 1 systemctl restart decreed
sleep 6
[ "$(on 1 systemctl show --value -p NRestarts decreed)" -eq 0 ] || fail "the watchdog was not fed"
on 1 systemctl kill --signal STOP decreed
await on 1 "sh -c 'journalctl -u decreed | grep \"Watchdog timeout\"'"
on 1 rm /run/systemd/system/decreed.service.d/short.conf
on 1 systemctl daemon-reload
on 1 systemctl restart decreed
await decree health

section "authentication is on from here"
for user in root admin; do expect 0 hosts decree user add $user --role root --no-password; done
expect 0 hosts decree auth enable && never_says warning
expect 1 decree get greeting --cert "$inventory.state/certs/prometheus.crt" --key "$inventory.state/certs/prometheus.key"
expect 0 https 1 /metrics && says "^decree_is_leader"
on 1 systemctl start decree-backup

section "a host dies, comes back, and loses its disk"
"$here/lab.sh" crash 3
expect 3 hosts status && says "10.86.0.13: ssh: "
expect 1 hosts restart && says "nothing was changed"
"$here/lab.sh" boot 3
await decree health
on 3 systemctl stop decreed
on 3 rm -r /var/lib/decree
expect 1 hosts up && says "replace HOST"
expect 0 hosts replace "$(address 3)" && says "in place of n3"
expect 0 hosts backup "$work/prod.backup" && says "valid"

section "five new hosts, from the backup"
expect 0 hosts down
expect 1 decree get greeting --timeout 1s
expect 1 hosts restore "$work/prod.backup" && says "a restore needs empty hosts"
inventory=$work/restored
list_hosts 4 5 6 7 8
interrupt_at "restore the backup" restore "$work/prod.backup"
expect 0 hosts restore "$work/prod.backup" && says "is up, with 5 nodes"
expect 0 decree get greeting && says hello

section "members come and go under load"
for n in 1 2; do on $n find /var/lib/decree -mindepth 1 -delete; done
start_load
"$here/lab.sh" crash 4
list_hosts 1 5 6 7 8
for _ in 1 2; do expect 0 hosts replace "$(address 4)" "$(address 1)"; done
list_hosts 1 2 5 6 7 8
for _ in 1 2; do expect 0 hosts add "$(address 2)"; done
for _ in 1 2; do expect 0 hosts remove "$(address 5)"; done
expect 1 hosts up --wait 10 && says "10.86.0.15 is no longer a member"
list_hosts 1 2 6 7 8
expect 0 hosts upgrade "$NEXT_PACKAGE"
stop_load
expect 0 hosts decree upgrade finish
await decree health
expect 1 hosts upgrade "$PACKAGE" && says "cannot run" && never_says "install decree"
expect 0 decree member list
[ "$(grep -c yes "$work/out")" -eq 5 ] || fail "not five voters"
on 5 test -e /var/lib/decree/log/identity
section "all as expected"
