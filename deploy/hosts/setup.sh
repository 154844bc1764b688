# What hosts.sh puts on a host: the package, certificates and configuration. The directory INVENTORY.state keeps the CA,
# the clients' files and every package that was installed.
# shellcheck shell=bash disable=SC2034,SC2154 # The files of hosts.sh share variables.

readonly free_mib_min=2048

lock_state() {
  [ -z "$dry_run" ] || return 0
  (umask 077 && mkdir -p "$state/packages") || fail "cannot create $state"
  echo '*' >"$state/.gitignore"
  exec 9<"$state"
  flock -n 9 || fail "another hosts.sh is changing this cluster"
}

# Sets `package`, and its `package_version`, `package_architecture` and highest feature level `package_level`.
use_package() {  # FILE
  package=$1
  command -v dpkg-deb >/dev/null || fail "dpkg-deb is not installed on this machine"
  [ "$(dpkg-deb -f "$package" Package 2>/dev/null)" = decree ] || fail "$package is not a Debian package of decree; deploy/package.sh builds one"
  package_version=$(dpkg-deb -f "$package" Version)
  package_architecture=$(dpkg-deb -f "$package" Architecture)
  package_level=$(dpkg-deb -f "$package" Provides | sed -n 's/.*decree-feature-level (= \([0-9]*\)).*/\1/p')
  [[ -n $dry_run || $package -ef $(kept_package "$package_version") ]] ||
    { cp -- "$package" "$state/packages/.new" && mv "$state/packages/.new" "$(kept_package "$package_version")"; }
}
kept_package() { echo "$state/packages/decree_$1.deb"; }

use_default_package() {
  local built
  if [ -n "${setting[package]}" ]; then
    use_package "${setting[package]}"
  elif [ -n "$dry_run" ]; then
    echo "would build the package with deploy/package.sh"
    package_version='(to be built)' package_architecture=$(dpkg --print-architecture)
  else
    echo "building the package; the first time takes several minutes"
    built=$("$top/deploy/package.sh" 2>"$state/build.log") || { tail -n 20 "$state/build.log" >&2; fail "the build failed"; }
    use_package "$built"
  fi
}

# A new host gets the version that the cluster runs, if its package is at hand.
use_package_of_cluster() {
  local host
  for host in "${reachable[@]}"; do
    [[ -n ${fact[$host formatted]:-} && -f $(kept_package "${fact[$host version]}") ]] || continue
    use_package "$(kept_package "${fact[$host version]}")"
    return
  done
  use_default_package
}

fixed_settings() { echo "${setting[cluster]}:${setting[client-port]}:${setting[peer-port]}"; }

# Reports every obstacle on these hosts, and fails if there is one.
check_hosts() {  # HOST...
  local host found=()
  for host; do
    if [ -n "${fact[$host error]:-}" ]; then found+=("$host: ${fact[$host error]}"); continue; fi
    [ -z "${fact[$host busy_port]:-}" ] || found+=("$host: port ${fact[$host busy_port]} is in use; stop that program, or set another port")
    if [ -z "${fact[$host formatted]:-}" ]; then
      [ "${fact[$host free_mib]}" -ge $free_mib_min ] ||
        found+=("$host: /var/lib/decree has ${fact[$host free_mib]} MiB free, and needs $free_mib_min MiB")
    elif [ "${fact[$host tls]}" != "${setting[tls]}" ]; then
      found+=("$host: the node has tls = ${fact[$host tls]}; hosts.sh cannot change that for an existing cluster, see docs/security.md")
    elif [[ -n ${fact[$host fixed]:-} && ${fact[$host fixed]} != "$(fixed_settings)" ]]; then
      found+=("$host: cluster, client-port and peer-port cannot change; the node has ${fact[$host fixed]//:/, }")
    elif [[ ${setting[tls]} = on && ! -f $state/certs/ca.key ]]; then
      found+=("$host: the node has certificates, but their CA is not in $state/certs; bring that directory back")
    fi
  done
  [ ${#found[@]} -eq 0 ] || { printf '%s\n' "${found[@]}" >&2; fail "nothing was changed"; }
}

is_downgrade() {  # HOST
  [[ -n ${package:-} && -n ${fact[$1 version]:-} ]] && dpkg --compare-versions "$package_version" lt "${fact[$1 version]}"
}

check_architecture() {  # HOST...
  local host
  for host; do
    [ "${fact[$host architecture]}" = "$package_architecture" ] ||
      fail "$host is ${fact[$host architecture]}, and the package is for $package_architecture; build it on such a machine, and set package"
  done
}

certs() { "$top/deploy/certs.sh" "$state/certs" "$@" >/dev/null; }
certificate_name() { echo "node-$(echo "$1" | tr : - | cut -c1-48)-$(echo "$1" | cksum | cut -d' ' -f1)"; }

make_certificates() {  # HOST...
  local host name
  [[ ${setting[tls]} = on && -z $dry_run ]] || return 0
  [ -f "$state/certs/ca.crt" ] || certs init
  for name in admin root prometheus; do [ -f "$state/certs/$name.crt" ] || certs client $name; done
  for host; do [ -f "$state/certs/$(certificate_name "$host").crt" ] || certs node "$(certificate_name "$host")" "$host"; done
}

print_client_config() {  # ENDPOINTS CERTIFICATE_DIRECTORY NAME
  echo "endpoints = [\"${1//,/\", \"}\"]"
  [ "${setting[tls]}" = off ] || printf 'cacert = "%s"\ncert = "%s"\nkey = "%s"\n' "$2/ca.crt" "$2/$3.crt" "$2/$3.key"
}

# The operator's options come first, so that an error names their line.
print_node_config() {  # HOST
  local side everywhere=0.0.0.0
  [[ $1 != *:* ]] || everywhere='[::]'
  [ -z "${setting[options]}" ] || plain_text "${setting[options]}"
  printf '\n# hosts.sh writes this file. To add options, use its setting "options".\n'
  echo 'data = "/var/lib/decree"'
  echo "cluster = \"${setting[cluster]}\""
  [ "${setting[backup-schedule]}" = off ] || echo 'backup-marker = "/var/lib/decree-backups/last-good"'
  case ${setting[http]} in
    local) echo "listen-http = \"127.0.0.1:${setting[http-port]}\"" ;;
    open) echo "listen-http = \"$everywhere:${setting[http-port]}\"" ;;
  esac
  [ "${setting[tls]}" = on ] || return 0
  for side in client peer; do
    # A host's own name often resolves to loopback there, and a public address may not be on any interface.
    echo "listen-$side = \"$everywhere:${setting[$side-port]}\""
    printf '%s = "/etc/decree/%s"\n' "$side-cert" node.crt "$side-key" node.key "$side-ca" ca.crt
  done
}

