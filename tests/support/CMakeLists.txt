# What tests of the core share.
add_library(decree_core_test_support STATIC
  mail.cc
  replica_cluster.cc
  replica_disk.cc
)
target_link_libraries(decree_core_test_support PUBLIC decree::paxos_core)

# What several kinds of test share.
add_library(decree_test_support STATIC
  contained_file_system.cc
  freshness_check.cc
  history.cc
  kv_model.cc
  kv_model_coordination.cc kv_model_transactions.cc
  linearizability.cc
  random_requests.cc
  revision_check.cc
  simulated_file_system.cc
  tcp_proxy.cc
)
target_link_libraries(decree_test_support PUBLIC decree::paxos_log decree::kv)

# For processes that tests and benchmarks start.
add_library(slow_sync SHARED slow_sync.cc)
set_target_properties(slow_sync PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

decree_test(NAME support_test LABEL unit
  SOURCES linearizability_test.cc tcp_proxy_test.cc
  LIBRARIES decree_test_support)

add_executable(distant_link distant_link_main.cc)
target_link_libraries(distant_link PRIVATE decree::paxos_base)
