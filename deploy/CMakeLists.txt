# `cmake --install build` puts the programs, their manual, the unit and the example of all options in place, beside the
# client library and the protocol.

install(TARGETS decreed decree decree-bench)
install(FILES decreed.example.toml DESTINATION ${CMAKE_INSTALL_DOCDIR})
# Bash looks for a file with the name of the program.
foreach(program decree decreed decree-bench)
  install(FILES completion/decree.bash RENAME ${program}
          DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
endforeach()
install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/man.sh
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_MANDIR}/man1\")")

# The unit names the program where it is installed, which --prefix may decide only then.
install(CODE "
  file(READ \"${CMAKE_CURRENT_SOURCE_DIR}/systemd/decreed.service\" unit)
  string(REPLACE /usr/bin/decreed \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/decreed\" unit \"\${unit}\")
  file(WRITE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/systemd/system/decreed.service\" \"\${unit}\")")
