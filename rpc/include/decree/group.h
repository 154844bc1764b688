#pragma once
// Group membership with a live view. A member is the key NAME/MEMBER, attached to its lease.
//
//   auto member = decree::Group::Join(lease, "web", "host-7", "10.0.0.7:80");
//
//   decree::Group group(client, "web");
//   for (auto members = group.Next(); members.ok(); members = group.Next()) ...
//
// For one thread at a time. The client must outlive it.

#include <map>
#include <memory>
#include <string>

#include "decree/lock.h"

namespace decree {

namespace rpc {
class PrefixFollower;
}

class Group {
 public:
  // The value of each member, by its name.
  using Members = std::map<std::string, std::string>;

  // Waits while another client is this member, for example the caller's former self until its lease expires. Fails with
  // kDeadlineExceeded after the time limit of `options`, which may be zero. `Lock::Proclaim` changes the value, and
  // `Lock::Release` leaves the group.
  static Result<std::unique_ptr<Lock>> Join(Lease& lease, const std::string& name, const std::string& member,
                                            const std::string& value = "", const CallOptions& options = {});

  Group(Client& client, const std::string& name);
  ~Group();

  // Returns the present members at first, and then waits for each change, without a time limit unless `options` has
  // one.
  Result<Members> Next(const CallOptions& options = {});

 private:
  const std::string name_;
  const std::unique_ptr<rpc::PrefixFollower> keys_;
};

}  // namespace decree
