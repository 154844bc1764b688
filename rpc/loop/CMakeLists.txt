# The event loop, and how a call enters it and leaves.
add_library(decree_rpc_loop STATIC
  background_threads.cc
  budget.cc
  caller_address.cc
  callers.cc
  event_loop.cc
  request_bytes.cc
  server_call.cc
  shared_queue.cc
  unary_reading.cc
)
add_library(decree::rpc_loop ALIAS decree_rpc_loop)
target_link_libraries(decree_rpc_loop PUBLIC decree::grpc_process decree::rpc_base absl::btree PRIVATE absl::strings)

add_library(decree_grpc_process STATIC grpc_process.cc)
add_library(decree::grpc_process ALIAS decree_grpc_process)
target_link_libraries(decree_grpc_process PRIVATE decree::rpc_base absl::synchronization OpenSSL::Crypto)
