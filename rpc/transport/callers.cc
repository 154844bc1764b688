#include "rpc/transport/callers.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "paxos/base/rare_case.h"

namespace decree::rpc {
namespace {

// How many calls beyond the limit are refused politely; connections that begin more are cut off.
constexpr size_t kRefusalsMax = 256;
// Unread data is dropped again after this many more calls.
constexpr size_t kDropEvery = 64;
// One part in so many of all calls may be cut off at once to make room.
constexpr size_t kRoomShare = 64;
// The additional weight of a call that has been idle for long: one that has just begun may get its request in a moment.
constexpr size_t kOldWeight = 3;
// One slot may complete all calls of a client, which then needs a moment to read the responses.
constexpr Duration kTimeToTakeResponses = Milliseconds(500);

}  // namespace

// ---- A connection ----

Callers::Connection::Connection(Callers& callers, std::string address)
    : callers_(callers),
      address_(std::move(address)),
      origin_(OriginOf(address_)),
      client_(callers.clients_.try_emplace(ClientOf(address_)).first),
      use_(callers.actions_.use_of(address_)),
      answers_(callers.budgets_.answers, client(), [this] { return CutOff(); }),
      requests_(callers.budgets_.requests, client(), [this] { return CutOff(); }) {
  client_->second.connections.insert(this);
}

Callers::Connection::~Connection() {
  callers_.connections_.erase(address_);
  client_->second.connections.erase(this);
  if (client_->second.connections.empty()) callers_.clients_.erase(client_);
}

std::string Callers::Connection::CutOff() {
  if (!std::exchange(is_cut_off_, true)) {
    callers_.calls_.Return(client_->second.calls, calls_);
    callers_.actions_.disconnect(address_);
  }
  return address_;
}

void Callers::Connection::OnCall(CallState& call, Time now) {
  ++calls_;
  call.idle_since = idle_.Add(1, now);
  ++callers_.held_;
  if (!is_cut_off_) callers_.calls_.Take(client_->second.calls, 1);
}

void Callers::Connection::OnCallGone(const CallState& call, Time now) {
  if (call.is_long_lived) {
    if (--streams_ == 0) use_->has_streams.store(false, std::memory_order_relaxed);
    return callers_.streams_.Return(client_->second.streams, 1);
  }
  call.is_busy ? LeaveBusy(now) : idle_.Remove(1, call.idle_since);
  --calls_;
  ++unserved_;
  --callers_.held_;
  if (!is_cut_off_) callers_.calls_.Return(client_->second.calls, 1);
}

void Callers::Connection::OnBusy(CallState& call) {
  if (call.is_long_lived || std::exchange(call.is_busy, true)) return;
  idle_.Remove(1, call.idle_since);
  unserved_ = 0;
  ++client_->second.busy;
  if (++busy_ == 1) use_->is_busy.store(true, std::memory_order_relaxed);
}

void Callers::Connection::OnIdle(CallState& call, Time now) {
  if (!std::exchange(call.is_busy, false)) return;
  LeaveBusy(now);
  call.idle_since = idle_.Add(1, now);
}

bool Callers::Connection::MakeLongLived(CallState& call, Time now) {
  if (call.is_long_lived) return true;
  if (!callers_.streams_.HasRoomFor(client_->second.streams)) {
    callers_.actions_.note(StrCat(client(), " has used up its share of the ", callers_.limits_.streams,
                                  " long-lived streams, and new ones are rejected; raise --streams-max"));
    return false;
  }
  OnCallGone(call, now);
  unserved_ = 0;
  call = {.is_long_lived = true};
  callers_.streams_.Take(client_->second.streams, 1);
  if (++streams_ == 1) use_->has_streams.store(true, std::memory_order_relaxed);
  return true;
}

void Callers::Connection::LeaveBusy(Time now) {
  --client_->second.busy;
  if (--busy_ > 0) return;
  use_->busy_until.store(now, std::memory_order_relaxed);
  use_->is_busy.store(false, std::memory_order_relaxed);
}

// ---- All of them ----

std::shared_ptr<Callers::Connection> Callers::Find(const std::string& address) {
  std::weak_ptr<Connection>& known = connections_[address];
  std::shared_ptr<Connection> connection = known.lock();
  if (connection == nullptr) {
    connection = std::make_shared<Connection>(*this, address);
    known = connection;
  }
  return connection;
}

size_t Callers::ExpectedBytesOf(const std::string& address) const {
  const auto found = connections_.find(address);
  const std::shared_ptr<Connection> connection = found == connections_.end() ? nullptr : found->second.lock();
  return connection == nullptr ? 0 : connection->expected_bytes_.value_or(0);
}

bool Callers::IsSaturated(const std::string& address, Time now) {
  const size_t close_to_share = calls_.LimitOf() / 2;
  if (calls_.held() < close_to_share) return false;
  const auto found = clients_.find(ClientOf(address));
  if (found == clients_.end() || found->second.calls.held < close_to_share) return false;
  Client& client = found->second;
  if (client.busy > client.calls.held / 2) client.saturated_until = now + kTimeToTakeResponses;
  return now < client.saturated_until;
}

Status Callers::LetIn(Connection& connection, Time now) {
  DropUnreadIfTooMany(connection);
  if (connection.is_cut_off_) return absl::UnavailableError("the connection is being closed");
  if (connection.calls_ + connection.streams_ > limits_.calls_of_one ||
      connection.unserved_ > limits_.unserved_of_one) {
    RARE_CASE("a connection was cut off for the number of its calls");
    CutOffForFlood(connection);
    const std::string problem =
        StrCat("a connection exceeded its limit of ", limits_.calls_of_one, " concurrent calls, or of ",
               limits_.unserved_of_one, " consecutive calls without a request");
    actions_.note(StrCat(problem, ", and was closed: ", connection.client()));
    return absl::ResourceExhaustedError(problem);
  }
  const SharedPool::Part& own = connection.client_->second.calls;
  if (calls_.HasRoomFor(own)) return OkStatus();
  if (MakeRoom(connection, now)) {
    NoteFull(connection, "closing idle calls to admit new ones");
    return OkStatus();
  }
  RARE_CASE("a call was refused for the number of all calls");
  NoteFull(connection, "all are active, so new calls are rejected");
  if (own.held > calls_.LimitOf() + kRefusalsMax) CutOffForFlood(connection);
  return absl::ResourceExhaustedError(
      StrCat("this client has ", own.held,
             " concurrent calls, which is its limit at this node; try again in a moment, or try another node"));
}

void Callers::CutOffForFlood(Connection& connection) {
  connection.CutOff();
  actions_.on_flood(connection.client());
}

void Callers::DropUnreadIfTooMany(const Connection& newcomer) {
  if (held_ <= limits_.calls_held) {
    dropped_at_ = 0;
  } else if (held_ >= dropped_at_ + kDropEvery) {
    RARE_CASE("what waited at the sockets was dropped for the number of calls");
    dropped_at_ = held_;
    NoteFull(newcomer, "too many calls arrived at once, so connections were reset");
    actions_.drop_unread();
  }
}

void Callers::NoteFull(const Connection& newcomer, const char* consequence) const {
  actions_.note(StrCat(newcomer.client(), " has used up its share of the node's ", limits_.calls,
                       " concurrent calls: ", consequence));
}

std::pair<size_t, size_t> Callers::CountIdle(Connection& connection, const Connection& newcomer, Time now) {
  if (connection.is_cut_off_) return {};
  return {connection.idle_.old(now), connection.idle_.all() - (&connection == &newcomer ? 1 : 0)};
}

const Callers::Client* Callers::FindIdlest(const Connection& newcomer, Time now) {
  const Client* idlest = nullptr;
  size_t most = 0;
  for (const auto& [name, client] : clients_) {
    size_t score = 0;
    for (Connection* const one : client.connections) {
      const auto [old, all] = CountIdle(*one, newcomer, now);
      score += all + kOldWeight * old;
    }
    if (score <= most) continue;
    most = score;
    idlest = &client;
  }
  return idlest;
}

bool Callers::MakeRoom(const Connection& newcomer, Time now) {
  const Client* const client = calls_.free() == 0 ? FindIdlest(newcomer, now) : &newcomer.client_->second;
  if (client == nullptr) return false;
  std::vector<std::pair<std::pair<size_t, size_t>, Connection*>> by_idle;
  for (Connection* const one : client->connections) by_idle.emplace_back(CountIdle(*one, newcomer, now), one);
  std::sort(by_idle.begin(), by_idle.end(), std::greater<>());
  const size_t before = calls_.held();
  const size_t wanted = std::max<size_t>(limits_.calls / kRoomShare, 1);
  for (const auto& [idle, one] : by_idle) {
    if (idle.second == 0 || before - calls_.held() >= wanted) break;
    RARE_CASE("a connection was cut off so that others may call");
    one->CutOff();
  }
  return calls_.held() < before;
}

}  // namespace decree::rpc
