// Uses what the headers of 0.11.0 add to those of 0.8.0, against an empty cluster of one node.
// This file stands for the programs of users: if it stops compiling, fix the library and leave the file as it is.

#include <chrono>
#include <cstdlib>
#include <future>
#include <iostream>
#include <memory>

#include <decree/barrier.h>
#include <decree/client.h>
#include <decree/group.h>
#include <decree/lease.h>
#include <decree/lock.h>
#include <decree/mirror.h>
#include <decree/queue.h>
#include <decree/semaphore.h>
#include <decree/sequence.h>
#include <decree/tls_options.h>
#include <decree/v1/auth.pb.h>
#include <decree/v1/coordination.pb.h>
#include <decree/watcher.h>

namespace {

using namespace std::chrono_literals;
using decree::Client;
using decree::Lease;
using decree::Lock;
namespace v1 = decree::v1;

#define EXPECT(...) Expect((__VA_ARGS__), __LINE__)

void Expect(bool holds, int line) {
  if (!holds) (std::cerr << "failed in line " << line << '\n'), std::_Exit(1);
}

void Leases(Client& client, Lease& lease) {
  EXPECT(lease.ttl() == 1h && &lease.client() == &client && lease.remaining() > 0s);
  EXPECT(lease.Put("leased", "v", {}).ok() && lease.status().ok() && !lease.lost().stop_requested());
  EXPECT(client.GetLease(lease.id(), true, {})->keys_size() == 1);
  const uint64_t id = client.GrantLease(1h, {})->lease();
  Lease::Adopt(client, id, {}).value()->Detach();
  EXPECT(client.RevokeLease(id, {}).ok());
}

void Locks(Client& client, Lease& lease) {
  const std::unique_ptr<Lock> lock = Lock::Acquire(lease, "lock", "one", {}).value();
  EXPECT(lock->token() == lock->guard().create_revision() && lock->Proclaim("two", {}).ok());
  decree::LockObserver observer(client, "lock");
  EXPECT(observer.Next({})->value().value() == "two" && observer.connection().ok());
  EXPECT(lock->Release({}).ok());
  EXPECT(Lock::TryAcquire(lease, "lock", "", {}).value() != nullptr);
  EXPECT(Lock::AcquireShared(lease, "lock", {}).ok());
  EXPECT(decree::Semaphore::Acquire(lease, "permits", 2, {}).ok());
}

void Recipes(Client& client, Lease& lease) {
  decree::Barrier barrier(client, "barrier");
  EXPECT(barrier.Set({}).ok() && barrier.Release({}).ok() && barrier.Wait({}).ok());
  const auto inside = decree::DoubleBarrier::Enter(lease, "round", 1, {}).value();
  EXPECT(!inside->guard().key().empty() && inside->Leave({}).ok());
  const auto member = decree::Group::Join(lease, "group", "a", "here", {}).value();
  EXPECT(decree::Group(client, "group").Next({}).value() == decree::Group::Members{{"a", "here"}});
  decree::Queue queue(client, "queue");
  const uint64_t id = queue.Push("job", {}).value();
  EXPECT(queue.Requeue(queue.Take(lease, {}).value(), {}).ok());
  const decree::QueueItem item = queue.Take(lease).value();
  EXPECT(item.id == id && item.value == "job" && item.deliveries == 2 && !item.guard.key().empty());
  const decree::QueueSize size = queue.Size({}).value();
  EXPECT(size.waiting == 0 && size.taken == 1 && queue.Ack(item, {}).ok());
  EXPECT(decree::PutSequential(client, "s/", "v", lease.id(), {})->key() == "s/00000000000000000001");
}

void Watches(Client& client) {
  const auto mirror = decree::Mirror::Create(client, "w/", {}).value();
  const auto watcher = decree::Watcher::Create(client, v1::CreateWatch(), {}).value();
  const uint64_t revision = client.Put("w/1", "v")->header().revision();
  EXPECT(watcher->Next({})->size() == 1 && watcher->revision() == revision && watcher->connection().ok());
  EXPECT(decree::Watcher::OfKey(client, "w/1", revision).value()->Next()->size() == 1);
  EXPECT(decree::Watcher::OfPrefix(client, "w/", revision).value()->Next()->size() == 1);
  EXPECT(mirror->WaitFor(revision, 2min) && mirror->revision() == revision && mirror->status().ok());
  const decree::Mirror::Keys keys = mirror->Snapshot();
  EXPECT(keys.size() == 1 && mirror->Get("w/1").has_value());
}

void Administration(Client& client) {
  v1::ChangeAuthRequest change;
  change.set_action(v1::ChangeAuthRequest::ACTION_ADD_USER);
  change.set_user("alice");
  EXPECT(client.ChangeAuth(change, {}).ok() && client.GetAuth({})->users_size() == 1);
  std::promise<bool> status;
  client.StartNodeStatus(
      0, [&](const decree::Result<v1::NodeStatusResponse>& result) { status.set_value(result.ok()); }, {});
  EXPECT(status.get_future().get());
  EXPECT(client.Async(v1::ListLeasesRequest()).Get().ok() && client.Async(v1::RenewLeasesRequest()).Get().ok());
  EXPECT(!client.Async(v1::JumpRevisionRequest()).Get().ok());
  static_cast<void>(decree::Subject::Key("counter").number() > 1);
}

}  // namespace

int main(int argc, char** argv) {
  EXPECT(argc == 2);
  const decree::TlsOptions tls = decree::TlsOptions::FromEnvironment();
  decree::ClientOptions options;
  options.endpoints = {argv[1]};
  options.timeout = 2min;
  options.tls = {.cacert = tls.cacert, .cert = tls.cert, .key = tls.key};
  options.user = "unused";
  options.password = "unused";
  const std::unique_ptr<Client> client = Client::Create(options).value();
  const std::unique_ptr<Lease> lease = Lease::Grant(*client, 1h, {}).value();
  for (const auto use : {Leases, Locks, Recipes}) use(*client, *lease);
  EXPECT(lease->Revoke({}).ok());
  Watches(*client);
  Administration(*client);
  std::cout << "ok\n";
}
