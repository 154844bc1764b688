#include "tests/support/random_requests.h"

#include <algorithm>
#include <iterator>
#include <string>

namespace decree::check {
namespace {

class Dice {
 public:
  Dice(Random& random, const KvModel& model) : random_(random), model_(model) {}

  v1::Command Command() {
    v1::Command command;
    if (random_.Chance(0.2)) {
      command.mutable_guard()->set_key(Key());
      command.mutable_guard()->set_create_revision(Near(model_.Get(command.guard().key()).create_revision()));
    }
    const uint64_t kind = random_.Below(20);
    if (kind < 5) {
      OnKey(*command.mutable_put()).set_value(Value());
    } else if (kind < 6) {
      OnKey(*command.mutable_delete_());
    } else if (kind < 7) {
      Compare(*command.mutable_compare_and_swap());
    } else if (kind < 9) {
      Compare(*command.mutable_compare_and_delete());
    } else if (kind < 12) {
      DeleteRange(*command.mutable_delete_range());
    } else if (kind < 17) {
      Count(OnKey(*command.mutable_counter()));
    } else {
      OnKey(*command.mutable_append()).set_suffix(Value());
      command.mutable_append()->set_length_max(Limit(30));
    }
    return command;
  }

  v1::RangeRequest Range() {
    v1::RangeRequest range;
    Bound(range);
    if (random_.Chance(0.1)) range.clear_prefix();
    range.set_revision(Revision(0.5));
    range.set_limit(Limit(5));
    range.set_page_bytes(Limit(200));
    range.set_reverse(random_.Chance(0.5));
    range.set_keys_only(random_.Chance(0.3));
    range.set_count_only(random_.Chance(0.15));
    range.set_min_create_revision(Revision(0.1));
    range.set_max_create_revision(Revision(0.1));
    range.set_min_mod_revision(Revision(0.1));
    range.set_max_mod_revision(Revision(0.1));
    if (!range.count_only() && !range.prefix().empty() && random_.Chance(0.4)) {
      range.set_sort(static_cast<v1::RangeRequest::Sort>(random_.Below(v1::RangeRequest::Sort_ARRAYSIZE)));
    }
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

  Random& random_;
  const KvModel& model_;
};

}  // namespace

v1::Command DrawCommand(Random& random, const KvModel& model) { return Dice(random, model).Command(); }
v1::RangeRequest DrawRange(Random& random, const KvModel& model) { return Dice(random, model).Range(); }

}  // namespace decree::check
