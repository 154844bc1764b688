# The tests of etcd's API that need no outside tool. run.sh has the others.
function(add_etcd_test LABEL FILE CLASS)
  add_test(NAME etcd/${CLASS} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${FILE}_test.py ${CLASS})
  set_tests_properties(etcd/${CLASS} PROPERTIES LABELS ${LABEL} TIMEOUT 600 COST 50 ${ARGN}
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/process/support;DECREE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
endfunction()
foreach(class Cluster Gateway Ranges Streams)
  add_etcd_test(cluster api ${class})
endforeach()
add_etcd_test(cluster differential Recorded)
add_etcd_test(cluster mirror Mirror)
add_etcd_test(long-cluster mirror CutOver)
add_etcd_test(hostile api Memory RUN_SERIAL TRUE)
