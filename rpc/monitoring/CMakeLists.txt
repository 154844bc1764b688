# Metrics, probes and the status page.
foreach(name index.html page.css page.js icon.svg)
  file(READ page/${name} ${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page/${name})
endforeach()
configure_file(page_files.cc.in page_files.cc @ONLY)
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/page_files.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_library(decree_rpc_monitoring STATIC
  cluster_events.cc
  cluster_status.cc
  metric_list.cc
  metrics.cc
  peer_reports.cc
  probes.cc
  site.cc
  trends.cc
  ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc
)
add_library(decree::rpc_monitoring ALIAS decree_rpc_monitoring)
target_include_directories(decree_rpc_monitoring SYSTEM PRIVATE ${PROMETHEUS_INCLUDE_DIR})
target_link_libraries(decree_rpc_monitoring
  PUBLIC decree::paxos_core decree::rpc_transport
  PRIVATE decree::status_json ${PROMETHEUS_LIBRARY})
target_compile_options(decree_rpc_monitoring PRIVATE ${decree_cold_code})
