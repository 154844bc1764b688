# The options of `decreed`.
add_library(decree_server_options STATIC machine.cc server_options.cc)
add_library(decree::server_options ALIAS decree_server_options)
target_link_libraries(decree_server_options
  PUBLIC decree_kv decree::paxos_node PRIVATE decree::host_port decree::options decree::passwords)
target_compile_options(decree_server_options PRIVATE ${decree_cold_code})

add_subdirectory(directory)
add_subdirectory(process)

add_library(decree_rpc STATIC
  bootstrap.cc
  client_services.cc
  decreed.cc
  dev_node.cc
  http_ports.cc
  node_monitor.cc
  ports.cc
  server.cc
  storage.cc
  storage_maintenance.cc
)
add_library(decree::rpc ALIAS decree_rpc)
target_link_libraries(decree_rpc
  PUBLIC decree::rpc_api decree::rpc_directory decree::rpc_etcd decree::rpc_monitoring decree::rpc_peer
         decree::http_server
  PRIVATE decree::client decree::rpc_process)

add_executable(decreed decreed_main.cc)
# The last two replace functions of the system, and count only where a program names them itself.
target_link_libraries(decreed PRIVATE decree::rpc decree::steady_waits decree_allocator)
