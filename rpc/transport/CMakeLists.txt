# A node's ports, their connections and certificates, and calls over gRPC.
add_library(decree_rpc_transport STATIC
  call_source.cc
  callers.cc
  calls.cc
  connections.cc
  file_limit.cc
  front.cc
  grpc_call.cc
  listener.cc
  memory_guard.cc
  method_metrics.cc
  payload.cc
  port.cc
  port_tls.cc
  protocol.cc
  protocol_router.cc
  request_bytes.cc
  server_call.cc
  shared_queue.cc
  standard_details.cc
  stream.cc
  unary_reading.cc
)
add_library(decree::rpc_transport ALIAS decree_rpc_transport)
target_link_libraries(decree_rpc_transport
  PUBLIC decree::rpc_limits decree::rpc_loop decree::x509
  PRIVATE decree::host_port absl::time OpenSSL::SSL)

# The only file that includes Boost, which is slow to compile.
add_library(decree_http_server STATIC http_server.cc)
add_library(decree::http_server ALIAS decree_http_server)
target_include_directories(decree_http_server SYSTEM PRIVATE ${BEAST_INCLUDE_DIR})
target_link_libraries(decree_http_server PRIVATE decree::paxos_base decree::x509 OpenSSL::SSL Threads::Threads)
target_compile_options(decree_http_server PRIVATE ${decree_cold_code})
if(DECREE_SANITIZE STREQUAL "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(decree_http_server PRIVATE -Wno-tsan)  # Asio uses fences
endif()
