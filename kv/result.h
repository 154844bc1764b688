#pragma once
// What is done with the result of a command: it enters the digest, and it names the records that its answer tells.

#include <cstddef>
#include <string>
#include <vector>

#include "decree/v1/log.pb.h"
#include "kv/keys/key_codec.h"

namespace decree::kv {

// Serialises a result deterministically, independently of Protobuf's version.
std::string ResultBytes(const v1::CommandResult& result);

// The result that tells records: the request's own, or that of the request which it has settled.
inline const v1::CommandResult& Telling(const v1::CommandResult& result) {
  return result.has_settled() ? result.settled() : result;
}
// Whether the answer has any records, and about how many bytes of them at most.
bool TellsRecords(const v1::CommandResult& result);
size_t RecordBytesOf(const v1::CommandResult& result);
// The changes that have made them. Empty for a range that was deleted, whose deletions lead to them.
std::vector<Revision> ChangesToldBy(const v1::CommandResult& result);

}  // namespace decree::kv
