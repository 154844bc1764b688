#pragma once
// Converts permissions between etcd's form and Decree's.

#include <string>

#include "decree/v1/auth.pb.h"
#include "etcd/auth.pb.h"

namespace decree::rpc {

// Sets only the keys.
inline v1::Permission PermissionFor(const std::string& key, const std::string& range_end) {
  v1::Permission permission;
  range_end.empty() ? permission.set_key(key) : permission.set_first(key);
  if (range_end != std::string(1, '\0')) permission.set_end(range_end);
  return permission;
}

inline v1::Permission FromEtcd(const etcdserverpb::Permission& foreign) {
  v1::Permission permission = PermissionFor(foreign.key(), foreign.range_end());
  const bool is_both = foreign.permtype() == etcdserverpb::Permission::READWRITE;
  permission.set_read(is_both || foreign.permtype() == etcdserverpb::Permission::READ);
  permission.set_write(is_both || foreign.permtype() == etcdserverpb::Permission::WRITE);
  return permission;
}

inline etcdserverpb::Permission ToEtcd(const v1::Permission& permission) {
  using Foreign = etcdserverpb::Permission;
  Foreign foreign;
  foreign.set_permtype(!permission.write() ? Foreign::READ : permission.read() ? Foreign::READWRITE : Foreign::WRITE);
  foreign.set_key(permission.key().empty() ? permission.first() : permission.key());
  if (permission.key().empty())
    foreign.set_range_end(permission.end().empty() ? std::string(1, '\0') : permission.end());
  return foreign;
}

}  // namespace decree::rpc
