#include "kv/keys/key_codec.h"

#include <glog/logging.h>

#include "paxos/base/ids.h"

namespace decree::kv {
namespace {

constexpr size_t kPrefixBytes = sizeof(uint32_t) + 1;
constexpr size_t kRevisionBytes = sizeof(uint64_t) + sizeof(uint32_t);
// The two bytes that end an escaped key.
constexpr size_t kMarkBytes = 2;

// Numbers are big-endian, so that they sort like their bytes.
template <typename Raw>
void PutOrdered(std::string& out, Raw value) {
  char bytes[sizeof(value)];
  for (size_t i = sizeof(value); i > 0; value >>= 8) bytes[--i] = static_cast<char>(value);
  out.append(bytes, sizeof(bytes));
}

template <typename Raw>
Raw GetOrdered(std::string_view bytes) {
  CHECK_GE(bytes.size(), sizeof(Raw));
  Raw value = 0;
  for (size_t i = 0; i < sizeof(Raw); ++i) {
    value = static_cast<Raw>(value << 8 | static_cast<unsigned char>(bytes[i]));
  }
  return value;
}

std::string Prefix(Kind kind, size_t bytes_behind) {
  std::string out;
  out.reserve(kPrefixBytes + bytes_behind);
  PutOrdered(out, paxos::kGroup.value());
  out.push_back(static_cast<char>(kind));
  return out;
}

// The end of all keys of this kind.
std::string EndOf(Kind kind) {
  std::string out = Prefix(kind, 0);
  ++out.back();
  return out;
}

// A zero byte becomes 00 ff, and 00 01 marks the end, so that no key is a prefix of another.
void PutEscaped(std::string& out, std::string_view key) {
  for (const char byte : key) {
    out.push_back(byte);
    if (byte == '\0') out.push_back('\xff');
  }
  out.push_back('\0');
  out.push_back('\x01');
}

// Whether the bytes behind a key's prefix are such as this kind has.
bool IsRest(Kind kind, std::string_view rest) {
  switch (kind) {
    case Kind::kAnswers:
      return rest.size() == 2 * sizeof(uint64_t);
    case Kind::kChange:
      return rest.size() == kRevisionBytes;
    case Kind::kHead:
      return true;
    case Kind::kMeta:
      return rest.size() == 1;
    case Kind::kLeasedKey:
      return rest.size() > sizeof(uint64_t);
    case Kind::kLease:
    case Kind::kRemoved:
    case Kind::kSession:
      return rest.size() == sizeof(uint64_t);
    case Kind::kSignpost:
      return rest.size() >= kMarkBytes + kRevisionBytes;
  }
  return false;
}

}  // namespace

std::optional<Kind> KindOf(std::string_view store_key) {
  if (store_key.size() < kPrefixBytes || GetOrdered<uint32_t>(store_key) != paxos::kGroup.value()) return std::nullopt;
  const Kind kind{store_key[kPrefixBytes - 1]};
  return IsRest(kind, store_key.substr(kPrefixBytes)) ? std::optional(kind) : std::nullopt;
}

std::string HeadKey(std::string_view key) { return Prefix(Kind::kHead, key.size()).append(key); }

std::string HeadsEnd() { return EndOf(Kind::kHead); }

std::string_view KeyOfHead(std::string_view head_key) {
  CHECK_GE(head_key.size(), kPrefixBytes);
  return head_key.substr(kPrefixBytes);
}

std::string ChangeKey(Revision revision) {
  std::string out = Prefix(Kind::kChange, kRevisionBytes);
  PutOrdered(out, revision.main);
  PutOrdered(out, revision.sub);
  return out;
}

std::string SignpostKey(std::string_view key, Revision revision) {
  std::string out = Prefix(Kind::kSignpost, key.size() + kMarkBytes + kRevisionBytes);
  PutEscaped(out, key);
  PutOrdered(out, revision.main);
  PutOrdered(out, revision.sub);
  return out;
}

std::string SignpostsEnd(std::string_view key) {
  std::string out = Prefix(Kind::kSignpost, key.size() + kMarkBytes);
  PutEscaped(out, key);
  out.back() = '\x02';
  return out;
}

std::string SignpostsEnd() { return EndOf(Kind::kSignpost); }

std::string KeyOfSignpost(std::string_view signpost_key) {
  CHECK_GE(signpost_key.size(), kPrefixBytes + kMarkBytes + kRevisionBytes);
  const std::string_view escaped =
      signpost_key.substr(kPrefixBytes, signpost_key.size() - kPrefixBytes - kMarkBytes - kRevisionBytes);
  std::string key;
  key.reserve(escaped.size());
  for (size_t i = 0; i < escaped.size(); ++i) {
    key.push_back(escaped[i]);
    if (escaped[i] == '\0') ++i;
  }
  return key;
}

Revision RevisionOfSignpost(std::string_view signpost_key) {
  CHECK_GE(signpost_key.size(), kPrefixBytes + kMarkBytes + kRevisionBytes);
  const std::string_view bytes = signpost_key.substr(signpost_key.size() - kRevisionBytes);
  return {.main = GetOrdered<uint64_t>(bytes), .sub = GetOrdered<uint32_t>(bytes.substr(sizeof(uint64_t)))};
}

std::string SessionKey(uint64_t session) {
  std::string out = Prefix(Kind::kSession, sizeof(session));
  PutOrdered(out, session);
  return out;
}

std::string SessionsEnd() { return EndOf(Kind::kSession); }

uint64_t SessionOf(std::string_view session_key) {
  CHECK_EQ(session_key.size(), kPrefixBytes + sizeof(uint64_t));
  return GetOrdered<uint64_t>(session_key.substr(kPrefixBytes));
}

std::string AnswersKey(uint64_t session, uint64_t first_number) {
  std::string out = Prefix(Kind::kAnswers, sizeof(session) + sizeof(first_number));
  PutOrdered(out, session);
  PutOrdered(out, first_number);
  return out;
}

std::string AnswersEnd() { return EndOf(Kind::kAnswers); }

uint64_t SessionOfAnswers(std::string_view answers_key) {
  CHECK_EQ(answers_key.size(), kPrefixBytes + 2 * sizeof(uint64_t));
  return GetOrdered<uint64_t>(answers_key.substr(kPrefixBytes));
}

uint64_t FirstNumberOf(std::string_view answers_key) {
  CHECK_EQ(answers_key.size(), kPrefixBytes + 2 * sizeof(uint64_t));
  return GetOrdered<uint64_t>(answers_key.substr(kPrefixBytes + sizeof(uint64_t)));
}

std::string RemovedKey(uint64_t part) {
  std::string out = Prefix(Kind::kRemoved, sizeof(part));
  PutOrdered(out, part);
  return out;
}

std::string RemovedEnd() { return EndOf(Kind::kRemoved); }

uint64_t PartOfRemoved(std::string_view removed_key) {
  CHECK_EQ(removed_key.size(), kPrefixBytes + sizeof(uint64_t));
  return GetOrdered<uint64_t>(removed_key.substr(kPrefixBytes));
}

std::string LeaseKey(uint64_t lease) {
  std::string out = Prefix(Kind::kLease, sizeof(lease));
  PutOrdered(out, lease);
  return out;
}

std::string LeasesEnd() { return EndOf(Kind::kLease); }

uint64_t LeaseOf(std::string_view lease_key) { return GetOrdered<uint64_t>(lease_key.substr(kPrefixBytes)); }

std::string LeasedKey(uint64_t lease, std::string_view key) {
  std::string out = Prefix(Kind::kLeasedKey, sizeof(lease) + key.size());
  PutOrdered(out, lease);
  return out.append(key);
}

std::string LeasedKeysEnd() { return EndOf(Kind::kLeasedKey); }

std::string MetaKey(Meta which) {
  std::string out = Prefix(Kind::kMeta, 1);
  out.push_back(static_cast<char>(which));
  return out;
}

}  // namespace decree::kv
