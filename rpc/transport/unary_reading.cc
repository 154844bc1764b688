#include "rpc/transport/unary_reading.h"

#include <string>
#include <utility>

#include "paxos/base/rare_case.h"

namespace decree::rpc {
namespace {

// How many large requests of a connection may wait to be read. gRPC already holds the first 64 KiB of each.
constexpr size_t kUnreadMax = 256;

Failure TooManyUnread() {
  return Overloaded(StrCat(
      kUnreadMax, " requests of this connection are waiting to be read, which is the limit; send fewer at a time"));
}
Failure NoRoomInTime() {
  return Overloaded("the request buffer is full of partly received requests, so this one was rejected unread");
}

}  // namespace

void UnaryReading::Begin(const Screen& screen) {
  wire_->Begin(shared_from_this());
  if (const auto failure = screen ? screen(*wire_->connection()) : std::nullopt) return Refuse(*failure);
  Budget::Holder& requests = wire_->connection()->requests();
  const Budget::Size size = wire_->connection()->expected_size();
  if (requests.HasRoom(size)) return Read();
  RARE_CASE("a request waits to be read");
  // Small requests are bounded by the connection's limit on calls, which is higher.
  if (size == Budget::Size::kLarge && requests.waiting() >= kUnreadMax) return Refuse(TooManyUnread());
  requests.Await(size, wire_->Deadline(), [self = shared_from_this()](bool has_room) {
    if (self->wire_->is_ending()) return;
    has_room ? self->Read() : self->Refuse(NoRoomInTime());
  });
}

void UnaryReading::Read() {
  Callers::Connection& connection = *wire_->connection();
  reading_ = connection.requests().Charge(connection.expected_bytes());
  wire_->Read();
}

void UnaryReading::OnMessage() {
  const size_t bytes = wire_->received_bytes();
  Callers::Connection& connection = *wire_->connection();
  wire_->SetBusy(true);
  connection.NoteRequest(bytes);
  reading_.Resize(bytes);
  if (admission_ == nullptr) return Serve({});
  const Admission::ClientPtr& client = connection.AdmittedBy(*admission_);
  // Requests of this client that are already waiting go first.
  client->waiters.empty() ? TakePlace(client) : AwaitPlace(client);
}

void UnaryReading::TakePlace(const Admission::ClientPtr& client) {
  Admission::Place place = admission_->Enter(client, Admission::BytesOf(wire_->received_bytes()));
  place ? Serve(std::move(place)) : AwaitPlace(client);
}

void UnaryReading::AwaitPlace(const Admission::ClientPtr& client) {
  // Pipelines that wait in line would take every place as it becomes free; among them, so must this one.
  if (client->waiters.empty() && admission_->HasAllRequests(*client)) return Serve({});
  RARE_CASE("a request that was read waits for its place");
  reading_.Excuse();
  admission_->Await(client, [self = shared_from_this(), client] {
    if (!self->wire_->is_ending()) self->TakePlace(client);
  });
}

void UnaryReading::Serve(Admission::Place place) {
  reading_ = {};
  OnRequest(std::move(place));
}

// The call may still be in a line, but holds nothing there.
void UnaryReading::OnGone() {
  wire_->DropMessage();
  reading_ = {};
}

void UnaryReading::OnHalfClosed() {
  Refuse(NotExecuted(absl::StatusCode::kInvalidArgument,
                     StrCat("no ", wire_->method().request_type->full_name(), " was sent")));
}

}  // namespace decree::rpc
