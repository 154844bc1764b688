# CPack runs this on the staged files.
execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/bundle.sh ${CPACK_TEMPORARY_DIRECTORY}/server/usr
                COMMAND_ERROR_IS_FATAL ANY)
