find_package(GTest CONFIG REQUIRED)
include(GoogleTest)

# A test's label decides when it runs. The quick tier is unit, sim, fuzz, compat, docs and cluster. The other labels are
# parts of `run.sh --all`: long-sim, long-cluster, hostile and soak.

# The tests' own code is built for quick compilation; what they test is not.
set(decree_test_options -O0)
if(NOT DECREE_SANITIZE)
  list(APPEND decree_test_options $<$<CONFIG:RelWithDebInfo>:-g0>)
endif()
# Tests are slow to compile, and an edit recompiles a whole batch.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 12)

# decree_test(NAME name LABEL unit|sim|cluster|fuzz SOURCES a.cc ... LIBRARIES target ...)
# One gtest program; every TEST in it becomes a ctest of its own.
function(decree_test)
  cmake_parse_arguments(arg "" "NAME;LABEL" "SOURCES;LIBRARIES" ${ARGN})
  add_executable(${arg_NAME} ${arg_SOURCES})
  target_link_libraries(${arg_NAME} PRIVATE ${arg_LIBRARIES} decree_warnings GTest::gmock
                                            GTest::gtest_main)
  target_compile_options(${arg_NAME} PRIVATE ${decree_test_options})
  gtest_discover_tests(${arg_NAME} TEST_PREFIX "${arg_LABEL}/" DISCOVERY_TIMEOUT 60
                       PROPERTIES LABELS ${arg_LABEL} TIMEOUT 300)
endfunction()

add_subdirectory(support)
add_subdirectory(unit)
add_subdirectory(fuzz)
add_subdirectory(sim)
add_subdirectory(scenarios)
add_subdirectory(tidy)
add_subdirectory(process)
add_subdirectory(compat)
add_subdirectory(docs)
add_subdirectory(etcd)
add_subdirectory(clients)
