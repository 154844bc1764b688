#include "rpc/monitoring/peer_reports.h"

#include <list>
#include <utility>

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "paxos/base/thread_name.h"
#include "rpc/common/deadline.h"
#include "rpc/common/grpc_status.h"
#include "rpc/common/printable.h"
#include "rpc/monitoring/probes.h"

namespace decree::rpc {
namespace {

constexpr size_t kWaitingMax = 256;
constexpr Duration kPauseBetweenRounds = Milliseconds(250);

struct ReportCall {
  StatusOr<v1::PeerReport> Result(const v1::NodeStatusResponse& own) {
    if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) {
      return absl::UnimplementedError("the node runs an older version, which does not report its status here");
    }
    if (!status.ok()) return absl::UnavailableError(Printable(ReasonOf(status), kTextBytesMax));
    if (report.status().node() != node || report.status().cluster() != own.cluster()) {
      return absl::UnavailableError("another node responds at its address");
    }
    return std::move(report);
  }

  uint32_t node = 0;
  grpc::ClientContext context;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::PeerReport>> reader;
  v1::PeerReport report;
  grpc::Status status;
};

}  // namespace

void FillReport(const NodeSnapshot& snapshot, Time now, v1::PeerReport& report) {
  *report.mutable_status() = snapshot.status;
  report.mutable_activity()->Add(snapshot.activity->begin(), snapshot.activity->end());
  report.set_readiness(ReadinessCode(snapshot, now));
}

PeerReports::PeerReports(const LatestSnapshot& latest, Credentials credentials, Duration timeout)
    : latest_(latest), credentials_(std::move(credentials)), timeout_(timeout), thread_([this] { Main(); }) {}

PeerReports::~PeerReports() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

bool PeerReports::Fetch(OnReports done) {
  const std::lock_guard lock(mutex_);
  if (waiting_.size() >= kWaitingMax) return false;
  waiting_.push_back(std::move(done));
  changed_.notify_one();
  return true;
}

void PeerReports::Main() {
  NameThread("peer-status");
  while (true) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return is_stopping_ || !waiting_.empty(); });
    if (is_stopping_) return;
    const std::vector<OnReports> callers = std::exchange(waiting_, {});
    lock.unlock();
    const Reports reports = AskAll();
    for (const OnReports& done : callers) done(reports);
    std::this_thread::sleep_for(kPauseBetweenRounds);
  }
}

PeerReports::Reports PeerReports::AskAll() {
  const std::shared_ptr<const NodeSnapshot> own = latest_.Get();
  auto known = std::exchange(channels_, {});
  grpc::CompletionQueue queue;
  std::list<ReportCall> calls;
  for (const v1::Member& member : own->status.members()) {
    if (member.id() == own->status.node()) continue;
    std::shared_ptr<grpc::Channel>& channel = known[member.peer_address()];
    if (channel == nullptr) channel = MakeNodeChannel(member.peer_address(), ConnectTimeout(timeout_), credentials_);
    ReportCall& call = calls.emplace_back();
    call.node = member.id();
    call.context.set_deadline(DeadlineIn(timeout_));
    call.reader = grpc::TemplatedGenericStub<v1::PeerReportRequest, v1::PeerReport>(channel).PrepareUnaryCall(
        &call.context, kReportMethod, {}, &queue);
    call.reader->StartCall();
    call.reader->Finish(&call.report, &call.status, &call);
    channels_[member.peer_address()] = channel;
  }
  void* tag = nullptr;
  bool ok = false;
  for (size_t pending = calls.size(); pending > 0; --pending) queue.Next(&tag, &ok);
  Reports reports;
  for (ReportCall& call : calls) reports.emplace(call.node, call.Result(own->status));
  calls.clear();
  queue.Shutdown();
  while (queue.Next(&tag, &ok)) continue;
  return reports;
}

}  // namespace decree::rpc
