#pragma once
// Recognises the format of an import, and passes its keys and values to a sink. Memory use does not grow with the
// input.

#include <cstdint>

#include "paxos/base/status.h"
#include "rpc/cli/formats/records.h"

namespace decree::rpc::cli {

class ImportReader {
 public:
  // `source` must outlive this object.
  ImportReader(ByteSource& source, const ImportOptions& options, ImportSink sink);

  // Reads to the end or to the first error, which may be the sink's. Errors in the input name their place.
  Status Read();

  // The line in hand, or in JSON the record, from 1; at the end, one more than there are.
  uint64_t position() const { return input_.position; }
  // "line" or "record".
  const char* unit() const { return input_.unit; }

 private:
  // The first line that is neither blank nor a comment, which stays unread; empty if there is none.
  StatusOr<std::string> PeekFirstRow();
  Status ReadAnyFormat();

  ImportInput input_;
};

}  // namespace decree::rpc::cli
