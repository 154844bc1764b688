#include "kv/sessions/legacy_sessions.h"

#include <optional>
#include <string>

#include <google/protobuf/io/coded_stream.h>

#include "decree/v1/kv.pb.h"

namespace decree::kv::legacy {
namespace {

// A field with a one-byte tag and a length.
size_t FieldBytes(size_t length) { return 1 + google::protobuf::io::CodedOutputStream::VarintSize64(length) + length; }

// Null if the command's result had no previous record.
const std::string* KeyOfPrevious(const v1::Command& command) {
  if (command.put().return_previous()) return &command.put().key();
  if (command.delete_().return_previous()) return &command.delete_().key();
  return command.has_compare_and_swap() ? &command.compare_and_swap().key() : nullptr;
}

}  // namespace

size_t PreviousBytes(const v1::Command& command, Overlay& overlay) {
  const std::string* const key = KeyOfPrevious(command);
  if (key == nullptr) return 0;
  const std::optional<KeyCounters>& counters = overlay.CountersOf(*key);
  if (!counters.has_value()) return 0;
  v1::KeyValue previous;
  previous.set_key(*key);
  previous.set_create_revision(counters->create_revision);
  previous.set_mod_revision(counters->modified.main);
  previous.set_version(counters->version);
  return FieldBytes(previous.ByteSizeLong() + (counters->value_bytes == 0 ? 0 : FieldBytes(counters->value_bytes)));
}

void NoteBytes(size_t previous_bytes, v1::CommandResult& result) {
  if (result.refusal() != v1::CommandResult::REFUSAL_NONE) return;
  v1::CommandResult rest = result;
  rest.clear_previous_revision();
  rest.clear_previous_sub_revision();
  rest.clear_previous_value_bytes();
  result.set_legacy_bytes(static_cast<uint32_t>(rest.ByteSizeLong() + previous_bytes));
}

size_t BytesOf(std::string_view result) {
  v1::CommandResult parsed;
  const bool has_size =
      parsed.ParseFromArray(result.data(), static_cast<int>(result.size())) && parsed.legacy_bytes() > 0;
  return has_size ? parsed.legacy_bytes() : result.size();
}

}  // namespace decree::kv::legacy
