# The adapters between the wire protocols and the services.
add_library(decree_rpc_api STATIC
  native/admin_api.cc
  native/kv_api.cc
  native/pipeline_service.cc
  native/request_batch.cc
  standard/health_service.cc
  standard/reflection_service.cc
)
add_library(decree::rpc_api ALIAS decree_rpc_api)
target_link_libraries(decree_rpc_api PUBLIC decree::rpc_admin decree::rpc_service decree::rpc_transport)
