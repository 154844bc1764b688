add_library(decree_paxos_base STATIC
  byte_reader.cc
  checksum.cc
  duration_histogram.cc
  end_process.cc
  planted_bug.cc
  posix_clock.cc
  rare_case.cc
  slow_work.cc
)
add_library(decree::paxos_base ALIAS decree_paxos_base)
target_include_directories(decree_paxos_base PRIVATE ${XXHASH_INCLUDE_DIR})
target_link_libraries(decree_paxos_base
  PUBLIC decree_warnings absl::status absl::statusor absl::strings glog::glog
  PRIVATE ${XXHASH_LIBRARY})
