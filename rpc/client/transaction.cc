#include "decree/transaction.h"

namespace decree {
namespace {

template <typename Request>
Request& WithKey(Request* request, std::string key) {
  request->set_key(std::move(key));
  return *request;
}

}  // namespace

// ---- Conditions ----

Subject Subject::Key(std::string key) {
  Subject subject;
  subject.keys_.set_key(std::move(key));
  return subject;
}

Subject Subject::Prefix(std::string prefix) {
  Subject subject;
  subject.keys_.set_prefix(std::move(prefix));
  return subject;
}

Subject Subject::Range(std::string first, std::string end) {
  Subject subject;
  subject.keys_.set_first(std::move(first));
  subject.keys_.set_end(std::move(end));
  return subject;
}

v1::Compare Subject::Exists() const {
  v1::Compare compare = keys_;
  compare.set_exists(true);
  return compare;
}

v1::Compare Subject::IsMissing() const {
  v1::Compare compare = keys_;
  compare.set_exists(false);
  return compare;
}

Property<std::string> Subject::value() const {
  return {keys_, [](v1::Compare& compare, std::string value) { compare.set_value(std::move(value)); }};
}

Property<int64_t> Subject::number() const {
  return {keys_, [](v1::Compare& compare, int64_t number) { compare.set_number(number); }};
}

Property<uint64_t> Subject::version() const {
  return {keys_, [](v1::Compare& compare, uint64_t version) { compare.set_version(version); }};
}

Property<uint64_t> Subject::create_revision() const {
  return {keys_, [](v1::Compare& compare, uint64_t revision) { compare.set_create_revision(revision); }};
}

Property<uint64_t> Subject::mod_revision() const {
  return {keys_, [](v1::Compare& compare, uint64_t revision) { compare.set_mod_revision(revision); }};
}

// ---- Operations ----

Operations& Operations::Get(std::string key) {
  list_.Add()->mutable_get()->set_key(std::move(key));
  return *this;
}

Operations& Operations::List(std::string prefix) {
  list_.Add()->mutable_range()->set_prefix(std::move(prefix));
  return *this;
}

Operations& Operations::Count(std::string prefix) {
  v1::RangeRequest& range = *list_.Add()->mutable_range();
  range.set_prefix(std::move(prefix));
  range.set_count_only(true);
  return *this;
}

Operations& Operations::Put(std::string key, std::string value) {
  WithKey(list_.Add()->mutable_put(), std::move(key)).set_value(std::move(value));
  return *this;
}

Operations& Operations::PutIfAbsent(std::string key, std::string value) {
  WithKey(list_.Add()->mutable_put_if_absent(), std::move(key)).set_value(std::move(value));
  return *this;
}

Operations& Operations::Delete(std::string key) {
  list_.Add()->mutable_delete_()->set_key(std::move(key));
  return *this;
}

Operations& Operations::DeletePrefix(std::string prefix) {
  list_.Add()->mutable_delete_range()->set_prefix(std::move(prefix));
  return *this;
}

Operations& Operations::Add(std::string key, int64_t amount, std::optional<int64_t> min, std::optional<int64_t> max) {
  v1::AddRequest& add = WithKey(list_.Add()->mutable_add(), std::move(key));
  add.set_amount(amount);
  if (min.has_value()) add.set_min(*min);
  if (max.has_value()) add.set_max(*max);
  return *this;
}

Operations& Operations::Max(std::string key, int64_t number) {
  WithKey(list_.Add()->mutable_max(), std::move(key)).set_number(number);
  return *this;
}

Operations& Operations::Min(std::string key, int64_t number) {
  WithKey(list_.Add()->mutable_min(), std::move(key)).set_number(number);
  return *this;
}

Operations& Operations::Append(std::string key, std::string suffix) {
  WithKey(list_.Add()->mutable_append(), std::move(key)).set_suffix(std::move(suffix));
  return *this;
}

Operations& Operations::Txn(Conditions conditions, Operations then) {
  return Txn(std::move(conditions), std::move(then), {});
}

Operations& Operations::Txn(Conditions conditions, Operations then, Operations otherwise) {
  *list_.Add()->mutable_txn() = MakeTxn(std::move(conditions), std::move(then), std::move(otherwise));
  return *this;
}

v1::TxnRequest MakeTxn(Conditions conditions, Operations then, Operations otherwise) {
  v1::TxnRequest request;
  for (v1::Compare& condition : conditions.all) *request.add_compares() = std::move(condition);
  *request.mutable_then() = std::move(then.list_);
  *request.mutable_otherwise() = std::move(otherwise.list_);
  return request;
}

}  // namespace decree
