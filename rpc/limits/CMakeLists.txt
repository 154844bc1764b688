# Admission control, memory budgets and fairness between clients.
add_library(decree_rpc_limits STATIC
  budget.cc
  call_queue.cc
  caller_address.cc
  fair_line.cc
  rate_limiter.cc
)
add_library(decree::rpc_limits ALIAS decree_rpc_limits)
target_link_libraries(decree_rpc_limits PUBLIC decree::rpc_scheduler PRIVATE absl::strings)
