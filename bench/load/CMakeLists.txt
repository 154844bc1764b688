# What of the benchmark needs no gRPC.
add_library(decree_bench STATIC
  comparison.cc
  disk_usage.cc
  histogram.cc
  load.cc
  parallel_load.cc
  plot.cc
  process_usage.cc
  report.cc
  workload.cc
  zipf.cc
)
add_library(decree::bench ALIAS decree_bench)
target_link_libraries(decree_bench PUBLIC decree::paxos_base Threads::Threads PRIVATE nlohmann_json::nlohmann_json)

# The systems that it puts under load.
add_library(decree_bench_targets STATIC
  decree_target.cc
  echo_target.cc
  etcd_target.cc
  grpc_target.cc
  store_target.cc
)
target_link_libraries(decree_bench_targets
  PUBLIC decree::bench decree::client decree::rpc_base decree::rpc_loop decree_proto_bench gRPC::grpc++)

add_executable(decree-bench decree_bench_main.cc)
target_link_libraries(decree-bench PRIVATE decree_bench_targets decree::kv decree::options decree::steady_waits
                                           decree_allocator)
target_compile_options(decree-bench PRIVATE ${decree_cold_code})

add_executable(decree-bench-report report_main.cc)
target_link_libraries(decree-bench-report PRIVATE decree::bench decree::options)
target_compile_options(decree-bench-report PRIVATE ${decree_cold_code})

add_executable(decree-echo echo_server_main.cc)
target_link_libraries(decree-echo PRIVATE decree::rpc decree_proto_bench decree_allocator)
