# Real processes on loopback. One at a time: they share the machine's cores with the nodes.
add_executable(cluster_test
  catch_up_test.cc
  cluster_test.cc
  compaction_test.cc
  connections_test.cc
  cut_off_test.cc
  hand_over_test.cc
  identity_test.cc
  lease_test.cc
  library_test.cc
  log_test.cc
  members_test.cc
  operations_test.cc
  overload_test.cc
  pipeline_test.cc
  range_test.cc
  read_modes_test.cc
  roll_test.cc
  scrub_test.cc
  session_test.cc
  slow_disk_test.cc
  slow_link_test.cc
  snapshot_test.cc
  standard_services_test.cc
  state_test.cc
  surge_test.cc
  transaction_test.cc

  # Clients that mean harm.
  hostile/answers_test.cc
  hostile/flood.cc
  hostile/half_messages.cc
  hostile/requests_test.cc
  hostile/untaken_answers.cc
  hostile/untaken_calls.cc
  hostile/work_test.cc

  support/clients.cc
  support/crowd.cc
  support/http2.cc
  support/load.cc
  support/open_load.cc
  support/process_cluster.cc
)
target_link_libraries(cluster_test PRIVATE decree::client decree::rpc_base decree::rpc_loop decree::proto_services
                                           decree_kv decree_test_support decree_warnings leveldb::leveldb
                                           GTest::gmock GTest::gtest_main)
target_compile_options(cluster_test PRIVATE ${decree_test_options})
add_executable(next_decreed support/next_decreed_main.cc)
target_link_libraries(next_decreed PRIVATE decree::decreed decree::steady_waits decree_allocator)
add_dependencies(cluster_test decreed next_decreed moved_wall_clock slow_sync)
gtest_discover_tests(cluster_test TEST_PREFIX "cluster/" DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS cluster TIMEOUT 180 RUN_SERIAL TRUE
             ENVIRONMENT "DECREED=$<TARGET_FILE:decreed>")

# The same for as long as one likes; see soak.sh.
add_executable(decree-soak
  soak/gauges.cc
  soak/soak_main.cc
  soak/trouble.cc
  soak/writers.cc
  support/process_cluster.cc
)
target_link_libraries(decree-soak PRIVATE decree::client decree::options decree_test_support decree_warnings)
target_compile_options(decree-soak PRIVATE ${decree_test_options})
add_dependencies(decree-soak decreed decree)
add_test(NAME cluster/soak COMMAND decree-soak --minutes 1)
set_tests_properties(cluster/soak PROPERTIES LABELS cluster TIMEOUT 400 RUN_SERIAL TRUE
                                             ENVIRONMENT "DECREED=$<TARGET_FILE:decreed>")

# Scripts that try the programs as people do.
function(add_script NAME TIMEOUT)
  add_test(NAME cluster/${NAME}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scripts/${NAME}_test.sh ${PROJECT_SOURCE_DIR}
            ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(cluster/${NAME} PROPERTIES LABELS cluster TIMEOUT ${TIMEOUT} ${ARGN})
endfunction()
add_script(backup 180 RUN_SERIAL TRUE)
add_script(bench 180 RUN_SERIAL TRUE)
add_script(command_line 180 RUN_SERIAL TRUE)
add_script(completion 60)
add_script(data_directory 60)
add_script(deploy 60)
add_script(distance 90 RUN_SERIAL TRUE)
add_script(examples 300 RUN_SERIAL TRUE)
add_script(full_disk 180 RUN_SERIAL TRUE SKIP_RETURN_CODE 77)
add_script(members 120 RUN_SERIAL TRUE)
add_script(moved_names 60 SKIP_RETURN_CODE 77)
add_script(wall_clock 60)
add_library(moved_wall_clock SHARED support/moved_wall_clock.cc)
set_target_properties(moved_wall_clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
