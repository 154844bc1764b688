#pragma once
// Executes an etcd transaction as one of Decree's.
//
// Single keys become gets and deletes, because a range in a write makes its slot wait for all earlier ones. In a
// transaction that only reads, the ranges are read afterwards at its revision, and are not bound by its budget.

#include "rpc/api/etcd/etcd_api.h"
#include "rpc/api/etcd/large_response.h"

namespace decree::rpc::etcd {

void ServeTxn(EtcdApi& api, const LargeCallPtr<pb::TxnRequest, pb::TxnResponse>& call);

}  // namespace decree::rpc::etcd
