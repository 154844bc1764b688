#pragma once
// Writes that are due at a given rate, whatever becomes of earlier ones, from clients that try again. Each adds 1 to a
// key of its own, so that afterwards the keys show what was lost or doubled.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include <grpcpp/completion_queue.h>

#include "decree/v1/kv.grpc.pb.h"
#include "tests/process/support/process_cluster.h"

namespace decree::process {

class OpenLoad {
 public:
  // Several clients of the library, with pipelines and sessions.
  OpenLoad(const ProcessCluster& cluster, const std::vector<std::string>& endpoints);
  // Calls of gRPC's own to one node, over several connections. What is refused is sent again at once, twice.
  OpenLoad(const ProcessCluster& cluster, uint32_t node);
  ~OpenLoad() { Stop(); }

  // Writes a second, from now on.
  void SetRate(double rate) { rate_ = rate; }
  // Waits for so long, and returns how many writes have succeeded in each second of it.
  double Goodput(Duration duration) const;
  // Waits until all writes have ended, and expects the keys to agree with what the clients were told.
  void StopAndCheck();

 private:
  enum class Fate { kUnderWay, kDone, kNotDone, kUnknown };
  struct Call;

  void Run();
  void Begin();
  // Handles the ends of calls for a moment.
  void Poll();
  void Send(size_t number, int attempt);
  void End(size_t number, Fate fate);
  void Stop();

  const ProcessCluster& cluster_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::atomic<double> rate_{0};
  std::atomic<bool> stops_{false};
  std::atomic<uint64_t> done_{0};
  std::atomic<uint64_t> under_way_{0};
  std::mutex mutex_;
  std::vector<std::unique_ptr<v1::KV::Stub>> stubs_;
  grpc::CompletionQueue queue_;
  std::vector<Fate> fates_;  // by the writes' numbers
  std::thread thread_;
};

}  // namespace decree::process
