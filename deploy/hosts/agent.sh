# The part of hosts.sh that runs on a host, as root. It is sent with each call, and is not installed.
# shellcheck shell=bash
set -euo pipefail
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd /
readonly data=/var/lib/decree etc=/etc/decree

fail() { echo "$*" >&2; exit 1; }
as_decree() { runuser -u decree -- "$@"; }

# A change that has begun is completed even if the connection breaks, and a repeated command waits for it.
begin_change() {
  trap '' HUP PIPE
  exec 9>/run/decree-hosts.lock
  flock -w 600 9 || fail "an earlier command has been running here for ten minutes"
  scratch=$(mktemp -d -p /var/tmp decree-hosts.XXXXXX)
  trap 'rm -rf "$scratch"' EXIT
  chmod 755 "$scratch"
}

receive() {  # FILE SHA256
  cat >"$1"
  [ "$(sha256sum <"$1")" = "$2  -" ] || fail "the upload is incomplete"
}

quietly() { "$@" >"$scratch/output" 2>&1 </dev/null || { tail -n 15 "$scratch/output" >&2; return 1; }; }

# Prints NAME=VALUE lines.
agent_probe() {  # PORT...
  local port pid directory=$data
  command -v apt-get >/dev/null || fail "it has no apt; hosts.sh supports Debian and its derivatives"
  [ -d /run/systemd/system ] || fail "it does not run systemd"
  echo "architecture=$(dpkg --print-architecture)"
  echo "version=$(dpkg-query -W -f='${db:Status-Status} ${Version}' decree 2>/dev/null | sed -n 's/^installed //p')"
  [ -d $data ] || directory=/var/lib
  echo "free_mib=$(($(df --output=avail -k $directory | tail -n 1) >> 10))"
  if [[ -e $data/log/identity && ! -e $data/restoring ]]; then echo formatted=1; fi
  echo "restored=$(cat $etc/restored-from 2>/dev/null)"
  if grep -qs '^peer-cert' $etc/decreed.toml; then echo tls=on; else echo tls=off; fi
  echo "fixed=$(cat $etc/fixed-settings 2>/dev/null)"
  echo "service=$(systemctl is-active decreed)"
  pid=$(systemctl show --value -p MainPID decreed)
  if [ "$pid" != 0 ]; then
    echo running=1
    if [[ $(readlink "/proc/$pid/exe") = *deleted* ]]; then echo outdated=1; fi
    return
  fi
  for port; do
    if grep -qsE "^ *[0-9]+: [0-9A-F]+:$(printf %04X "$port") [0-9A-F:]+ 0A" /proc/net/tcp /proc/net/tcp6; then echo "busy_port=$port"; fi
  done
}

agent_install() {  # SHA256
  local apt=(apt-get -q -y -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold)
  local install=("${apt[@]}" install --no-install-recommends --allow-downgrades)
  begin_change
  receive "$scratch/decree.deb" "$1"
  export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
  quietly "${install[@]}" "$scratch/decree.deb" 2>/dev/null && return
  quietly dpkg --force-confold --configure -a || true
  quietly "${apt[@]}" update || true
  quietly "${install[@]}" "$scratch/decree.deb"
}

# Reads a tar archive of the files for /etc/decree. Nothing is replaced unless decreed accepts the configuration.
agent_configure() {  # SHA256 BACKUP_SCHEDULE BACKUPS_KEPT
  local file mode
  begin_change
  (umask 077 && receive "$scratch/files.tar" "$1")
  install -d -o decree -m 700 "$scratch/files"
  tar -xf "$scratch/files.tar" -C "$scratch/files" --no-same-owner --no-overwrite-dir
  chown -R decree "$scratch/files"
  as_decree decreed serve --config "$scratch/files/decreed.toml" --print-config 2>&1 >/dev/null |
    sed "s|$scratch/files/decreed.toml|the options file|g" >&2
  [ "$2" = off ] || systemd-analyze calendar "$2" >/dev/null || fail "backup-schedule is not a valid calendar event"
  if [ "$(systemctl show --value -p MainPID decreed)" != 0 ] && ! cmp -s {"$scratch/files",$etc}/decreed.toml; then
    echo "the configuration has changed, and applies from the next restart"
  fi
  for file in "$scratch"/files/*; do
    mode=644
    [[ $file != *.key ]] || mode=640
    install -g decree -m $mode "$file" $etc/.new
    sync $etc/.new
    mv $etc/.new "$etc/${file##*/}"
  done
  mkdir -p /etc/systemd/system/decree-backup.{service,timer}.d
  printf '[Service]\nEnvironment=BACKUPS_KEPT=%s\n' "$3" >/etc/systemd/system/decree-backup.service.d/hosts.conf
  printf '[Timer]\nOnCalendar=\nOnCalendar=%s\n' "${2/#off/daily}" >/etc/systemd/system/decree-backup.timer.d/hosts.conf
  systemctl daemon-reload
}

# The directory may be missing or a newly mounted disk, and earlier backups are of another node.
prepare_directory() {
  install -d -o decree -g decree -m 700 $data
  rm -f /var/lib/decree-backups/last-good
}

# Runs `decreed init` or `decreed join`.
agent_format() {  # ARGUMENT...
  begin_change
  rm -f $etc/restored-from
  prepare_directory
  [ -e $data/log/identity ] || quietly as_decree decreed "$@" --config $etc/decreed.toml
}

agent_restore() {  # SHA256 ARGUMENT...
  begin_change
  install -o decree -m 600 /dev/null "$scratch/backup"
  receive "$scratch/backup" "$1"
  echo "$1" >$etc/restored-from
  prepare_directory
  [[ -e $data/log/identity && ! -e $data/restoring ]] ||
    quietly as_decree decreed restore "$scratch/backup" "${@:2}" --config $etc/decreed.toml 2>&1 |
    sed "s|$scratch/backup|the backup|g" >&2
}

agent_start() {  # start|restart BACKUP_SCHEDULE
  systemctl --quiet enable decreed
  [ "$1" = start ] || systemctl stop decreed
  systemctl --no-block start decreed
  if [ "$2" = off ]; then systemctl --quiet disable --now decree-backup.timer; else systemctl --quiet enable --now decree-backup.timer; fi
}

agent_stop() { [ ! -x /usr/bin/decreed ] || systemctl --quiet disable --now decree-backup.timer decreed; }

agent_delete_keys() { rm -f $etc/root.key $etc/node.key; }

agent_first_backup() {
  [ -e /var/lib/decree-backups/last-good ] || systemctl start decree-backup.service ||
    { journalctl -u decree-backup -n 5 -o cat >&2; exit 1; }
}

agent_decree() { decree --config $etc/client.toml "$@"; }

# Prints NAME=VALUE lines about the local node; only `service` if it does not respond.
agent_progress() {  # CLIENT_ADDRESS
  local json name
  echo "service=$(systemctl is-active decreed)"
  json=$(agent_decree status --json --endpoints "$1" --timeout 2s 2>/dev/null) || true
  [[ $json = *'"applied_index"'* ]] || return 0
  for name in applied_index chosen_index cluster_id feature_level role serving; do
    [[ $json =~ \"$name\":\"?([a-z0-9]+) ]] && echo "$name=${BASH_REMATCH[1]}"
  done
  [[ $json = *CODE_NOT_VOTING* || $json = *'"snapshot":{'* ]] || echo settled=1
}

agent_logs() { journalctl -u decreed --no-pager -q -o cat "$@"; }

"agent_$1" "${@:2}"
