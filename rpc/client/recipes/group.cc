#include "decree/group.h"

#include "rpc/client/recipes/leased_wait.h"

namespace decree {

Result<std::unique_ptr<Lock>> Group::Join(Lease& lease, const std::string& name, const std::string& member,
                                          const std::string& value, const CallOptions& options) {
  RETURN_IF_ERROR(rpc::CheckRecipeName("group", name));
  RETURN_IF_ERROR(rpc::CheckRecipeName("member", member));
  const std::string key = StrCat(name, "/", member);
  rpc::LeasedWait wait(lease, "group", options);
  while (true) {
    ASSIGN_OR_RETURN(std::unique_ptr<Lock> joined, wait.Create(key, value));
    if (joined != nullptr) return joined;
    rpc::PrefixFollower keys(lease.client(), key);
    do {
      RETURN_IF_ERROR(wait.Advance(keys));
      const v1::KeyValue* const other = keys.Find(key);
      if (other != nullptr && (other->lease() == 0 || other->lease() == lease.id())) {
        return absl::FailedPreconditionError(
            "group: the member's key exists, and has this lease or none; delete it, or choose another name");
      }
    } while (keys.Find(key) != nullptr);
  }
}

Group::Group(Client& client, const std::string& name)
    : name_(name), keys_(std::make_unique<rpc::PrefixFollower>(client, name + "/")) {}

Group::~Group() = default;

Result<Group::Members> Group::Next(const CallOptions& options) {
  RETURN_IF_ERROR(rpc::CheckRecipeName("group", name_));
  RETURN_IF_ERROR(keys_->Advance(rpc::WaitDeadlineOf(options), options.stop));
  Members members;
  for (const auto& [key, record] : keys_->keys()) {
    if (record.lease() != 0) members.emplace_hint(members.end(), key.substr(name_.size() + 1), record.value());
  }
  return members;
}

}  // namespace decree
