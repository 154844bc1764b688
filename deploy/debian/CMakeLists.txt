# The Debian packages decree and libdecree-dev. deploy/package.sh builds them.

set(DECREE_MAINTAINER Decree CACHE STRING "The maintainer of the Debian packages, as NAME <EMAIL>")

# Files that only the packages have.
install(FILES ../decreed.example.toml RENAME decreed.toml DESTINATION /etc/decree COMPONENT server EXCLUDE_FROM_ALL)
install(FILES client.toml DESTINATION /etc/decree COMPONENT server EXCLUDE_FROM_ALL)
string(TIMESTAMP date "%a, %d %b %Y 00:00:00 +0000" UTC)
configure_file(changelog.in changelog @ONLY)
foreach(pair "server;decree" "client;libdecree-dev")
  list(POP_FRONT pair component package)
  install(FILES copyright ${CMAKE_CURRENT_BINARY_DIR}/changelog DESTINATION share/doc/${package}
          COMPONENT ${component} EXCLUDE_FROM_ALL)
  install(FILES lintian-overrides RENAME ${package} DESTINATION share/lintian/overrides
          COMPONENT ${component} EXCLUDE_FROM_ALL)
endforeach()
install(FILES ${PROJECT_SOURCE_DIR}/docs/changelog.md DESTINATION share/doc/decree COMPONENT server EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
set(CPACK_SOURCE_GENERATOR TGZ)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGE_DIRECTORY ${PROJECT_BINARY_DIR}/packages)
set(CPACK_OUTPUT_CONFIG_FILE ${PROJECT_BINARY_DIR}/CPackConfig.cmake)
set(CPACK_PACKAGE_CONTACT ${DECREE_MAINTAINER})
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Multi-Paxos replicated key-value store")
set(CPACK_STRIP_FILES ON)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/bundle.cmake ${CMAKE_CURRENT_SOURCE_DIR}/compress_docs.cmake)
set(CPACK_COMPONENTS_ALL server client)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_SERVER_PACKAGE_NAME decree)
set(CPACK_DEBIAN_SERVER_PACKAGE_SECTION database)
# All other libraries are bundled, so the package also installs on later releases of Debian.
execute_process(COMMAND getconf GNU_LIBC_VERSION OUTPUT_VARIABLE libc ERROR_QUIET)
string(REGEX MATCH "[0-9.]+" libc "${libc}")
execute_process(COMMAND g++ -dumpversion OUTPUT_VARIABLE gcc OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
string(REGEX MATCH "[0-9]+\\.[0-9]+" ssl "${OPENSSL_VERSION}")
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS
  "libc6 (>= ${libc}), libstdc++6 (>= ${gcc}), libssl3 (>= ${ssl}) | libssl3t64 (>= ${ssl}), passwd, procps")
# hosts.sh reads this, to reject a downgrade that the cluster no longer allows.
set(level_header ${PROJECT_SOURCE_DIR}/paxos/core/protocol/feature_level.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${level_header})
file(STRINGS ${level_header} levels REGEX "Level = [0-9]+")
list(TRANSFORM levels REPLACE ".*Level = ([0-9]+).*" "\\1")
list(SORT levels COMPARE NATURAL)
list(GET levels -1 level)
set(CPACK_DEBIAN_SERVER_PACKAGE_PROVIDES "decree-feature-level (= ${level})")
set(CPACK_DEBIAN_SERVER_DESCRIPTION
  "Decree keeps keys on three or five machines, with linearizable reads and\ntransactions. This package has the server, the command-line client and the\nbenchmark.")
foreach(file conffiles postinst prerm postrm)
  list(APPEND CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/${file})
endforeach()

set(CPACK_DEBIAN_CLIENT_PACKAGE_NAME libdecree-dev)
set(CPACK_DEBIAN_CLIENT_PACKAGE_SECTION libdevel)
# A static library records no dependencies. gRPC's CMake file needs its compiler plugin.
set(CPACK_DEBIAN_CLIENT_PACKAGE_DEPENDS "libabsl-dev, libgrpc++-dev, libprotobuf-dev, libssl-dev, protobuf-compiler-grpc")
set(CPACK_DEBIAN_CLIENT_DESCRIPTION
  "This package has the C++ client library of Decree, its headers, its CMake\nand pkg-config files, and the protocol definitions.")
include(CPack)
