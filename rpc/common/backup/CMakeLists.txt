# Files of backups, for the server's wiring and the command line.
add_library(decree_backup_files STATIC
  backup_file.cc
  part_file.cc
)
add_library(decree::backup_files ALIAS decree_backup_files)
target_link_libraries(decree_backup_files PUBLIC decree::paxos_base decree_proto)
