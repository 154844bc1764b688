cmake_minimum_required(VERSION 3.25)
project(decree VERSION 0.12.0 LANGUAGES CXX DESCRIPTION "A Multi-Paxos replicated key-value store")

# A project that adds this one as a subdirectory gets the client library, and keeps its own settings.
option(DECREE_PROGRAMS "Build the server and the other programs, not only the client library" ${PROJECT_IS_TOP_LEVEL})
option(DECREE_TESTS "With the programs, build the tests and the simulator" ${PROJECT_IS_TOP_LEVEL})
option(DECREE_WERROR "Treat warnings as errors" OFF)
option(DECREE_PLANTED_BUGS "Build the simulator with its deliberate faults; never for a server" OFF)
option(DECREE_FUZZ "Build the fuzz targets with libFuzzer, which takes clang; tests/fuzz.sh does all of it" OFF)
set(DECREE_SANITIZE "" CACHE STRING "Sanitizers to build with: address,undefined or thread")

if(PROJECT_IS_TOP_LEVEL)
  # Most of the compile time goes into templates, and a unity build instantiates each once per batch.
  option(CMAKE_UNITY_BUILD "Compile several sources of a target as one" ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 20 CACHE STRING "How many sources at most to compile as one")
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Build type" FORCE)
  endif()
  # Assertions are glog's CHECK, which never depends on NDEBUG. Line tables suffice for stack traces and profiles.
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DNDEBUG")
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
  include(deploy/cmake/build_speed.cmake)
else()
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 12)
endif()

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_OPTIMIZE_DEPENDENCIES ON)  # a library is compiled without waiting for those that it will be linked with
include(GNUInstallDirs)

if(DECREE_FUZZ)
  if(NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    message(FATAL_ERROR "DECREE_FUZZ takes clang: configure with -DCMAKE_CXX_COMPILER=clang++, or run tests/fuzz.sh")
  endif()
  set(DECREE_SANITIZE address,undefined)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(DECREE_SANITIZE)
  # Fast to build, and fast enough; line numbers are what a report needs.
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1 -DNDEBUG")
  if(DECREE_SANITIZE MATCHES "address")
    add_compile_options(-Og)  # builds in three quarters of the time; clang takes it for -O1
  endif()
  add_compile_options(-fsanitize=${DECREE_SANITIZE} -fno-sanitize-recover=all
                      -fno-omit-frame-pointer)
  if(DECREE_SANITIZE MATCHES "undefined")
    # What the address sanitizer or the processor finds as well; each check of a pointer costs much to build.
    add_compile_options(-fno-sanitize=null,alignment,object-size,pointer-overflow,vptr)
  endif()
  add_link_options(-fsanitize=${DECREE_SANITIZE})
  if(DECREE_SANITIZE STREQUAL "thread")
    add_link_options(-Wl,--version-script=${CMAKE_SOURCE_DIR}/tests/thread_sanitizer.map)
  endif()
endif()

find_package(Threads REQUIRED)
# From version 22 on, only Protobuf's own package file names its dependencies. Debian's 3.21 has none.
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  find_package(Protobuf MODULE REQUIRED)
endif()
find_package(gRPC CONFIG REQUIRED)
find_package(absl CONFIG REQUIRED)

# What our own code is compiled with; generated code links none of it.
add_library(decree_warnings INTERFACE)
target_compile_options(decree_warnings INTERFACE -Wall -Wextra -Wnon-virtual-dtor
  -Wno-missing-field-initializers
  $<$<BOOL:${DECREE_WERROR}>:-Werror>)
target_include_directories(decree_warnings INTERFACE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/rpc/include)
target_compile_definitions(decree_warnings INTERFACE
  $<$<BOOL:${DECREE_PLANTED_BUGS}>:DECREE_PLANTED_BUGS=1>)

# For what goes into the client library, which an application may link into a shared one of its own.
set(decree_relocatable -fPIC -fno-semantic-interposition)
# For code outside the request path of the server and the client library. It is not -O0 because the linker keeps one
# copy of each inline function, and may take the one that hot code calls from here.
if(NOT DECREE_SANITIZE)
  set(decree_cold_code $<$<CONFIG:RelWithDebInfo>:-O1>)
  # On x86, GCC 13 and later set these at -O2, and reject the precompiled header for code that lacks them.
  include(CheckCXXCompilerFlag)
  check_cxx_compiler_flag(-munroll-only-small-loops DECREE_HAS_UNROLL_OPTION)
  if(DECREE_HAS_UNROLL_OPTION)
    list(APPEND decree_cold_code -munroll-only-small-loops -mvzeroupper)
  endif()
endif()

add_subdirectory(proto)
add_subdirectory(rpc/client)
if(NOT DECREE_PROGRAMS)
  return()
endif()

find_package(leveldb CONFIG REQUIRED)
find_package(glog CONFIG REQUIRED)
find_package(CLI11 CONFIG REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(nlohmann_json CONFIG REQUIRED)
find_path(TOMLPLUSPLUS_INCLUDE_DIR toml++/toml.h REQUIRED)  # its CMake file wants the shared library
find_path(BEAST_INCLUDE_DIR boost/beast/http.hpp REQUIRED)
# Its CMake file also wants the HTTP server and client that Decree does not use.
find_path(PROMETHEUS_INCLUDE_DIR prometheus/text_serializer.h REQUIRED)
find_library(PROMETHEUS_LIBRARY prometheus-cpp-core REQUIRED)
find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)
find_library(XXHASH_LIBRARY xxhash REQUIRED)
find_library(TCMALLOC_LIBRARY tcmalloc_minimal REQUIRED)
find_library(CRYPT_LIBRARY crypt REQUIRED)
find_path(CSV_INCLUDE_DIR csv.h REQUIRED)
find_library(CSV_LIBRARY csv REQUIRED)
find_package(ZLIB REQUIRED)
if(PROJECT_IS_TOP_LEVEL)
  include(deploy/cmake/static_libraries.cmake)
endif()

# What programs under load allocate with.
add_library(decree_allocator INTERFACE)
if(NOT DECREE_SANITIZE)  # sanitizers replace malloc themselves
  target_link_libraries(decree_allocator INTERFACE ${TCMALLOC_LIBRARY})
endif()

add_subdirectory(paxos)
add_subdirectory(kv)
add_subdirectory(rpc)
add_subdirectory(bench)
add_subdirectory(deploy)
if(DECREE_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(PROJECT_IS_TOP_LEVEL)
  include(deploy/cmake/precompiled_headers.cmake)
endif()
