# The commands of hosts.sh. Each decides from the hosts' present state, so that it can be run again.
# shellcheck shell=bash disable=SC2034,SC2154 # The files of hosts.sh share variables.

again() { fail "$*. Fix that, and run the same command again"; }
need_host() { find_host "$1" || usage_error "$1 is not in $inventory, which lists ${hosts[*]}"; }
run_client() { call "$agent_host" decree "$@"; }

# ---- A new cluster ----

# Splits the hosts into `formatted` and `empty`.
sort_hosts() {
  local host
  formatted=() empty=()
  for host in "${hosts[@]}"; do
    if [ -n "${fact[$host formatted]:-}" ]; then formatted+=("$host"); else empty+=("$host"); fi
  done
}

# A host that has lost its data must not be formatted again for its old id.
check_not_begun() {  # TEST-TO-AWAIT
  local host
  for host in "${formatted[@]}"; do
    read_progress "$host"
    await "$1" "$host" || again "$host did not start"
    has_begun "$host" || continue
    fail "the cluster exists, but ${empty[*]} has no data. Use \`add HOST\` for a new member, or \`replace HOST\` for one that lost its disk"
  done
}

format_founder() {  # HOST
  local i arguments=()
  for i in "${!hosts[@]}"; do
    arguments+=(--member "$((i + 1))=$(peer_address "${hosts[i]}"),$(client_address "${hosts[i]}")")
    [ "${hosts[i]}" != "$1" ] || arguments+=(--node $((i + 1)))
  done
  if [ -n "$backup" ]; then
    step "$1" "restore the backup" upload "$1" restore "$backup" "${arguments[@]}"
  else
    step "$1" "format the data directory" call "$1" format init "${arguments[@]}"
  fi
}

explain_not_serving() {  # HOST
  local present
  if present=$(probe && choose_agent_host "$1" 2>/dev/null && members_at "$1") && [ -z "$present" ]; then
    fail "$1 is no longer a member; delete its line from $inventory"
  fi
  again "$1 does not serve; see its log above, and check that the hosts reach each other's peer ports"
}

