# Links gRPC, Protobuf, Abseil and LevelDB from their static archives, which makes calls into them cheaper and the
# programs start faster. OpenSSL and the C and C++ runtimes stay shared.
#
# A program with two copies of Abseil or Protobuf crashes, so one missing archive leaves all of them shared.

option(DECREE_STATIC_LIBRARIES "Link gRPC, Protobuf, Abseil and LevelDB statically where their archives exist" ON)

# Sets `archive` to the static library beside the target's shared one, or to nothing if the target has only headers.
function(find_archive target)
  set(archive "")
  get_target_property(type ${target} TYPE)
  if(type MATCHES "(SHARED|UNKNOWN)_LIBRARY")
    get_target_property(location ${target} LOCATION)
    string(REGEX REPLACE "\\.so[^/]*$" .a archive ${location})
  endif()
  return(PROPAGATE archive)
endfunction()

function(prefer_static_libraries)
  get_directory_property(targets IMPORTED_TARGETS)
  list(FILTER targets INCLUDE REGEX
       "^(absl::.*|gRPC::(address_sorting|gpr|grpc|grpc\\+\\+|upb.*)|leveldb::leveldb|protobuf::libprotobuf|re2::re2)$")
  foreach(target IN LISTS targets)
    find_archive(${target})
    if(archive AND NOT EXISTS ${archive})
      message(STATUS "Linking shared libraries, because ${archive} does not exist")
      return()
    endif()
  endforeach()

  foreach(target IN LISTS targets)
    find_archive(${target})
    if(NOT archive)
      continue()
    endif()
    get_property(configurations TARGET ${target} PROPERTY IMPORTED_CONFIGURATIONS)
    list(TRANSFORM configurations PREPEND IMPORTED_LOCATION_)
    foreach(property IMPORTED_LOCATION ${configurations})
      set_property(TARGET ${target} PROPERTY ${property} ${archive})
    endforeach()
  endforeach()
  target_link_libraries(protobuf::libprotobuf INTERFACE ZLIB::ZLIB)

  # gRPC may have found RE2 through pkg-config, as linker flags. Current versions of RE2 use Abseil.
  find_library(RE2_ARCHIVE libre2.a)
  if(TARGET re2::re2 AND RE2_ARCHIVE)
    get_property(flags TARGET re2::re2 PROPERTY INTERFACE_LINK_LIBRARIES)
    list(TRANSFORM flags REPLACE "^-labsl_" absl::)
    list(TRANSFORM flags REPLACE "^-lre2$" ${RE2_ARCHIVE})
    set_property(TARGET re2::re2 PROPERTY INTERFACE_LINK_LIBRARIES ${flags})
  endif()
endfunction()

# The sanitizers' suppressions name shared libraries.
if(DECREE_STATIC_LIBRARIES AND NOT DECREE_SANITIZE)
  prefer_static_libraries()
endif()
