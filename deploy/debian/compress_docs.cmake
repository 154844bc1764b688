# CPack runs this on the staged files. Debian's policy wants manual pages and changelogs compressed.
file(GLOB_RECURSE files "${CPACK_TEMPORARY_DIRECTORY}/*.1" "${CPACK_TEMPORARY_DIRECTORY}/*/changelog")
list(FILTER files INCLUDE REGEX "/man1/[^/]*$|/changelog$")
execute_process(COMMAND gzip -9n ${files} COMMAND_ERROR_IS_FATAL ANY)
# The builder's umask must not decide who can read the installed files.
execute_process(COMMAND chmod -R u=rwX,go=rX ${CPACK_TEMPORARY_DIRECTORY} COMMAND_ERROR_IS_FATAL ANY)
