// KvModel: transactions.

#include <algorithm>
#include <utility>

#include <glog/logging.h>
#include <google/protobuf/text_format.h>

#include "kv/transaction_query.h"
#include "tests/support/kv_model.h"

namespace decree::check {
namespace {

using v1::Command;
using v1::CommandResult;
using v1::KeyValue;
using Path = std::vector<Command>;

// All sequences of operations that compares can lead to.
std::vector<Path> PathsOf(const v1::TransactionOperation& txn) {
  std::vector<Path> all;
  for (const auto* list : {&txn.then(), &txn.otherwise()}) {
    std::vector<Path> paths{{}};
    for (const Command& operation : *list) {
      const std::vector<Path> tails = operation.has_txn() ? PathsOf(operation.txn()) : std::vector<Path>{{operation}};
      for (const Path& head : std::exchange(paths, {})) {
        for (const Path& tail : tails) {
          Path& path = paths.emplace_back(head);
          path.insert(path.end(), tail.begin(), tail.end());
        }
      }
    }
    all.insert(all.end(), paths.begin(), paths.end());
  }
  return all;
}

// Empty if it sets none.
std::string KeySetBy(const Command& command) {
  return command.put().key() + command.compare_and_swap().key() + command.counter().key() + command.append().key();
}
std::string KeyOf(const Command& command) { return KeySetBy(command) + command.delete_().key(); }

bool WritesTwice(const v1::TransactionOperation& txn) {
  for (const Path& path : PathsOf(txn)) {
    for (const Command& set : path) {
      const std::string key = KeySetBy(set);
      const auto writes = [&](const Command& any) {
        return KeyOf(any) == key || (any.has_delete_range() && IsIn(any.delete_range(), key));
      };
      if (!key.empty() && std::ranges::count_if(path, writes) > 1) return true;
    }
  }
  return false;
}

template <typename Value>
bool Relates(const Value& left, v1::Comparison::Relation relation, const Value& right) {
  const bool results[] = {left == right, left != right, left<right, left> right};
  return results[relation];
}

bool Meets(const KeyValue& kv, const v1::Comparison& compare) {
  const v1::Comparison::Relation relation = compare.relation();
  if (compare.has_value()) return kv.version() > 0 && Relates(kv.value(), relation, compare.value());
  if (compare.has_number()) {
    const std::optional<int64_t> number = kv.version() == 0 ? 0 : NumberIn(kv.value());
    return number.has_value() && Relates(*number, relation, compare.number());
  }
  if (compare.has_version()) return Relates(kv.version(), relation, compare.version());
  if (compare.has_create_revision()) return Relates(kv.create_revision(), relation, compare.create_revision());
  if (compare.has_mod_revision()) return Relates(kv.mod_revision(), relation, compare.mod_revision());
  if (compare.has_lease()) return Relates(kv.lease(), relation, compare.lease());
  return Relates(kv.version() > 0, relation, compare.exists());
}

}  // namespace

class KvModel::Transaction {
 public:
  // `written` is the same model, or null if the transaction only reads.
  Transaction(const KvModel& model, KvModel* written, uint64_t before)
      : model_(model), written_(written), before_(before), now_(written == nullptr ? before : before + 1) {}

  CommandResult Execute(const v1::TransactionOperation& txn) {
    keys_left_ = txn.keys_max() == 0 ? 10'000 : txn.keys_max();
    bytes_left_ = txn.bytes_max() == 0 ? 1 << 20 : txn.bytes_max();
    CommandResult result;
    Run(txn, *result.mutable_txn());
    if (refusal_.has_value()) return *refusal_;
    result.mutable_txn()->MergeFrom(told_);
    return result;
  }

 private:
  using Step = v1::TransactionResult::Step;

  void Run(const v1::TransactionOperation& txn, v1::TransactionResult& result) {
    result.set_succeeded(std::ranges::all_of(txn.compares(), [this](const auto& compare) { return Holds(compare); }));
    NoteRefusal({});
    for (const Command& operation : result.succeeded() ? txn.then() : txn.otherwise()) {
      if (refusal_.has_value()) return;
      ++begun_;
      Step& step = *result.add_steps();
      step.set_operation(operation.operation_case());
      Run(operation, step, *step.mutable_result());
      NoteRefusal(step.result());
    }
  }

  void Run(const Command& operation, Step& step, CommandResult& result) {
    if (operation.has_txn()) return Run(operation.txn(), *result.mutable_txn());
    if (operation.has_range()) return Range(operation.range(), step);
    if (operation.has_delete_range()) return DeleteRange(operation, step);
    const KeyValue kv = model_.GetAt(KeyOf(operation) + operation.get().key(), now_);
    if (operation.has_get()) {
      result.set_found(kv.version() > 0);
    } else {
      result = written_->Write(operation);
    }
    if (operation.has_append() && result.changed()) bytes_left_ -= std::ssize(kv.value());
    if (operation.has_get() ? result.found() : result.previous_revision() != 0) Tell(kv, step);
    result.clear_previous_revision();
    result.clear_previous_sub_revision();
    result.clear_previous_value_bytes();
  }

