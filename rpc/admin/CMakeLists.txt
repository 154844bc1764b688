# What operators, load balancers and tools ask.
add_library(decree_rpc_admin STATIC
  admin_service.cc
  backup_service.cc
  health_service.cc
  member_changes.cc
  member_codec.cc
  node_status_report.cc
  problem_ages.cc
  promotion.cc
  reflection_service.cc
)
add_library(decree::rpc_admin ALIAS decree_rpc_admin)
target_link_libraries(decree_rpc_admin
  PUBLIC decree::rpc_loop decree::rpc_peer decree::paxos_node decree_kv decree_proto
  PRIVATE decree::host_port)
target_compile_options(decree_rpc_admin PRIVATE ${decree_cold_code})
