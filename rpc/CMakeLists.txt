# ---- What all rooms share ----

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

add_subdirectory(backup)
add_subdirectory(loop)
add_subdirectory(options)
add_subdirectory(port)
add_subdirectory(tls)

# ---- The server ----

add_subdirectory(peer)
add_subdirectory(kv)
add_subdirectory(admin)
add_subdirectory(process)
add_subdirectory(directory)

add_library(decree_rpc STATIC decreed.cc server.cc)
add_library(decree::rpc ALIAS decree_rpc)
target_link_libraries(decree_rpc
  PUBLIC decree::rpc_directory decree::rpc_peer decree::rpc_kv decree::rpc_admin decree::rpc_port
  PRIVATE decree::rpc_process)

add_executable(decreed decreed_main.cc)
# The last two replace functions of the system, and count only where a program names them itself.
target_link_libraries(decreed PRIVATE decree::rpc decree::steady_waits decree_allocator)

# ---- The command line; the client library is added at the top, because it can be built alone ----

add_subdirectory(cli)
