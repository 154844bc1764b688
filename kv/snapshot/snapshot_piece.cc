#include "kv/snapshot/snapshot_piece.h"

#include "paxos/base/byte_reader.h"
#include "paxos/base/checksum.h"

namespace decree::kv {

void AddRecord(std::string& piece, std::string_view key, std::string_view value) {
  PutString(piece, key);
  PutString(piece, value);
}

void EndPiece(std::string& piece, paxos::Slot slot) { PutU64(piece, Checksum(piece, slot.value())); }

Status VisitPiece(std::string_view piece, paxos::Slot slot,
                  const std::function<Status(std::string_view key, std::string_view value)>& visit) {
  const auto damaged = [] { return absl::DataLossError("a snapshot chunk arrived damaged"); };
  if (piece.size() < sizeof(uint64_t)) return damaged();
  const std::string_view records = piece.substr(0, piece.size() - sizeof(uint64_t));
  ByteReader checksum(piece.substr(records.size()));
  if (checksum.U64() != Checksum(records, slot.value())) return damaged();
  for (ByteReader reader(records); !reader.AtEnd();) {
    const std::string_view key = reader.String();
    const std::string_view value = reader.String();
    if (!reader.ok()) return damaged();
    RETURN_IF_ERROR(visit(key, value));
  }
  return OkStatus();
}

}  // namespace decree::kv
