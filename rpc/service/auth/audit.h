#pragma once
// Logs administrative requests with their caller and outcome.

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "absl/strings/escaping.h"
#include "rpc/common/printable.h"
#include "rpc/service/auth/access_control.h"
#include "rpc/service/sub_call.h"

namespace decree::rpc {

// Different names stay different, and none can end its quotes or its line.
inline std::string QuotedName(const std::string& name) {
  return StrCat("\"", absl::CHexEscape(name.substr(0, kTextBytesMax)), "\"");
}

// `action` must hold no keys, values or credentials.
inline std::string AuditLineOf(AccessControl& access, const Requester& caller, const std::string& action) {
  return StrCat("audit: ", Printable(action, 2 * kTextBytesMax), " by=", QuotedName(access.NameOf(caller.Identity())),
                " from=", caller.caller());
}

// Uses the lowest severity that is logged, so that no log level hides the line.
inline void WriteAuditLine(const std::string& line, const char* result) {
  const auto severity =
      static_cast<google::LogSeverity>(std::clamp<int>(FLAGS_minloglevel, google::INFO, google::ERROR));
  LOG_AT_LEVEL(severity) << line << " result=" << result;
}

// Returns a call to serve instead of `call`, which logs how it ends. Wrap only authorized calls, so that a stranger
// cannot fill the log.
template <typename Request, typename Response>
CallPtr<Request, Response> Audited(AccessControl& access, const CallPtr<Request, Response>& call,
                                   const std::string& action) {
  const std::string line = AuditLineOf(access, *call, action);
  const auto on_response = [call, line](Response& response) {
    WriteAuditLine(line, "done");
    call->response() = std::move(response);
    call->Finish();
  };
  return MakeSubCall<Response>(call, call->request(), on_response, [call, line](const Failure& failure) {
    const bool is_unknown = failure.detail.outcome() == v1::ErrorDetail::OUTCOME_UNKNOWN;
    WriteAuditLine(line, is_unknown ? "unknown" : "rejected");
    call->Fail(failure);
  });
}

}  // namespace decree::rpc