bring_up() {  # [BACKUP]
  local host action backup=${1:-} wanted='' formatted empty
  [ -z "$backup" ] || wanted=$(checksum "$backup")
  probe
  check_hosts "${hosts[@]}"
  sort_hosts
  [[ ${#empty[@]} -lt ${#hosts[@]} || ${#hosts[@]} =~ ^[13457]$ ]] ||
    fail "$inventory lists ${#hosts[@]} hosts, but a new cluster has 1, 3, 4, 5 or 7; three tolerate one failure, and five two"
  for host in "${formatted[@]}"; do
    [[ -z $backup || ${fact[$host restored]:-} = "$wanted" ]] ||
      fail "$host already has a node's data, and a restore needs empty hosts. To reuse it, run \`down\` and move its data out of /var/lib/decree"
  done
  for host in "${hosts[@]}"; do
    needs_package "$host" || continue
    [ -n "${package_version:-}" ] || use_package_of_cluster
    check_architecture "$host"
    [ ${#formatted[@]} -gt 0 ] || ! is_downgrade "$host" ||
      fail "$host has version ${fact[$host version]}, and the package is $package_version; set package to the newer one"
  done
  [ ${#empty[@]} -eq 0 ] || check_not_begun true
  make_certificates "${hosts[@]}"
  for action in prepare start; do on_each $action "${formatted[@]}" || again "a host failed"; done
  if [ ${#empty[@]} -gt 0 ]; then
    check_not_begun responds
    for host in "${formatted[@]}"; do
      [ "${fact[$host restored]:-}" = "$wanted" ] || fail "a restore was interrupted; run \`restore\` again with the same file"
    done
    for action in prepare format_founder start; do on_each $action "${empty[@]}" || again "a host failed"; done
  fi
  for host in "${hosts[@]}"; do await_caught_up "$host" || explain_not_serving "$host"; done
  write_client_files
  for host in "${hosts[@]}"; do take_first_backup "$host" || again "the cluster is up, but the backup failed"; done
  print_summary
}

command_up() { bring_up; }

command_restore() {  # FILE
  [[ -f $1 && -r $1 ]] || usage_error "cannot read the backup $1"
  bring_up "$1"
}

command_down() {
  probe
  on_each stop "${reachable[@]}" || again "a node did not stop"
  [ ${#reachable[@]} -eq ${#hosts[@]} ] || { report_unreachable; again "the nodes on these hosts may still run"; }
}

# ---- Rolling changes ----

# Sets `next` to the host to restart next: one that is down, else a follower, else the leader.
choose_next() {  # HOST...
  local host
  read_progress "${hosts[@]}"
  next=$1
  for host; do [ "${progress[$next role]:-}" != leader ] || next=$host; done
  for host; do is_serving "$host" || next=$host; done
  for host; do [ "${progress[$host service]:-}" = active ] || next=$host; done
}

# A running node is stopped only while all other members serve, unless the cluster is down anyway.
check_may_stop() {  # HOST
  local host members serving=0
  read_progress "${hosts[@]}"
  for host in "${hosts[@]}"; do ! is_serving "$host" || serving=1; done
  [[ $serving = 1 && ${progress[$1 service]:-active} = active ]] || return 0
  for host in "${hosts[@]}"; do
    [ "$host" = "$1" ] || is_serving "$host" || await is_serving "$host" || again "$host does not serve, so no other node is stopped"
  done
  members=$(run_client member list | awk 'NR > 1 { print $4 }') || again "cannot list the members"
  for host in $members; do
    [[ ,$(endpoints "${hosts[@]}"), = *,"$host",* ]] || again "the member at $host is not in $inventory"
  done
}

roll() {  # FUNCTION HOST...
  local host next left=("${@:2}")
  choose_agent_host
  while [ ${#left[@]} -gt 0 ]; do
    choose_next "${left[@]}"
    check_may_stop "$next"
    "$1" "$next" || again "$next still runs as before, and no further node was touched"
    check_may_stop "$next"  # Installing can take minutes.
    if ! { step "$next" "restart the node" call "$next" start restart "${setting[backup-schedule]}" && await_caught_up "$next"; }; then
      echo "hosts.sh: stopped at $next, which did not serve and catch up after its restart. No further node was touched." >&2
      echo "  To go on: fix the cause, or allow more time with --wait, and run the same command again." >&2
      fail "to go back: $(way_back "$next")"
    fi
    mapfile -t left < <(printf '%s\n' "${left[@]}" | grep -vxF -- "$next")
  done
}

way_back() {  # HOST
  local host
  if [ "$command" = restart ]; then
    echo "undo your change of the inventory or the options, and run \`restart\`"
  else
    for host in "$1" "${hosts[@]}"; do
      [ "${fact[$host version]}" = "$package_version" ] || { echo "run \`upgrade $(kept_package "${fact[$host version]}")\`"; return; }
    done
    echo "run \`upgrade\` with the previous package, from $state/packages"
  fi
}

probe_cluster() {
  local formatted empty
  probe
  check_hosts "${hosts[@]}"
  sort_hosts
  [ ${#empty[@]} -eq 0 ] || fail "${empty[*]} has no node; run \`up\`, \`add\` or \`replace\` first"
}

command_restart() {
  probe_cluster
  roll configure "${hosts[@]}"
}

command_upgrade() {  # [PACKAGE]
  local host pending=()
  probe_cluster
  if [ $# -eq 1 ]; then use_package "$1"; else use_default_package; fi
  check_architecture "${hosts[@]}"
  read_progress "${hosts[@]}"
  for host in "${hosts[@]}"; do
    [ "${progress[$host feature_level]:-0}" -le "${package_level:-9999}" ] ||
      fail "the cluster has finished an upgrade to feature level ${progress[$host feature_level]}, which version $package_version cannot run"
    [ $# -eq 1 ] || ! is_downgrade "$host" ||
      fail "$host has version ${fact[$host version]}, and the package is $package_version. To downgrade, give the package as an argument"
  done
  for host in "${hosts[@]}"; do
    if [[ ${fact[$host version]} = "$package_version" && -z ${fact[$host outdated]:-} ]] && is_serving "$host"; then
      echo "$host: already runs $package_version"
    else
      pending+=("$host")
    fi
  done
  roll install_package "${pending[@]}"
  [ -n "$dry_run" ] || echo "All nodes run $package_version. A new feature level starts with \`decree upgrade finish\`, or after a day, and then prevents a downgrade."
}

command_renew_certs() {
  [ "${setting[tls]}" = on ] || fail "the cluster has tls = off"
  probe
  check_hosts "${reachable[@]}"
  [ -f "$state/certs/ca.key" ] || fail "$state/certs has no CA; \`up\` creates one"
  step "this machine" "renew all certificates" certs renew
  make_certificates "${reachable[@]}"
  on_each configure "${reachable[@]}" || again "a host failed"
  [ ${#reachable[@]} -eq ${#hosts[@]} ] || { report_unreachable; again "these hosts still have their old certificates"; }
  [ -n "$dry_run" ] || echo "Nodes use their new certificates within seconds. Give clients theirs from $state/certs."
}

# ---- Membership ----

# Prints "NODE VOTE" for each member at this host.
members_at() {  # HOST
  run_client member list | awk -v address="$(peer_address "$1")" '$3 == address { print $1, $2 }'
}

# Checks the hosts that stay, and chooses one of them for the client.
begin_change() {  # HOST...
  local host staying=()
  probe
  for host in "${reachable[@]}"; do [[ -z ${fact[$host formatted]:-} || " $* " = *" $host "* ]] || staying+=("$host"); done
  check_hosts "${staying[@]}"
  choose_agent_host "$@"
}

join_cluster() {  # HOST [REPLACED_NODE]
  local host arguments=(join --peer-address "$(peer_address "$1")" --client-address "$(client_address "$1")") others=()
  check_hosts "$1"
  if [ -z "${fact[$1 formatted]:-}" ]; then
    use_package_of_cluster
    check_architecture "$1"
    for host in "${hosts[@]}"; do [ "$host" = "$1" ] || others+=("$host"); done
    arguments+=(--endpoints "$(endpoints "${others[@]}")" ${2:+--replace "$2"})
    [ "${setting[tls]}" = off ] || arguments+=(--cacert /etc/decree/ca.crt --cert /etc/decree/root.crt --key /etc/decree/root.key)
    make_certificates "$1"
    prepare "$1" || again "$1 failed"
    step "$1" "join the cluster${2:+ in place of $2}" call "$1" format "${arguments[@]}" || again "$1 did not join"
  else
    host=$(members_at "$1")
    [ -n "$host" ] || fail "$1 has the data of a node that is not a member. Move that out of /var/lib/decree first"
  fi
  start "$1" || again "$1 failed"
  await_caught_up "$1" || again "$1 has not caught up; with much data, raise --wait"
  take_first_backup "$1" || again "$1 has joined, but the backup failed"
}

# Tells the remaining hosts and the operator's files about the new members.
finish_change() {  # [FORMER_HOST]
  local host listed members=()
  if [[ -n ${1:-} && -n ${ssh_target[$1]:-} ]]; then
    if [ -n "${fact[$1 error]:-}" ]; then
      echo "$1: unreachable; its node exits if it ever starts again"
    else
      stop "$1"
      [ "${setting[tls]}" = off ] || step "$1" "delete its private keys" call "$1" delete_keys || again "$1 failed"
    fi
    [ "${setting[tls]}" = off ] ||
      echo "A copy of the keys of $1 still grants root's rights. If its disk leaves your control, rotate the CA: see docs/security.md."
    echo "Delete $1 from $inventory. Its data stays in /var/lib/decree."
    mapfile -t hosts < <(printf '%s\n' "${hosts[@]}" | grep -vxF -- "$1")
  fi
  for host in "${hosts[@]}"; do [ -z "${fact[$host formatted]:-}" ] || members+=("$host"); done
  # The inventory may already list hosts that are still to be added.
  listed=$(run_client member list)
  mapfile -t hosts < <(for host in "${hosts[@]}"; do [[ $listed != *" $(peer_address "$host") "* ]] || echo "$host"; done)
  make_certificates "${members[@]}"
  on_each configure "${members[@]}" || again "a host failed"
  write_client_files
  [ -n "$dry_run" ] || echo "Give clients the new endpoints: $(endpoints "${hosts[@]}")"
  [[ -n $dry_run || ${#hosts[@]} =~ [13579]$ ]] || echo "Note: ${#hosts[@]} members tolerate no more failures than $((${#hosts[@]} - 1))."
}

command_add() {  # HOST
  local host present
  host=$(need_host "$1")
  begin_change "$host"
  present=$(members_at "$host")
  [[ -n ${fact[$host formatted]:-}${fact[$host error]:-} || $present != *yes* ]] || fail "$host is a member that has lost its data; use \`replace $host\`"
  join_cluster "$host"
  finish_change
}

command_replace() {  # OLD [NEW]
  local old new node
  old=$(find_host "$1") || old=${1,,}
  new=$(need_host "${2:-$1}")
  begin_change "$old" "$new"
  node=$(members_at "$old" | awk '$2 == "yes" { print $1 }')
  if [[ -z $node && -z ${fact[$new formatted]:-} ]]; then
    fail "the cluster has no voting member at $old; to add $new, use \`add\`"
  elif [[ -n $node && -n ${fact[$new formatted]:-} && $(members_at "$new") != *no ]]; then
    fail "$new still has the data of a member, so nothing was replaced. If that data is damaged, stop decreed there and move /var/lib/decree/* away first"
  fi
  join_cluster "$new" "$node"
  if [ "$old" = "$new" ]; then finish_change; else finish_change "$old"; fi
}

command_remove() {  # HOST
  local host node present
  host=$(find_host "$1") || host=${1,,}
  begin_change "$host"
  present=$(members_at "$host" | cut -d' ' -f1)
  [[ -n $present || -n ${ssh_target[$host]:-} ]] || fail "$1 is neither a member nor in $inventory"
  for node in $present; do
    [ -z "$dry_run" ] || run_client member remove "$node" "${accept_risk[@]}" --dry-run >/dev/null
    step "$host" "remove $node from the cluster" run_client member remove "$node" "${accept_risk[@]}"
  done
  finish_change "$host"
}

# ---- Commands that change nothing on the hosts ----

command_status() {
  local host code=0
  probe
  for host in "${hosts[@]}"; do
    if [ -n "${fact[$host error]:-}" ]; then
      echo "$host: ${fact[$host error]}"
    else
      echo "$host: package ${fact[$host version]:-missing}, service ${fact[$host service]}${fact[$host outdated]:+, restart pending}"
      [ -n "${fact[$host formatted]:-}" ] || echo "$host: it has no data; use \`add\` for a new member, or \`replace\` for one that lost its disk"
    fi
  done
  choose_agent_host
  echo
  run_client status --endpoints "$(endpoints "${hosts[@]}")" || code=$?
  return $code
}

command_backup() {  # [FILE]
  local file=${1:-${setting[cluster]}-$(date -u +%Y%m%dT%H%M%SZ).backup}
  [ ! -e "$file" ] || fail "$file exists; give another name"
  [ -w "$(dirname -- "$file")" ] || fail "cannot write to the directory of $file"
  probe
  choose_agent_host
  [ -z "$dry_run" ] || { echo "$agent_host: would write a backup to $file"; return; }
  # The local copy is what gets verified.
  if ! { (umask 077 && run_client backup - >"$file.part") && call_with_input "$agent_host" decree backup --verify - <"$file.part"; }; then
    rm -f -- "$file.part"
    again "the backup failed"
  fi
  sync -- "$file.part"
  mv -- "$file.part" "$file"
  echo "Wrote $file"
}

command_logs() {  # [HOST]
  local chosen=("${hosts[@]}") host code=0
  [ $# -eq 0 ] || { host=$(need_host "$1"); chosen=("$host"); }
  print_log() { call "$1" logs -n 50 ${follow:+"$follow"} 2>&1 | prefixed "$1"; }
  [ -z "$follow" ] || { on_each print_log "${chosen[@]}"; return; }
  for host in "${chosen[@]}"; do print_log "$host" || code=1; done
  return $code
}

command_decree() {  # ARGUMENT...
  probe </dev/null
  choose_agent_host
  [ -z "$dry_run" ] || { echo "$agent_host: would run decree $*"; return; }
  if [[ " $* " = *" - "* ]]; then call_with_input "$agent_host" decree "$@"; else run_client "$@"; fi
}
