# What a client can check before it sends a request.
add_library(decree_kv_limits STATIC key_range.cc limits.cc)
add_library(decree::kv_limits ALIAS decree_kv_limits)
target_link_libraries(decree_kv_limits PUBLIC decree::paxos_base absl::cord)

add_library(decree_kv STATIC
  auth/auth_changes.cc
  auth/auth_table.cc
  auth/rights.cc
  backup/backup_reader.cc
  backup/restored_state.cc
  command.cc
  history/change_runs.cc
  history/compaction.cc
  history/key_history.cc
  history/range_scan.cc
  history/removed_parts.cc
  history/revision_jumps.cc
  history/revision_times.cc
  keys/head_page.cc
  keys/key_codec.cc
  keys/key_index.cc
  keys/key_record.cc
  keys/newest_records.cc
  keys/overlay.cc
  keys/record_cache.cc
  keys/stored_heads.cc
  leases/lease_operations.cc
  leases/lease_table.cc
  legacy_store.cc
  operations/comparison.cc
  operations/draft.cc
  operations/key_operations.cc
  operations/listing.cc
  operations/needs.cc
  operations/transaction.cc
  range_query.cc
  received_state.cc
  result.cc
  sessions/answer_block.cc
  sessions/legacy_sessions.cc
  sessions/session_owners.cc
  sessions/sessions.cc
  snapshot/record_check.cc
  snapshot/snapshot_piece.cc
  snapshot/state_reader.cc
  state.cc
  state_machine.cc
  store/flush_watch.cc
  store/room_wait.cc
  store/staged_writes.cc
  store/store.cc
  store/store_env.cc
  store/store_home.cc
  store/table_check.cc
  store/torn_manifest.cc
  store/write_pace.cc
  transaction_check.cc
  transaction_query.cc
  view.cc
  watch/change_ring.cc
  watch/event_page.cc
)
add_library(decree::kv ALIAS decree_kv)
target_link_libraries(decree_kv PUBLIC decree::kv_limits decree::paxos_fs decree_proto
  absl::flat_hash_map absl::flat_hash_set absl::node_hash_map absl::hash leveldb::leveldb)
