#!/usr/bin/env bash
# include_arrows.sh ROOT: reads every #include below ROOT and fails on one that points the wrong way.
#
#   paxos/base <- paxos/core <- paxos/log <- paxos/node <- kv <- rpc        proto <- all but core
#   paxos/base <- paxos/fs <- paxos/log, kv
#   in paxos/core: protocol <- acceptor <- proposer, learner and leader; the replica, at the top, sees all
#   in paxos/log: files <- segments; the log, at the top, sees both
#   in kv: store <- keys <- sessions, history and snapshot; the state machine, at the top, sees all
#   in rpc: loop <- client <- cli        options <- cli and the server's wiring, at the top of rpc
#           loop <- peer <- kv and admin, loop <- port; the wiring sees all
#   bench may include all of them, and none of them bench
#
# For each folder: what it may include of ours, and what it may not include of others, as extended
# regular expressions.
set -euo pipefail

root=$1
violations=0

# check FOLDER ALLOWED-OF-OURS FORBIDDEN-OF-OTHERS
check() {
  local folder=$1 allowed=$2 forbidden=$3 found
  [[ -d $root/$folder ]] || return 0
  found=$(grep -rnE --include='*.h' --include='*.cc' '^#include "' "$root/$folder" |
    grep -vE "#include \"($allowed)" || true)
  report "$folder may include of ours only: $allowed" "$found"
  [[ -z $forbidden ]] && return 0
  found=$(grep -rnE --include='*.h' --include='*.cc' "^#include <($forbidden)" "$root/$folder" ||
    true)
  found+=$(grep -rnE --include='*.h' --include='*.cc' "^#include \"($forbidden)" "$root/$folder" ||
    true)
  report "$folder must not include: $forbidden" "$found"
}

report() {
  [[ -z $2 ]] && return 0
  violations=1
  printf '%s\n%s\n\n' "$1" "${2//$root\//}"
}

threads='thread>|future>|condition_variable>'
io='fstream>|cstdio>|unistd.h>|fcntl.h>|sys/'
grpc='grpc'
leveldb='leveldb/'
proto='google/protobuf'

check paxos/base 'paxos/base/|absl/' "$threads|$grpc|$leveldb|$proto"
check paxos/core 'paxos/(base|core)/|absl/' \
  "$threads|mutex>|$io|$grpc|$leveldb|$proto|paxos/base/posix_clock.h"
in_core() {  # ROOM ROOMS-IT-MAY-INCLUDE
  check "paxos/core/$1" "paxos/base/|paxos/core/($2)/|absl/" ""
}
in_core protocol 'protocol'
in_core acceptor 'protocol|acceptor'
in_core proposer 'protocol|acceptor|proposer'
in_core learner 'protocol|acceptor|learner'
in_core leader 'protocol|acceptor|leader'
check paxos/fs 'paxos/(base|fs)/|absl/' "$threads|$grpc|$leveldb|$proto"
check paxos/log 'paxos/(base|core|fs|log)/|absl/' "$threads|$grpc|$leveldb"
in_log() {  # ROOM OF-THE-LOG-IT-MAY-INCLUDE
  check "paxos/log/$1" "paxos/(base|core|fs)/|paxos/log/$2|absl/" ""
}
in_log files 'files/'
in_log segments '(files|segments)/'
check paxos/node 'paxos/(base|core|log|node)/|absl/' "$grpc|$leveldb|$proto"
check kv 'kv/|decree/v1/|paxos/(base|fs)/|absl/|leveldb/' \
  "$grpc"
in_kv() {  # ROOM ROOMS-IT-MAY-INCLUDE
  check "kv/$1" "kv/(($2)/|(limits|key_range|transaction_shape)\.h)|decree/v1/|paxos/(base|fs)/|absl/|leveldb/" ""
}
in_kv store 'store'
in_kv keys 'store|keys'
in_kv operations 'store|keys|operations'
in_kv sessions 'store|keys|sessions'
in_kv history 'store|keys|history'
in_kv snapshot 'store|keys|snapshot'
check bench 'bench/|rpc/|kv/|paxos/|decree/|etcd/|absl/|grpc' ""
check rpc 'rpc/|kv/|paxos/|decree/|absl/|grpc' "$leveldb"

# What stands at the top of rpc/ for all rooms.
shared='rpc/(channel_arguments|deadline|failure|history_limits|host_port|leader_hint|legacy_status|pipelined_methods|printable|range_pages|read_modes|read_token|recent_problems|renewing_channel|tls_files|version)\.h|decree/(v1/|tls_options\.h|page_keys\.h|read_options\.h)|absl/|grpc|paxos/base/'
check rpc/loop "rpc/loop/|$shared" "$leveldb"
check rpc/port "rpc/(port|loop)/|$shared" "$leveldb"
check rpc/tls "rpc/tls/|$shared" "$leveldb"
check rpc/peer "rpc/(loop|peer|tls)/|paxos/|$shared" "$leveldb"
check rpc/kv "rpc/(loop|peer|kv)/|kv/|paxos/|$shared" "$leveldb"
check rpc/admin "rpc/(loop|peer|admin)/|kv/|paxos/|$shared" "$leveldb"
check rpc/options "rpc/options/|rpc/loop/admission\.h|rpc/tls/tls_settings\.h|kv/|paxos/|$shared" "$leveldb|grpc"
check rpc/process "rpc/(process|options)/|$shared" "$leveldb|grpc"
# Applications see the first, and link the second.
check rpc/include 'decree/|absl/' "$leveldb|grpc|glog"
check rpc/client "rpc/client/|decree/|rpc/loop/(event|tag_order)\.h|kv/transaction_shape\.h|$shared" "$leveldb|glog"
check rpc/directory "rpc/(directory|options|backup)/|rpc/loop/|decree/client\.h|kv/|paxos/|$shared" "$leveldb|grpc"
check rpc/backup "rpc/backup/|$shared" "$leveldb|grpc"
check rpc/cli "rpc/(cli|options|backup)/|rpc/loop/grpc_process\.h|rpc/tls/x509\.h|decree/|rpc/client/(errors|policy/backoff)\.h|kv/(limits|key_range|transaction_shape)\.h|$shared" "$leveldb|grpc"

exit "$violations"
