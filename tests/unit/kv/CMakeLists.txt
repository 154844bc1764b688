decree_test(NAME kv_test LABEL unit
  SOURCES
    answer_block_test.cc
    command_test.cc
    compaction_test.cc
    flush_watch_test.cc
    full_disk_test.cc
    key_codec_test.cc
    key_index_test.cc
    newest_records_test.cc
    overlay_test.cc
    range_scan_test.cc
    received_state_test.cc
    record_cache_test.cc
    restored_state_test.cc
    revision_times_test.cc
    room_wait_test.cc
    sessions_test.cc
    state_machine_test.cc
    store_env_test.cc
    store_test.cc
    table_check_test.cc
    torn_manifest_test.cc
    write_pace_test.cc
  LIBRARIES decree::kv decree_test_support)
