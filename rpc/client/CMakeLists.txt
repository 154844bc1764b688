# The client library. Its public header is rpc/client/client.h.
add_library(decree_client STATIC
  attempt_error.cc
  client.cc
  client_core.cc
  client_core_reads.cc
  client_core_sessions.cc
  client_loop.cc
  consistency.cc
  distances.cc
  endpoints.cc
  pipeline.cc
  range_reader.cc
  retry_budget.cc
)
add_library(decree::client ALIAS decree_client)
target_link_libraries(decree_client
  PUBLIC decree::paxos_base decree_proto
  PRIVATE decree::host_port decree::rpc_loop decree_proto_services gRPC::grpc++ absl::cord)
# Into each program that has a client.
target_sources(decree_client INTERFACE $<TARGET_OBJECTS:decree_steady_waits>)
