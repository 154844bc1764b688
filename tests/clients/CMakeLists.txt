# These use Debian's grpcio and Protobuf. run.sh repeats them with the current versions, and has the other tests.
function(add_client_test LABEL FILE CLASS)
  add_test(NAME clients/${FILE}/${CLASS} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${FILE}_test.py ${CLASS})
  set_tests_properties(clients/${FILE}/${CLASS} PROPERTIES LABELS ${LABEL} TIMEOUT 600 COST 50 ${ARGN}
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/process/support;DECREE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
endfunction()
foreach(class Failover Keys Locks)
  add_client_test(cluster python ${class})
endforeach()
add_client_test(long-cluster python LongFaults PROCESSORS 3)
add_client_test(docs manual Reference)
