#include "paxos/log/files/roster_file.h"

#include <optional>

#include "paxos/base/byte_reader.h"
#include "paxos/log/files/block.h"

namespace decree::paxos {

Status WriteRoster(FileSystem& files, const std::string& directory, const LogIdentity& identity, const Roster& roster) {
  std::string fields;
  PutU32(fields, static_cast<uint32_t>(roster.size()));
  for (const auto& [node, incarnation] : roster) {
    PutU32(fields, node.value());
    PutU64(fields, incarnation.value());
  }
  return ReplaceOwnedFile(files, directory, identity, kRosterFile, fields);
}

StatusOr<Roster> ReadRoster(FileSystem& files, const std::string& directory, const LogIdentity& identity) {
  ASSIGN_OR_RETURN(const std::optional<std::string> fields, ReadOwnedFile(files, directory, identity, kRosterFile));
  Roster roster;
  if (!fields.has_value()) return roster;
  ByteReader reader(*fields);
  const uint32_t count = reader.U32();
  for (uint32_t i = 0; i < count && reader.ok(); ++i) {
    const NodeId node(reader.U32());
    roster.emplace(node, Incarnation(reader.U64()));
  }
  if (!reader.AtEnd() || roster.size() != count) {
    return DamagedError(StrCat(directory, "/", kRosterFile.name), "its fields are malformed");
  }
  return roster;
}

}  // namespace decree::paxos
