# How hosts.sh calls agent.sh on the hosts, and what it knows about them.
# shellcheck shell=bash disable=SC2034,SC2154 # The files of hosts.sh share variables.

# What the latest `probe` and `read_progress` found, by "HOST NAME".
declare -A fact progress

run_ssh() {
  local options=(-o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=5 -o ServerAliveCountMax=3
    -o ControlMaster=auto -o ControlPersist=60 -o "ControlPath=$work/%C")
  [ -z "${setting[ssh-config]}" ] || options+=(-F "${setting[ssh-config]}")
  # shellcheck disable=SC2029 # The callers quote the command for the host.
  ssh "${options[@]}" "$@" 9>&-
}

disconnect() {
  local socket job
  for job in $(jobs -p); do kill "$job" 2>/dev/null || true; done
  for socket in "$work"/*; do [ ! -S "$socket" ] || ssh -F none -S "$socket" -O exit unused 2>/dev/null || true; done
}

# The agent and its arguments travel on standard input, ahead of the data, so no shell or log of the host sees them.
call_with_input() {  # HOST FUNCTION [ARGUMENT...]
  local script run
  script=$(printf 'set --'; printf ' %q' "${@:2}"; echo; cat "$top/deploy/hosts/agent.sh")
  run="bash -c \"eval \\\"\\\$(head -c $(printf %s "$script" | wc -c))\\\"\""
  run_ssh -T -- "${ssh_target[$1]}" "sh -c 'if [ \$(id -u) = 0 ]; then $run; else sudo -n $run; fi'" < <(printf %s "$script"; cat)
}
call() { call_with_input "$@" </dev/null; }
upload() {  # HOST FUNCTION FILE [ARGUMENT...]
  local sum
  sum=$(checksum "$3") && call_with_input "$1" "$2" "$sum" "${@:4}" <"$3"
}
checksum() { sha256sum <"$1" | cut -d' ' -f1; }
# Text from a host may not control the operator's terminal.
prefixed() { LC_ALL=C sed -u -e 's/[\x00-\x08\x0b-\x1f]//g' -e "s/^/$1: /"; }

# Announces a change and makes it, unless this is a dry run.
step() {  # HOST TEXT COMMAND...
  echo "$1: ${dry_run:+would }$2"
  [ -n "$dry_run" ] || "${@:3}" 2>&1 | prefixed "$1" || { echo "hosts.sh: $1: could not $2" >&2; return 1; }
}

# Runs FUNCTION HOST for all these hosts at once.
on_each() {  # FUNCTION HOST...
  local host job jobs=() code=0
  for host in "${@:2}"; do
    # A job's children ignore Ctrl-C and may outlive this script, so they must not inherit its lock.
    { exec 9>&-; "$1" "$host"; } &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job" || code=1; done
  return $code
}

read_facts() {  # ARRAY HOST FILE
  local -n array=$1
  local name value
  for name in "${!array[@]}"; do [[ $name != "$2 "* ]] || unset 'array[$name]'; done
  while IFS='=' read -r name value; do
    if [[ $name =~ ^[a-z_]+$ && $value =~ ^[A-Za-z0-9._+:~-]*$ ]]; then array[$2 $name]=$value; fi
    # Bash would evaluate anything else in arithmetic.
    if [[ $name =~ _(index|level|mib)$ && ! $value =~ ^[0-9]+$ ]]; then array[$2 $name]=0; fi
  done <"$3"
}

# Sets `reachable` to the hosts that respond, and the fact `error` for the others.
probe() {
  local host ports=("${setting[client-port]}" "${setting[peer-port]}")
  [ "${setting[http]}" = off ] || ports+=("${setting[http-port]}")
  # shellcheck disable=SC2317 # on_each calls it.
  probe_one() { call "$1" probe "${ports[@]}" >"$work/facts-$1" 2>"$work/error-$1" && rm "$work/error-$1"; }
  on_each probe_one "${hosts[@]}" || true
  reachable=()
  for host in "${hosts[@]}"; do
    read_facts fact "$host" "$work/facts-$host"
    if [ -e "$work/error-$host" ]; then
      fact[$host error]=$(tr -d '\0-\11\13-\37' <"$work/error-$host" | tail -n 1)
      [[ ${fact[$host error]} != *sudo* ]] || fact[$host error]+="; log in as root, or allow sudo without a password"
      [[ ${fact[$host error]} != *"Host key"* ]] || fact[$host error]+=" Connect once with ssh to check and accept the key"
      fact[$host error]=${fact[$host error]:-the check failed}
    else
      reachable+=("$host")
    fi
  done
}

read_progress() {  # HOST...
  local host
  # shellcheck disable=SC2317 # on_each calls it.
  progress_of_one() { call "$1" progress "$(client_address "$1")" >"$work/progress-$1" 2>/dev/null; }
  on_each progress_of_one "$@" || true
  for host; do read_facts progress "$host" "$work/progress-$host"; done
}
is_serving() { [[ ${progress[$1 serving]:-} = true && -n ${progress[$1 settled]:-} ]]; }
has_begun() { [[ ${progress[$1 cluster_id]:-0} =~ [1-9a-f] ]]; }
responds() { [ -n "${progress[$1 role]:-}" ]; }

# Waits until TEST HOST succeeds. Fails with the end of the node's log if the node exits or the time is up.
await() {  # TEST HOST
  local limit=$((SECONDS + wait_seconds))
  [ -z "$dry_run" ] || return 0
  until read_progress "$2" && "$1" "$2"; do
    if [[ $SECONDS -ge $limit || ${progress[$2 service]:-} = failed ]]; then
      call "$2" logs -n 10 2>&1 | prefixed "$2" >&2 || true
      return 1
    fi
    sleep 0.3
  done
}

# Waits until the node serves, and has applied everything that any node had chosen when it began to.
await_caught_up() {  # HOST
  local host target=0
  [ -z "$dry_run" ] || return 0
  await is_serving "$1" || return
  read_progress "${reachable[@]}"
  for host in "${reachable[@]}"; do target=$((${progress[$host chosen_index]:-0} > target ? ${progress[$host chosen_index]:-0} : target)); done
  # shellcheck disable=SC2317 # await calls it.
  has_applied() { is_serving "$1" && [ "${progress[$1 applied_index]}" -ge "$target" ]; }
  await has_applied "$1" && echo "$1: serving and up to date"
}

# Sets `agent_host` to a host, other than these, on which to run the client.
choose_agent_host() {  # [EXCLUDED...]
  local host
  agent_host=''
  for host in "${reachable[@]}"; do
    [[ " $* " != *" $host "* && -n ${fact[$host version]:-} && -n ${fact[$host formatted]:-} ]] || continue
    if [[ -z $agent_host || (-n ${fact[$host running]:-} && -z ${fact[$agent_host running]:-}) ]]; then agent_host=$host; fi
  done
  [ -n "$agent_host" ] || { report_unreachable; fail "no reachable host has a node of this cluster; \`up\` creates one"; }
}

report_unreachable() {
  local host
  for host in "${hosts[@]}"; do [ -z "${fact[$host error]:-}" ] || echo "$host: ${fact[$host error]}" >&2; done
}
