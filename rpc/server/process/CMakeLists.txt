# What a node does as a process: its signals, its log, and what it tells the service manager.
add_library(decree_rpc_process STATIC
  json_log.cc
  log_file.cc
  logging.cc
  service_manager.cc
  signals.cc
  start_report.cc
)
add_library(decree::rpc_process ALIAS decree_rpc_process)
target_link_libraries(decree_rpc_process
  PUBLIC decree::paxos_base decree::server_options
  PRIVATE absl::stacktrace absl::symbolize absl::time nlohmann_json::nlohmann_json)
target_compile_options(decree_rpc_process PRIVATE ${decree_cold_code})

# An object, because a library's member is only linked if something asks for it.
add_library(decree_steady_waits OBJECT steady_waits.cc)
add_library(decree::steady_waits ALIAS decree_steady_waits)
target_link_libraries(decree_steady_waits PRIVATE decree_warnings)
