#!/usr/bin/env bash
# include_arrows.sh ROOT: reads every #include below ROOT and fails on one that points the wrong way.
#
#   paxos/base <- paxos/core <- paxos/log <- paxos/node <- kv <- rpc        proto <- all but core
#   paxos/base <- paxos/fs <- paxos/log, kv
#   in paxos/core: protocol <- acceptor <- proposer, learner and leader; the replica, at the top, sees all
#   in paxos/log: files <- segments; the log, at the top, sees both
#   in kv: store <- keys <- sessions, history and snapshot; the state machine, at the top, sees all
#   in rpc: common <- loop <- limits <- service <- transport <- peer, api and monitoring <- server
#           common <- client <- cli
#           limits and service include no gRPC, directly or through our headers
#   bench may include all of them, and none of them bench
#
# For each folder: what it may include of ours, and what it may not include of others, as extended
# regular expressions.
set -euo pipefail
shopt -s globstar nullglob

root=$1
violations=0

# check FOLDER ALLOWED-OF-OURS FORBIDDEN-OF-OTHERS
check() {
  local folder=$1 allowed=$2 forbidden=$3 found
  local files=("$root/$folder"/**/*.{h,cc})
  [[ -f $root/$folder || ${#files[@]} -gt 0 ]] || return 0
  found=$(grep -rHnE --include='*.h' --include='*.cc' '^#include "' "$root/$folder" |
    grep -vE "#include \"($allowed)" || true)
  report "$folder may include of ours only: $allowed" "$found"
  [[ -z $forbidden ]] && return 0
  found=$(grep -rHnE --include='*.h' --include='*.cc' "^#include <($forbidden)" "$root/$folder" ||
    true)
  found+=$(grep -rHnE --include='*.h' --include='*.cc' "^#include \"($forbidden)" "$root/$folder" ||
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
  check "kv/$1" "kv/(($2)/|(error_reason|limits|key_range|transaction_shape)\.h)|decree/v1/|paxos/(base|fs)/|absl/|leveldb/" ""
}
in_kv store 'store'
in_kv auth 'auth'
in_kv keys 'store|keys'
in_kv operations 'store|keys|leases|operations'
in_kv sessions 'store|keys|sessions'
in_kv history 'store|keys|history'
in_kv snapshot 'store|keys|snapshot'
check bench 'bench/|rpc/|kv/|paxos/|decree/|etcd/|absl/|grpc|google/rpc/' ""
check rpc 'rpc/|kv/|paxos/|decree/|etcd/|absl/|grpc|google/rpc/' "$leveldb"

shared='rpc/common/|decree/(v1/|tls_options\.h|page_keys\.h|read_options\.h)|absl/|grpc|paxos/base/'
# The headers of common/ and loop/ that include no gRPC.
plain='rpc/common/(failure|host_port|legacy_status|lock_key|printable|range_pages|read_modes|read_token|recent_problems)\.h'
plain+='|rpc/loop/(executor|scheduler|timer)\.h|decree/(v1/[a-z]+\.pb\.h|page_keys\.h|read_options\.h)|absl/|paxos/base/'
check rpc/common "etcd/|$shared" "$leveldb"
check rpc/loop "rpc/loop/|$shared" "$leveldb"
check rpc/limits "rpc/limits/|$plain" "$leveldb|$grpc"
check rpc/service "rpc/(limits|service)/|kv/|paxos/|$plain" "$leveldb|$grpc"
for header in common/{failure,host_port,legacy_status,lock_key,printable,range_pages,read_modes,read_token,recent_problems} \
    loop/{executor,scheduler,timer}; do
  check "rpc/$header.h" "$plain" "$grpc"
done
check rpc/transport "rpc/(limits|loop|transport)/|rpc/service/call\.h|google/rpc/|$shared" "$leveldb"
check rpc/peer "rpc/(limits|loop|peer|transport)/|rpc/service/(forwarde[a-z_]+|admin/node_problem)\.h|paxos/|$shared" "$leveldb"
check rpc/api "rpc/(api|limits|loop|service|transport)/|etcd/|$shared" "$leveldb"
check rpc/monitoring "rpc/monitoring/|rpc/transport/(http|method_metrics)\.h|paxos/core/protocol/|$shared" "$leveldb"
check rpc/server/process "rpc/server/(process/|server_options\.h)|$shared" "$leveldb|$grpc"
check rpc/server/directory "rpc/server/(directory/|server_options\.h)|rpc/loop/|decree/client\.h|kv/|paxos/|$shared" "$leveldb|$grpc"
# Applications see the first, and link the second.
check rpc/include 'decree/|absl/' "$leveldb|grpc|glog"
check rpc/client "rpc/client/|decree/|kv/transaction_shape\.h|$shared" "$leveldb|glog"
check rpc/cli "rpc/cli/|paxos/core/protocol/feature_level\.h|decree/|etcd/|rpc/client/(errors|policy/backoff)\.h|kv/(limits|key_range|transaction_shape)\.h|$shared" "$leveldb"
# Only the mirror's connection to etcd bypasses the client library.
for file in "$root"/rpc/cli/*; do
  [[ $file == */mirror ]] || check "${file#"$root"/}" '' "$grpc"
done

exit "$violations"
