# A node's certificates.
add_library(decree_rpc_tls STATIC port_tls.cc x509.cc)
add_library(decree::rpc_tls ALIAS decree_rpc_tls)
target_link_libraries(decree_rpc_tls PUBLIC decree::rpc_base PRIVATE decree::host_port absl::time OpenSSL::SSL)
target_compile_options(decree_rpc_tls PRIVATE ${decree_cold_code})