send_config() {  # HOST
  local files=$work/files-$1
  mkdir -p "$files"
  fixed_settings >"$files/fixed-settings"
  print_node_config "$1" >"$files/decreed.toml"
  print_client_config "$(endpoints "${hosts[@]}")" /etc/decree root >"$files/client.toml"
  if [ "${setting[tls]}" = on ]; then
    cp "$state/certs/"{ca.crt,root.crt,root.key} "$files" && cp "$state/certs/$(certificate_name "$1").crt" "$files/node.crt" &&
      cp "$state/certs/$(certificate_name "$1").key" "$files/node.key" || return
  fi
  tar -cf "$files.tar" -C "$files" . && upload "$1" configure "$files.tar" "${setting[backup-schedule]}" "${setting[backups-kept]}"
}

install_package() { step "$1" "install decree $package_version" upload "$1" install "${package:-}"; }
configure() { step "$1" "write the configuration" send_config "$1"; }
start() { step "$1" "start the node" call "$1" start start "${setting[backup-schedule]}"; }
stop() { step "$1" "stop the node" call "$1" stop; }

# Only `upgrade` changes the version of a host that has a node.
needs_package() { [[ -z ${fact[$1 version]:-} || -z ${fact[$1 formatted]:-} ]]; }
prepare() { { ! needs_package "$1" || install_package "$1"; } && configure "$1"; }

take_first_backup() { [ "${setting[backup-schedule]}" = off ] || step "$1" "take a first backup, unless it has one" call "$1" first_backup; }

# Replaces FILE with FILE.new atomically. Keeps its mode, and follows a symbolic link.
replace_with_new() {  # FILE
  local target
  target=$(realpath -m -- "$1")
  [ ! -e "$target" ] || chmod --reference="$target" -- "$1.new"
  mv -- "$1.new" "$target"
}

write_client_files() {
  local targets
  [ -z "$dry_run" ] || return 0
  targets=$(endpoints "${hosts[@]}")
  print_client_config "$targets" "$state/certs" admin >"$state/client.toml.new"
  {
    printf 'scrape_configs:\n  - job_name: decree\n    static_configs:\n      - targets: ["%s"]\n' "${targets//,/\", \"}"
    [ "${setting[tls]}" = off ] ||
      printf '    scheme: https\n    tls_config:\n      ca_file: "%s"\n      cert_file: "%s"\n      key_file: "%s"\n' \
        "$state/certs/ca.crt" "$state/certs/prometheus.crt" "$state/certs/prometheus.key"
  } >"$state/prometheus.yml.new"
  # Running clients read these files, and would take an empty one for the default endpoints.
  replace_with_new "$state/client.toml"
  replace_with_new "$state/prometheus.yml"
}

print_summary() {
  local host=${hosts[0]} port=${setting[http-port]}
  [ -z "$dry_run" ] || return 0
  printf '\nThe cluster "%s" is up, with %d nodes.\n' "${setting[cluster]}" ${#hosts[@]}
  echo "  Endpoints     $(endpoints "${hosts[@]}")"
  printf '  Client        decree --config %q put greeting hello\n' "$state/client.toml"
  [ "${setting[tls]}" = off ] || echo "  Certificates  ca.crt, admin.crt and admin.key in $state/certs; keep that directory safe"
  echo "  Metrics       $state/prometheus.yml has the scrape configuration"
  case ${setting[tls]}:${setting[http]} in
    off:*) echo "  Status page   http://$(client_address "$host")/" ;;
    *:open) echo "  Status page   http://$(with_port "$host" "$port")/" ;;
    *:off) echo "  Status page   https://$(client_address "$host")/ with a client certificate" ;;
    *) echo "  Status page   http://127.0.0.1:$port/ after: ssh ${setting[ssh-config]:+-F ${setting[ssh-config]} }-N -L $port:127.0.0.1:$port ${ssh_target[$host]}" ;;
  esac
}
