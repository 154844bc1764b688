#include "decree/lease.h"

#include <algorithm>
#include <ctime>
#include <optional>
#include <utility>

#include "rpc/client/core/process_state.h"
#include "rpc/client/core/resuming_stream.h"
#include "rpc/client/errors.h"

namespace decree {
namespace {

Duration TimeSinceBoot() {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return Seconds(now.tv_sec) + Duration(now.tv_nsec);
}

Future<v1::RenewLeasesResponse> StartRenewal(Client& client, uint64_t lease, const CallOptions& options) {
  v1::RenewLeasesRequest request;
  request.add_leases(lease);
  return client.Async(std::move(request), options);
}

StatusOr<std::chrono::milliseconds> RenewedTtlOf(const Result<v1::RenewLeasesResponse>& renewed) {
  if (!renewed.ok()) return Status(renewed.status());
  if (!renewed->ttls_ms().empty() && renewed->ttls_ms(0) != 0) return std::chrono::milliseconds(renewed->ttls_ms(0));
  v1::ErrorDetail detail;
  detail.set_reason(v1::ErrorDetail::REASON_LEASE_NOT_FOUND);
  return rpc::WithDetail(absl::NotFoundError("the lease has expired, was revoked, or never existed"), detail);
}

}  // namespace

Result<std::unique_ptr<Lease>> Lease::Grant(Client& client, std::chrono::milliseconds ttl, const CallOptions& options) {
  const Duration sent_at = TimeSinceBoot();
  ASSIGN_OR_RETURN(const v1::GrantLeaseResponse granted, client.GrantLease(ttl, options));
  // Retries may have used up much of the TTL, as far as this client can prove.
  if (TimeSinceBoot() - sent_at > ttl / 2) return Adopt(client, granted.lease(), options);
  return std::unique_ptr<Lease>(new Lease(client, granted.lease(), ttl, sent_at));
}

Result<std::unique_ptr<Lease>> Lease::Adopt(Client& client, uint64_t id, const CallOptions& options) {
  if (rpc::IsCallbackThread()) return rpc::WouldBlockError();
  const Duration sent_at = TimeSinceBoot();
  ASSIGN_OR_RETURN(const std::chrono::milliseconds ttl, RenewedTtlOf(StartRenewal(client, id, options).Get()));
  return std::unique_ptr<Lease>(new Lease(client, id, ttl, sent_at));
}

Lease::Lease(Client& client, uint64_t id, std::chrono::milliseconds ttl, Duration renewed_at)
    : client_(client), id_(id), ttl_(ttl), renewed_at_(renewed_at), thread_([this] { KeepAlive(); }) {}

Lease::~Lease() {
  if (!lost_.stop_requested()) Revoke();
}

Result<v1::PutResponse> Lease::Put(std::string key, std::string value, const CallOptions& options) const {
  v1::PutRequest request;
  request.set_key(std::move(key));
  request.set_value(std::move(value));
  request.set_lease(id_);
  return client_.Put(std::move(request), options);
}

// No wait is long, because waits do not count the time in which the machine is suspended.
void Lease::KeepAlive() {
  const Duration step = std::min<Duration>(ttl_ / 50, Milliseconds(500));
  std::optional<Future<v1::RenewLeasesResponse>> renewal;
  Duration sent_at{};
  std::string cause;
  while (!lost_.stop_requested()) {
    const Duration left = ttl_ - ttl_ / 5 - Age();
    if (left <= Duration::zero()) return Lose(absl::UnavailableError("the lease could not be renewed in time" + cause));
    if (!renewal.has_value()) {
      rpc::SleepUntil(std::chrono::steady_clock::now() + std::min(step, left), lost());
      if (Age() < ttl_ / 5) continue;
      sent_at = TimeSinceBoot();
      // Short attempts, so that a success proves a recent renewal.
      renewal = StartRenewal(client_, id_,
                             {.timeout = std::min<Duration>(ttl_ / 2, client_.options().timeout), .stop = lost()});
    } else if (renewal->WaitFor(std::min(step, left))) {
      const Status renewed = RenewedTtlOf(std::exchange(renewal, std::nullopt)->Get()).status();
      if (absl::IsNotFound(renewed)) return Lose(renewed);
      cause = renewed.ok() ? "" : StrCat(" (", renewed.message(), ")");
      const std::lock_guard lock(mutex_);
      if (renewed.ok()) renewed_at_ = sent_at;
    }
  }
}

Duration Lease::Age() const {
  const std::lock_guard lock(mutex_);
  return TimeSinceBoot() - renewed_at_;
}

Duration Lease::remaining() const {
  if (status().code() == absl::StatusCode::kNotFound) return Duration::zero();
  // A twentieth is the margin for clocks that run at different rates.
  return std::max<Duration>(ttl_ - ttl_ / 20 - Age(), Duration::zero());
}

CallStatus Lease::status() const {
  const std::lock_guard lock(mutex_);
  if (!status_.ok() || !lost_.stop_requested()) return status_;
  return CallStatus(absl::CancelledError("the lease was detached, because one of its locks could not be released"));
}

void Lease::Lose(const Status& why) {
  {
    const std::lock_guard lock(mutex_);
    if (status_.ok() || absl::IsNotFound(why)) status_ = CallStatus(why);
  }
  lost_.request_stop();
}

CallStatus Lease::Revoke(const CallOptions& options) {
  Lose(absl::NotFoundError("the lease was revoked"));
  return client_.RevokeLease(id_, options).status();
}

std::shared_ptr<void> Lease::Claim(const std::string& name) {
  const std::lock_guard lock(mutex_);
  std::erase_if(claims_, [](const auto& entry) { return entry.second.expired(); });
  const auto claim = std::make_shared<bool>();
  return claims_.try_emplace(name, claim).second ? claim : nullptr;
}

void Lease::Detach() { Lose(absl::CancelledError("the lease was detached")); }

}  // namespace decree
