#include "kv/operations/needs.h"

#include <algorithm>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "kv/operations/key_operations.h"

namespace decree::kv {
namespace {

constexpr int kKeyField = v1::PutOperation::kKeyFieldNumber;  // of every operation on one key, and of a guard
constexpr int kNoField = 0;

constexpr size_t kDeletionWork = 200;
// However few keys a range has, LevelDB may have to pass many that were deleted.
constexpr size_t kRangeWorkMin = 512 << 10;

size_t WorkOf(const v1::AppendOperation& append) { return LimitOf(append.length_max(), kValueBytesMax); }
size_t WorkOf(const v1::DeleteRangeOperation& del) {
  return std::max(kRangeWorkMin, LimitOf(del.keys_max(), kBudgetKeys) * kDeletionWork);
}

// Calls `visit` with the number and the bytes of each field that has a length, until it returns false.
template <typename Visit>
void VisitFields(std::string_view message, const Visit& visit) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(message.data()),
                                               static_cast<int>(message.size()));
  while (const uint32_t tag = input.ReadTag()) {
    if (WireFormatLite::GetTagWireType(tag) != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      if (!WireFormatLite::SkipField(&input, tag)) return;
      continue;
    }
    uint32_t size = 0;
    if (!input.ReadVarint32(&size)) return;
    const std::string_view field = message.substr(static_cast<size_t>(input.CurrentPosition()), size);
    if (field.size() < size || !visit(WireFormatLite::GetTagFieldNumber(tag), field)) return;
    if (!input.Skip(static_cast<int>(size))) return;
  }
}

// The key of an operation, whose value is compared with that in `expected_field`.
Lookup LookupIn(std::string_view operation, int expected_field = kNoField) {
  Lookup lookup;
  VisitFields(operation, [&](int number, std::string_view bytes) {
    if (number == kKeyField) lookup.key = bytes;
    if (number == expected_field) {
      lookup.value_bytes_first = bytes.size();
      lookup.value_bytes_end = bytes.size() + 1;
    }
    return expected_field != kNoField || lookup.key.empty();
  });
  return lookup;
}

void AddAppend(std::string_view bytes, Needs& needs) {
  v1::AppendOperation append;
  if (!append.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
  needs.keys.push_back({.key = LookupIn(bytes).key, .value_bytes_end = LimitOf(append.length_max(), kValueBytesMax)});
  needs.work += WorkOf(append);
}

void AddDeleteRange(std::string_view bytes, Needs& needs) {
  v1::DeleteRangeOperation del;
  if (!del.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
  needs.ranges.push_back({.range = RangeOf(del), .keys_max = LimitOf(del.keys_max(), kBudgetKeys)});
  needs.work += WorkOf(del);
}

void AddField(int number, std::string_view bytes, Needs& needs) {
  switch (number) {
    case v1::Command::kGuardFieldNumber:
    case v1::Command::kPutFieldNumber:
    case v1::Command::kDeleteFieldNumber:
      return needs.keys.push_back(LookupIn(bytes));
    case v1::Command::kCompareAndSwapFieldNumber:
      return needs.keys.push_back(LookupIn(bytes, v1::CompareAndSwapOperation::kExpectedValueFieldNumber));
    case v1::Command::kCompareAndDeleteFieldNumber:
      return needs.keys.push_back(LookupIn(bytes, v1::CompareAndDeleteOperation::kExpectedValueFieldNumber));
    case v1::Command::kCounterFieldNumber:
      return needs.keys.push_back({.key = LookupIn(bytes).key, .value_bytes_end = kNumberBytesMax + 1});
    case v1::Command::kAppendFieldNumber:
      return AddAppend(bytes, needs);
    case v1::Command::kDeleteRangeFieldNumber:
      return AddDeleteRange(bytes, needs);
    default:
      return;
  }
}

}  // namespace

size_t WorkOf(const v1::Command& command) {
  if (command.has_append()) return WorkOf(command.append());
  return command.has_delete_range() ? WorkOf(command.delete_range()) : 0;
}

void Needs::Add(std::string_view command) {
  VisitFields(command, [this](int number, std::string_view bytes) {
    AddField(number, bytes, *this);
    return number == v1::Command::kGuardFieldNumber;  // The operation comes last.
  });
}

}  // namespace decree::kv
