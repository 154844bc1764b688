#!/usr/bin/env bash
# How hosts.sh reads an inventory, and the scheduled backup's script. Neither needs a host.
#   inventory_test.sh REPOSITORY
set -euo pipefail
top=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
export PATH=$work/bin:$PATH
stand_in() { printf '#!/bin/sh\n%s\n' "$2" | install -D /dev/stdin "$work/bin/$1"; }

# ---- The inventory ----
# shellcheck disable=SC2016 # The stand-in expands it.
stand_in ssh 'while [ "$1" != -- ]; do shift; done; echo "no route to $2" >&2; exit 255'
hosts() { "$top/deploy/hosts.sh" "$work/inventory" "$@"; }
rejects() {  # LINE TEXT
  printf '# my hosts\ncluster = prod\nfirst\n%s\n' "$1" >"$work/inventory"
  expect 2 hosts up && says "inventory, line 4: .*$2"
}
rejects 'FIRST' "already on line 3"
rejects 'second address=first' "already on line 3"
rejects 'cluster = other' "already set on line 2"
rejects 'clusters = other' "is not a setting"
rejects 'client-port = 80' "from 1024"
rejects 'tls = maybe' "on or off"
rejects '[etcd]' Ansible
rejects 'second ansible_host=10.0.0.2' Ansible
rejects 'options = absent.toml' "cannot read"
rejects 'second third' "expected one host"
rejects 'second:7001' "not a host name"
rejects '-Fconfig@host' "not a user name"
# shellcheck disable=SC2016 # It must stay text.
rejects '$(false)' "not a host name"
echo "# nothing" >"$work/inventory"
expect 2 hosts up && says "lists no hosts"
expect 2 hosts up now && says "wrong number"

printf "cluster = 'prod'\ntls = false\nme@corp@one\n" >"$work/inventory"
expect 1 hosts up --dry-run && says "^one: no route to me@corp@one"

printf 'tls = "off"  # for now\n\n\tadmin@one address=10.0.0.1 \nfd00::2' >"$work/clean"
for save in cat 'sed s/$/\r/' 'sed 1s/^/\xef\xbb\xbf/' 'iconv -t UTF-16' 'tr \n \r'; do
  $save <"$work/clean" >"$work/inventory"
  expect 1 hosts up --dry-run && says "^10.0.0.1: no route to admin@one" && says "^fd00::2: no route" && says "nothing was changed"
done
[ ! -e "$work/inventory.state" ] || fail "a dry run has made a directory"

# ---- A step that outlives an interrupted command does not keep the lock ----
mkfifo "$work/hold"
bash -c 'source "$1/deploy/hosts/remote.sh"; exec 9<"$2"; flock 9; linger() { cat "$1" & }; on_each linger "$2/hold"' - "$top" "$work"
is_locked=''
flock -n "$work" true || is_locked=yes
: >"$work/hold"
[ -z "$is_locked" ] || fail "a leftover process holds the lock"

# ---- Scheduled backups ----
backups=$work/backups
mkdir "$backups"
touch "$backups"/decree-{2001,2002,2999}.backup
# shellcheck disable=SC2016 # The stand-in expands it.
stand_in decree '[ "$2" != --verify ] && echo data >"$2"'
expect 1 "$top/deploy/scheduled_backup.sh" "$backups" 1
[ "$(cd "$backups" && echo *)" = "decree-2001.backup decree-2002.backup decree-2999.backup" ] || fail "a bad backup has changed something"
# shellcheck disable=SC2016 # The stand-in expands it.
stand_in decree '[ "$2" = --verify ] || echo data >"$2"'
expect 0 "$top/deploy/scheduled_backup.sh" "$backups" 2
[[ $(cd "$backups" && echo *) = decree-2*Z.backup" decree-2999.backup last-good" ]] || fail "the wrong backups were kept"
stand_in df 'echo 1'
[[ $("$top/deploy/scheduled_backup.sh" "$backups" 2 2>&1) = *"half of the free space"* ]] || fail "the backup may fill the disk"
echo "all as expected"
