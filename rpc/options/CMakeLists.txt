# What the programs share that take options.
add_library(decree_options STATIC
  arguments.cc
  checks.cc
  help_format.cc
  layered_options.cc
  toml_file.cc
  units.cc
)
add_library(decree::options ALIAS decree_options)
target_include_directories(decree_options PRIVATE ${TOMLPLUSPLUS_INCLUDE_DIR})
target_link_libraries(decree_options PUBLIC decree::paxos_base CLI11::CLI11 PRIVATE decree::host_port absl::time)

# That of programs which read keys.
add_library(decree_read_option STATIC read_option.cc)
add_library(decree::read_option ALIAS decree_read_option)
target_link_libraries(decree_read_option PUBLIC decree::options decree_proto)

# Those of `decreed`.
add_library(decree_server_options STATIC server_options.cc)
add_library(decree::server_options ALIAS decree_server_options)
target_link_libraries(decree_server_options
  PUBLIC decree_kv decree::paxos_node PRIVATE decree::host_port decree::options)
