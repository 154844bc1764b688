#include "rpc/client/recipes/leased_wait.h"

#include <utility>

#include "rpc/client/errors.h"

namespace decree::rpc {
namespace {

Status KeyLost() { return absl::AbortedError("the lease ended or its key was deleted during the wait"); }

}  // namespace

LeasedWait::LeasedWait(Lease& lease, const char* what, const CallOptions& options)
    : lease_(lease),
      what_(what),
      until_(WaitDeadlineOf(options)),
      on_cancel_(options.stop, [this] { stop_.request_stop(); }),
      on_loss_(lease.lost(), [this] { stop_.request_stop(); }) {}

Status LeasedWait::Explain(const Status& status) const {
  const Status cause = lease_.status().ok() ? status : Status(lease_.status());
  return cause.ok() ? cause : Reworded(cause, StrCat(what_, ": ", cause.message()));
}

Status LeasedWait::OnWriteFailed(const CallStatus& error) {
  Status explained = Explain(AsRequestError(error));
  if (error.may_have_happened()) lease_.Detach();
  return explained;
}

StatusOr<std::unique_ptr<Lock>> LeasedWait::Create(const std::string& key, const std::string& value) {
  v1::PutIfAbsentRequest request;
  request.set_key(key);
  request.set_value(value);
  request.set_lease(lease_.id());
  const Result<v1::PutIfAbsentResponse> put = lease_.client().PutIfAbsent(std::move(request));
  if (!put.ok()) return OnWriteFailed(put.status());
  if (!put->created()) return nullptr;
  v1::AcquireResponse held;
  *held.mutable_header() = put->header();
  held.set_key(key);
  held.set_token(put->header().revision());
  return std::unique_ptr<Lock>(new Lock(lease_, held, std::make_shared<bool>()));
}

StatusOr<std::unique_ptr<Lock>> LeasedWait::Enqueue(const std::string& key, const std::string& value,
                                                    PrefixFollower& keys, const Condition& is_over) {
  // A lease that waited behind its own key would wait for ever.
  const std::shared_ptr<void> claim = lease_.Claim(key.substr(0, key.rfind('/')));
  std::unique_ptr<Lock> own;
  if (claim != nullptr) {
    ASSIGN_OR_RETURN(own, Create(key, value));
  }
  if (own == nullptr)
    return Explain(absl::FailedPreconditionError("this lease already holds or awaits it; use another lease"));
  own->claim_ = claim;
  const Status status = AwaitTurn(*own, keys, is_over);
  if (status.ok()) return own;
  if (!lease_.lost().stop_requested() && own->Release().is_transient()) lease_.Detach();
  return status;
}

Status LeasedWait::AwaitTurn(const Lock& own, PrefixFollower& keys, const Condition& is_over) {
  while (true) {
    RETURN_IF_ERROR(Advance(keys));
    const v1::KeyValue* const record = keys.Find(own.guard().key());
    if (record == nullptr || record->create_revision() != own.token()) return Explain(KeyLost());
    const StatusOr<bool> verdict = is_over(keys, *record);
    if (!verdict.ok()) return Explain(verdict.status());
    if (*verdict) break;
  }
  // Later reads of this client, in any mode, must see what earlier holders have written.
  const CallOptions linearizable{.stop = stop(), .read = v1::READ_MODE_LINEARIZABLE};
  const Result<v1::GetResponse> current = lease_.client().Get(own.guard().key(), linearizable);
  if (!current.ok()) return Explain(AsRequestError(current.status()));
  const bool is_held = current->kv().create_revision() == own.token();
  return Explain(is_held ? OkStatus() : KeyLost());
}

Status CheckRecipeName(const char* what, const std::string& name) {
  return name.empty() ? absl::InvalidArgumentError(StrCat(what, ": the name is empty")) : OkStatus();
}

}  // namespace decree::rpc
