decree_test(NAME fuzz_test LABEL fuzz
  SOURCES peer_fuzz_test.cc
  LIBRARIES decree::rpc decree_core_test_support)

set(DECREE_FUZZ_SECONDS 60 CACHE STRING "How long each fuzz target runs as a test")

# decree_fuzz_target(NAME LIBRARY...)
# Runs NAME_fuzz.cc as a test: for DECREE_FUZZ_SECONDS with DECREE_FUZZ, else once with each input of its corpus.
function(decree_fuzz_target NAME)
  set(target ${NAME}_fuzz)
  set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${NAME})
  add_executable(${target} ${NAME}_fuzz.cc $<IF:$<BOOL:${DECREE_FUZZ}>,libfuzzer_main.cc,replay_main.cc>)
  target_link_libraries(${target} PRIVATE ${ARGN} decree_warnings)
  if(DECREE_FUZZ)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
    # What is new is left in the build directory; an input that breaks something, too.
    set(found ${CMAKE_CURRENT_BINARY_DIR}/${NAME}/)
    file(MAKE_DIRECTORY ${found})
    add_test(NAME fuzz/${NAME} COMMAND ${target} -max_total_time=${DECREE_FUZZ_SECONDS} -timeout=20 -rss_limit_mb=2048
             -print_final_stats=1 -verbosity=0 -artifact_prefix=${found} ${found} ${corpus})
    math(EXPR timeout "${DECREE_FUZZ_SECONDS} + 120")
  else()
    target_compile_options(${target} PRIVATE ${decree_test_options})
    add_test(NAME fuzz/${NAME} COMMAND ${target} ${corpus})
    set(timeout 120)
  endif()
  set_tests_properties(fuzz/${NAME} PROPERTIES LABELS fuzz TIMEOUT ${timeout})
endfunction()

decree_fuzz_target(command decree_test_support GTest::gmock)
decree_fuzz_target(gateway decree_rpc_etcd decree_proto_etcd)
decree_fuzz_target(import decree_cli)
decree_fuzz_target(line decree_cli)
decree_fuzz_target(log decree_test_support GTest::gmock)
decree_fuzz_target(log_files decree_test_support GTest::gmock)
decree_fuzz_target(options decree::server_options)
decree_fuzz_target(peer_frames decree::rpc_peer decree_core_test_support GTest::gmock)
decree_fuzz_target(record decree_kv)
decree_fuzz_target(request decree::rpc_api)
