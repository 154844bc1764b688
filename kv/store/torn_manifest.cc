#include "kv/store/torn_manifest.h"

#include <bit>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string_view>

#include <glog/logging.h>

#include "absl/strings/strip.h"
#include "paxos/base/byte_reader.h"

namespace decree::kv {
namespace {

constexpr size_t kSectorBytes = 512;
constexpr size_t kWholeFile = std::numeric_limits<size_t>::max();

// The format is in LevelDB's doc/log_format.md: a record is split into fragments at the ends of blocks.
constexpr size_t kManifestBlockBytes = 32 << 10;
constexpr size_t kHeaderBytes = 7;  // checksum, length, type
enum FragmentType : uint8_t { kFull = 1, kFirst, kMiddle, kLast };

struct Fragment {
  size_t end;
  uint8_t type;
};

// LevelDB does not export its own.
uint32_t MaskedCrc32c(std::string_view bytes) {
  constexpr uint32_t kPolynomial = 0x82f63b78;
  constexpr uint32_t kMask = 0xa282ead8;
  uint32_t crc = ~0u;
  for (const char byte : bytes) {
    crc ^= static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ (crc & 1) * kPolynomial;
  }
  return std::rotr(~crc, 15) + kMask;
}

// The bytes from `offset` to the next multiple of `unit`.
std::string_view RestOf(size_t unit, std::string_view file, size_t offset) {
  return file.substr(offset, unit - offset % unit);
}

std::optional<Fragment> SoundFragmentAt(std::string_view file, size_t offset) {
  ByteReader reader(RestOf(kManifestBlockBytes, file, offset));
  const uint32_t checksum = reader.U32();
  size_t length = reader.U8();
  length += size_t{reader.U8()} << 8;
  const std::string_view type_and_data = reader.Bytes(1 + length);
  const uint8_t type = ByteReader(type_and_data).U8();
  if (!reader.ok() || type < kFull || type > kLast || checksum != MaskedCrc32c(type_and_data)) return std::nullopt;
  return Fragment{.end = offset + kHeaderBytes + length, .type = type};
}

// How far a file is sound.
struct SoundPrefix {
  size_t records_end = 0;
  size_t fragments_end = 0;
};

SoundPrefix FindSoundPrefix(std::string_view file) {
  SoundPrefix sound;
  while (const std::optional<Fragment> fragment = SoundFragmentAt(file, sound.fragments_end)) {
    const size_t rest = RestOf(kManifestBlockBytes, file, fragment->end).size();
    const bool is_padding = rest < kHeaderBytes && (fragment->end + rest) % kManifestBlockBytes == 0;
    sound.fragments_end = fragment->end + (is_padding ? rest : 0);
    if (fragment->type == kFull || fragment->type == kLast) sound.records_end = fragment->end;
  }
  return sound;
}

// What did not reach the disk reads as zeros.
bool HasLostSector(std::string_view file, size_t offset) {
  while (offset < file.size()) {
    const std::string_view sector = RestOf(kSectorBytes, file, offset);
    if (sector.find_first_not_of('\0') == std::string_view::npos) return true;
    offset += sector.size();
  }
  return false;
}

// A record is synced before the next is written, so one that is followed by another was not torn.
bool HasLaterRecord(std::string_view file, size_t offset) {
  for (; offset < file.size(); ++offset) {
    const std::optional<Fragment> fragment = SoundFragmentAt(file, offset);
    if (fragment.has_value() && (fragment->type == kFull || fragment->type == kFirst)) return true;
  }
  return false;
}

StatusOr<std::string> ManifestPath(paxos::FileSystem& files, const std::string& directory) {
  ASSIGN_OR_RETURN(const std::unique_ptr<paxos::File> current, files.Open(directory + "/CURRENT"));
  ASSIGN_OR_RETURN(const std::string line, current->Read(0, kWholeFile));
  return StrCat(directory, "/", absl::StripSuffix(line, "\n"));
}

}  // namespace

StatusOr<bool> EraseTornManifestRecord(paxos::FileSystem& files, const std::string& directory) {
  ASSIGN_OR_RETURN(const std::string path, ManifestPath(files, directory));
  if (!path.starts_with(directory + "/MANIFEST-") || !files.Exists(path)) return false;
  ASSIGN_OR_RETURN(const std::unique_ptr<paxos::File> file, files.Open(path));
  ASSIGN_OR_RETURN(const std::string bytes, file->Read(0, kWholeFile));
  const auto [records_end, damage] = FindSoundPrefix(bytes);
  // The first record was synced before CURRENT named the file.
  if (records_end == 0 || !HasLostSector(bytes, damage) || HasLaterRecord(bytes, damage)) return false;

  LOG(WARNING) << "discarding a torn write: file=" << path << " offset=" << records_end;
  // LevelDB skips zeros. If the power fails meanwhile, the record is torn as before.
  RETURN_IF_ERROR(file->Write(records_end, std::string(bytes.size() - records_end, '\0')));
  RETURN_IF_ERROR(file->Sync());
  return true;
}

}  // namespace decree::kv
