# Reads text files as people save them.
add_library(decree_text STATIC byte_source.cc decoders.cc text_reader.cc)
add_library(decree::text ALIAS decree_text)
target_link_libraries(decree_text PUBLIC decree::paxos_base PRIVATE ZLIB::ZLIB)
target_compile_options(decree_text PRIVATE ${decree_cold_code})
