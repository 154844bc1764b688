#!/usr/bin/env bash
# The client library as a programmer gets it: installed, found, linked, and used while the leader dies.
#   examples_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
export DECREE_BIN=$2
work=$(mktemp -d)
examples=$top/tests/examples
source "$top/tests/process/scripts/expect.sh"
cluster() { timeout 300 "$top/deploy/cluster.sh" --data "$work/cluster" "$@"; }
decree() { timeout 300 "$DECREE_BIN/decree" "$@"; }
trap 'kill $(jobs -p) 2>/dev/null || true; kill -CONT $(jobs -p) 2>/dev/null || true; cluster wipe >/dev/null 2>&1 || true; rm -rf "$work"' EXIT
# await PATTERN FILE
await() { timeout 300 bash -c 'until grep -qs -- "$0" "$1"; do sleep 0.05; done' "$@" || fail "no \"$1\" in $2"; }

# ---- Installed, and moved elsewhere ----
expect 0 cmake --install "$DECREE_BIN/.." --component client --prefix "$work/first"
mv "$work/first" "$work/decree"
expect 0 cmake -S "$examples" -B "$work/bin" -DCMAKE_PREFIX_PATH="$work/decree" -DCMAKE_CXX_FLAGS="-Wall -Wextra -Werror"
expect 0 cmake --build "$work/bin" -j2
PKG_CONFIG_PATH=$(dirname "$(find "$work/decree" -name decree.pc)")${PKG_CONFIG_PATH:+:$PKG_CONFIG_PATH}
export PKG_CONFIG_PATH
read -ra cflags < <(pkg-config --cflags decree)
read -ra libs < <(pkg-config --libs decree)
# All of the library fits into a shared one, and needs no more than it says.
expect 0 "${CXX:-c++}" -shared -o "$work/plugin.so" "$(find "$work/decree" -name libdecree_client.a -printf '-Wl,--whole-archive,%p,--no-whole-archive')" \
  "${libs[@]}" -Wl,--no-undefined
"${CXX:-c++}" -std=c++20 "${cflags[@]}" -E -dM "$examples/bank.cc" >"$work/macros"
! grep -E '^#define (CHECK|LOG|RETURN_IF_ERROR|ASSIGN_OR_RETURN)\b' "$work/macros" || fail "the headers define macros"

# ---- As a subdirectory: it leaves the application's settings alone, and looks for nothing that only a server needs ----
expect 0 cmake -S "$examples/subdirectory" -B "$work/sub" -DCMAKE_EXPORT_COMPILE_COMMANDS=ON
! grep -iE '^(CMAKE_BUILD_TYPE:STRING=.|CMAKE_UNITY|leveldb|glog|cli11|toml|tcmalloc|xxhash|gtest)' "$work/sub/CMakeCache.txt" ||
  fail "the subdirectory has touched the cache"
expect 0 grep '"command".*bank\.cc' "$work/sub/compile_commands.json" && never_says " -[WOgf]"

# ---- In use ----
reserve_ports
nodes=("127.0.0.1:$port" "127.0.0.1:$((port + 1))" "127.0.0.1:$((port + 2))")
DECREE_ENDPOINTS=$(IFS=,; echo "${nodes[*]}")
export DECREE_ENDPOINTS
expect 0 cluster up --tls --base-port "$port"
eval "$(grep '^  export ' "$work/out")"
expect 2 "$work/bin/counter_service" nowhere && says "^endpoints: "
expect 0 protoc -I "$work/decree/share/decree/proto" --python_out="$work" --grpc_out="$work" \
  --plugin=protoc-gen-grpc="$(command -v grpc_python_plugin)" decree/v1/kv.proto

expect 0 decree leader transfer 1
expect 0 decree put config/colour blue
timeout 300 "$work/bin/config_reader" "${nodes[@]}" >"$work/config" &
await "config/colour=blue" "$work/config"
seq 2000 | sed "s,.*,tickets," | timeout 300 "$work/bin/counter_service" "${nodes[@]}" >"$work/tickets" &
counter=$!
PYTHONPATH=$work timeout 300 "$examples/sessions.py" 500 "${nodes[@]}" >"$work/python" &
python=$!
await '^10$' "$work/python"
expect 0 cluster kill 1
expect 0 timeout 300 "$work/bin/bank" "${nodes[@]}" && says "the total has not changed"
expect 0 decree put config/colour green
await "config/colour=green" "$work/config"
wait "$python" || fail "sessions.py has failed"
wait "$counter" || fail "counter_service has failed"
seq 500 | cmp - "$work/python" || fail "a swap was lost or doubled"
seq 2000 | cmp - "$work/tickets" || fail "a number was left out or given twice"
[ "$(wc -l <"$work/config")" -eq 2 ] || fail "the configuration has gone back and forth: $(cat "$work/config")"

# ---- A paused scheduler is fenced, and a paused instance leaves the registry ----
"$work/bin/job_scheduler" "${nodes[@]}" >"$work/first" &
paused=($!)
await "scheduled job 2$" "$work/first"
"$work/bin/job_scheduler" "${nodes[@]}" >"$work/second" &
"$work/bin/service_registry" web a 10.0.0.1:80 "${nodes[@]}" >/dev/null &
paused+=($!)
"$work/bin/service_registry" web b 10.0.0.2:80 "${nodes[@]}" >"$work/registry" &
await "^instances: a=10.0.0.1:80 b=10.0.0.2:80$" "$work/registry"
kill -STOP "${paused[@]}"
await "scheduled job" "$work/second"
await "^instances: b=10.0.0.2:80$" "$work/registry"
kill -CONT "${paused[@]}"
await "not leading" "$work/first"
expect 0 decree list scheduler/jobs/ --sort create-revision
awk '$1 != "scheduler/jobs/" NR || $2 < token { exit 1 } { token = $2 }' "$work/out" || fail "a job was lost or not fenced"
