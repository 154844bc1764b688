#!/usr/bin/env bash
# Moves a cluster from clear text to mutual TLS under load, rotates its certificates, and tries wrong ones.
#   tls_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
bin=$2
work=$(mktemp -d)
# shellcheck source=tests/process/scripts/expect.sh
source "$top/tests/process/scripts/expect.sh"
trap 'kill -KILL $(jobs -p) 2>/dev/null || true; wait 2>/dev/null; rm -rf "$work"' EXIT
reserve_ports
own=$work/certs
foreign=$work/foreign
pids=()

# Each node has a host of its own.
client_address() { echo "127.0.0.$1:$((port + $1))"; }
peer_address() { echo "127.0.0.$1:$((port + 100 + $1))"; }
export DECREE_ENDPOINTS
DECREE_ENDPOINTS=$(client_address 1),$(client_address 2),$(client_address 3)

certs() { "$top/deploy/certs.sh" "$@"; }
decree() { timeout 300 "$bin/decree" "$@"; }
as() {  # CERTIFICATE COMMAND...
  decree --cacert "$own/ca.crt" --cert "$1.crt" --key "$1.key" "${@:2}"
}
admin() { as "$own/admin" "$@"; }
await() {  # COMMAND...
  local limit=$((SECONDS + 60))
  until "$@" >"$work/out" 2>"$work/err"; do
    [ $SECONDS -lt $limit ] || { tail "$work"/out "$work"/err "$work"/n?.log; fail "timed out: $*"; }
    sleep 0.1
  done
}
health_says() { { admin health || true; } | grep -- "$1"; }
tls_flags() {  # CERTIFICATE
  local side
  for side in client peer; do echo "--$side-cert=$1.crt --$side-key=$1.key --$side-ca=$own/ca.crt"; done
}
restart() {  # NODE [CERTIFICATE [FLAG...]]
  local flags=()
  [ $# -lt 2 ] || read -ra flags < <(tls_flags "$2" | xargs)
  if [ -n "${pids[$1]:-}" ]; then kill "${pids[$1]}" && wait "${pids[$1]}"; fi
  "$bin/decreed" serve --data "$work/n$1" "${flags[@]}" "${@:3}" 2>>"$work/n$1.log" &
  pids[$1]=$!
}
roll() {  # CLIENT FLAG...
  local node
  for node in 1 2 3; do
    restart "$node" "$own/n$node" "${@:2}"
    await "$1" health
  done
}

# Increments a counter until stop_load, which checks that no request failed and none was executed twice.
start_load() {  # CLIENT KEY
  rm -f "$work/stop"
  while [ ! -e "$work/stop" ]; do "$1" incr "$2" --timeout 60s || exit; sleep 0.05; done >"$work/load" &
  load=$!
}
stop_load() {
  touch "$work/stop"
  wait "$load" || fail "a request failed"
  [ -s "$work/load" ] || fail "no request was made"
  seq "$(wc -l <"$work/load")" | cmp - "$work/load" || fail "an increment was lost or repeated"
}

expect 0 certs "$own" init
expect 1 certs "$own" init && says "already has a CA"
expect 2 certs "$own" node n1 127.0.0.1:7001 && says "leave out the port"
for node in 1 2 3 4; do expect 0 certs "$own" node "n$node" "127.0.0.$node"; done
expect 0 certs "$own" client admin
expect 1 certs "$own" client n1 && says "is a node"
expect 1 certs "$own" node admin 127.0.0.1 && says "is a client"
expect 0 certs "$foreign" init
expect 0 certs "$foreign" client admin
expect 0 certs "$foreign" node n1 127.0.0.1
cp "$own/admin.key" "$work/expired.key"
expect 0 openssl req -new -key "$work/expired.key" -subj /CN=expired -out "$work/expired.csr"
expect 0 openssl x509 -req -in "$work/expired.csr" -CA "$own/ca.crt" -CAkey "$own/ca.key" -days -1 -out "$work/expired.crt"

members=()
for node in 1 2 3; do members+=(--member "$node=$(peer_address "$node"),$(client_address "$node")"); done
for node in 1 2 3; do expect 0 "$bin/decreed" init --data "$work/n$node" --cluster tls --node "$node" "${members[@]}"; done

# ---- Unusable files stop the start ----
serve() { timeout 300 "$bin/decreed" serve --data "$work/n1" "$@"; }
openssl pkey -in "$own/n1.key" -aes128 -passout pass:secret -out "$work/encrypted.key"
mkfifo "$work/pipe"
expect 2 serve --client-cert "$own/n1.crt" && says "must be given together"
expect 2 serve --peer-cert "$own/n1.crt" --peer-key "$own/n1.key" && says "must be given together"
expect 2 serve --cacert "$own/ca.crt" --cert "$own/n1.crt" --key "$own/n1.key" && says "only for join and rebuild"
expect 1 serve --client-cert "$own/admin.crt" --client-key "$own/admin.key" && says "only for clients"
expect 2 serve --client-tls require && says "need --client-cert"
expect 2 serve --peer-tls require && says "needs --peer-cert"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:secp256k1 -noenc -subj /CN=odd -keyout "$work/odd.key" -out "$work/odd.crt" 2>/dev/null
expect 1 serve --client-cert "$work/odd.crt" --client-key "$work/odd.key" && says "TLS cannot use"
expect 1 serve --client-cert "$own/n1.crt" --client-key "$own/n1.key" --client-ca "$work/expired.crt" && says "every CA in it has expired"
expect 1 serve --client-cert "$own/n1.crt" --client-key "$work/absent" && says "client-key: .*absent cannot be read"
expect 1 serve --client-cert "$own/n1.crt" --client-key "$work/pipe" && says "not a regular file"
expect 1 serve --client-cert "$own/n1.crt" --client-key "$work/encrypted.key" && says "is encrypted"
expect 1 serve --client-cert "$own/n1.crt" --client-key "$own/n2.key" && says "does not belong to"
expect 1 serve --client-cert "$own/n1.key" --client-key "$own/n1.key" && says "is a private key"
expect 1 serve --client-cert "$work/expired.crt" --client-key "$work/expired.key" && says "has expired"
for wrong in "$foreign/n1" "$own/admin"; do
  expect 1 serve --peer-cert "$wrong.crt" --peer-key "$wrong.key" --peer-ca "$own/ca.crt" && says "peers would reject"
done
expect 2 decree --cacert "$work/absent" get k && says "cacert: .*cannot be read"
expect 2 decree --cert "$own/admin.crt" --key "$own/admin.key" get k && says "cacert is needed"

# ---- Migration ----
for node in 1 2 3; do restart "$node"; done
await decree health
expect 1 admin get k --timeout 1s && says "TLS handshake failed"
start_load decree clear
roll decree --client-tls allow --peer-tls allow
stop_load
start_load admin secured
roll admin --client-tls allow --peer-tls prefer
roll admin
stop_load
expect 0 grep "client_tls=mutual peer_tls=mutual" "$work/n1.log"

# ---- A call knows its caller ----
restart 1 "$own/n1" --log-verbosity 2
await admin --endpoints "${DECREE_ENDPOINTS%%,*}" status
expect 0 grep "call: method=decree.v1.Admin/NodeStatus access=public from=.* user=admin" "$work/n1.log"
restart 1 "$own/n1"
await admin health

# ---- Clients that are rejected ----
rejected() {  # COMMAND...
  expect 1 "$@" put intruder 1 --timeout 1s && says "was not carried out"
}
rejected decree && says "requires TLS"
await grep "rejected a clear-text connection" "$work"/n?.log
rejected decree --cacert "$own/ca.crt" && says "TLS handshake failed.*set the options cert and key"
await grep "grpc: " "$work"/n?.log
rejected as "$foreign/admin" && says "TLS handshake failed" && never_says ssl_transport_security
expect 2 as "$work/expired" get k && says "has expired"
expect 2 decree --cacert "$own/ca.crt" --cert "$own/admin.crt" --key "$own/n1.key" get k && says "does not belong to"
rejected decree --cacert "$foreign/ca.crt" --cert "$own/admin.crt" --key "$own/admin.key" && says "TLS handshake failed"
rejected admin --endpoints "localhost:$((port + 1))"
expect 3 admin get intruder
handshake() { timeout 300 openssl s_client -connect "$(client_address 1)" -alpn h2 -cert "$own/admin.crt" -key "$own/admin.key" "$@" </dev/null; }
expect 0 handshake -tls1_2
expect 1 handshake -tls1_1 -cipher DEFAULT@SECLEVEL=0 && says "Cipher is (NONE)"

# ---- Peers that are rejected ----
protoc -I "$top/proto" --python_out="$work" decree/v1/{peer,admin,kv}.proto
greet_at() {  # ADDRESS CERTIFICATE CLAIMED_ID CLAIMED_ADDRESS
  PYTHONPATH=$work timeout 300 "$top/tests/process/scripts/greet.py" "$1" "$own/ca.crt" "${@:2}"
}
greet() { greet_at "$(peer_address 1)" "$@"; }
expect 0 greet_at "$(client_address 1)" "$own/admin" 2 "" && says UNIMPLEMENTED
expect 0 greet_at "$(client_address 1)" "$work/expired" 2 "" && says UNAVAILABLE
expect 0 greet "$own/n2" 2 "$(peer_address 2)" && never_says UNAUTHENTICATED && says "peer protocol"
expect 0 greet "$own/n2" 3 "$(peer_address 2)" && says UNAUTHENTICATED
expect 0 greet "$own/admin" 2 "$(peer_address 2)" && says UNAUTHENTICATED
expect 0 greet "$own/admin" 9 "admin:1" && says UNAUTHENTICATED
expect 0 greet "$foreign/n1" 2 "$(peer_address 2)" && says UNAVAILABLE

# ---- Rotation, without a restart or a dropped stream ----
serves() {  # NODE
  local served
  served=$(timeout 300 openssl s_client -connect "$(client_address "$1")" -alpn h2 </dev/null 2>/dev/null | openssl x509) || true
  [ "$served" = "$(cat "${2:-$own/n$1.crt}")" ]
}
loads() { [ "$(cat "$work"/n[123].log | grep -c "loaded --")" -ge "$1" ]; }
rotate() {  # COMMAND...
  local before
  before=$(cat "$work"/n[123].log | grep -c "loaded --")
  expect 0 certs "$own" "$@"
  await loads $((before + 6))
  sleep 1.5  # gRPC's watcher has its own interval
}
await admin status --endpoints "$(client_address 2),$(client_address 3)"
streams=$(cat "$work"/n[23].log | grep -c "n[23] > n[23] .*connected to")
start_load admin rotated
rotate rotate-ca
expect 1 certs "$own" rotate-ca && says "in progress"
expect 1 certs "$own" retire-ca && says "not from the new CA"
rotate renew
for node in 1 2 3; do await serves "$node"; done
rotate retire-ca

cp "$own/n2.crt" "$work/good.crt"
cp "$own/n3.crt" "$own/n2.crt"
await health_says "does not belong to.*last good files stay in use"
serves 2 "$work/good.crt" || fail "a bad pair has replaced the good one"
# Only the peer port can tell that the CA is wrong, but the client port must not lock clients out either.
expect 0 openssl req -x509 -key "$own/n2.key" -CA "$foreign/ca.crt" -CAkey "$foreign/ca.key" -subj /CN=n2 -out "$work/foreign.crt" \
  -config /dev/null -addext "subjectAltName=IP:$(peer_address 2 | cut -d: -f1)"
mv "$work/foreign.crt" "$own/n2.crt"
await health_says "peers would reject.*last good files stay in use"
sleep 1.5
serves 2 "$work/good.crt" || fail "the client port has taken a certificate that the peer port rejected"
# As Windows editors save it.
{ printf '\xef\xbb\xbf'; sed 's/$/\r/' "$work/good.crt"; } >"$own/n2.crt"
{ printf '\xef\xbb\xbf'; sed 's/$/\r/' "$own/n2.key"; } >"$work/saved.key" && mv "$work/saved.key" "$own/n2.key"
await admin status --endpoints "$(client_address 2)"
expect 0 certs "$own" renew n2 --days 20
await serves 2
stop_load
[ "$(cat "$work"/n[23].log | grep -c "n[23] > n[23] .*connected to")" -eq "$streams" ] || fail "a stream was dropped"

# ---- The other programs ----
expect 0 timeout 300 "$bin/decree-bench" --cacert "$own/ca.crt" --cert "$own/admin.crt" --key "$own/admin.key" \
  --in-flight 2 --channels 1 --warm-up 0 --duration 500ms --timeout 60s
printf 'cacert = "%s"\ncert = "%s"\nkey = "%s"\n' "$own/ca.crt" "$own/admin.crt" "$own/admin.key" >"$work/tls.toml"
expect 0 decree --config "$work/tls.toml" get rotated
expect 0 "$bin/decreed" join --config "$work/tls.toml" --data "$work/n4" --endpoints "$DECREE_ENDPOINTS" \
  --peer-address "$(peer_address 4)" --client-address "$(client_address 4)"
install_pair() { cp "$1.crt" "$work/n4.crt" && cp "$1.key" "$work/n4.key"; }
install_pair "$own/n3"
restart 4 "$work/n4"
await grep "does not name the host of $(peer_address 4)" "$work/n4.log"
await grep "a caller claims to be n4" "$work/n2.log"
install_pair "$own/n4"
await admin get rotated --endpoints "$(client_address 4)"
install_pair "$own/n3"
await grep "certificate does not name the host.*last good files stay in use" "$work/n4.log"

# ---- A client whose files change while it runs ----
cp "$foreign/admin.crt" "$foreign/admin.key" "$work"
{
  sleep 0.5
  : >"$work/admin.crt"
  sleep 1.5
  cp "$own/admin.key" "$work"
  cp "$foreign/admin.crt" "$work"
  sleep 1.5
  cp "$own/admin.crt" "$work"
} &
# On a slow machine the client may start only while a file is empty, which is a usage error.
as "$work/admin" get rotated --timeout 60s >/dev/null || [ $? -eq 2 ] || fail "the client did not use the new files"
