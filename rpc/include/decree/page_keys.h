#pragma once
// Reads the keys of a page in place, whether it is packed or not:
//
//   for (const KeyView key : PageKeys(page)) std::cout << key.key << '=' << key.value << '\n';
//
// Ask for packed pages where speed matters (`RangeRequest.packed`): they take no allocation for each key.

#include <cstddef>
#include <cstdint>
#include <numeric>
#include <string_view>

#include "decree/v1/kv.pb.h"

namespace decree {

// Like `v1::KeyValue`. It is valid while the page is unchanged.
struct KeyView {
  std::string_view key;
  std::string_view value;
  uint64_t create_revision = 0;
  uint64_t mod_revision = 0;
  uint64_t version = 0;
  uint64_t lease = 0;
};

inline KeyView ViewOf(const v1::KeyValue& kv) {
  return {kv.key(), kv.value(), kv.create_revision(), kv.mod_revision(), kv.version(), kv.lease()};
}

// Whether the lists of a page fit each other. The client library hands out no other pages.
inline bool IsWellFormed(const v1::RangeResponse& page) {
  const v1::PackedKeys& packed = page.packed();
  const auto have_all = [&](const auto&... lists) { return ((lists.size() == packed.key_sizes_size()) && ...); };
  const auto sum = [](const auto& sizes) { return std::accumulate(sizes.begin(), sizes.end(), uint64_t{0}); };
  return have_all(packed.value_sizes(), packed.create_revisions(), packed.mod_revisions(), packed.versions()) &&
         (packed.leases().empty() || have_all(packed.leases())) &&
         sum(packed.key_sizes()) + sum(packed.value_sizes()) == packed.data().size();
}

class PageKeys {
 public:
  class Iterator {
   public:
    Iterator(const v1::RangeResponse& page, int index) : page_(&page), index_(index) {}

    KeyView operator*() const {
      if (!page_->has_packed()) return ViewOf(page_->kvs(index_));
      const v1::PackedKeys& packed = page_->packed();
      const std::string_view data = packed.data();
      const size_t key_size = packed.key_sizes(index_);
      return {.key = data.substr(offset_, key_size),
              .value = data.substr(offset_ + key_size, packed.value_sizes(index_)),
              .create_revision = packed.create_revisions(index_),
              .mod_revision = packed.mod_revisions(index_),
              .version = packed.versions(index_),
              .lease = packed.leases().empty() ? 0 : packed.leases(index_)};
    }
    Iterator& operator++() {
      const v1::PackedKeys& packed = page_->packed();
      if (page_->has_packed()) offset_ += size_t{packed.key_sizes(index_)} + packed.value_sizes(index_);
      ++index_;
      return *this;
    }
    bool operator==(const Iterator& other) const { return index_ == other.index_; }

   private:
    const v1::RangeResponse* page_;
    int index_;
    size_t offset_ = 0;  // of the key in the packed data
  };

  // `page` must be well-formed, and outlive this object.
  explicit PageKeys(const v1::RangeResponse& page) : page_(page) {}
  explicit PageKeys(v1::RangeResponse&&) = delete;

  int size() const { return page_.has_packed() ? page_.packed().key_sizes_size() : page_.kvs_size(); }
  bool empty() const { return size() == 0; }
  Iterator begin() const { return {page_, 0}; }
  Iterator end() const { return {page_, size()}; }
  KeyView front() const { return *begin(); }

 private:
  const v1::RangeResponse& page_;
};

}  // namespace decree
