# The adapters between the wire protocols and the services.
add_library(decree_rpc_api STATIC
  native/admin_api.cc
  native/coordination_api.cc
  native/kv_api.cc
  native/pipeline_service.cc
  native/request_batch.cc
  standard/health_service.cc
  standard/reflection_service.cc
  waiting_call.cc
)
add_library(decree::rpc_api ALIAS decree_rpc_api)
target_link_libraries(decree_rpc_api PUBLIC decree::rpc_admin decree::rpc_coordination decree::rpc_transport)

add_library(decree_rpc_etcd_admin OBJECT etcd/admin_methods.cc etcd/auth_methods.cc)
target_compile_options(decree_rpc_etcd_admin PRIVATE ${decree_cold_code})
target_link_libraries(decree_rpc_etcd_admin PRIVATE decree::rpc_api decree_proto_etcd decree::backup_files OpenSSL::Crypto)

add_library(decree_rpc_etcd STATIC
  etcd/conversions.cc
  etcd/errors.cc
  etcd/kv_methods.cc
  etcd/large_response.cc
  etcd/lease_methods.cc
  etcd/lock_methods.cc
  etcd/range_query.cc
  etcd/read_choice.cc
  etcd/txn_query.cc
  etcd/watch_methods.cc
  http/json_body.cc
  http/json_gateway.cc
)
add_library(decree::rpc_etcd ALIAS decree_rpc_etcd)
target_sources(decree_rpc_etcd PRIVATE $<TARGET_OBJECTS:decree_rpc_etcd_admin>)
target_link_libraries(decree_rpc_etcd
  PUBLIC decree::rpc_api decree_proto_etcd
  PRIVATE decree::backup_files nlohmann_json::nlohmann_json OpenSSL::Crypto)
