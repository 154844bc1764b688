# `cmake --install build` installs the programs, their manual, the systemd units and the example configuration, beside
# the client library and the protocol.

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME server)
set(programs decreed decree decree-bench)
# The packages keep their shared libraries in a private folder (debian/bundle.sh). RUNPATH covers only direct
# dependencies, so the programs also name those of glog.
set_property(TARGET ${programs} APPEND PROPERTY INSTALL_RPATH $ORIGIN/../lib/decree)
foreach(name gflags unwind lzma)
  find_library(DECREE_${name}_LIBRARY lib${name}.so)
  if(DECREE_${name}_LIBRARY AND NOT DECREE_SANITIZE)
    # The runtimes come first, because libunwind also defines some of their functions.
    set_property(TARGET ${programs} APPEND PROPERTY LINK_LIBRARIES
                 -Wl,--push-state,--no-as-needed,-lgcc_s,-lc,${DECREE_${name}_LIBRARY},--pop-state)
  endif()
endforeach()
install(TARGETS ${programs})
install(PROGRAMS scheduled_backup.sh RENAME scheduled-backup DESTINATION libexec/decree)
install(FILES decreed.example.toml DESTINATION ${CMAKE_INSTALL_DOCDIR})
# Bash looks for a file with the name of the program.
foreach(program IN LISTS programs)
  install(FILES completion/decree.bash RENAME ${program}
          DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
endforeach()
install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/man.sh
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_MANDIR}/man1\")")

# The units name the programs where they are installed, which --prefix may decide only then.
foreach(name decreed.service decree-backup.service decree-backup.timer)
  install(CODE "
    file(READ \"${CMAKE_CURRENT_SOURCE_DIR}/systemd/${name}\" unit)
    string(REPLACE ExecStart=/usr/ \"ExecStart=\${CMAKE_INSTALL_PREFIX}/\" unit \"\${unit}\")
    file(WRITE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/systemd/system/${name}\" \"\${unit}\")")
endforeach()

if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(debian)
endif()
