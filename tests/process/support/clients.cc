#include "tests/process/support/clients.h"

#include <iostream>
#include <memory>
#include <utility>

#include <glog/logging.h>
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include "decree/v1/kv.grpc.pb.h"

namespace decree::process {

Clients::Clients(const ProcessCluster& cluster, bool looks_often) {
  std::vector<std::string> endpoints;
  for (uint32_t node = 1; node <= cluster.size(); ++node) endpoints.push_back(cluster.Endpoint(node));
  for (const char* const policy : {"pick_first", "round_robin"}) {
    for (int i = 0; i < 3; ++i) AddPlain(endpoints, policy, looks_often);
  }
  AddOfLibrary(endpoints);
}

void Clients::Add(const std::string& name, std::function<std::string(int)> request) {
  threads_.emplace_back([this, name, request = std::move(request)] {
    for (int number = 0; !stops_; ++number) {
      const std::string error = request(number);
      if (error.empty()) {
        ++answered_;
        continue;
      }
      const std::lock_guard lock(mutex_);
      errors_.push_back(name + ": " + error);
    }
  });
}

void Clients::AddPlain(const std::vector<std::string>& endpoints, const std::string& policy, bool looks_often) {
  std::string target = "ipv4:";
  for (const std::string& endpoint : endpoints) target += (target.ends_with(':') ? "" : ",") + endpoint;
  grpc::ChannelArguments arguments;
  arguments.SetLoadBalancingPolicyName(policy);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  if (looks_often) arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 200);
  const std::shared_ptr<v1::KV::Stub> stub =
      v1::KV::NewStub(grpc::CreateCustomChannel(target, grpc::InsecureChannelCredentials(), arguments));
  Add(policy, [this, stub, policy, cut_in_a_row = 0](int number) mutable {
    grpc::ClientContext context;
    grpc::Status status;
    if (number % 2 == 0) {
      v1::PutRequest put;
      put.set_key(policy);
      put.set_value(std::to_string(number));
      v1::PutResponse response;
      status = stub->Put(&context, put, &response);
    } else {
      v1::GetRequest get;
      get.set_key(policy);
      v1::GetResponse response;
      status = stub->Get(&context, get, &response);
    }
    // gRPC's shutdown cancels new calls from a moment before it sends the GOAWAY, and its thread may be preempted in
    // between. A client that backs off must soon go elsewhere.
    cut_in_a_row = status.error_code() == grpc::StatusCode::CANCELLED ? cut_in_a_row + 1 : 0;
    if (cut_in_a_row > 0 && cut_in_a_row <= 4) {
      ++cut_off_;
      std::this_thread::sleep_for(Milliseconds(10 << cut_in_a_row));
      return std::string();
    }
    return status.ok() ? "" : std::to_string(status.error_code()) + " " + status.error_message();
  });
}

// One client for many threads, whose puts share pipelines. Without a session it may repeat nothing that may have been
// carried out.
void Clients::AddOfLibrary(const std::vector<std::string>& endpoints) {
  StatusOr<std::unique_ptr<Client>> client = Client::Create({.endpoints = endpoints, .sessions = false});
  CHECK(client.ok()) << client.status();
  const std::shared_ptr<Client> shared = *std::move(client);
  for (int i = 0; i < 32; ++i) {
    Add("library", [this, shared](int number) {
      const auto put = shared->Put("library", std::to_string(number));
      if (put.ok()) ++puts_;
      return put.ok() ? "" : put.status().message();
    });
  }
}

bool Clients::AwaitProgress() const {
  return WaitFor([this, before = answered_.load()] { return answered_ > before + 200; });
}

void Clients::Stop() {
  stops_ = true;
  for (std::thread& thread : threads_) {
    if (thread.joinable()) thread.join();
  }
}

void Clients::StopAndCheck(Client& observer) {
  Stop();
  std::cout << cut_off_ << " plain unary calls were cut off, and " << answered_ << " requests were made\n";
  EXPECT_TRUE(errors_.empty()) << errors_.size() << " errors, such as " << errors_.front();
  const auto last = observer.Get("library");
  ASSERT_TRUE(last.ok()) << last.status();
  EXPECT_EQ(last->kv().version(), puts_) << "a put was lost, or carried out twice";
}

}  // namespace decree::process
