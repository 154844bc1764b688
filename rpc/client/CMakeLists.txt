# The client library. Its public headers are in rpc/include. It is one archive, and needs nothing else of ours.

# What it shares with the server.
add_library(decree_rpc_shared OBJECT ../common/channel_arguments.cc ../common/failure.cc ../common/grpc_status.cc
                                     ../common/tls_files.cc)
target_link_libraries(decree_rpc_shared PRIVATE decree_warnings decree_api absl::status absl::statusor gRPC::grpc++)
add_dependencies(decree_rpc_shared decree_api)
add_library(decree_host_port_object OBJECT ../common/host_port.cc)
target_link_libraries(decree_host_port_object PRIVATE decree_warnings absl::strings)

set(parts decree_api decree_api_services decree_rpc_shared decree_host_port_object)
list(TRANSFORM parts REPLACE ".+" "$<TARGET_OBJECTS:\\0>" OUTPUT_VARIABLE objects)
add_library(decree_client STATIC
  blocking_calls.cc
  client.cc
  consistency.cc
  errors.cc
  future.cc
  lease.cc
  lock.cc
  mirror.cc
  options.cc
  range_reader.cc
  transaction.cc
  watcher.cc

  core/attempt_error.cc
  core/client_core.cc
  core/client_core_hedges.cc
  core/client_core_life.cc
  core/client_core_login.cc
  core/client_core_reads.cc
  core/client_core_sessions.cc
  core/client_loop.cc
  core/pipeline.cc
  core/process_state.cc
  core/resuming_stream.cc

  policy/distances.cc
  policy/endpoints.cc
  policy/retry_budget.cc

  recipes/barrier.cc
  recipes/group.cc
  recipes/leased_wait.cc
  recipes/prefix_follower.cc
  recipes/queue.cc
  recipes/sequence.cc
  recipes/shared_locks.cc

  ../client.cc
  ${objects}
)
# The deprecated API declares names in decree::rpc that would hide those of the current one.
set_source_files_properties(../client.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_library(decree::client ALIAS decree_client)
set_target_properties(decree_client PROPERTIES EXPORT_NAME client UNITY_BUILD_BATCH_SIZE 40)
foreach(target decree_client decree_rpc_shared decree_host_port_object)
  target_compile_options(${target} PRIVATE ${decree_relocatable})
endforeach()
target_compile_features(decree_client PUBLIC cxx_std_20)
target_include_directories(decree_client PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/rpc/include>
                                                $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)  # for rpc/client.h
target_include_directories(decree_client SYSTEM PUBLIC $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/proto>)
target_link_libraries(decree_client
  PUBLIC absl::status absl::statusor protobuf::libprotobuf
  PRIVATE $<BUILD_INTERFACE:decree_warnings> absl::cord absl::strings gRPC::grpc++ Threads::Threads)

# ---- For find_package(decree) and pkg-config ----

set(package_directory ${CMAKE_INSTALL_LIBDIR}/cmake/decree)
install(TARGETS decree_client EXPORT decree-targets COMPONENT client INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(DIRECTORY ../include/decree DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT client)
install(EXPORT decree-targets NAMESPACE decree:: DESTINATION ${package_directory} COMPONENT client)

include(CMakePackageConfigHelpers)
write_basic_package_version_file(decree-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES package/decree-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/decree-config-version.cmake
        DESTINATION ${package_directory} COMPONENT client)

# Its paths are relative to itself, because --prefix may decide only later where it is put.
file(RELATIVE_PATH includes_from_pc ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(package/decree.pc.in decree.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/decree.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT client)
