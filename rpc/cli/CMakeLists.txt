# The command line.
add_library(decree_cli STATIC
  alarms.cc
  backup.cc
  child_process.cc
  descendants.cc
  commands.cc
  export.cc
  export_file.cc
  flight.cc
  formats/json_records.cc
  formats/rows.cc
  health.cc
  node_answers.cc
  import.cc
  import_reader.cc
  interruption.cc
  json_output.cc
  leases.cc
  line_format.cc
  locks.cc
  members.cc
  mirror/comparison.cc
  mirror/etcd_source.cc
  mirror/lease_copies.cc
  mirror/mirror.cc
  mirror/target.cc
  mirror/user_copies.cc
  progress.cc
  ranges.cc
  recipes.cc
  status.cc
  txn/format.cc
  txn/results.cc
  txn/statements.cc
  txn/txn.cc
  txn/words.cc
  update.cc
  upgrade.cc
  users.cc
  watch.cc
  watchdog.cc
  writes.cc
)
target_link_libraries(decree_cli PUBLIC decree::client decree::backup_files decree::text
  PRIVATE decree::kv_limits decree::options decree_proto_etcd gRPC::grpc++ ${CSV_LIBRARY} decree::status_json nlohmann_json::nlohmann_json)
target_include_directories(decree_cli SYSTEM PRIVATE ${CSV_INCLUDE_DIR})
target_compile_options(decree_cli PRIVATE ${decree_cold_code})
set_target_properties(decree_cli PROPERTIES UNITY_BUILD_BATCH_SIZE 48)

add_executable(decree decree_main.cc syntax/arguments.cc syntax/cluster_commands.cc syntax/file_commands.cc
  syntax/coordination_commands.cc syntax/key_commands.cc syntax/user_commands.cc)
target_link_libraries(decree PRIVATE decree_cli decree::grpc_process decree::options decree::x509 decree::steady_waits)
target_compile_options(decree PRIVATE ${decree_cold_code})
