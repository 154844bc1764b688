# Timers, which need no gRPC.
add_library(decree_rpc_scheduler STATIC timer.cc)
add_library(decree::rpc_scheduler ALIAS decree_rpc_scheduler)
target_link_libraries(decree_rpc_scheduler PUBLIC decree::paxos_base absl::any_invocable absl::btree)

# The event loop on gRPC's completion queue, and its thread pools.
add_library(decree_rpc_loop STATIC background_threads.cc event_loop.cc mailbox.cc)
add_library(decree::rpc_loop ALIAS decree_rpc_loop)
target_link_libraries(decree_rpc_loop PUBLIC decree::grpc_process decree::rpc_base decree::rpc_scheduler)
