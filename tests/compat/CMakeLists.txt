# add_release(FOLDER CLASS...): each of these classes of compat_test.py is a test of the fixtures in the folder.
function(add_release release)
  foreach(class IN LISTS ARGN)
    add_test(NAME compat/${release}/${class}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compat_test.py ${PROJECT_BINARY_DIR}
              ${CMAKE_CURRENT_SOURCE_DIR}/${release} ${class})
    set_tests_properties(compat/${release}/${class} PROPERTIES LABELS compat TIMEOUT 600)
  endforeach()
endfunction()

add_release(0.1.0 Export Flags JsonFields LegacyClientProgram LegacyConfiguration LegacyDataDirectories Protos)
add_release(0.8.0 Backup ClientProgram Configuration DataDirectories Export Flags JsonFields Protos)
add_release(0.11.0 Backup ClientProgram Configuration DataDirectories Export Flags Http JsonFields Protos Settings)

# Version 0.1.0 installed no library, so its programs are built in the source tree.
add_executable(legacy_client_program 0.1.0/client_program.cc)
target_link_libraries(legacy_client_program PRIVATE decree::client)
