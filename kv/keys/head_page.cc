#include "kv/keys/head_page.h"

#include "kv/keys/key_codec.h"

namespace decree::kv {
namespace {

constexpr size_t kPageBytesMax = 1 << 20;

}  // namespace

HeadPage HeadPage::Read(const Store::Snapshot& snapshot, const std::string& first, size_t keys_max) {
  HeadPage page;
  const std::string end = HeadsEnd();
  size_t bytes = 0;
  Store::Cursor cursor = snapshot.NewCursor();
  for (cursor.Seek(HeadKey(first)); cursor.valid() && cursor.key() < end; cursor.Next()) {
    const std::string_view key = KeyOfHead(cursor.key());
    if (page.heads.size() == keys_max || bytes >= kPageBytesMax) {
      page.next = key;
      break;
    }
    bytes += key.size();
    page.heads.emplace_back(key, RequireKeyCounters(cursor.value()));
  }
  return page;
}

}  // namespace decree::kv
