#pragma once
// A file that gets its name when it is complete, and that only its owner can read.

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "paxos/base/status.h"

namespace decree::rpc {

// Writes FILE.part, which becomes FILE once it is complete; one in which nothing was written goes. Standard output, for
// which "-" stands, and whatever else is no regular file, such as a pipe, is written itself.
class PartFile {
 public:
  // Opens the part, and leaves what it has. Refuses one that another command is writing.
  static StatusOr<std::unique_ptr<PartFile>> Open(const std::string& file);
  ~PartFile();
  PartFile(const PartFile&) = delete;
  PartFile& operator=(const PartFile&) = delete;

  // Whether there is a part, and not a pipe, say, that has taken what was written.
  bool CanKeep() const { return !final_path_.empty(); }
  // Drops what the part has behind the first `bytes`.
  Status Keep(uint64_t bytes);
  // Errors name the file.
  Status Write(std::string_view lines);
  // Call it after the last line.
  Status Finish();

 private:
  PartFile(std::string path, std::string final_path, std::FILE* out)
      : path_(std::move(path)), final_path_(std::move(final_path)), out_(out) {}
  Status Error(const char* what) const;

  const std::string path_;
  const std::string final_path_;  // empty if there is no part
  std::FILE* out_;
  bool is_own_part_ = false;  // there is one, and it is locked
};

// Where the links end that the name may be of; a link stays what it is.
std::string TargetOf(const std::string& file);
// Whether the file has a part, from which an interrupted command may go on.
bool HasPart(const std::string& file);
std::string PartPath(const std::string& file);

}  // namespace decree::rpc
