# The key-value service and forwarding. The simulator links this too.
add_library(decree_rpc_service STATIC
  auth/access_control.cc
  auth/auth_errors.cc
  auth/token_table.cc
  auth/tokens.cc
  forwarded_call.cc
  forwarder.cc
  kv/answers.cc
  kv/auto_compaction.cc
  kv/commands.cc
  kv/freshness.cc
  kv/kv_service.cc
  kv/leadership.cc
  kv/reader.cc
  kv/restore_jump.cc
  kv/scans.cc
  kv/transactions.cc
  kv/waiting_room.cc
  kv/write_line.cc
  kv/writer.cc
  leader_hint.cc
)
add_library(decree::rpc_service ALIAS decree_rpc_service)
# This file takes as long as the others together, so keeping it apart halves the rebuild after an edit.
set_source_files_properties(kv/kv_service.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(decree_rpc_service
  PUBLIC decree::paxos_node decree::rpc_base decree::rpc_limits decree_kv absl::flat_hash_map
  PRIVATE absl::time OpenSSL::Crypto)

# Watches, leases and locks, on top of the key-value service. The simulator links this too.
add_library(decree_rpc_coordination STATIC
  lease/lease_expiry.cc
  lease/lease_renewals.cc
  lease/lease_service.cc
  lock/lock_queue.cc
  lock/lock_service.cc
  watch/commit_probe.cc
  watch/watch_service.cc
  watch/watch_session.cc
)
add_library(decree::rpc_coordination ALIAS decree_rpc_coordination)
target_link_libraries(decree_rpc_coordination PUBLIC decree::rpc_service)

# What operators ask of a node.
add_library(decree_rpc_admin STATIC
  admin/admin_gate.cc
  admin/admin_service.cc
  admin/backup_service.cc
  admin/member_changes.cc
  admin/member_codec.cc
  admin/node_status_report.cc
  admin/problem_ages.cc
  admin/promotion.cc
  auth/auth_service.cc
)
add_library(decree::rpc_admin ALIAS decree_rpc_admin)
target_link_libraries(decree_rpc_admin PUBLIC decree::rpc_service PRIVATE decree::host_port decree::passwords)
target_compile_options(decree_rpc_admin PRIVATE ${decree_cold_code})

add_library(decree_passwords STATIC auth/passwords.cc)
add_library(decree::passwords ALIAS decree_passwords)
target_link_libraries(decree_passwords PUBLIC decree::paxos_base PRIVATE OpenSSL::Crypto ${CRYPT_LIBRARY})
