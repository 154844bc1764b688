#include "tests/support/random_requests.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "kv/command.h"

namespace decree::check {
namespace {

class Dice {
 public:
  Dice(Random& random, const KvModel& model) : random_(random), model_(model) {}

  v1::Command Command() {
    v1::Command command = Guarded();
    if (random_.Chance(0.3)) {
      // Most would write some key twice; few of those are kept.
      do {
        *command.mutable_txn() = Transaction(/*writes=*/true);
      } while (!kv::CheckCommand(command).ok() && random_.Chance(0.9));
    } else if (random_.Chance(0.05)) {
      Compare(*command.mutable_compare_and_swap());
    } else if (random_.Chance(0.1)) {
      Compare(*command.mutable_compare_and_delete());
    } else {
      Write(command);
    }
    return command;
  }

  v1::Command ReadOnlyTransaction() {
    v1::Command command = Guarded();
    *command.mutable_txn() = Transaction(/*writes=*/false);
    return command;
  }

  v1::HistoryRequest History() {
    v1::HistoryRequest history;
    history.set_key(Key());
    history.set_revision(Revision(0.5));
    history.set_limit(Limit(20));
    return history;
  }

  v1::RangeRequest Range() {
    v1::RangeRequest range;
    Bound(range);
    if (random_.Chance(0.1)) range.clear_prefix();
    range.set_revision(Revision(0.5));
    range.set_page_bytes(Limit(200));
    Select(range);
    return range;
  }

 private:
  // Some are prefixes of others, and have the bytes that are special in the store.
  std::string Key() {
    std::string key(1, 'm');
    for (uint64_t more = random_.Below(3); more > 0; --more) key.push_back("\0\x01\xff"[random_.Below(3)]);
    return key;
  }
  int64_t Number() {
    if (random_.Chance(0.1)) return random_.Chance(0.5) ? INT64_MIN : INT64_MAX;
    return static_cast<int64_t>(random_.Below(7)) - 3;
  }
  std::string Value() {
    constexpr const char* kOdd[] = {"", "-", "+1", " 1", "1\n", "007", "-0", "9223372036854775808", "\xff"};
    return random_.Chance(0.3) ? kOdd[random_.Below(std::size(kOdd))] : std::to_string(Number());
  }
  uint32_t Limit(uint32_t most) { return random_.Chance(0.6) ? 0 : static_cast<uint32_t>(1 + random_.Below(most)); }
  uint64_t Revision(double chance) {
    return random_.Chance(chance) ? model_.revision() - random_.Below(std::min<uint64_t>(model_.revision(), 60)) : 0;
  }
  uint64_t Near(uint64_t number) { return random_.Chance(0.7) ? number : random_.Below(2) * (number + 1); }

  template <typename Write>
  Write& OnKey(Write& write) {
    write.set_key(Key());
    write.set_return_previous(random_.Chance(0.5));
    return write;
  }
  template <typename Comparison>
  void Compare(Comparison& comparison) {
    comparison.set_key(Key());
    const v1::KeyValue kv = model_.Get(comparison.key());
    const uint64_t kind = random_.Below(3);
    if (kind == 0) comparison.set_expected_value(random_.Chance(0.5) ? kv.value() : Value());
    if (kind == 1) comparison.set_expected_version(Near(kv.version()));
    if (kind == 2) comparison.set_expected_mod_revision(Near(kv.mod_revision()));
  }
  template <typename Message>
  void Bound(Message& range) {
    range.set_prefix(random_.Chance(0.3) ? "m" : Key());
    if (random_.Chance(0.3)) range.set_first(Key());
    if (random_.Chance(0.3)) range.set_end(Key());
  }
  void DeleteRange(v1::DeleteRangeOperation& del) {
    Bound(del);
    del.set_max_create_revision(Revision(0.3));
    del.set_keys_max(Limit(4));
    del.set_bytes_max(Limit(30));
    del.set_return_previous(random_.Chance(0.5));
  }
  void Count(v1::CounterOperation& counter) {
    const uint64_t kind = random_.Below(4);
    if (kind == 0) return counter.set_raise_to(Number());
    if (kind == 1) return counter.set_lower_to(Number());
    counter.set_add(Number());
    if (random_.Chance(0.3)) counter.set_min(-2);
    if (random_.Chance(0.3)) counter.set_max(0);
  }

