#pragma once
// gRPC's health service on our own event loop. The implementation that comes with gRPC adds threads that also wait for
// sockets, and half of our requests would have to change threads.

#include <string>

#include "grpc/health/v1/health.pb.h"
#include "rpc/service/call.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/stream.h"

namespace decree::rpc {

class HealthService {
 public:
  // Offers the service at the port that has these methods. "decree.v1.KV" reports readiness; all other names report
  // liveness, and start as "serving".
  HealthService(Methods& methods, Budget& answers);

  // Sets whether the key-value service can serve linearizable reads and writes, and notifies watchers of a change.
  void SetReady(bool is_ready);
  // Answers "not serving" from now on, and notifies watchers.
  void SetNotServing();
  // Does the same, and then ends the watches, so that their connections can be closed.
  void Close();

 private:
  using Request = grpc::health::v1::HealthCheckRequest;
  using Response = grpc::health::v1::HealthCheckResponse;
  class Watch;

  // The status of a service; SERVICE_UNKNOWN for an unknown name.
  Response::ServingStatus ServingStatusOf(const std::string& service) const;
  void OnCheck(Call<Request, Response>& call);

  StreamGroup watches_;
  bool is_serving_ = true;
  bool is_ready_ = false;
};

}  // namespace decree::rpc
