#include "rpc/cli/txn/results.h"

#include <algorithm>
#include <string>
#include <vector>

#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;
using v1::TxnOperation;
using v1::TxnResult;

// ---- Text ----

template <typename Range>
std::string BoundsText(const Range& range) {
  std::string text = range.prefix().empty() ? "" : StrCat(" ", Escape(range.prefix()));
  if (!range.first().empty()) text += StrCat(" from ", Escape(range.first()));
  if (!range.end().empty()) text += StrCat(" before ", Escape(range.end()));
  return text;
}

std::string Summary(const TxnOperation& operation, const TxnResult& result) {
  const auto on_key = [](const char* name, const auto& request, const auto&... told) {
    return StrCat(name, " ", Escape(request.key()), ": ", told...);
  };
  switch (operation.operation_case()) {
    case TxnOperation::kPut:
      return on_key("put", operation.put(), "version ", result.put().version());
    case TxnOperation::kPutIfAbsent:
      return on_key("put", operation.put_if_absent(), result.put_if_absent().created() ? "created" : "it exists");
    case TxnOperation::kGet:
      return on_key("get", operation.get(), result.get().found() ? "found" : "no such key");
    case TxnOperation::kDelete:
      return on_key("del", operation.delete_(), result.delete_().deleted() ? "deleted" : "no such key");
    case TxnOperation::kAdd:
      return on_key("incr", operation.add(), result.counter().new_number());
    case TxnOperation::kMax:
      return on_key("max", operation.max(), result.counter().new_number());
    case TxnOperation::kMin:
      return on_key("min", operation.min(), result.counter().new_number());
    case TxnOperation::kAppend:
      return on_key("append", operation.append(), "length ", result.append().new_length());
    case TxnOperation::kDeleteRange:
      return StrCat("del", BoundsText(operation.delete_range()), ": ", CountText(result.delete_range().deleted()));
    default:
      return StrCat(operation.range().count_only() ? "count" : "list", BoundsText(operation.range()), ": ",
                    CountText(result.range().count()), result.range().next().empty() ? "" : ", and there are more");
  }
}

std::vector<const v1::KeyValue*> RecordsOf(const TxnResult& result) {
  std::vector<const v1::KeyValue*> records{&result.put().previous(),     &result.put_if_absent().current(),
                                           &result.get().kv(),           &result.delete_().previous(),
                                           &result.counter().previous(), &result.append().previous()};
  std::erase_if(records, [](const v1::KeyValue* record) { return record->key().empty(); });
  for (const v1::KeyValue& record : result.range().kvs()) records.push_back(&record);
  for (const v1::KeyValue& record : result.delete_range().previous()) records.push_back(&record);
  return records;
}

void Print(std::ostream& out, const v1::TxnRequest& request, const v1::TxnResponse& response, std::string indent) {
  if (!request.compares().empty()) {
    out << indent << (response.succeeded() ? "if: holds\n" : "if: does not hold\n");
    indent += "  ";
  }
  const auto& operations = response.succeeded() ? request.then() : request.otherwise();
  for (int i = 0; i < std::min(operations.size(), response.results_size()); ++i) {
    const TxnOperation& operation = operations[i];
    if (operation.has_txn()) {
      Print(out, operation.txn(), response.results(i).txn(), indent);
      continue;
    }
    out << indent << Summary(operation, response.results(i)) << '\n';
    for (const v1::KeyValue* record : RecordsOf(response.results(i))) {
      out << indent << "  "
          << (operation.range().keys_only() ? Escape(record->key()) : MakeLine(record->key(), record->value())) << '\n';
    }
  }
}

// ---- JSON ----

template <typename Response>
json WithPrevious(const Response& response, json fields) {
  if (response.has_previous()) fields["previous"] = cli::ToJson(response.previous());
  return fields;
}

json ArrayOf(const google::protobuf::RepeatedPtrField<v1::KeyValue>& records) {
  json array = json::array();
  for (const v1::KeyValue& record : records) array.push_back(cli::ToJson(record));
  return array;
}

json FieldsOf(const TxnResult& result) {
  json fields = json::object();
  if (result.has_put()) return WithPrevious(result.put(), {{"version", result.put().version()}});
  if (result.has_delete_()) return WithPrevious(result.delete_(), {{"deleted", result.delete_().deleted()}});
  if (result.has_txn()) return cli::ToJson(result.txn());
  if (result.has_get()) {
    fields["found"] = result.get().found();
    if (result.get().has_kv()) fields["kv"] = cli::ToJson(result.get().kv());
  } else if (result.has_put_if_absent()) {
    fields["created"] = result.put_if_absent().created();
    if (result.put_if_absent().has_current()) fields["current"] = cli::ToJson(result.put_if_absent().current());
  } else if (const v1::CounterResponse& counter = result.counter(); result.has_counter()) {
    fields = WithPrevious(counter, {{"new", counter.new_number()}, {"version", counter.version()}});
    if (counter.has_old_number()) fields["old"] = counter.old_number();
  } else if (const v1::AppendResponse& append = result.append(); result.has_append()) {
    fields = WithPrevious(append, {{"new_length", append.new_length()}, {"version", append.version()}});
    if (append.has_old_length()) fields["old_length"] = append.old_length();
  } else if (result.has_range()) {
    fields = {{"count", result.range().count()}, {"kvs", ArrayOf(result.range().kvs())}};
    if (!result.range().next().empty()) SetBytes(fields, "next", result.range().next());
  } else if (result.has_delete_range()) {
    fields = {{"deleted", result.delete_range().deleted()}, {"previous", ArrayOf(result.delete_range().previous())}};
  }
  return fields;
}

}  // namespace

void PrintResults(std::ostream& out, const v1::TxnRequest& request, const v1::TxnResponse& response) {
  Print(out, request, response, "");
}

json ToJson(const v1::TxnResponse& response) {
  json object{{"succeeded", response.succeeded()}, {"results", json::array()}};
  for (const TxnResult& result : response.results()) {
    json fields = FieldsOf(result);
    const auto* const kind = TxnResult::descriptor()->FindFieldByNumber(result.result_case());
    if (kind != nullptr) fields["operation"] = kind->name();
    object["results"].push_back(std::move(fields));
  }
  if (response.records_omitted()) object["records_omitted"] = true;
  return object;
}

}  // namespace decree::rpc::cli
