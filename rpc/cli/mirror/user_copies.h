#pragma once
// Copies etcd's users and roles. etcd does not reveal passwords, so new users have none.

#include "rpc/cli/commands.h"
#include "rpc/cli/mirror/etcd_source.h"
#include "rpc/cli/mirror/target.h"

namespace decree::rpc::cli {

// Gives the users and roles of etcd the same roles and permissions in Decree, except that root and the caller keep the
// role root. Prints warnings for what cannot be copied, and for what is left to do.
Status CopyUsersAndRoles(EtcdSource& etcd, Client& client, MirrorTarget& target, const Output& output);

}  // namespace decree::rpc::cli