  void Write(v1::Command& command) {
    const uint64_t kind = random_.Below(17);
    if (kind < 5) {
      OnKey(*command.mutable_put()).set_value(Value());
    } else if (kind < 6) {
      OnKey(*command.mutable_delete_());
    } else if (kind < 9) {
      DeleteRange(*command.mutable_delete_range());
    } else if (kind < 14) {
      Count(OnKey(*command.mutable_counter()));
    } else {
      OnKey(*command.mutable_append()).set_suffix(Value());
      command.mutable_append()->set_length_max(Limit(30));
    }
  }
  v1::Command Guarded() {
    v1::Command command;
    if (random_.Chance(0.2)) {
      command.mutable_guard()->set_key(Key());
      command.mutable_guard()->set_create_revision(Near(model_.Get(command.guard().key()).create_revision()));
    }
    return command;
  }
  template <typename Range>
  void Select(Range& range) {
    range.set_limit(Limit(5));
    range.set_reverse(random_.Chance(0.5));
    range.set_keys_only(random_.Chance(0.3));
    range.set_count_only(random_.Chance(0.15));
    range.set_min_create_revision(Revision(0.1));
    range.set_max_create_revision(Revision(0.1));
    range.set_min_mod_revision(Revision(0.1));
    range.set_max_mod_revision(Revision(0.1));
    if (!range.count_only() && !range.prefix().empty() && random_.Chance(0.4)) {
      range.set_sort(static_cast<typename Range::Sort>(random_.Below(Range::Sort_ARRAYSIZE)));
    }
  }

  // ---- Transactions ----

  v1::TransactionOperation Transaction(bool writes, int level = 1) {
    v1::TransactionOperation txn;
    for (uint64_t count = random_.Below(3); count > 0; --count) Comparison(*txn.add_compares());
    for (uint64_t count = random_.Below(5); count > 0; --count) Operation(writes, level, *txn.add_then());
    for (uint64_t count = random_.Below(3); count > 0; --count) Operation(writes, level, *txn.add_otherwise());
    if (level == 1) txn.set_keys_max(Limit(15));
    if (level == 1) txn.set_bytes_max(Limit(150));
    return txn;
  }
  void Operation(bool writes, int level, v1::Command& operation) {
    if (level < 4 && random_.Chance(0.15)) {
      *operation.mutable_txn() = Transaction(writes, level + 1);
    } else if (writes && random_.Chance(0.05)) {
      operation.mutable_compare_and_swap()->set_key(Key());
      operation.mutable_compare_and_swap()->set_expected_absent(true);
    } else if (writes && random_.Chance(0.6)) {
      Write(operation);
    } else if (random_.Chance(0.5)) {
      operation.mutable_get()->set_key(Key());
    } else {
      Bound(*operation.mutable_range());
      Select(*operation.mutable_range());
    }
  }
  void Comparison(v1::Comparison& comparison) {
    const std::string key = Key();
    const v1::KeyValue kv = model_.Get(key);
    random_.Chance(0.3) ? Bound(comparison) : comparison.set_key(key);
    const uint64_t kind = random_.Below(7);
    if (kind <= 1) comparison.set_value(random_.Chance(0.7) ? kv.value() : Value());
    if (kind == 1 && NumberIn(comparison.value()).has_value()) comparison.set_number(*NumberIn(comparison.value()));
    if (kind == 1 && comparison.value().empty() && !comparison.has_number()) comparison.set_number(0);
    if (kind == 2) comparison.set_version(Near(kv.version()));
    if (kind == 3) comparison.set_create_revision(Near(kv.create_revision()));
    if (kind == 4) comparison.set_mod_revision(Near(kv.mod_revision()));
    if (kind == 5) comparison.set_lease(Near(kv.lease()));
    if (kind == 6) comparison.set_exists(random_.Chance(0.5));
    if (random_.Chance(0.5))
      comparison.set_relation(static_cast<v1::Comparison::Relation>(random_.Below(kind == 6 ? 2 : 4)));
  }

  Random& random_;
  const KvModel& model_;
};

}  // namespace

v1::Command DrawCommand(Random& random, const KvModel& model) { return Dice(random, model).Command(); }

void ExpectRandomRead(Random& random, const KvModel& model, const kv::View& view) {
  Dice dice(random, model);
  const uint64_t kind = random.Below(5);
  if (kind == 0) return model.ExpectHistory(view, dice.History());
  if (kind == 1) return model.ExpectRead(view, dice.ReadOnlyTransaction());
  v1::RangeRequest range = dice.Range();
  range.set_packed(kind == 2);
  model.ExpectRange(view, range);
}

}  // namespace decree::check
