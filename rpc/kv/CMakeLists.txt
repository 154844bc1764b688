# The rules of the read modes, which the simulator shares.
add_library(decree_freshness STATIC freshness.cc)
add_library(decree::freshness ALIAS decree_freshness)
target_link_libraries(decree_freshness PUBLIC decree::paxos_node decree_proto)

# The key-value service.
add_library(decree_rpc_kv STATIC
  answers.cc
  auto_compaction.cc
  commands.cc
  fair_line.cc
  kv_service.cc
  leadership.cc
  pipeline_service.cc
  reader.cc
  request_batch.cc
  restore_jump.cc
  scans.cc
  transactions.cc
  waiting_room.cc
  write_line.cc
  writer.cc
)
add_library(decree::rpc_kv ALIAS decree_rpc_kv)
# This file takes as long as the others together, so keeping it apart halves the rebuild after an edit.
set_source_files_properties(kv_service.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(decree_rpc_kv
  PUBLIC decree::freshness decree::rpc_peer decree_kv decree_proto absl::flat_hash_map)
