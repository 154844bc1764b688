#include "rpc/cli/commands.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <deque>
#include <iostream>
#include <iterator>
#include <memory>
#include <utility>

#include "kv/limits.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/txn/results.h"
#include "rpc/client/errors.h"
#include "rpc/common/read_modes.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;

void Print(const json& object) { PrintJson(std::cout, object); }

Future<v1::GetResponse> StartGet(Client& client, const std::string& key, const ReadOptions& read) {
  v1::GetRequest request;
  request.set_key(key);
  read.ApplyTo(request);
  return client.Async(std::move(request));
}

void PrintGet(const Output& output, const std::string& key, const v1::GetResponse& response, bool as_line) {
  if (output.json) {
    json object = ToJson(response.header());
    object["read"] = NameOf(response.read());
    object["found"] = response.found();
    if (response.found()) {
      object["kv"] = ToJson(response.kv());
    } else {
      SetBytes(object, "key", key);
    }
    Print(object);
  } else if (!response.found()) {
    std::cerr << "decree: no such key: " << Escape(key) << '\n';
  } else if (as_line) {
    std::cout << MakeLine(key, response.kv().value()) << '\n';
  } else {
    PrintValue(response.kv().value());
  }
}

struct StateText {
  const char* name;
  const char* what;
};

StateText TextOf(v1::OutcomeResponse::State state) {
  using Response = v1::OutcomeResponse;
  switch (state) {
    case Response::STATE_NOT_YET:
      return {"not_yet", "not executed so far, but a copy may still be in flight; --settle prevents its execution"};
    case Response::STATE_ANSWERED:
      return {"answered", "carried out"};
    case Response::STATE_REFUSED:
      return {"refused", "rejected, and not executed: "};
    case Response::STATE_SETTLED:
      return {"settled", "not executed, and never will be"};
    case Response::STATE_FORGOTTEN:
      return {"forgotten",
              "unknown: the session has discarded the result, because the client acknowledged or abandoned the write"};
    default:
      return {"unknown", "in a state that this program does not know; run the cluster's version"};
  }
}

// Where the leader is asked: at its endpoint, if it has one here, or else where the others say that it is. They are
// asked in turn, for one that stands still would keep all waiting.
std::vector<std::string> LeadersAddress(Client& client) {
  const std::vector<std::string>& endpoints = client.options().endpoints;
  std::vector<std::string> told = endpoints;
  for (size_t endpoint = 0; endpoint < endpoints.size(); ++endpoint) {
    const StatusOr<v1::NodeStatusResponse> status = client.NodeStatus(endpoint);
    if (!status.ok()) continue;
    if (status->role() == "leader") return {endpoints[endpoint]};
    for (const v1::Member& member : status->members()) {
      if (member.id() == status->leader()) told = {member.client_address()};
    }
  }
  return told;
}

void AddReason(const v1::ErrorDetail& detail, json& object) {
  if (detail.reason() == v1::ErrorDetail::REASON_UNSPECIFIED) return;
  object["reason"] = v1::ErrorDetail::Reason_Name(detail.reason());
  if (detail.refused_operation() != 0) object["operation"] = detail.refused_operation();
  if (detail.has_staleness_us()) object["staleness_us"] = detail.staleness_us();
  if (detail.newest_revision() != 0) object["newest_revision"] = detail.newest_revision();
  if (detail.reason() == v1::ErrorDetail::REASON_OUT_OF_BOUNDS) object["current"] = detail.current_number();
  if (detail.reason() == v1::ErrorDetail::REASON_GUARD)
    object["create_revision"] = detail.guard_key().create_revision();
}

}  // namespace

