#include "decree/lock.h"

#include <utility>

#include "rpc/client/core/resuming_stream.h"
#include "rpc/client/errors.h"
#include "rpc/common/lock_key.h"

namespace decree {

Result<std::unique_ptr<Lock>> Lock::Acquire(Lease& lease, const std::string& name, const std::string& value,
                                            const CallOptions& options) {
  return Request(lease, name, value, /*waits=*/true, options);
}

Result<std::unique_ptr<Lock>> Lock::TryAcquire(Lease& lease, const std::string& name, const std::string& value,
                                               CallOptions options) {
  options.timeout = options.timeout.value_or(lease.client().options().timeout);
  return Request(lease, name, value, /*waits=*/false, options);
}

Result<std::unique_ptr<Lock>> Lock::Request(Lease& lease, const std::string& name, const std::string& value, bool waits,
                                            const CallOptions& options) {
  if (name.empty()) return absl::InvalidArgumentError("lock: the name is empty");
  // Both requests would share one key, and the failure of either would delete it.
  const std::shared_ptr<void> claim = lease.Claim(name);
  if (claim == nullptr)
    return absl::FailedPreconditionError("lock: this lease already holds or awaits it; use another lease");
  v1::AcquireRequest request;
  request.set_name(name);
  request.set_value(value);
  request.set_lease(lease.id());
  request.set_no_wait(!waits);
  std::stop_source stop;
  const std::stop_callback on_cancel(options.stop, [&stop] { stop.request_stop(); });
  const std::stop_callback on_loss(lease.lost(), [&stop] { stop.request_stop(); });
  v1::AcquireResponse response;
  const Status status = rpc::ResumingStream(lease.client(), "/decree.v1.Locks/Acquire", [&request] {
                          return request.SerializeAsString();
                        }).Read(response, rpc::WaitDeadlineOf(options), stop.get_token());
  RETURN_IF_ERROR(lease.status());
  if (status.ok()) return std::unique_ptr<Lock>(response.acquired() ? new Lock(lease, response, claim) : nullptr);
  // The node may have failed, or granted the lock just now. A key that stayed would block the lock while the lease
  // lives.
  if (lease.client().Delete(rpc::LockKeyOf(name, lease.id())).status().is_transient()) lease.Detach();
  return rpc::Reworded(status, StrCat("lock: ", status.message()));
}

Lock::Lock(const Lease& lease, const v1::AcquireResponse& held, std::shared_ptr<void> claim)
    : client_(lease.client()), lost_(lease.lost_), claim_(std::move(claim)) {
  guard_.set_key(held.key());
  guard_.set_create_revision(held.token());
  // Reads under the lock must see the previous holder's writes.
  client_.consistency().Observe(held.header());
}

Lock::~Lock() {
  if (claim_ != nullptr && !lost_.stop_requested() && Release().is_transient()) lost_.request_stop();
}

CallStatus Lock::Proclaim(std::string value, const CallOptions& options) {
  v1::PutRequest request;
  *request.mutable_header()->mutable_guard() = guard_;
  request.set_key(guard_.key());
  request.set_value(std::move(value));
  request.set_keep_lease(true);
  return client_.Put(std::move(request), options).status();
}

CallStatus Lock::Release(const CallOptions& options) {
  v1::DeleteRequest request;
  *request.mutable_header()->mutable_guard() = guard_;
  request.set_key(guard_.key());
  CallStatus status = client_.Delete(std::move(request), options).status();
  if (status.ok() || status.detail().reason() == v1::ErrorDetail::REASON_GUARD) claim_ = nullptr;
  return status;
}

LockObserver::LockObserver(Client& client, const std::string& name)
    : stream_(std::make_unique<rpc::ResumingStream>(client, "/decree.v1.Locks/Observe", [name] {
        v1::ObserveRequest request;
        request.set_name(name);
        return request.SerializeAsString();
      })) {}

LockObserver::~LockObserver() = default;

CallStatus LockObserver::connection() const { return CallStatus(stream_->last_error()); }

Result<std::optional<v1::KeyValue>> LockObserver::Next(const CallOptions& options) {
  const rpc::SteadyTime until = rpc::WaitDeadlineOf(options);
  v1::ObserveResponse response;
  // Each new node starts with the present holder.
  do {
    RETURN_IF_ERROR(stream_->Read(response, until, options.stop));
  } while (std::exchange(reported_, response.holder().mod_revision()) == response.holder().mod_revision());
  return response.has_holder() ? std::optional(response.holder()) : std::nullopt;
}

}  // namespace decree
