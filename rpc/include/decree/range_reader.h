#pragma once
// Reads a range of any size, all as of one revision, with no more than a few pages in memory.
//
//   decree::RangeReader keys = client.List("config/");
//   for (const decree::KeyView key : keys) std::cout << key.key << '=' << key.value << '\n';
//   if (!keys.status().ok()) ...
//
// The first page is an ordinary request, and fixes the revision. The others are streamed, by any node that has that
// revision, as fast as they are taken. If a stream breaks off or stalls, the reader goes on at another node.
//
// For one thread at a time. It blocks, and so fails in callbacks.

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>

#include "decree/options.h"
#include "decree/page_keys.h"
#include "decree/result.h"
#include "decree/v1/kv.pb.h"

namespace decree {

class Client;

class RangeReader {
 public:
  // The `limit` of `range` is for all pages together, and the `timeout` of `options` for each attempt at one. `client`
  // must outlive this object.
  RangeReader(Client& client, v1::RangeRequest range, CallOptions options = {});
  ~RangeReader();
  RangeReader(const RangeReader&) = delete;
  RangeReader& operator=(const RangeReader&) = delete;

  // ---- Key by key ----

  // The key that it points to is valid until it is moved on.
  class Iterator {
   public:
    using value_type = KeyView;
    using difference_type = std::ptrdiff_t;

    explicit Iterator(RangeReader& reader) : reader_(&reader) {}
    KeyView operator*() const { return *reader_->key_; }
    Iterator& operator++() {
      ++reader_->key_;
      reader_->FindKey();
      return *this;
    }
    void operator++(int) { ++*this; }
    bool operator==(std::default_sentinel_t) const { return !reader_->HasKey(); }

   private:
    RangeReader* reader_;
  };
  // The keys end early if there is an error, so look at `status` afterwards. A further loop goes on from there.
  Iterator begin() {
    FindKey();
    return Iterator(*this);
  }
  std::default_sentinel_t end() const { return {}; }
  const CallStatus& status() const { return status_; }

  // ---- Or page by page ----

  // Nothing after the last page. After an error it may be called again.
  Result<std::optional<v1::RangeResponse>> Next();

  // The revision that is read; 0 before the first page.
  uint64_t revision() const { return revision_; }

 private:
  class Stream;

  Result<v1::RangeResponse> ReadPage();
  bool HasKey() const { return key_ != PageKeys(page_).end(); }
  // Reads pages until there is a key, an error or the end.
  void FindKey();

  Client& client_;
  const CallOptions options_;
  v1::RangeRequest rest_;  // what has not been read
  uint64_t revision_ = 0;
  v1::ReadMode served_as_ = v1::READ_MODE_LINEARIZABLE;
  bool is_done_ = false;
  size_t streams_ = 0;  // how many were begun
  std::unique_ptr<Stream> stream_;

  v1::RangeResponse page_;
  PageKeys::Iterator key_{page_, 0};
  CallStatus status_;
};

}  // namespace decree
