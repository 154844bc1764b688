#pragma once

namespace decree::rpc::etcd {

// Clients enable features by the version that a server reports. Kubernetes needs 3.5.13 for progress requests.
inline constexpr char kReportedVersion[] = "3.6.0";

}  // namespace decree::rpc::etcd
