# What the programs share that take options.
add_library(decree_options STATIC
  arguments.cc
  checks.cc
  habits.cc
  help_format.cc
  layered_options.cc
  password_input.cc
  read_option.cc
  tls_flags.cc
  toml_file.cc
  units.cc
)
add_library(decree::options ALIAS decree_options)
target_include_directories(decree_options PRIVATE ${TOMLPLUSPLUS_INCLUDE_DIR})
target_link_libraries(decree_options
  PUBLIC decree::paxos_base decree_proto CLI11::CLI11 PRIVATE decree::host_port decree::text absl::time OpenSSL::Crypto)
target_compile_options(decree_options PRIVATE ${decree_cold_code})
