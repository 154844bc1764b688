#include "tests/support/kv_model.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <tuple>

#include <glog/logging.h>

#include "kv/command.h"
#include "kv/range_query.h"
#include "rpc/common/range_pages.h"

namespace decree::check {
namespace {

using v1::CommandResult;
using v1::KeyValue;
__extension__ using Wide = __int128;

bool Exists(const KeyValue& kv) { return kv.version() > 0; }
uint64_t Or(uint64_t number, uint64_t if_zero) { return number == 0 ? if_zero : number; }

bool IsRefusedBySession(const CommandResult& result) {
  const CommandResult::Refusal refusal = result.refusal();
  return refusal == CommandResult::REFUSAL_SESSION_UNKNOWN || refusal == CommandResult::REFUSAL_BELOW_FLOOR ||
         refusal == CommandResult::REFUSAL_SESSION_FULL || refusal == CommandResult::REFUSAL_SETTLED;
}

template <typename Comparison>
bool Meets(const KeyValue& kv, const Comparison& comparison) {
  if (!Exists(kv)) return false;
  if (comparison.has_expected_value()) return kv.value() == comparison.expected_value();
  return kv.version() == comparison.expected_version() || kv.mod_revision() == comparison.expected_mod_revision();
}

CommandResult Refused(CommandResult::Refusal refusal, CommandResult result = {}) {
  result.set_refusal(refusal);
  return result;
}

CommandResult WithNumbers(int64_t before, int64_t after, CommandResult result) {
  result.mutable_numbers()->set_before(before);
  result.mutable_numbers()->set_after(after);
  return result;
}

void ExpectSame(const std::vector<KeyValue>& found, const std::vector<KeyValue>& expected,
                const google::protobuf::Message& asked) {
  CHECK_EQ(found.size(), expected.size()) << "model: " << asked.ShortDebugString();
  for (size_t i = 0; i < found.size(); ++i) check::ExpectSame(found[i], expected[i], asked);
}

KeyValue ToKeyValue(const KeyView& view) {
  KeyValue kv;
  kv.set_key(std::string(view.key));
  kv.set_value(std::string(view.value));
  kv.set_create_revision(view.create_revision);
  kv.set_mod_revision(view.mod_revision);
  kv.set_version(view.version);
  kv.set_lease(view.lease);
  return kv;
}

}  // namespace

std::optional<int64_t> NumberIn(const std::string& value) {
  const size_t sign = value.starts_with('-') ? 1 : 0;
  if (value.size() == sign || value.size() > 20) return std::nullopt;
  if (value.find_first_not_of("0123456789", sign) != std::string::npos) return std::nullopt;
  errno = 0;
  const int64_t number = std::strtoll(value.c_str(), nullptr, 10);
  return errno == 0 ? std::optional(number) : std::nullopt;
}

void ExpectSame(const google::protobuf::Message& found, const google::protobuf::Message& expected,
                const google::protobuf::Message& asked) {
  CHECK(found.SerializeAsString() == expected.SerializeAsString())
      << "model: {" << found.ShortDebugString() << "} instead of {" << expected.ShortDebugString() << "} for "
      << asked.ShortDebugString();
}

// ---- Reads ----

KeyValue KvModel::GetAt(const std::string& key, uint64_t revision) const {
  const auto changes = keys_.find(key);
  if (changes == keys_.end()) return {};
  const auto later = changes->second.upper_bound(revision);
  return later == changes->second.begin() || !Exists(std::prev(later)->second) ? KeyValue() : std::prev(later)->second;
}

uint32_t KvModel::SubRevisionOf(const KeyValue& kv) const {
  if (!Exists(kv)) return 0;
  const std::vector<KeyValue>& changes = changes_.at(kv.mod_revision());
  return static_cast<uint32_t>(std::ranges::find(changes, kv.key(), &KeyValue::key) - changes.begin());
}

std::vector<KeyValue> KvModel::Select(const v1::RangeRequest& request) const {
  std::vector<KeyValue> kvs = List(request, request.revision());
  std::erase_if(kvs, [&](const KeyValue& kv) {
    return kv.create_revision() < request.min_create_revision() || kv.mod_revision() < request.min_mod_revision() ||
           kv.create_revision() > Or(request.max_create_revision(), UINT64_MAX) ||
           kv.mod_revision() > Or(request.max_mod_revision(), UINT64_MAX);
  });
  std::ranges::sort(kvs, {}, [sort = request.sort()](const KeyValue& kv) {
    const uint64_t numbers[] = {0, kv.version(), kv.create_revision(), kv.mod_revision(), 0};
    return std::tuple(numbers[sort], sort == v1::RangeRequest::SORT_VALUE ? kv.value() : "", kv.key());
  });
  if (request.reverse()) std::ranges::reverse(kvs);
  for (KeyValue& kv : kvs) {
    if (request.keys_only()) kv.clear_value();
  }
  return kvs;
}

void KvModel::ExpectRange(const kv::View& view, v1::RangeRequest request) const {
  v1::RangeRequest asked = request;
  asked.set_revision(Or(request.revision(), view.state().revision));
  const bool is_readable = asked.revision() >= view.state().oldest && asked.revision() <= view.state().revision;
  std::vector<KeyValue> found;
  uint64_t count = 0;
  for (bool goes_on = true; goes_on;) {
    v1::RangeResponse page;
    const Status read = kv::ReadPage(view, request, page);
    CHECK(is_readable ? read.ok() : absl::IsOutOfRange(read)) << "model: " << read << ": " << asked.ShortDebugString();
    if (!is_readable) return;
    CHECK_LE(page.count(), Or(request.limit(), UINT64_MAX));
    count += page.count();
    CHECK_LE(count, keys_.size()) << "model: the pages have no end: " << asked.ShortDebugString();
    CHECK(IsWellFormed(page));
    for (const KeyView key : PageKeys(page)) found.push_back(ToKeyValue(key));
    goes_on = rpc::ContinueAfter(page, request);
  }
  const std::vector<KeyValue> expected = Select(asked);
  CHECK_EQ(count, expected.size()) << "model: " << asked.ShortDebugString();
  ExpectSame(found, asked.count_only() ? std::vector<KeyValue>() : expected, asked);
}

void KvModel::ExpectHistory(const kv::View& view, v1::HistoryRequest request) const {
  const uint64_t oldest = view.state().oldest;
  const uint64_t newest = Or(request.revision(), view.state().revision);
  const bool is_readable = newest >= oldest && newest <= view.state().revision;
  std::vector<KeyValue> found;
  do {
    v1::HistoryResponse page;
    const Status read = kv::ReadPage(view, request, page);
    CHECK(is_readable ? read.ok() : absl::IsOutOfRange(read))
        << "model: " << read << ": " << request.ShortDebugString();
    if (!is_readable) return;
    CHECK_LE(static_cast<uint64_t>(page.changes_size()), Or(request.limit(), UINT64_MAX));
    found.insert(found.end(), page.changes().begin(), page.changes().end());
    CHECK_LE(found.size(), newest) << "model: the pages have no end: " << request.ShortDebugString();
    request.set_revision(page.next());
  } while (request.revision() != 0);
  std::vector<KeyValue> expected;
  if (const KeyValue then = GetAt(request.key(), oldest); Exists(then)) expected.push_back(then);
  if (const auto changes = keys_.find(request.key()); changes != keys_.end()) {
    for (const auto& [revision, kv] : changes->second) {
      if (revision > oldest && revision <= newest) expected.push_back(kv);
    }
  }
  std::ranges::reverse(expected);
  ExpectSame(found, expected, request);
}

void KvModel::ExpectRecords(const kv::View& view, const CommandResult& result) const {
  std::vector<KeyValue> expected;
  if (result.range().tells()) expected = deleted_.at(result.revision());
  if (result.previous_revision() != 0) {
    expected.push_back(changes_.at(result.previous_revision()).at(result.previous_sub_revision()));
  }
  for (int i = 0; i < result.txn().revisions_size(); ++i) {
    expected.push_back(changes_.at(result.txn().revisions(i)).at(result.txn().sub_revisions(i)));
  }
  const std::optional<std::vector<KeyValue>> found = view.RecordsOf(result);
  if (found.has_value()) return ExpectSame(*found, expected, result);
  CHECK_LE(result.revision(), view.state().oldest) << "model: what can still be read was removed";
}

// ---- Writes ----

void KvModel::Follow(std::string_view bytes, const CommandResult& result) {
  const std::optional<v1::Command> command = kv::ParseCommand(bytes);
  if (!command.has_value() || IsRefusedBySession(result)) return;
  const bool is_on_leases = kv::IsLeaseCommand(*command);
  if (!is_on_leases && !kv::DoesSomethingToKeys(*command)) return;
  const auto [answer, is_new] = answers_.try_emplace({command->session(), command->number()});
  if (is_new || command->session() == 0) {
    answer->second = is_on_leases ? ExecuteOnLeases(*command, result.leases().granted()) : Execute(*command);
    if (!is_on_leases && answer->second.changed()) ++revision_;
    answer->second.set_revision(revision_);
    answer->second.set_store_epoch(1);
  }
  ExpectSame(result, answer->second, *command);
}

std::optional<CommandResult> KvModel::Guard(const v1::Command& command, uint64_t revision) const {
  const KeyValue lock = GetAt(command.guard().key(), revision);
  if (lock.create_revision() == command.guard().create_revision()) return std::nullopt;
  CommandResult result = Refused(CommandResult::REFUSAL_GUARD);
  if (!Exists(lock)) return result;
  result.mutable_guard_key()->set_create_revision(lock.create_revision());
  result.mutable_guard_key()->set_mod_revision(lock.mod_revision());
  result.mutable_guard_key()->set_version(lock.version());
  return result;
}

CommandResult KvModel::Execute(const v1::Command& command) {
  if (command.has_txn()) return Transact(command);
  const std::optional<CommandResult> refusal = Guard(command, revision_);
  return refusal.has_value() ? *refusal : Write(command);
}

CommandResult KvModel::Write(const v1::Command& command) {
  if (command.has_put()) return Put(command.put());
  if (command.has_delete_()) return Delete(command.delete_().key(), command.delete_().return_previous());
  if (command.has_delete_range()) return DeleteRange(command.delete_range());
  if (command.has_counter()) return Count(command.counter());
  if (command.has_append()) return Append(command.append());
  if (command.has_compare_and_delete()) {
    const std::string& key = command.compare_and_delete().key();
    return Meets(Get(key), command.compare_and_delete()) ? Delete(key, true) : Look(key, true);
  }
  CHECK(command.has_compare_and_swap()) << "model: an unknown operation: " << command.ShortDebugString();
  const v1::CompareAndSwapOperation& swap = command.compare_and_swap();
  const bool swaps = swap.expected_absent() ? !Exists(Get(swap.key())) : Meets(Get(swap.key()), swap);
  return swaps ? Set(swap.key(), swap.value(), true, swap.lease()) : Look(swap.key(), true);
}

CommandResult KvModel::DeleteRange(const v1::DeleteRangeOperation& del) {
  CommandResult result;
  std::vector<KeyValue> kvs = List(del, revision_ + 1);
  for (uint32_t i = 0, bytes = 0; i < kvs.size(); ++i) {
    bytes += static_cast<uint32_t>(kvs[i].key().size() + kvs[i].value().size());
    if (i < Or(del.keys_max(), 10'000) && bytes <= Or(del.bytes_max(), i == 0 ? bytes : 1 << 20)) continue;
    result.mutable_range()->set_keys(i);
    return Refused(CommandResult::REFUSAL_OVER_BUDGET, result);
  }
  std::erase_if(kvs,
                [&](const KeyValue& kv) { return kv.create_revision() > Or(del.max_create_revision(), UINT64_MAX); });
  result.mutable_range()->set_keys(static_cast<uint32_t>(kvs.size()));
  if (kvs.empty()) return result;
  deleted_[revision_ + 1] = kvs;
  for (const KeyValue& kv : kvs) Change(kv.key(), {});
  result.set_changed(true);
  result.mutable_range()->set_tells(del.return_previous());
  return result;
}

CommandResult KvModel::Count(const v1::CounterOperation& counter) {
  const std::string& key = counter.key();
  const KeyValue kv = Get(key);
  if (Exists(kv) && !NumberIn(kv.value())) return Refused(CommandResult::REFUSAL_NOT_A_NUMBER, Look(key, false));
  const int64_t before = NumberIn(kv.value()).value_or(0);
  Wide sum = Wide{before} + counter.add();
  if (counter.has_raise_to() && (!Exists(kv) || before < counter.raise_to())) sum = counter.raise_to();
  if (counter.has_lower_to() && (!Exists(kv) || before > counter.lower_to())) sum = counter.lower_to();
  if (sum < (counter.has_min() ? counter.min() : INT64_MIN) || sum > (counter.has_max() ? counter.max() : INT64_MAX)) {
    return Refused(CommandResult::REFUSAL_OUT_OF_BOUNDS, WithNumbers(before, 0, Look(key, false)));
  }
  const auto after = static_cast<int64_t>(sum);
  const bool tells = counter.return_previous();
  CommandResult result = Exists(kv) && after == before ? Look(key, tells) : Set(key, std::to_string(after), tells);
  result.set_version(Get(key).version());
  return WithNumbers(before, after, result);
}

CommandResult KvModel::Append(const v1::AppendOperation& append) {
  const std::string& key = append.key();
  const KeyValue kv = Get(key);
  const std::string value = kv.value() + append.suffix();
  if (value.size() > Or(append.length_max(), 1 << 20)) {
    return Refused(CommandResult::REFUSAL_TOO_LONG, WithNumbers(std::ssize(kv.value()), 0, Look(key, false)));
  }
  const bool tells = append.return_previous();
  CommandResult result = Exists(kv) && value == kv.value() ? Look(key, tells) : Set(key, value, tells);
  result.set_version(Get(key).version());
  return WithNumbers(std::ssize(kv.value()), std::ssize(value), result);
}

CommandResult KvModel::Look(const std::string& key, bool tells) const {
  const KeyValue kv = Get(key);
  CommandResult result;
  result.set_found(Exists(kv));
  if (tells) result.set_previous_revision(kv.mod_revision());
  if (tells) result.set_previous_sub_revision(SubRevisionOf(kv));
  if (tells) result.set_previous_value_bytes(static_cast<uint32_t>(kv.value().size()));
  return result;
}

CommandResult KvModel::Put(const v1::PutOperation& put) {
  const KeyValue kv = Get(put.key());
  if (!Exists(kv) && (put.keep_value() || put.keep_lease())) return Refused(CommandResult::REFUSAL_KEY_NOT_FOUND);
  return Set(put.key(), put.keep_value() ? kv.value() : put.value(), put.return_previous(),
             put.keep_lease() ? std::nullopt : std::optional(put.lease()));
}

CommandResult KvModel::Set(const std::string& key, const std::string& value, bool tells,
                           std::optional<uint64_t> lease) {
  if (lease.value_or(0) != 0 && !IsAlive(*lease))
    return Refused(CommandResult::REFUSAL_LEASE_NOT_FOUND, Look(key, false));
  CommandResult result = Look(key, tells);
  KeyValue kv = Get(key);
  kv.set_value(value);
  kv.set_lease(lease.value_or(kv.lease()));
  kv.set_create_revision(Or(kv.create_revision(), revision_ + 1));
  kv.set_version(kv.version() + 1);
  Change(key, kv);
  result.set_changed(true);
  result.set_version(kv.version());
  return result;
}

CommandResult KvModel::Delete(const std::string& key, bool tells) {
  CommandResult result = Look(key, tells);
  result.set_changed(result.found());
  if (result.found()) Change(key, {});
  return result;
}

void KvModel::Change(const std::string& key, KeyValue kv) {
  kv.set_key(key);
  kv.set_mod_revision(revision_ + 1);
  CHECK(keys_[key].emplace(revision_ + 1, kv).second) << "model: a key is written twice";
  changes_[revision_ + 1].push_back(kv);
}

}  // namespace decree::check
