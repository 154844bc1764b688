#include "paxos/log/files/trim_file.h"

#include <optional>

#include "paxos/base/byte_reader.h"
#include "paxos/log/files/block.h"

namespace decree::paxos {

Status WriteTrimMark(FileSystem& files, const std::string& directory, const LogIdentity& identity,
                     const TrimMark& mark) {
  std::string fields;
  PutU64(fields, mark.first_segment);
  PutU64(fields, mark.trim_point.value());
  return ReplaceOwnedFile(files, directory, identity, kTrimFile, fields);
}

StatusOr<TrimMark> ReadTrimMark(FileSystem& files, const std::string& directory, const LogIdentity& identity) {
  ASSIGN_OR_RETURN(const std::optional<std::string> fields, ReadOwnedFile(files, directory, identity, kTrimFile));
  TrimMark mark;
  if (!fields.has_value()) return mark;
  ByteReader reader(*fields);
  mark.first_segment = reader.U64();
  mark.trim_point = Slot(reader.U64());
  if (!reader.AtEnd()) return DamagedError(StrCat(directory, "/", kTrimFile.name), "its fields are malformed");
  return mark;
}

}  // namespace decree::paxos
