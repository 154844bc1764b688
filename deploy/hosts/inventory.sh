# Reads the inventory of hosts.sh into `hosts`, `ssh_target` and `setting`. A host is known by its address.
# shellcheck shell=bash disable=SC2034,SC2154 # The files of hosts.sh share variables.

hosts=()
declare -A ssh_target
declare -A setting=(
  [cluster]=decree [client-port]=7001 [peer-port]=7101 [http]=local [http-port]=7201 [tls]=on
  [backup-schedule]=daily [backups-kept]=7 [package]='' [options]='' [ssh-config]=''
)

bad_line() { echo "hosts.sh: $inventory, line $line_number: $*" >&2; exit 2; }

read_setting() {  # NAME VALUE
  local value=$2 allowed=''
  [[ $value != \"*\" && $value != \'*\' ]] || value=${value:1:-1}
  case $1=${value,,} in tls=true | tls=yes) value=on ;; tls=false | tls=no | http=false | backup-schedule=false) value=off ;; esac
  case $1 in
    cluster) [[ $value =~ ^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$ ]] || allowed='up to 63 letters, digits and ._-' ;;
    client-port | peer-port | http-port)
      [[ $value =~ ^[1-9][0-9]{3,4}$ ]] && ((value >= 1024 && value <= 65535)) || allowed='a port from 1024 to 65535' ;;
    http) [[ $value =~ ^(local|open|off)$ ]] || allowed='local, open or off' ;;
    tls) [[ $value =~ ^(on|off)$ ]] || allowed='on or off' ;;
    backup-schedule) [[ $value =~ ^[A-Za-z0-9*][A-Za-z0-9\ *:,./~_-]*$ ]] || allowed='off, or a systemd calendar event such as daily' ;;
    backups-kept) [[ $value =~ ^[1-9][0-9]{0,3}$ ]] || allowed='a number from 1 to 9999' ;;
    package | options | ssh-config)
      [[ $value != \~/* ]] || value=$HOME/${value:2}
      [[ $value = /* ]] || value=$(dirname -- "$inventory")/$value
      [[ -f $value && -r $value ]] || bad_line "$1: cannot read the file $value" ;;
    *) bad_line "\"$1\" is not a setting; the settings are $(printf '%s\n' "${!setting[@]}" | sort | xargs)" ;;
  esac
  [ -z "$allowed" ] || bad_line "$1 is \"$2\", but must be $allowed"
  [ -z "${line_of[$1=]:-}" ] || bad_line "$1 is already set on line ${line_of[$1=]}"
  line_of[$1=]=$line_number
  setting[$1]=$value
}

is_host_name() { [[ $1 =~ ^[A-Za-z0-9][A-Za-z0-9._-]{0,252}$ || $1 =~ ^[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*$ ]]; }

read_host() {  # [USER@]HOST [address=ADDRESS]
  local address=${1##*@} name
  [[ ! "$*" =~ ^\[[A-Za-z_][A-Za-z0-9_-]*(:vars|:children)?\]$|\ ansible_ ]] ||
    bad_line "this looks like an Ansible inventory; list one [USER@]HOST per line, without groups and variables"
  [[ $# -le 2 && ${2:-address=} = address=* ]] || bad_line "expected one host, as [USER@]HOST [address=ADDRESS], or NAME = VALUE"
  [[ $1 != *@* || ${1%@*} =~ ^[A-Za-z0-9_][A-Za-z0-9._@-]*$ ]] || bad_line "\"${1%@*}\" is not a user name"
  [ $# -eq 1 ] || address=${2#address=}
  for name in "${1##*@}" "$address"; do
    is_host_name "$name" || bad_line "\"$name\" is not a host name or an IP address; ports are settings, and ssh's belongs in ssh-config"
  done
  address=${address,,}
  for name in "$address" "${1##*@}"; do
    [ -z "${line_of[$name]:-}" ] || bad_line "$name is already on line ${line_of[$name]}"
  done
  line_of[$address]=$line_number line_of[${1##*@}]=$line_number
  hosts+=("$address")
  ssh_target[$address]=$1
}

# Prints a text file as UTF-8 with Unix line ends, however an editor saved it.
plain_text() {  # FILE
  local encoding=UTF-8
  case $(head -c 2 -- "$1" | od -An -tx1 | tr -d ' ') in fffe | feff) encoding=UTF-16 ;; esac
  if [ $encoding = UTF-16 ]; then iconv -f UTF-16 -t UTF-8 <"$1"; else cat -- "$1"; fi |
    LC_ALL=C sed -e '1s/^\xef\xbb\xbf//' -e 's/\r$//' -e 's/\r/\n/g' -e 's/\xc2\xa0/ /g'
}

read_inventory() {
  local line line_number=0 fields
  local -A line_of
  [[ -f $inventory && -r $inventory ]] || usage_error "cannot read the inventory $inventory"
  [ "$(wc -c <"$inventory")" -le 65536 ] || usage_error "$inventory is larger than 64 KiB, so it is not an inventory"
  while IFS= read -r line || [ -n "$line" ]; do
    line_number=$((line_number + 1))
    line=${line%%#*}
    [[ ! ${line//$'\t'/} =~ [[:cntrl:]] ]] || bad_line "the line contains a control character"
    read -ra fields <<<"$line"
    if [[ $line =~ ^[[:space:]]*([A-Za-z_-]+)[[:space:]]*=[[:space:]]*(.*[^[:space:]])?[[:space:]]*$ ]]; then
      read_setting "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
    elif [ ${#fields[@]} -gt 0 ]; then
      read_host "${fields[@]}"
    fi
  done < <(plain_text "$inventory" | tr '\0' '\1')
  [ ${#hosts[@]} -gt 0 ] || usage_error "$inventory lists no hosts"
  [ "$(printf '%s\n' "${setting[client-port]}" "${setting[peer-port]}" "${setting[http-port]}" | sort -u | wc -l)" -eq 3 ] ||
    usage_error "$inventory: client-port, peer-port and http-port must differ"
  state=$(realpath -m -- "$inventory").state
}

# Prints the address of a host, given that or its ssh name. Fails if the inventory does not have it.
find_host() {  # NAME
  local host
  for host in "${hosts[@]}"; do
    if [[ ${1,,} = "$host" || ${1##*@} = "${ssh_target[$host]##*@}" ]]; then echo "$host"; return; fi
  done
  return 1
}

with_port() { if [[ $1 = *:* ]]; then echo "[$1]:$2"; else echo "$1:$2"; fi; }
client_address() { with_port "$1" "${setting[client-port]}"; }
peer_address() { with_port "$1" "${setting[peer-port]}"; }
endpoints() {  # HOST...
  local host list=''
  for host; do list+=${list:+,}$(client_address "$host"); done
  echo "$list"
}
