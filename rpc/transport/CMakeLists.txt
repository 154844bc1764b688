# A node's ports, their connections and certificates, and calls over gRPC.
add_library(decree_rpc_transport STATIC
  callers.cc
  calls.cc
  connections.cc
  file_limit.cc
  listener.cc
  memory_guard.cc
  port.cc
  port_tls.cc
  request_bytes.cc
  server_call.cc
  shared_queue.cc
  stream.cc
  unary_reading.cc
)
add_library(decree::rpc_transport ALIAS decree_rpc_transport)
target_link_libraries(decree_rpc_transport
  PUBLIC decree::rpc_limits decree::rpc_loop decree::x509
  PRIVATE decree::host_port absl::time)
