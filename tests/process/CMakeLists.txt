# Real processes on loopback.
add_executable(cluster_test
  catch_up_test.cc
  cluster_test.cc
  compaction_test.cc
  connections_test.cc
  coordination_test.cc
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
# The deployment tests put it into a package, so it must find the bundled libraries as decreed does.
get_target_property(libraries decreed LINK_LIBRARIES)
get_target_property(runpath decreed INSTALL_RPATH)
set_target_properties(next_decreed PROPERTIES LINK_LIBRARIES "${libraries}" BUILD_RPATH "${runpath}")
add_dependencies(cluster_test decreed next_decreed moved_wall_clock slow_sync)

# A test belongs to the quick tier unless one of these lists matches it.
set(hostile_tests Hostile* *UnreadCallsTest.* *UntakenCallsTest.* *FloodTest.* *SmallFramesTest.*)
set(long_tests
  BoundsTest.AStoppedFollower* CompactionTest.GoesOnAfterARestart ConnectionsTest.*Greet* ConnectionsTest.ThatSay*
  ConnectionsTest.ThatCome* HandOverTest.AnIdle* LibraryTest.AStopped* MembersTest.EachNodeIsReplaced
  MembersTest.EveryAddressMoves HandOverTest.OnBusyDisks* LogTest.EachChangeOfLeader* IdentityTest.AnOldCopyThatOutvotes*
  RangeTest.AReaderGoesOnElsewhere* PipelineTest.DeadlineEnds* IsolatedNodeTest.AsTheFirstEndpoint*
  *RollTest.*/5 SlowDiskTest.* UpgradeTest.GoesForwardAndBack)
# Long tests that saturate a link, a disk or the processors, and so need the machine to themselves.
set(saturating_tests *CatchUpTest.* LineTest.* OverloadTest.Bytes* PausedStreamTest.* SlowLinkTest.* SurgeTest.*)
list(JOIN hostile_tests : hostile_filter)
list(JOIN long_tests : long_filter)
list(JOIN saturating_tests : saturating_filter)

function(add_cluster_tests LABEL FILTER)
  gtest_discover_tests(cluster_test TEST_PREFIX "cluster/" TEST_FILTER ${FILTER} DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS ${LABEL} TIMEOUT 300 ENVIRONMENT "DECREED=$<TARGET_FILE:decreed>" ${ARGN})
endfunction()
add_cluster_tests(cluster -${hostile_filter}:${long_filter}:${saturating_filter})
add_cluster_tests(long-cluster ${long_filter})
add_cluster_tests(long-cluster ${saturating_filter} RUN_SERIAL TRUE)
add_cluster_tests(hostile ${hostile_filter} RUN_SERIAL TRUE)
# A sample of `run.sh --part front-threads`.
add_test(NAME cluster/front_threads
  COMMAND cluster_test --gtest_filter=ClusterTest.Sigterm*:StandardServicesTest.*:RangeTest.Pages*:PipelineTest.*-*.DeadlineEnds*)
set_tests_properties(cluster/front_threads PROPERTIES LABELS cluster TIMEOUT 300 COST 50
                                           ENVIRONMENT "DECREED=$<TARGET_FILE:decreed>;DECREED_FRONT_THREADS=4")

# The same for as long as one likes; see soak.sh.
add_executable(decree-soak
  soak/gauges.cc
  soak/soak_main.cc
  soak/trouble.cc
  soak/writers.cc
  support/process_cluster.cc
)
target_link_libraries(decree-soak PRIVATE decree::client decree::options decree_test_support decree_warnings
                                          GTest::gtest)
target_compile_options(decree-soak PRIVATE ${decree_test_options})
add_dependencies(decree-soak decreed decree)
add_test(NAME cluster/soak COMMAND decree-soak --minutes 1)
set_tests_properties(cluster/soak PROPERTIES LABELS soak TIMEOUT 400 RUN_SERIAL TRUE
                                             ENVIRONMENT "DECREED=$<TARGET_FILE:decreed>")

# Scripts that try the programs as people do. NAME is SCRIPT or SCRIPT/ARGUMENT.
function(add_script NAME LABEL)
  string(REPLACE / ";" arguments ${NAME})
  list(POP_FRONT arguments script)
  add_test(NAME cluster/${NAME}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scripts/${script}_test.sh ${PROJECT_SOURCE_DIR}
            ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${arguments})
  # The cost makes ctest start them first, because they take the longest.
  set_tests_properties(cluster/${NAME} PROPERTIES LABELS ${LABEL} TIMEOUT 600 COST 100 SKIP_RETURN_CODE 77 ${ARGN})
endfunction()
foreach(name backup bench build_jobs cli_admin cli_files cli_keys cli_ranges cli_usage completion data_directory
             dependencies deploy inventory members moved_names tls wall_clock)
  add_script(${name} cluster)
endforeach()
foreach(name backup/long bench/long cli_bulk cli_restarts examples full_disk)
  add_script(${name} long-cluster PROCESSORS 3)
endforeach()

# add_classes(LABEL PROCESSORS FILE/CLASS...)
function(add_classes LABEL PROCESSORS)
  foreach(test IN LISTS ARGN)
    string(REPLACE / "_test.py;" command ${test})
    add_test(NAME cluster/${test} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scripts/${command})
    set_tests_properties(cluster/${test} PROPERTIES LABELS ${LABEL} TIMEOUT 600 COST 50 PROCESSORS ${PROCESSORS}
      ENVIRONMENT "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/support;DECREE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
  endforeach()
endfunction()
add_classes(cluster 1 bootstrap/Bootstrap certificates/Makes coordination/Commands coordination/Locks http/Metrics
  http/Probes http/Process http/Server recipes/Barriers recipes/Permits recipes/Queues stalls/HeldLinks stalls/Pauses
  dev/Dev users/Rules users/Users)
add_classes(long-cluster 3 bootstrap/CatchingUp certificates/Expiry http/CatchingUp stalls/Disks stalls/LongPauses
  users/Tokens)
add_script(bench_faults long-cluster RUN_SERIAL TRUE)
add_script(distance long-cluster RUN_SERIAL TRUE)
add_library(moved_wall_clock SHARED support/moved_wall_clock.cc)
set_target_properties(moved_wall_clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
