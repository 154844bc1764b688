# Each release has a folder of fixtures, and each class of compat_test.py is a test of its own.
foreach(release IN ITEMS 0.8.0)
  foreach(class IN ITEMS Backup ClientProgram Configuration DataDirectories Export Flags JsonFields Protos)
    add_test(NAME compat/${release}/${class}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compat_test.py ${PROJECT_BINARY_DIR}
              ${CMAKE_CURRENT_SOURCE_DIR}/${release} ${class})
    set_tests_properties(compat/${release}/${class} PROPERTIES LABELS compat TIMEOUT 600)
  endforeach()
endforeach()