StatusOr<std::string> ReadValue(const std::string& argument) {
  if (argument != "-") return argument;
  // One byte more than a value may have, to detect a longer one.
  std::string value(kv::kValueBytesMax + 1, '\0');
  std::cin.read(value.data(), static_cast<std::streamsize>(value.size()));
  value.resize(static_cast<size_t>(std::cin.gcount()));
  RETURN_IF_ERROR(CheckStandardInput());
  if (value.size() <= kv::kValueBytesMax) return value;
  v1::ErrorDetail detail;
  detail.set_reason(v1::ErrorDetail::REASON_TOO_LARGE);
  detail.set_outcome(v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  detail.set_safe_to_retry(true);
  return WithDetail(absl::InvalidArgumentError(StrCat("the value on standard input is too large; the limit is ",
                                                      kv::kValueBytesMax, " bytes")),
                    detail);
}

// std::cin does not distinguish an error from the end of its input.
Status CheckStandardInput() {
  return std::ferror(stdin) == 0 ? OkStatus() : absl::UnavailableError("standard input cannot be read");
}

void Warn(const Output& output, const std::string& text) {
  if (output.json) return PrintJson(std::cerr, {{"warning", text}});
  std::cerr << "decree: warning: " << text << '\n';
}

int Fail(const Output& output, const Status& status) {
  const v1::ErrorDetail detail = ErrorDetailOf(status);
  if (output.json) {
    json object{{"error", std::string(status.message())},
                {"code", absl::StatusCodeToString(status.code())},
                {"may_have_happened", MayHaveHappened(status)},
                {"safe_to_retry", detail.safe_to_retry()},
                {"transient", detail.transient()}};
    if (detail.leader() != 0) object["leader"] = detail.leader();
    if (detail.retry_after_ms() != 0) object["retry_after_ms"] = detail.retry_after_ms();
    if (detail.number() != 0) object["session"] = detail.session();
    if (detail.number() != 0) object["number"] = detail.number();
    AddReason(detail, object);
    PrintJson(std::cerr, object);
  } else {
    std::cerr << "decree: " << status.message() << '\n';
    if (detail.reason() == v1::ErrorDetail::REASON_PERMISSION_DENIED && !output.needed_rights.empty())
      std::cerr << "decree: this command needs " << output.needed_rights << '\n';
    if (detail.number() != 0) {
      std::cerr << "decree: to find out whether the write was executed, run: decree outcome " << detail.session() << ' '
                << detail.number() << '\n';
    }
  }
  // A script that tries again until its condition holds would never end with a request that is too large.
  if (detail.reason() == v1::ErrorDetail::REASON_OVER_BUDGET) return kFailed;
  if (IsUnmetCondition(detail.reason())) return kRefused;
  if (detail.reason() == v1::ErrorDetail::REASON_LEASE_NOT_FOUND ||
      detail.reason() == v1::ErrorDetail::REASON_KEY_NOT_FOUND)
    return kNoSuchKey;
  // What no retry and no other state of the cluster would change.
  return absl::IsInvalidArgument(status) ? kWrongUsage : kFailed;
}

void PrintValue(const std::string& value) {
  std::cout.write(value.data(), static_cast<std::streamsize>(value.size()));
  if (isatty(STDOUT_FILENO) != 0) std::cout << '\n';
}

int Get(Client& client, const Output& output, const std::vector<std::string>& keys, const ReadOptions& read) {
  constexpr size_t kInFlightMax = 256;
  std::deque<Future<v1::GetResponse>> in_flight;
  int code = kDone;
  size_t started = 0;
  for (size_t next = 0; next < keys.size(); ++next) {
    for (; started < keys.size() && in_flight.size() < kInFlightMax; ++started) {
      in_flight.push_back(StartGet(client, keys[started], read));
    }
    const StatusOr<v1::GetResponse> response = in_flight.front().Get();
    in_flight.pop_front();
    if (!response.ok()) return Fail(output, response.status());
    if (!response->found()) code = kNoSuchKey;
    PrintGet(output, keys[next], *response, keys.size() > 1);
  }
  return code;
}

int Outcome(Client& client, const Output& output, uint64_t session, uint64_t number, bool settle) {
  const StatusOr<v1::OutcomeResponse> response = client.Outcome(session, number, settle);
  if (!response.ok()) return Fail(output, response.status());
  const StateText text = TextOf(response->state());
  const v1::RequestAnswer& answer = response->answer();
  if (output.json) {
    json object = ToJson(response->header());
    object["state"] = text.name;
    if (response->has_answer()) {
      object["answer"] = {
          {"revision", answer.revision()}, {"changed", answer.changed()}, {"version", answer.version()}};
      if (answer.has_old_number()) object["answer"]["old"] = answer.old_number();
      if (answer.has_new_number()) object["answer"]["new"] = answer.new_number();
      if (answer.deleted() > 0) object["answer"]["deleted"] = answer.deleted();
      if (answer.has_txn()) object["answer"].update(ToJson(answer.txn()));
      if (answer.has_previous()) object["answer"]["previous"] = ToJson(answer.previous());
      if (answer.previous_omitted()) object["answer"]["previous_omitted"] = true;
    }
    if (!response->refusal().empty()) object["refusal"] = response->refusal();
    Print(object);
  } else {
    std::cout << text.what << response->refusal();
    if (response->has_answer()) {
      std::cout << ": revision " << answer.revision() << ", " << (answer.changed() ? "changed" : "nothing changed");
      if (answer.has_txn()) {
        std::cout << (answer.txn().succeeded() ? ", its compares held" : ", its compares did not hold");
      } else {
        std::cout << ", version " << answer.version();
      }
    }
    std::cout << '\n';
  }
  return kDone;
}

int Compact(Client& client, const Output& output, uint64_t revision) {
  const StatusOr<v1::CompactResponse> response = client.Compact(revision);
  if (!response.ok()) return Fail(output, response.status());
  if (output.json) {
    json object = ToJson(response->header());
    object["oldest_revision"] = response->oldest_revision();
    Print(object);
  } else {
    std::cout << "revisions from " << response->oldest_revision() << " on can be read\n";
  }
  return kDone;
}

int TransferLeadership(Client& client, const Output& output, uint32_t heir) {
  ClientOptions options = client.options();
  options.endpoints = LeadersAddress(client);
  const StatusOr<std::unique_ptr<Client>> leader = Client::Create(std::move(options));
  if (!leader.ok()) return Fail(output, leader.status());
  const StatusOr<v1::TransferLeadershipResponse> response = (*leader)->TransferLeadership(heir);
  if (!response.ok()) return Fail(output, response.status());
  const bool is_as_asked = heir == 0 || response->leader() == heir;
  if (output.json) {
    Print({{"leader", response->leader()}});
  } else if (is_as_asked) {
    std::cout << 'n' << response->leader() << " leads\n";
  } else {
    std::cerr << "decree: n" << heir << " did not take over in time; n" << response->leader() << " is the leader\n";
  }
  return is_as_asked ? kDone : kFailed;
}

}  // namespace decree::rpc::cli