  void NoteRefusal(CommandResult result) {
    if (keys_left_ < 0 || bytes_left_ < 0) {
      result.Clear();
      result.set_refusal(CommandResult::REFUSAL_TRANSACTION_OVER_BUDGET);
    }
    if (refusal_.has_value() || result.refusal() == CommandResult::REFUSAL_NONE) return;
    result.set_refused_operation(begun_);
    refusal_ = result;
  }

  bool Holds(const v1::Comparison& compare) {
    const bool is_range = compare.key().empty();
    std::vector<KeyValue> kvs{model_.GetAt(compare.key(), before_)};
    if (is_range) kvs = model_.List(compare, before_);
    if (kvs.empty()) return Meets({}, compare);
    if (compare.has_exists()) kvs.resize(1);
    return std::ranges::all_of(kvs, [&](const KeyValue& kv) {
      if (is_range) Meet(kv);
      if (compare.has_value() && (is_range || compare.relation() >= v1::Comparison::RELATION_LESS)) {
        bytes_left_ -= std::ssize(kv.value());
      }
      return Meets(kv, compare);
    });
  }

  void Range(const v1::RangeOperation& range, Step& step) {
    v1::RangeRequest request;
    std::string text;
    CHECK(google::protobuf::TextFormat::PrintToString(range, &text));
    CHECK(google::protobuf::TextFormat::ParseFromString(text, &request));
    request.set_revision(now_);
    request.set_keys_only(false);
    std::vector<KeyValue> kvs = model_.Select(request);
    const bool is_by_key = range.sort() == v1::RangeOperation::SORT_KEY;
    CommandResult::Listing& listing = *step.mutable_result()->mutable_listing();
    if (range.limit() != 0 && kvs.size() > range.limit()) {
      listing.set_next(kvs[range.limit() - (is_by_key && range.reverse() ? 1 : 0)].key());
      kvs.resize(range.limit());
    }
    listing.set_count(static_cast<uint32_t>(kvs.size()));
    listing.set_keys_only(range.keys_only());
    for (const KeyValue& kv : model_.List(range, now_)) {
      Meet(kv);
      if (is_by_key && !range.reverse() && kv.key() == listing.next()) break;
    }
    for (const KeyValue& kv : kvs) {
      if (!range.count_only()) Tell(kv, step);
    }
  }

  void DeleteRange(const Command& operation, Step& step) {
    std::vector<KeyValue> kvs = model_.List(operation.delete_range(), now_);
    const CommandResult& result = *step.mutable_result() = written_->Write(operation);
    if (result.refusal() != CommandResult::REFUSAL_NONE) kvs.resize(result.range().keys() + 1);
    for (const KeyValue& kv : kvs) {
      Meet(kv);
      if (model_.GetAt(kv.key(), now_).version() > 0) continue;
      result.range().tells() ? Tell(kv, step) : void(bytes_left_ -= std::ssize(kv.value()));
    }
  }

  void Meet(const KeyValue& kv) {
    --keys_left_;
    bytes_left_ -= std::ssize(kv.key());
  }

  void Tell(const KeyValue& kv, Step& step) {
    const auto bytes = static_cast<uint32_t>(kv.key().size() + kv.value().size());
    bytes_left_ -= bytes;
    step.set_records(step.records() + 1);
    told_.add_revisions(kv.mod_revision());
    told_.add_sub_revisions(model_.SubRevisionOf(kv));
    told_.set_record_bytes(told_.record_bytes() + bytes + 32);
  }

  const KvModel& model_;
  KvModel* const written_;
  const uint64_t before_;
  const uint64_t now_;
  int64_t keys_left_ = 0;
  int64_t bytes_left_ = 0;
  uint32_t begun_ = 0;
  v1::TransactionResult told_;
  std::optional<CommandResult> refusal_;
};

CommandResult KvModel::Transact(const Command& command) {
  CommandResult result;
  if (WritesTwice(command.txn())) {
    result.set_refusal(CommandResult::REFUSAL_LIMIT);
    return result;
  }
  if (const std::optional<CommandResult> refusal = Guard(command, revision_)) return *refusal;
  result = Transaction(*this, this, revision_).Execute(command.txn());
  if (result.refusal() != CommandResult::REFUSAL_NONE) {
    for (const KeyValue& kv : changes_[revision_ + 1]) keys_[kv.key()].erase(revision_ + 1);
    changes_[revision_ + 1].clear();
  }
  result.set_changed(!changes_[revision_ + 1].empty());
  return result;
}

void KvModel::ExpectRead(const kv::View& view, const Command& command) const {
  const uint64_t revision = view.state().revision;
  CommandResult expected =
      Guard(command, revision).value_or(Transaction(*this, nullptr, revision).Execute(command.txn()));
  expected.set_revision(revision);
  expected.set_store_epoch(1);
  const CommandResult result = kv::ReadTransaction(view, command);
  ExpectSame(result, expected, command);
  CHECK(view.RecordsOf(result).has_value()) << "model: a read lacks its records";
  ExpectRecords(view, result);
}

}  // namespace decree::check
