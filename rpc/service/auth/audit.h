#pragma once
// Logs administrative requests with their caller and outcome.

#include <functional>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "rpc/common/printable.h"
#include "rpc/service/auth/access_control.h"
#include "rpc/service/sub_call.h"

namespace decree::rpc {

// `action` must hold no keys, values or credentials.
inline std::string AuditLineOf(AccessControl& access, const Requester& caller, const std::string& action) {
  return StrCat("audit: ", Printable(action, kTextBytesMax), " by=\"",
                Printable(access.NameOf(caller.Identity()), kTextBytesMax), "\" from=", caller.caller());
}

// Returns a call to serve instead of `call`, which logs how it ends. Wrap only authorized calls, so that a stranger
// cannot fill the log.
template <typename Request, typename Response>
CallPtr<Request, Response> Audited(AccessControl& access, const CallPtr<Request, Response>& call,
                                   const std::string& action) {
  const std::string line = AuditLineOf(access, *call, action);
  const auto on_response = [call, line](Response& response) {
    LOG(INFO) << line << " result=done";
    call->response() = std::move(response);
    call->Finish();
  };
  return MakeSubCall<Response>(call, call->request(), on_response, [call, line](const Failure& failure) {
    const bool is_unknown = failure.detail.outcome() == v1::ErrorDetail::OUTCOME_UNKNOWN;
    LOG(INFO) << line << " result=" << (is_unknown ? "unknown" : "rejected");
    call->Fail(failure);
  });
}

}  // namespace decree::rpc
