#include "decree/options.h"

#include <cmath>
#include <cstdlib>
#include <set>

#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/common/host_port.h"
#include "rpc/common/read_token.h"
#include "rpc/common/tls_files.h"

namespace decree {
namespace {

// Far from where sums and doublings of times would overflow.
constexpr Duration kSettingMax = std::chrono::hours(1);

template <typename... Parts>
Status WrongOption(const Parts&... parts) {
  return absl::InvalidArgumentError(StrCat(parts...));
}

Status CheckEndpoints(const std::vector<std::string>& endpoints, bool uses_tls) {
  if (endpoints.empty()) return WrongOption("endpoints is empty; give HOST:PORT of at least one node");
  std::set<std::string> seen;
  for (const std::string& endpoint : endpoints) {
    if (endpoint.starts_with(uses_tls ? "http://" : "https://")) {
      return WrongOption(
          "endpoints: ", endpoint,
          uses_tls ? " has no TLS, but cacert is set; write https://" : " needs TLS; set cacert to the cluster's CA");
    }
    const std::string address = rpc::EndpointAddress(endpoint);
    const std::string problem = rpc::AddressProblem(address);
    if (!problem.empty()) return WrongOption("endpoints: ", problem);
    if (!seen.insert(address).second) return WrongOption("endpoints: ", endpoint, " is given twice");
  }
  return OkStatus();
}

Status CheckPositive(const char* name, Duration value) {
  return value > Duration::zero() ? OkStatus()
                                  : WrongOption(name, " is ", ToMilliseconds(value), " ms; it must be above 0");
}

Status CheckUpToAnHour(const char* name, Duration value, Duration least = Duration::zero()) {
  if (value >= least && value <= kSettingMax) return OkStatus();
  return WrongOption(name, " is ", ToMilliseconds(value), " ms; it must be from ", ToMilliseconds(least),
                     " ms to an hour");
}

Status CheckTokens(const char* name, double value) {
  if (std::isfinite(value) && value >= 0) return OkStatus();
  return WrongOption("retry_budget.", name, " is ", value, "; it must be 0 or more");
}

Status CheckRead(const ReadOptions& read) {
  if (!v1::ReadMode_IsValid(read.mode)) {
    return WrongOption("read.mode is ", static_cast<int>(read.mode), ", which is not a read mode");
  }
  if (read.mode == v1::READ_MODE_BOUNDED && read.staleness_max < std::chrono::microseconds(1)) {
    return WrongOption("read.staleness_max must be a microsecond or more for bounded reads");
  }
  if (read.mode != v1::READ_MODE_BOUNDED && (read.staleness_max != Duration::zero() || read.or_linearizable)) {
    return WrongOption("read.staleness_max and read.or_linearizable are for bounded reads only");
  }
  if (read.at_least.empty()) {
    const bool lacks_token = read.mode == v1::READ_MODE_AT_LEAST && !read.monotonic;
    return lacks_token ? WrongOption("read.at_least is empty; at-least reads need a token") : OkStatus();
  }
  if (read.mode == v1::READ_MODE_STALE)
    return WrongOption("read.at_least cannot be used with stale reads; use the mode at-least");
  if (rpc::ReadToken::Decode(read.at_least).has_value()) return OkStatus();
  return WrongOption("read.at_least is malformed; pass the token of a response header unchanged");
}

Status CheckOptions(const ClientOptions& options) {
  RETURN_IF_ERROR(CheckEndpoints(options.endpoints, !options.tls.cacert.empty()));
  RETURN_IF_ERROR(rpc::CheckTlsFiles(options.tls));
  if (options.user.empty() != options.password.empty()) return WrongOption("user and password must be given together");
  RETURN_IF_ERROR(CheckPositive("timeout", options.timeout));
  RETURN_IF_ERROR(CheckPositive("attempt_timeout", options.attempt_timeout));
  RETURN_IF_ERROR(CheckUpToAnHour("outcome_time", options.outcome_time));
  RETURN_IF_ERROR(CheckRead(options.read));
  if (options.prefer.has_value() && (options.prefer < Prefer::kLeader || options.prefer > Prefer::kSpread)) {
    return WrongOption("prefer is ", static_cast<int>(*options.prefer), ", which is not a valid value");
  }
  RETURN_IF_ERROR(CheckUpToAnHour("hedge_after", options.hedge_after));
  if (options.pending_bytes_max == 0) return WrongOption("pending_bytes_max must be above 0");
  RETURN_IF_ERROR(CheckUpToAnHour("broken_time", options.broken_time));
  RETURN_IF_ERROR(CheckUpToAnHour("backoff.base", options.backoff.base, Milliseconds(1)));
  RETURN_IF_ERROR(CheckUpToAnHour("backoff.max", options.backoff.max, options.backoff.base));
  RETURN_IF_ERROR(CheckTokens("tokens_max", options.retry_budget.tokens_max));
  RETURN_IF_ERROR(CheckTokens("tokens_per_success", options.retry_budget.tokens_per_success));
  return CheckTokens("tokens_per_second", options.retry_budget.tokens_per_second);
}

}  // namespace

TlsOptions TlsOptions::FromEnvironment() {
  const auto variable = [](const char* name) {
    const char* const value = std::getenv(name);
    return std::string(value != nullptr ? value : "");
  };
  return {.cacert = variable("DECREE_CACERT"), .cert = variable("DECREE_CERT"), .key = variable("DECREE_KEY")};
}

CallStatus ClientOptions::Validate() const { return CallStatus(CheckOptions(*this)); }

}  // namespace decree
