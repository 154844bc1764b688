#pragma once
// Everything that a node serves at its client port: the services, and the adapters that put them in the method table.
//
// Not thread-safe.

#include <functional>

#include "paxos/log/files/identity.h"
#include "rpc/api/etcd/etcd_api.h"
#include "rpc/api/native/kv_api.h"
#include "rpc/api/standard/health_service.h"
#include "rpc/api/standard/reflection_service.h"
#include "rpc/common/recent_problems.h"
#include "rpc/loop/background_threads.h"
#include "rpc/monitoring/node_snapshot.h"
#include "rpc/service/admin/admin_service.h"
#include "rpc/service/admin/backup_service.h"
#include "rpc/service/admin/member_changes.h"
#include "rpc/service/admin/node_status_report.h"
#include "rpc/service/admin/promotion.h"
#include "rpc/service/kv/kv_service.h"

namespace decree::rpc {

class ClientServices {
 public:
  // All of these must outlive the services.
  struct Parts {
    EventLoop& loop;
    const Clock& clock;
    paxos::Node& node;
    kv::StateMachine& machine;
    const paxos::LogIdentity& identity;
    Forwarder& forwarder;
    Methods& methods;
    Admission& admission;  // for clients' requests
    Admission& forwarded;  // for writes that other nodes forward
    ResponsePools& answers;
    Executor& backup_reads;
  };
  struct Options {
    Duration queue_delay = Milliseconds(50);
    bool uses_lease = true;
    bool must_jump = false;  // see RestoreJump
    WatchLimits watches = {};
    AuthOptions auth = {};
    bool has_client_tls = false;
    bool has_peer_tls = false;
    bool accepts_clear_clients = false;
    bool accepts_clear_peers = true;
  };
  // What the status reports about the rest of the node.
  struct StatusSources {
    std::function<void(v1::NodeStatusResponse&)> fill;
    std::function<NodeProblems()> problems;
  };

  ClientServices(const Parts& parts, const Options& options, StatusSources status);

  void OnForwarded(const ForwardedCall& call);
  // Call them before and after each turn of the node.
  void BeforeTurn();
  void AfterTurn();

  // The steps of a graceful shutdown, in order. The first makes health checks fail and ends the health watches. The
  // second stops reading from streams. The third rejects new requests, and those that wait for a leader.
  void ReportShutdown() { health_.Close(); }
  void CloseStreams();
  void Close();
  // Whether requests have arrived that have no response yet.
  bool HasRequests() const;
  void FillSnapshot(NodeSnapshot& snapshot);

  KvService& kv() { return kv_; }
  Coordination& coordination() { return coordination_; }
  MemberChanges& member_changes() { return member_changes_; }

 private:
  NodeStatusReport::Sources ReportSources(const Options& options);
  ApiParts AdapterParts();
  NodeProblems Problems() const;
  void LogNodeProblems();

  const Parts parts_;
  const StatusSources status_sources_;
  BackgroundThreads lookups_;
  BackgroundThreads scans_;
  BackgroundThreads hashing_;
  KvService kv_;
  Coordination coordination_;
  MemberChanges member_changes_;
  Promotion promotion_;
  NodeStatusReport status_;
  AdminService admin_;
  BackupService backups_;
  AdminGate admin_gate_;
  AuthService auth_;
  KvApi kv_api_;
  StreamGroup event_streams_;
  StreamGroup renewal_streams_;
  etcd::EtcdApi etcd_api_;
  HealthService health_;
  ReflectionService reflection_;
  RecentProblems node_problems_;
};

}  // namespace decree::rpc
