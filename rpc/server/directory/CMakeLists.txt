# A node's data directory, and the disk that it is on.
add_library(decree_rpc_directory STATIC
  ballast.cc
  data_directory.cc
  directory_backup.cc
  directory_watch.cc
  disk_gauge.cc
  file_system_kind.cc
  join.cc
  legacy_upgrade.cc
  rebuild.cc
  restore.cc
  scrub.cc
  store_upkeep.cc
)
add_library(decree::rpc_directory ALIAS decree_rpc_directory)
target_link_libraries(decree_rpc_directory
  PUBLIC decree::rpc_loop decree::server_options decree::paxos_node decree_kv
  PRIVATE decree::backup_files decree::client decree::options)
target_compile_options(decree_rpc_directory PRIVATE ${decree_cold_code})
