#include "rpc/transport/connections.h"

#include <fcntl.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <vector>

#include "paxos/base/rare_case.h"
#include "rpc/transport/reset_socket.h"

namespace decree::rpc {
namespace {

// Looking for closed connections takes a system call for each one.
constexpr Duration kSweepEvery = Milliseconds(100);
// A client whose connections were all found in use is not examined again for this long.
constexpr Duration kLookEvery = Milliseconds(20);
constexpr Duration kAnswerTime = Seconds(1);

// The last answer may still be on its way for a while.
bool IsUsed(const ConnectionUse& use, Time now) { return use.is_busy || now - use.busy_until.load() < kAnswerTime; }

// Identifies the open file; 0 if there is none.
ino_t FileOf(int fd) {
  struct stat status {};
  return fstat(fd, &status) == 0 ? status.st_ino : 0;
}

bool HasUnread(int fd) {
  int bytes = 0;
  return ioctl(fd, FIONREAD, &bytes) == 0 && bytes > 0;
}

uint64_t ReceivedBytes(int fd) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? info.tcpi_bytes_received : 0;
}

}  // namespace

bool Connections::IsSpared(const Connection& connection, Time now) const {
  return limits_.trusts_used && IsUsed(*connection.use, now);
}

Connections::Verdict Connections::Admit(int fd, const std::string& caller, const std::string& client, Time now) {
  const std::lock_guard lock(mutex_);
  Verdict verdict = Verdict::kAdmitted;
  if (!HasRoomFor(client)) Sweep(now);
  if (!HasRoomFor(client)) {
    if (!MakeRoomFor(client, now)) {
      RARE_CASE("a connection was refused");
      return Verdict::kRefused;
    }
    verdict = Verdict::kAdmittedForAnother;
  }
  clients_[client].connections.push_back({.fd = fd,
                                          .file = FileOf(fd),
                                          .caller = caller,
                                          .use = std::make_shared<ConnectionUse>(),
                                          .received_bytes = 0,
                                          .sampled_at = now});
  ++count_;
  return verdict;
}

size_t Connections::Count(Time now) {
  const std::lock_guard lock(mutex_);
  Sweep(now);
  return count_;
}

bool Connections::HasRoomFor(const std::string& client) const {
  return count_ < limits_.all && CountOf(client) < limits_.of_a_client;
}

size_t Connections::CountOf(const std::string& client) const {
  const auto found = clients_.find(client);
  return found == clients_.end() ? 0 : found->second.connections.size();
}

void Connections::Sweep(Time now) {
  if (now - swept_ < kSweepEvery) return;
  swept_ = now;
  count_ = 0;
  for (auto& [name, client] : clients_) {
    std::erase_if(client.connections, [](const Connection& one) { return FileOf(one.fd) != one.file; });
    count_ += client.connections.size();
  }
  std::erase_if(clients_, [](const auto& item) { return item.second.connections.empty(); });
}

bool Connections::MakeRoomFor(const std::string& client, Time now) {
  if (CountOf(client) >= limits_.of_a_client) return DisplaceOneOf(clients_[client], now);
  std::vector<Client*> clients;
  for (auto& [name, one] : clients_) clients.push_back(&one);
  std::sort(clients.begin(), clients.end(),
            [](const Client* a, const Client* b) { return a->connections.size() > b->connections.size(); });
  return std::any_of(clients.begin(), clients.end(), [&](Client* one) { return DisplaceOneOf(*one, now); });
}

