# What the server and the command line share. The objects that the client library needs too are defined with it.
add_library(decree_rpc_base STATIC
  printable.cc
  recent_problems.cc
  $<TARGET_OBJECTS:decree_rpc_shared>
)
add_library(decree::rpc_base ALIAS decree_rpc_base)
target_link_libraries(decree_rpc_base PUBLIC decree::paxos_base decree_proto gRPC::grpc++)

add_library(decree_host_port STATIC $<TARGET_OBJECTS:decree_host_port_object>)
add_library(decree::host_port ALIAS decree_host_port)
target_link_libraries(decree_host_port PUBLIC decree::paxos_base)

add_library(decree_grpc_process STATIC grpc_process.cc)
add_library(decree::grpc_process ALIAS decree_grpc_process)
target_link_libraries(decree_grpc_process PRIVATE decree::rpc_base absl::synchronization OpenSSL::Crypto)
if(gRPC_VERSION VERSION_GREATER_EQUAL 1.65)
  target_link_libraries(decree_grpc_process PRIVATE absl::log_globals absl::log_initialize absl::log_sink_registry)
endif()

add_library(decree_x509 STATIC x509.cc)
add_library(decree::x509 ALIAS decree_x509)
target_link_libraries(decree_x509 PUBLIC decree::rpc_base PRIVATE decree::host_port absl::time OpenSSL::SSL)
target_compile_options(decree_x509 PRIVATE ${decree_cold_code})

add_library(decree_status_json STATIC cluster_health.cc status_json.cc)
add_library(decree::status_json ALIAS decree_status_json)
target_link_libraries(decree_status_json PUBLIC decree::paxos_base decree_proto nlohmann_json::nlohmann_json)
target_compile_options(decree_status_json PRIVATE ${decree_cold_code})

add_subdirectory(backup)
add_subdirectory(options)
add_subdirectory(text)
