#!/usr/bin/env bash
# Takes a backup, verifies it, and then deletes all but the newest ones. decree-backup.service runs this.
#
#   scheduled-backup DIRECTORY KEEP
#
# DECREE_CONFIG or the other variables of `decree` name the cluster. DIRECTORY/last-good is touched after each
# success; give it to `decreed --backup-marker` to export its time as a metric.
set -euo pipefail
fail() { echo "scheduled-backup: $*" >&2; exit 1; }
[[ $# -eq 2 && $2 =~ ^[1-9][0-9]{0,5}$ ]] || { sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
keep=$2
cd -- "$1"
exec 9<.
flock -n 9 || fail "another backup is being written to $1"
shopt -s nullglob
rm -f unverified.backup*
trap 'rm -f unverified.backup*' EXIT

# The directory often shares its disk with the node, which a backup must not fill.
limit_kib=$(($(df --output=avail -k . | tail -n 1) / 2))
(ulimit -f $limit_kib && decree backup unverified.backup) ||
  fail "the backup failed. It may take at most $((limit_kib >> 10)) MiB, half of the free space in $1"
decree backup --verify unverified.backup
newest=decree-$(date -u +%Y%m%dT%H%M%SZ).backup
mv unverified.backup "$newest"
sync .
touch last-good

# The new one stays even if the clock was set back.
mapfile -t backups < <(printf '%s\n' decree-*.backup | grep -vxF "$newest")
for ((i = 0; i < ${#backups[@]} + 1 - keep; i++)); do rm -- "${backups[i]}"; done
echo "wrote $1/$newest"