bool Connections::DisplaceOneOf(Client& client, Time now) {
  if (now - client.looked_in_vain < kLookEvery) return false;
  std::list<Connection>& connections = client.connections;
  const auto find = [&connections](const auto& may_go) {
    return std::find_if(connections.begin(), connections.end(),
                        [&](const Connection& one) { return may_go(*one.use); });
  };
  auto found = find([&](const ConnectionUse& use) { return !IsUsed(use, now) && !use.has_streams; });
  if (found == connections.end())
    found = find([](const ConnectionUse& use) { return !use.is_busy && !use.has_streams; });
  if (found == connections.end()) found = find([](const ConnectionUse& use) { return !use.is_busy; });
  if (found == connections.end()) {
    client.looked_in_vain = now;
    return false;
  }
  RARE_CASE("a connection was shut down for another");
  connections.splice(connections.end(), connections, connections.begin(), found);
  // After a shutdown gRPC would still read a flood that has arrived, out of the memory guard's reach.
  if (HasUnread(found->fd)) {
    Reset(client, found);
    return true;
  }
  // gRPC notices the shutdown and closes the file. Its number may already belong to another file.
  if (FileOf(found->fd) == found->file) shutdown(found->fd, SHUT_RDWR);
  Forget(client, found);
  return true;
}

Connections::Use Connections::UseOf(const std::string& caller) {
  const std::lock_guard lock(mutex_);
  const auto [client, connection] = Find(caller);
  // A connection that was displaced meanwhile is unknown here, and nobody reads its state.
  return client != nullptr ? connection->use : std::make_shared<ConnectionUse>();
}

void Connections::Reset(const std::string& caller) {
  const std::lock_guard lock(mutex_);
  if (const auto [client, connection] = Find(caller); client != nullptr) Reset(*client, connection);
}

void Connections::Reset(Which which, Time now) {
  const std::lock_guard lock(mutex_);
  for (auto& [name, client] : clients_) {
    for (auto one = client.connections.begin(); one != client.connections.end();) {
      const auto next = std::next(one);
      if (!IsSpared(*one, now) && (which == Which::kAll || HasUnread(one->fd))) Reset(client, one);
      one = next;
    }
  }
}

std::vector<std::string> Connections::ResetBusiest(Time now) {
  struct Sample {
    Clients::value_type* client;
    std::list<Connection>::iterator connection;
    double bytes_per_second;
  };
  const std::lock_guard lock(mutex_);
  std::vector<Sample> samples;
  double sum = 0;
  for (Clients::value_type& client : clients_) {
    for (auto one = client.second.connections.begin(); one != client.second.connections.end(); ++one) {
      if (IsSpared(*one, now) || FileOf(one->fd) != one->file) continue;
      const uint64_t before = std::exchange(one->received_bytes, std::max(one->received_bytes, ReceivedBytes(one->fd)));
      const std::chrono::duration<double> time = std::max<Duration>(now - one->sampled_at, kLookEvery);
      one->sampled_at = now;
      samples.push_back({&client, one, static_cast<double>(one->received_bytes - before) / time.count()});
      sum += samples.back().bytes_per_second;
    }
  }
  std::vector<std::string> clients;
  for (const Sample& sample : samples) {
    if (sample.bytes_per_second == 0 || sample.bytes_per_second * static_cast<double>(samples.size()) < sum) continue;
    clients.push_back(sample.client->first);
    Reset(sample.client->second, sample.connection);
  }
  return clients;
}

std::pair<Connections::Client*, std::list<Connections::Connection>::iterator> Connections::Find(
    const std::string& caller) {
  for (auto& [name, client] : clients_) {
    // The newest connections are at the end, and are looked up most often.
    for (auto one = client.connections.end(); one != client.connections.begin();) {
      if ((--one)->caller == caller) return {&client, one};
    }
  }
  return {};
}

void Connections::Reset(Client& client, std::list<Connection>::iterator connection) {
  // gRPC may close the descriptor on another thread at any time, and its number may then belong to another socket.
  const int copy = fcntl(connection->fd, F_DUPFD_CLOEXEC, 0);
  if (copy >= 0 && FileOf(copy) == connection->file) ResetSocket(copy);
  if (copy >= 0) close(copy);
  Forget(client, connection);
}

void Connections::Forget(Client& client, std::list<Connection>::iterator connection) {
  client.connections.erase(connection);
  --count_;
}

}  // namespace decree::rpc
