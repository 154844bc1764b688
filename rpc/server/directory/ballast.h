#pragma once
// A file that only takes up room, so that there is some to give up when others have filled the disk: a node can then
// still start, note a promise, and remove what it no longer needs.
//
// For one thread.

#include <cstdint>
#include <string>

namespace decree::rpc {

class Ballast {
 public:
  static constexpr uint64_t kBytes = 32 << 20;

  // `data`: the directory that the file is in, or is to be made in.
  explicit Ballast(const std::string& data);

  // Removes the file where so little is free that the next writes might fail, and makes it again where there is room
  // for whatever comes.
  void Adjust(uint64_t free_bytes, bool has_room);

 private:
  void Make();

  const std::string path_;
  bool is_there_;
};

}  // namespace decree::rpc
