#!/usr/bin/env bash
# Deploys and operates a Decree cluster on Debian hosts, over ssh.
#
#   hosts.sh INVENTORY COMMAND [ARGUMENT...] [--dry-run] [--wait SECONDS]
#
# Commands:
#   up                   check the hosts, install, configure, and start a new or stopped cluster
#   status               show every host and node
#   restart              apply the inventory's settings and restart the nodes one at a time, the leader last
#   upgrade [PACKAGE]    the same with another .deb, newer or older (default: the inventory's, or a fresh build)
#   add HOST             add a host, after you have added it to the inventory
#   remove HOST          remove a host from the cluster and stop its node; its data stays
#   replace OLD [NEW]    replace the member at OLD, alive or lost, with the empty host NEW (default: OLD itself)
#   backup [FILE]        write a verified backup to a local file
#   restore FILE         like up, for a new cluster with the data of a backup
#   renew-certs          renew all certificates and install them, without a restart
#   logs [HOST]          print the end of the nodes' logs; with --follow, keep printing
#   down                 stop all nodes; their data stays
#   decree ARGUMENT...   run the command-line client on one of the hosts
#
# Options:
#   --dry-run            check and print the plan, but change nothing
#   --wait SECONDS       how long a node may take to start and catch up (default: 300)
#   --accept-risk        with remove: proceed even if one more failure would then stop the cluster
#
# The inventory has one host per line, as [USER@]HOST [address=ADDRESS], and optional NAME = VALUE lines.
# docs/deployment.md lists the settings. After an interruption, run the same command again.
set -euo pipefail
shopt -s inherit_errexit
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

fail() { echo "hosts.sh: $*" >&2; exit 1; }
usage_error() { echo "hosts.sh: $*; see hosts.sh --help" >&2; exit 2; }

dry_run='' follow='' accept_risk=() wait_seconds=300 words=()
while [ $# -gt 0 ]; do
  if [ "${words[1]:-}" = decree ]; then words+=("$@"); break; fi
  case $1 in
    -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;;
    --dry-run) dry_run=1 ;;
    --follow | -f) follow=--follow ;;
    --accept-risk) accept_risk=(--accept-risk) ;;
    --wait) [[ ${2:-} =~ ^[1-9][0-9]{0,5}$ ]] || usage_error "--wait needs a number of seconds"; wait_seconds=$2; shift ;;
    -*) usage_error "$1 is not an option" ;;
    *) words+=("$1") ;;
  esac
  shift
done
[ ${#words[@]} -ge 2 ] || usage_error "give an inventory and a command"
inventory=${words[0]} command=${words[1]}
set -- "${words[@]:2}"
case $command:$# in
  up:0 | status:0 | restart:0 | renew-certs:0 | down:0 | upgrade:[01] | backup:[01] | logs:[01]) ;;
  add:1 | remove:1 | restore:1 | replace:[12] | decree:*) ;;
  up:* | status:* | restart:* | renew-certs:* | down:* | upgrade:* | backup:* | logs:* | add:* | remove:* | restore:* | replace:*)
    usage_error "wrong number of arguments for $command" ;;
  *) usage_error "\"$command\" is not a command; the inventory comes first, then the command" ;;
esac

source "$top/deploy/hosts/inventory.sh"
source "$top/deploy/hosts/remote.sh"
source "$top/deploy/hosts/setup.sh"
source "$top/deploy/hosts/commands.sh"

read_inventory
work=$(mktemp -d)
trap 'disconnect; rm -rf "$work"' EXIT
trap 'echo "hosts.sh: interrupted; run the same command again to continue" >&2; exit 130' INT TERM
case $command in status | logs | decree | backup) ;; *) lock_state ;; esac
"command_${command//-/_}" "$@"
