add_library(decree_paxos_log STATIC
  files/block.cc
  files/identity.cc
  files/members_file.cc
  files/notes_file.cc
  files/owned_file.cc
  files/promise_file.cc
  files/roster_file.cc
  files/trim_file.cc
  files/watermark_file.cc
  log_directory.cc
  log_format.cc
  segment_log.cc
  segments/record_codec.cc
  segments/segment.cc
  segments/segment_index.cc
  segments/segment_scan.cc
  segments/segment_set.cc
  segments/slot_index.cc
  segments/spare_segment.cc
)
add_library(decree::paxos_log ALIAS decree_paxos_log)
target_link_libraries(decree_paxos_log PUBLIC decree::paxos_core decree::paxos_fs)
