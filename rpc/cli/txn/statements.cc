#include "rpc/cli/txn/statements.h"

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "kv/limits.h"

namespace decree::rpc::cli {
namespace {

// ---- Arguments ----

Status TakeBytes(Words& words, const char* what, std::string* field) {
  ASSIGN_OR_RETURN(*field, words.TakeBytes(what));
  return OkStatus();
}

template <typename Message>
Status TakeKey(Words& words, Message& message) {
  RETURN_IF_ERROR(TakeBytes(words, "KEY", message.mutable_key()));
  const Status check = kv::CheckKey(message.key());
  return check.ok() ? check : words.Error(std::string(check.message()));
}

template <typename Message, typename Number>
Status TakeNumber(Words& words, const char* what, Message& message, void (Message::*set)(Number)) {
  ASSIGN_OR_RETURN(const Number number, words.TakeNumber<Number>(what));
  (message.*set)(number);
  return OkStatus();
}

// The position of the next word among `names`.
StatusOr<int> TakeOneOf(Words& words, std::initializer_list<const char*> names) {
  std::string all;
  for (const char* const& name : names) {
    if (words.Take(name)) return static_cast<int>(&name - names.begin());
    all += StrCat(all.empty() ? "" : ", ", name);
  }
  return words.Expected(StrCat("one of ", all));
}

// ---- Options ----
// Each takes its words if they come next.

template <typename Message>
Status TakeBounds(Words& words, Message& message) {
  if (words.Take("--prefix")) return TakeBytes(words, "PREFIX", message.mutable_prefix());
  if (!words.Take("--range")) return OkStatus();
  RETURN_IF_ERROR(TakeBytes(words, "FIRST", message.mutable_first()));
  return TakeBytes(words, "END", message.mutable_end());
}

template <typename Message, typename Number>
Status TakeOption(Words& words, const char* name, Message& message, void (Message::*set)(Number)) {
  return words.Take(name) ? TakeNumber(words, name, message, set) : OkStatus();
}

// In a request 0 means no limit, which nobody who writes it would expect.
template <typename Message, typename Number>
Status TakeLimit(Words& words, const char* name, Message& message, void (Message::*set)(Number)) {
  if (!words.Take(name)) return OkStatus();
  ASSIGN_OR_RETURN(const Number limit, words.TakeNumber<Number>(name));
  if (limit == 0) return words.Error(StrCat(name, " must be 1 or more"));
  (message.*set)(limit);
  return OkStatus();
}

// Lets `take` try again for as long as it finds something, so that options may come in any order.
template <typename Take>
Status TakeOptions(Words& words, const Take& take) {
  for (size_t before = SIZE_MAX; words.taken() != before;) {
    before = words.taken();
    RETURN_IF_ERROR(take());
  }
  return OkStatus();
}

template <typename Write>
Status TakeWriteOptions(Words& words, Write& write) {
  return TakeOptions(words, [&] {
    if (words.Take("--previous")) write.set_return_previous(true);
    if constexpr (requires { write.amount(); }) {
      RETURN_IF_ERROR(TakeOption(words, "--min", write, &Write::set_min));
      RETURN_IF_ERROR(TakeOption(words, "--max", write, &Write::set_max));
    } else if constexpr (requires { write.suffix(); }) {
      RETURN_IF_ERROR(TakeLimit(words, "--length-max", write, &Write::set_length_max));
    }
    return OkStatus();
  });
}

// Where there is no key.
template <typename Message>
Status TakeRange(Words& words, Message& message) {
  const size_t before = words.taken();
  RETURN_IF_ERROR(TakeBounds(words, message));
  if (words.taken() == before) return words.Expected("KEY, --prefix or --range");
  // A variable of a script that was left empty must not stand for all keys.
  if (message.prefix().empty() && message.first().empty() && message.end().empty()) {
    return words.Error("the range has no bounds; for all keys, write --range \\x00 \"\"");
  }
  return OkStatus();
}

// ---- Operations ----

Status ParsePut(Words& words, v1::TxnOperation& operation) {
  v1::PutRequest put;
  RETURN_IF_ERROR(TakeKey(words, put));
  RETURN_IF_ERROR(TakeBytes(words, "VALUE", put.mutable_value()));
  if (!words.Take("--if-absent")) return TakeWriteOptions(words, *operation.mutable_put() = std::move(put));
  operation.mutable_put_if_absent()->set_key(put.key());
  operation.mutable_put_if_absent()->set_value(put.value());
  return OkStatus();
}

Status ParseDelete(Words& words, v1::TxnOperation& operation) {
  if (words.HasArgument()) {
    RETURN_IF_ERROR(TakeKey(words, *operation.mutable_delete_()));
    return TakeWriteOptions(words, *operation.mutable_delete_());
  }
  RETURN_IF_ERROR(TakeRange(words, *operation.mutable_delete_range()));
  return TakeWriteOptions(words, *operation.mutable_delete_range());
}

Status ParseIncrement(Words& words, v1::AddRequest& add) {
  RETURN_IF_ERROR(TakeKey(words, add));
  add.set_amount(1);
  if (words.HasArgument()) RETURN_IF_ERROR(TakeNumber(words, "AMOUNT", add, &v1::AddRequest::set_amount));
  return TakeWriteOptions(words, add);
}

template <typename Request>
Status ParseMaxOrMin(Words& words, Request& request) {
  RETURN_IF_ERROR(TakeKey(words, request));
  RETURN_IF_ERROR(TakeNumber(words, "NUMBER", request, &Request::set_number));
  return TakeWriteOptions(words, request);
}

Status ParseAppend(Words& words, v1::AppendRequest& append) {
  RETURN_IF_ERROR(TakeKey(words, append));
  RETURN_IF_ERROR(TakeBytes(words, "SUFFIX", append.mutable_suffix()));
  return TakeWriteOptions(words, append);
}

Status TakeListOptions(Words& words, v1::RangeRequest& range) {
  if (words.Take("--reverse")) range.set_reverse(true);
  if (words.Take("--keys-only")) range.set_keys_only(true);
  if (!words.Take("--sort")) return OkStatus();
  // In the order of RangeRequest.Sort.
  ASSIGN_OR_RETURN(const int sort, TakeOneOf(words, {"key", "version", "create-revision", "mod-revision"}));
  range.set_sort(static_cast<v1::RangeRequest::Sort>(sort));
  return OkStatus();
}

Status ParseRange(Words& words, bool counts, v1::RangeRequest& range) {
  using Request = v1::RangeRequest;
  range.set_count_only(counts);
  if (words.HasArgument()) RETURN_IF_ERROR(TakeBytes(words, "PREFIX", range.mutable_prefix()));
  return TakeOptions(words, [&] {
    RETURN_IF_ERROR(TakeBounds(words, range));
    RETURN_IF_ERROR(TakeLimit(words, "--limit", range, &Request::set_limit));
    RETURN_IF_ERROR(TakeOption(words, "--min-create-revision", range, &Request::set_min_create_revision));
    RETURN_IF_ERROR(TakeOption(words, "--max-create-revision", range, &Request::set_max_create_revision));
    RETURN_IF_ERROR(TakeOption(words, "--min-mod-revision", range, &Request::set_min_mod_revision));
    RETURN_IF_ERROR(TakeOption(words, "--max-mod-revision", range, &Request::set_max_mod_revision));
    return counts ? OkStatus() : TakeListOptions(words, range);
  });
}

// ---- Compares ----

Status TakeCompared(Words& words, v1::Compare& compare) {
  return words.HasArgument() ? TakeKey(words, compare) : TakeRange(words, compare);
}

}  // namespace

Status ParseCompare(Words& words, v1::Compare& compare) {
  enum Target { kExists, kMissing, kValue, kNumber, kVersion, kCreateRevision, kModRevision, kLease };
  ASSIGN_OR_RETURN(const int target, TakeOneOf(words, {"exists", "missing", "value", "number", "version",
                                                       "create-revision", "mod-revision", "lease"}));
  RETURN_IF_ERROR(TakeCompared(words, compare));
  if (target == kExists || target == kMissing) {
    compare.set_exists(target == kExists);
    return OkStatus();
  }
  // In the order of Compare.Relation.
  ASSIGN_OR_RETURN(const int relation, TakeOneOf(words, {"=", "!=", "<", ">"}));
  compare.set_relation(static_cast<v1::Compare::Relation>(relation));
  switch (target) {
    case kValue:
      return TakeBytes(words, "VALUE", compare.mutable_value());
    case kNumber:
      return TakeNumber(words, "NUMBER", compare, &v1::Compare::set_number);
    case kVersion:
      return TakeNumber(words, "a version", compare, &v1::Compare::set_version);
    case kCreateRevision:
      return TakeNumber(words, "a revision", compare, &v1::Compare::set_create_revision);
    case kModRevision:
      return TakeNumber(words, "a revision", compare, &v1::Compare::set_mod_revision);
    default:
      return TakeNumber(words, "a lease", compare, &v1::Compare::set_lease);
  }
}

Status ParseOperation(Words& words, v1::TxnOperation& operation) {
  if (words.Take("put")) return ParsePut(words, operation);
  if (words.Take("get")) return TakeKey(words, *operation.mutable_get());
  if (words.Take("del")) return ParseDelete(words, operation);
  if (words.Take("incr")) return ParseIncrement(words, *operation.mutable_add());
  if (words.Take("max")) return ParseMaxOrMin(words, *operation.mutable_max());
  if (words.Take("min")) return ParseMaxOrMin(words, *operation.mutable_min());
  if (words.Take("append")) return ParseAppend(words, *operation.mutable_append());
  if (words.Take("list")) return ParseRange(words, /*counts=*/false, *operation.mutable_range());
  if (words.Take("count")) return ParseRange(words, /*counts=*/true, *operation.mutable_range());
  return words.Expected("put, get, del, incr, max, min, append, list, count or if");
}

}  // namespace decree::rpc::cli
