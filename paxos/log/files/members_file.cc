#include "paxos/log/files/members_file.h"

#include <utility>

#include "paxos/base/byte_reader.h"
#include "paxos/log/files/owned_file.h"

namespace decree::paxos {
namespace {

constexpr OwnedFile kMembersFile{.name = "members", .kind = BlockKind::kMembers};

}  // namespace

Status WriteMembers(FileSystem& files, const std::string& directory, const LogIdentity& identity,
                    const KnownMembers& members) {
  std::string fields;
  PutU64(fields, members.slot.value());
  fields += members.configuration.Encode();
  return ReplaceOwnedFile(files, directory, identity, kMembersFile, fields);
}

std::optional<KnownMembers> ReadMembers(FileSystem& files, const std::string& directory, const LogIdentity& identity) {
  const std::optional<std::string> fields =
      ReadOwnedFile(files, directory, identity, kMembersFile).value_or(std::nullopt);
  if (!fields.has_value()) return std::nullopt;
  ByteReader reader(*fields);
  const Slot slot(reader.U64());
  StatusOr<Configuration> configuration = Configuration::Decode(reader.rest());
  if (!configuration.ok()) return std::nullopt;
  return KnownMembers{.slot = slot, .configuration = *std::move(configuration)};
}

}  // namespace decree::paxos
