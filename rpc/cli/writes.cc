#include "rpc/cli/writes.h"

#include <unistd.h>

#include <iostream>
#include <utility>

#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;

constexpr char kNotTold[] = "was omitted: the node's response buffer was full, or the record was unavailable\n";

// Prints `fields` with the header, or else `text`; and the previous record.
template <typename Response>
int PrintWritten(const Output& output, const Response& response, json fields, const std::string& text) {
  if (output.json) {
    fields.update(ToJson(response.header()));
    if (response.has_previous()) fields["previous"] = ToJson(response.previous());
    if (response.previous_omitted()) fields["previous_omitted"] = true;
    PrintJson(std::cout, fields);
    return kDone;
  }
  std::cout << text << '\n';
  if (response.has_previous()) std::cout << MakeLine(response.previous().key(), response.previous().value()) << '\n';
  if (response.previous_omitted()) std::cerr << "decree: the key's previous value " << kNotTold;
  return kDone;
}

// The same for a write with a condition. If it is not `done`, it prints what the key holds instead.
template <typename Response>
int PrintCompared(const Output& output, const Response& response, bool done, json fields, const std::string& text) {
  if (output.json) {
    fields.update(ToJson(response.header()));
    if (response.has_current()) fields[done ? "previous" : "current"] = ToJson(response.current());
    if (response.current_omitted()) fields["current_omitted"] = true;
    PrintJson(std::cout, fields);
  } else if (done) {
    std::cout << text << '\n';
  } else if (response.has_current()) {
    const v1::KeyValue& current = response.current();
    std::cerr << "decree: rejected, the key is not as expected: version " << current.version() << ", mod revision "
              << current.mod_revision() << (isatty(STDOUT_FILENO) != 0 ? ", value:\n" : "\n");
    PrintValue(current.value());
  } else if (response.current_omitted()) {
    std::cerr << "decree: rejected, the key is not as expected; its value " << kNotTold;
  } else {
    std::cerr << "decree: rejected, there is no such key\n";
  }
  return done ? kDone : kRefused;
}

template <typename Response>
std::string RevisionAndVersion(const Response& response) {
  return StrCat("revision ", response.header().revision(), ", version ", response.version());
}

int PrintCounter(const Output& output, const StatusOr<v1::CounterResponse>& response) {
  if (!response.ok()) return Fail(output, response.status());
  json fields{{"new", response->new_number()}, {"version", response->version()}};
  if (response->has_old_number()) fields["old"] = response->old_number();
  return PrintWritten(output, *response, std::move(fields), StrCat(response->new_number()));
}

int DeleteOne(Client& client, const Output& output, const v1::DeleteRequest& request, bool is_named) {
  const StatusOr<v1::DeleteResponse> response = client.Delete(request);
  if (!response.ok()) return Fail(output, response.status());
  const std::string key = Escape(request.key());
  if (output.json || response->deleted()) {
    json fields{{"deleted", response->deleted()}};
    SetBytes(fields, "key", request.key());
    PrintWritten(output, *response, std::move(fields),
                 StrCat("deleted ", is_named ? key + " " : "", "at revision ", response->header().revision()));
  } else {
    std::cerr << "decree: no such key: " << key << '\n';
  }
  return response->deleted() ? kDone : kNoSuchKey;
}

}  // namespace

int Write(Client& client, const Output& output, v1::PutRequest request) {
  const StatusOr<v1::PutResponse> response = client.Put(std::move(request));
  if (!response.ok()) return Fail(output, response.status());
  return PrintWritten(output, *response, {{"version", response->version()}}, RevisionAndVersion(*response));
}

int Write(Client& client, const Output& output, v1::PutIfAbsentRequest request) {
  const StatusOr<v1::PutIfAbsentResponse> response = client.PutIfAbsent(std::move(request));
  if (!response.ok()) return Fail(output, response.status());
  return PrintCompared(output, *response, response->created(), {{"created", response->created()}},
                       StrCat("created at revision ", response->header().revision()));
}

int Write(Client& client, const Output& output, v1::CompareAndSwapRequest request) {
  return PrintSwap(output, client.CompareAndSwap(std::move(request)));
}

int PrintSwap(const Output& output, const StatusOr<v1::CompareAndSwapResponse>& response) {
  if (!response.ok()) return Fail(output, response.status());
  json fields{{"swapped", response->swapped()}};
  if (response->swapped()) fields["version"] = response->version();
  // Version 0.1.0 called the replaced record `current`.
  if (response->swapped() && response->has_current()) fields["current"] = ToJson(response->current());
  return PrintCompared(output, *response, response->swapped(), std::move(fields),
                       StrCat("swapped: ", RevisionAndVersion(*response)));
}

int DeleteIfAsExpected(Client& client, const Output& output, v1::CompareAndDeleteRequest request, bool tells_previous) {
  const StatusOr<v1::CompareAndDeleteResponse> response = client.CompareAndDelete(std::move(request));
  if (!response.ok()) return Fail(output, response.status());
  std::string text = StrCat("deleted at revision ", response->header().revision());
  if (tells_previous && response->has_current())
    text += '\n' + MakeLine(response->current().key(), response->current().value());
  return PrintCompared(output, *response, response->deleted(), {{"deleted", response->deleted()}}, text);
}

int Write(Client& client, const Output& output, v1::AddRequest request) {
  return PrintCounter(output, client.Add(std::move(request)));
}

int Write(Client& client, const Output& output, v1::MaxRequest request) {
  return PrintCounter(output, client.Max(std::move(request)));
}

int Write(Client& client, const Output& output, v1::MinRequest request) {
  return PrintCounter(output, client.Min(std::move(request)));
}

int Write(Client& client, const Output& output, v1::AppendRequest request) {
  const StatusOr<v1::AppendResponse> response = client.Append(std::move(request));
  if (!response.ok()) return Fail(output, response.status());
  json fields{{"new_length", response->new_length()}, {"version", response->version()}};
  if (response->has_old_length()) fields["old_length"] = response->old_length();
  return PrintWritten(output, *response, std::move(fields),
                      StrCat(RevisionAndVersion(*response), ", length ", response->new_length()));
}

int Delete(Client& client, const Output& output, v1::DeleteRequest request, const std::vector<std::string>& keys) {
  int code = kDone;
  for (const std::string& key : keys) {
    request.set_key(key);
    const int deleted = DeleteOne(client, output, request, keys.size() > 1);
    if (deleted == kNoSuchKey) code = kNoSuchKey;
    if (deleted != kDone && deleted != kNoSuchKey) return deleted;
  }
  return code;
}

}  // namespace decree::rpc::cli
