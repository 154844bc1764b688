# The event loop, and how a call enters it and leaves.
add_library(decree_rpc_loop STATIC
  background_threads.cc
  budget.cc
  caller_address.cc
  callers.cc
  event_loop.cc
  grpc_process.cc
  request_bytes.cc
  server_call.cc
  shared_queue.cc
  unary_reading.cc
)
add_library(decree::rpc_loop ALIAS decree_rpc_loop)
target_link_libraries(decree_rpc_loop PUBLIC decree::rpc_base absl::btree PRIVATE absl::strings absl::synchronization)
