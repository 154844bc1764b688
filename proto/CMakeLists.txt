# Generated code lives in targets of its own, so that it is rebuilt only when a .proto changes.
find_program(DECREE_GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)
set(proto_out ${CMAKE_CURRENT_BINARY_DIR})

# generate(STEM...): sets `messages` and `services` to the sources that protoc makes of these files.
function(generate)
  foreach(stem IN LISTS ARGN)
    add_custom_command(
      OUTPUT ${proto_out}/${stem}.pb.cc ${proto_out}/${stem}.pb.h
             ${proto_out}/${stem}.grpc.pb.cc ${proto_out}/${stem}.grpc.pb.h
      COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${proto_out}
              --grpc_out=${proto_out} --plugin=protoc-gen-grpc=${DECREE_GRPC_CPP_PLUGIN} ${stem}.proto
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${stem}.proto
      WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
      VERBATIM)
  endforeach()
  list(TRANSFORM ARGN REPLACE ".+" ${proto_out}/\\0.pb.cc OUTPUT_VARIABLE messages)
  list(TRANSFORM ARGN REPLACE ".+" ${proto_out}/\\0.grpc.pb.cc OUTPUT_VARIABLE services)
  set_property(DIRECTORY APPEND PROPERTY generated_sources ${messages})
  return(PROPAGATE messages services)
endfunction()

# Nobody's bug but protoc's is in here, and with instruments or all debug info it takes long to build.
if(DECREE_SANITIZE)
  add_compile_options(-O0 -fno-sanitize=all)
endif()
set_source_files_properties(
  ${proto_out}/decree/v1/admin.pb.cc ${proto_out}/decree/v1/backup.pb.cc ${proto_out}/grpc/health/v1/health.pb.cc
  ${proto_out}/grpc/reflection/v1alpha/reflection.pb.cc ${proto_out}/etcd/admin.pb.cc ${proto_out}/etcd/election.pb.cc
  ${proto_out}/etcd/lock.pb.cc ${proto_out}/etcd/auth.pb.cc ${proto_out}/decree/v1/auth.pb.cc
  ${proto_out}/google/rpc/error_details.pb.cc ${proto_out}/google/rpc/status.pb.cc
  PROPERTIES COMPILE_OPTIONS "${decree_cold_code}")

# ---- What clients need: objects, which go into the client library as well as into the two libraries below ----

generate(decree/v1/admin decree/v1/auth decree/v1/coordination decree/v1/kv)
add_library(decree_api OBJECT ${messages})
target_include_directories(decree_api SYSTEM PUBLIC ${proto_out})
set_target_properties(decree_api PROPERTIES UNITY_BUILD OFF)  # each file names its tables alike
target_compile_options(decree_api PRIVATE ${decree_relocatable})
target_link_libraries(decree_api PUBLIC protobuf::libprotobuf)

add_library(decree_api_services OBJECT ${services})
# Most of this code is the synchronous and callback APIs, which nothing here uses per request.
target_compile_options(decree_api_services PRIVATE ${decree_relocatable} ${decree_cold_code})
target_link_libraries(decree_api_services PUBLIC decree_api gRPC::grpc++)
add_dependencies(decree_api_services decree_api)

install(FILES ${proto_out}/decree/v1/admin.pb.h ${proto_out}/decree/v1/auth.pb.h ${proto_out}/decree/v1/coordination.pb.h
              ${proto_out}/decree/v1/kv.pb.h
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/decree/v1 COMPONENT client)
install(DIRECTORY decree DESTINATION ${CMAKE_INSTALL_DATADIR}/decree/proto COMPONENT client
        FILES_MATCHING PATTERN "*.proto")

if(NOT DECREE_PROGRAMS)
  return()
endif()

# ---- All of it ----

generate(decree/v1/backup decree/v1/log decree/v1/peer google/rpc/error_details google/rpc/status
         grpc/health/v1/health grpc/reflection/v1alpha/reflection)
add_library(decree_proto STATIC ${messages})
add_library(decree::proto ALIAS decree_proto)
set_target_properties(decree_proto PROPERTIES UNITY_BUILD OFF)
target_link_libraries(decree_proto PUBLIC decree_api)

# The stubs of the other services, for tests. The server uses gRPC's generic API instead.
add_library(decree_proto_services STATIC ${services})
add_library(decree::proto_services ALIAS decree_proto_services)
target_compile_options(decree_proto_services PRIVATE ${decree_cold_code})
target_link_libraries(decree_proto_services PUBLIC decree_proto decree_api_services)

generate(etcd/admin etcd/auth etcd/election etcd/lock etcd/rpc)
add_library(decree_proto_etcd STATIC ${messages})
set_target_properties(decree_proto_etcd PROPERTIES UNITY_BUILD OFF)
target_link_libraries(decree_proto_etcd PUBLIC decree_api)

# What the load generator needs to call etcd and the echo server.
generate(decree/v1/echo)
add_library(decree_proto_bench STATIC ${messages} ${services} ${proto_out}/etcd/admin.grpc.pb.cc ${proto_out}/etcd/rpc.grpc.pb.cc)
target_compile_options(decree_proto_bench PRIVATE ${decree_cold_code})
set_source_files_properties(${messages} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(decree_proto_bench PUBLIC decree_api decree_proto_etcd gRPC::grpc++)

# Runs protoc and compiles nothing, for clang-tidy.
get_directory_property(generated_sources generated_sources)
add_custom_target(decree_generated_sources DEPENDS ${generated_sources})
