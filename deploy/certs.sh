#!/usr/bin/env bash
# Makes a private CA and the certificates of a Decree cluster, with openssl.
#
#   certs.sh DIR init                 make a CA, valid for ten years
#   certs.sh DIR node NAME HOST...    make NAME.crt and NAME.key for a node with these names or IP addresses
#   certs.sh DIR client NAME          make NAME.crt and NAME.key for a client
#   certs.sh DIR renew [NAME...]      sign these certificates again, or all; the keys stay
#   certs.sh DIR rotate-ca            make a new CA that signs from now on; ca.crt then holds both
#   certs.sh DIR retire-ca            remove the old CA from ca.crt, once every certificate is renewed
#
# Options:
#   --days N    validity of new and renewed certificates (default: 365)
#
# Nodes and clients need ca.crt and their own two files. Keep ca.key off the nodes: it can sign any identity.
set -euo pipefail
umask 077

fail() { echo "certs.sh: $*" >&2; exit 1; }
usage_error() { echo "certs.sh: $*; see certs.sh --help" >&2; exit 2; }

days=365
words=()
while [ $# -gt 0 ]; do
  case $1 in
    -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit ;;
    --days) [[ ${2:-} =~ ^[1-9][0-9]{0,3}$ ]] || usage_error "--days needs a number from 1 to 9999"; days=$2; shift ;;
    -*) usage_error "$1 is not an option" ;;
    *) words+=("$1") ;;
  esac
  shift
done
[ ${#words[@]} -ge 2 ] || usage_error "give a directory and a command"
command -v openssl >/dev/null || fail "openssl is not installed"
directory=${words[0]}
command=${words[1]}
set -- "${words[@]:2}"

# Prints openssl's output only if it fails.
quietly() {
  local output
  output=$(openssl "$@" 2>&1) || fail "openssl $1 failed: $output"
}

make_key() { quietly genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1"; }

# Renames make each change atomic for a node that is watching the file.
install_public() {  # FROM TO
  chmod 644 "$1"
  mv "$1" "$2"
}

# The first certificate of ca.crt belongs to ca.key. Any others are still trusted.
make_ca() {
  make_key .new.key
  quietly req -x509 -key .new.key -days 3650 -subj "/CN=Decree CA $(openssl rand -hex 4)" -out .new.crt \
    -config /dev/null -addext basicConstraints=critical,CA:TRUE,pathlen:0 -addext keyUsage=critical,keyCertSign
  [ ! -f ca.crt ] || cat ca.crt >>.new.crt
  mv .new.key ca.key
  install_public .new.crt ca.crt
}

sign() {  # NAME EXTENSION...
  local extension extensions=()
  for extension in basicConstraints=critical,CA:FALSE keyUsage=critical,digitalSignature "${@:2}"; do
    extensions+=(-addext "$extension")
  done
  quietly req -x509 -key "$1.key" -CA ca.crt -CAkey ca.key -days "$days" -subj "/CN=$1" -out .new.crt \
    -config /dev/null "${extensions[@]}"
  install_public .new.crt "$1.crt"
  echo "$directory/$1.crt is valid for $days days"
}
sign_node() { sign "$1" extendedKeyUsage=serverAuth,clientAuth "subjectAltName=$2"; }
# A client's certificate names no host, so it cannot pass for a node's.
sign_client() { sign "$1" extendedKeyUsage=clientAuth; }

check_name() {
  [[ $1 =~ ^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$ && $1 != ca ]] ||
    usage_error "\"$1\" is not allowed as a name; use up to 64 letters, digits and ._@-, and not \"ca\""
}

# Prints the hosts as subject alternative names.
names_of() {
  local host names=
  for host; do
    if [[ $host =~ ^[0-9]+(\.[0-9]+){3}$ || $host =~ ^[0-9A-Fa-f]*:[0-9A-Fa-f.]*:[0-9A-Fa-f:.]*$ ]]; then
      names+=${names:+,}IP:$host
    elif [[ $host =~ ^(\*\.)?[A-Za-z0-9_][A-Za-z0-9._-]*$ ]]; then
      names+=${names:+,}DNS:$host
    else
      usage_error "\"$host\" is not a host name or an IP address; separate hosts by spaces, and leave out the port"
    fi
  done
  echo "$names"
}

is_node() { openssl x509 -in "$1.crt" -noout -ext extendedKeyUsage 2>/dev/null | grep -q 'Server Authentication'; }

renew() {  # NAME
  local names
  [[ -f $1.crt && -f $1.key ]] || fail "$directory has no $1.crt and $1.key"
  names=$(openssl x509 -in "$1.crt" -noout -ext subjectAltName 2>/dev/null | sed -n '2{s/IP Address/IP/g; s/ //g; p}')
  if is_node "$1"; then sign_node "$1" "$names"; else sign_client "$1"; fi
}

all_names() {
  local file
  for file in *.crt; do [ "$file" = ca.crt ] || echo "${file%.crt}"; done
}

retire_ca() {
  local name
  [ "$(grep -c 'BEGIN CERTIFICATE' ca.crt)" -gt 1 ] || fail "$directory/ca.crt holds only one CA"
  openssl x509 -in ca.crt -out .new.crt
  for name in $(all_names); do
    openssl verify -no-CApath -no-CAstore -CAfile .new.crt "$name.crt" >/dev/null 2>&1 ||
      fail "$directory/$name.crt is not from the new CA; renew it or delete it first"
  done
  install_public .new.crt ca.crt
  echo "Copy $directory/ca.crt to every node and client."
}

case $command in
  init | rotate-ca | retire-ca) [ $# -eq 0 ] || usage_error "$command takes no arguments" ;;
  node) [ $# -ge 2 ] || usage_error "node needs a name and at least one host" ;;
  client) [ $# -eq 1 ] || usage_error "client needs one name" ;;
  renew) ;;
  *) usage_error "\"$command\" is not a command" ;;
esac
if [ "$command" = init ]; then
  [[ ! -e $directory/ca.crt && ! -e $directory/ca.key ]] || fail "$directory already has a CA; rotate-ca replaces it"
  mkdir -p -- "$directory"
else
  [[ -f $directory/ca.crt && -f $directory/ca.key ]] || fail "$directory has no CA; run: certs.sh $directory init"
fi
cd -- "$directory"
exec 9<.
flock 9
trap 'rm -f .new.key .new.crt' EXIT

case $command in
  init)
    make_ca
    echo "Made a CA in $directory."
    ;;
  node)
    check_name "$1"
    names=$(names_of "${@:2}")
    [ ! -f "$1.crt" ] || is_node "$1" || fail "$1 is a client's certificate; choose another name"
    [ -f "$1.key" ] || make_key "$1.key"
    sign_node "$1" "$names"
    ;;
  client)
    check_name "$1"
    ! is_node "$1" || fail "$1 is a node's certificate; choose another name"
    [ -f "$1.key" ] || make_key "$1.key"
    sign_client "$1"
    ;;
  renew)
    [ $# -gt 0 ] || { mapfile -t words < <(all_names); set -- "${words[@]}"; }
    for name; do check_name "$name"; renew "$name"; done
    ;;
  rotate-ca)
    [ "$(grep -c 'BEGIN CERTIFICATE' ca.crt)" -eq 1 ] || fail "a rotation is in progress; finish it with renew and retire-ca"
    make_ca
    echo "Copy $directory/ca.crt to every node and client. Then run renew, copy the certificates, and run retire-ca."
    ;;
  retire-ca) retire_ca ;;
esac
