# Gives every target one of two precompiled headers: one for optimised code, and one with GoogleTest for code that is
# compiled with decree_test_options. Include this file after all targets are defined.
#
# Both contain system headers only, so no edit in this repository invalidates them. They hide missing #include lines;
# the fuzz build and clang-tidy, which work without them, find those.

option(DECREE_PRECOMPILE_HEADERS "Precompile the headers of gRPC, Protobuf and the standard library" ON)
if(NOT DECREE_PRECOMPILE_HEADERS OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  return()
endif()

set(common_headers
  <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <filesystem> <fstream> <functional>
  <list> <map> <memory> <mutex> <optional> <random> <set> <span> <sstream> <string> <thread> <unordered_map>
  <unordered_set> <variant> <vector>
  <absl/container/btree_map.h> <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>
  <absl/status/statusor.h> <absl/strings/str_cat.h>
  <glog/logging.h>
  <google/protobuf/generated_message_reflection.h> <google/protobuf/message.h> <google/protobuf/wire_format.h>
  <grpcpp/alarm.h> <grpcpp/generic/async_generic_service.h> <grpcpp/generic/generic_stub.h> <grpcpp/grpcpp.h>
  <grpcpp/impl/codegen/proto_utils.h>)

# GCC accepts a precompiled header only with the -fPIC setting and the macros that it was compiled with.
function(use_precompiled_header_flags target)
  # On Debian 13, gRPC passes on a macro from RE2's pkg-config file.
  target_compile_options(${target} PRIVATE ${decree_relocatable} -pthread ${RE2_CFLAGS_OTHER})
  target_compile_definitions(${target} PRIVATE GFLAGS_IS_A_DLL=0)
  foreach(library glog::glog gRPC::grpc++ protobuf::libprotobuf)
    get_target_property(macros ${library} INTERFACE_COMPILE_DEFINITIONS)
    get_target_property(directories ${library} INTERFACE_INCLUDE_DIRECTORIES)
    if(macros)
      target_compile_definitions(${target} PRIVATE ${macros})
    endif()
    if(directories)
      target_include_directories(${target} SYSTEM PRIVATE ${directories})
    endif()
  endforeach()
endfunction()

function(add_precompiled_header name)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/${name}.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/${name}.cc)
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF)
  target_precompile_headers(${name} PRIVATE ${ARGN})
  use_precompiled_header_flags(${name})
endfunction()

function(reuse_precompiled_headers directory)
  get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    get_target_property(options ${target} COMPILE_OPTIONS)
    get_target_property(own_headers ${target} PRECOMPILE_HEADERS)
    # A sanitized build compiles the generated code without instrumentation.
    if(own_headers OR "-fno-sanitize=all" IN_LIST options OR NOT type MATCHES "EXECUTABLE|(STATIC|OBJECT)_LIBRARY")
      continue()
    endif()
    use_precompiled_header_flags(${target})
    if("-O0" IN_LIST options)
      target_precompile_headers(${target} REUSE_FROM decree_test_headers)
      target_link_libraries(${target} PRIVATE GTest::gtest)
    else()
      target_precompile_headers(${target} REUSE_FROM decree_headers)
    endif()
  endforeach()
  get_directory_property(subdirectories DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(subdirectory IN LISTS subdirectories)
    reuse_precompiled_headers(${subdirectory})
  endforeach()
endfunction()

add_precompiled_header(decree_headers ${common_headers})
if(DECREE_TESTS)
  find_package(GTest CONFIG REQUIRED)
  add_precompiled_header(decree_test_headers ${common_headers} <future> <gmock/gmock.h> <gtest/gtest.h>)
  target_compile_options(decree_test_headers PRIVATE -O0)
  target_link_libraries(decree_test_headers PRIVATE GTest::gtest)
endif()
reuse_precompiled_headers(${PROJECT_SOURCE_DIR})
