#include "rpc/service/kv/kv_service.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/command.h"
#include "kv/result.h"
#include "kv/transaction_shape.h"
#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"
#include "rpc/limits/caller_address.h"
#include "rpc/service/kv/answers.h"
#include "rpc/service/kv/commands.h"
#include "rpc/service/kv/transactions.h"

namespace decree::rpc {
namespace {

using absl::StatusCode;

static_assert(kClientBytesMax <= kv::kOwnerBytesMax, "a client owns its sessions");

// The longest deadline that is honoured.
constexpr Duration kTimeLeftMax = Seconds(3600);
// How long the response to an executed write waits for a leader, to get its previous record.
constexpr Duration kFailoverWait = Seconds(3);

template <typename Request>
bool MayForward(const Request& request) {
  return !request.no_forwarding();
}
bool MayForward(const v1::TxnRequest& request) { return !request.header().no_forwarding(); }

template <typename AnyCall>
auto ReadRightsOf(AnyCall& call) {
  return [&call](const kv::Rights& rights) { return CheckRead(rights, call.request()); };
}

template <typename Response>
constexpr bool kIsOutcome = std::is_same_v<Response, v1::OutcomeResponse>;

}  // namespace

KvService::KvService(Scheduler& loop, paxos::Node& node, kv::StateMachine& machine, Forwarder& forwarder,
                     const Resources& resources, bool must_jump)
    : loop_(loop),
      node_(node),
      machine_(machine),
      admission_(resources.admission),
      forwarded_(resources.forwarded),
      lookups_(resources.lookups),
      jump_(loop, node, machine, must_jump),
      leadership_(loop, node, jump_),
      room_(loop, node.hand_over_max()),
      writer_(loop, node, machine, leadership_, room_, forwarder, resources.queue_delay),
      reader_(loop, node, machine, leadership_, room_),
      access_(machine, leadership_, reader_, resources.lookups),
      scans_(loop, machine, leadership_, access_, resources.scans) {}

// ---- Life ----

void KvService::AfterTurn() {
  has_seen_leader_ = has_seen_leader_ || leadership_.Leader() != paxos::kNoNode;
  jump_.ProposeIfPending();
  reader_.AfterTurn();
  writer_.AfterTurn();
  if (leadership_changes_ == node_.leadership_changes()) return;
  leadership_changes_ = node_.leadership_changes();
  writer_.OnLeadershipChanged();
  room_.TryAll();
}

void KvService::Close() {
  writer_.Close();
  reader_.Close();
  room_.TryAll();
}

bool KvService::IsReady() const { return has_seen_leader_ && leadership_.FollowsLog() && leadership_.MayHelpSoon(); }

uint64_t KvService::NewestRevision() const {
  const uint64_t applied = machine_.state().revision;
  return acknowledged_ > applied && leadership_.FollowsLog() && leadership_.MayHelpSoon() ? acknowledged_ : applied;
}

std::vector<std::string> KvService::Problems() const {
  if (!writer_.IsOverloaded()) return {};
  return {
      "writes arrive faster than the cluster can execute them, and some are rejected; send fewer, or check the disks' "
      "latency"};
}

// ---- The door ----

std::optional<Failure> KvService::WhyNotIn(const Status& check, Duration time_left, bool has_place,
                                           const Admission& admission) const {
  if (!check.ok()) return RejectionOf(check);
  if (time_left <= Duration::zero()) {
    return NotExecuted(StatusCode::kDeadlineExceeded, "the deadline had passed when the request arrived");
  }
  if (has_place) return std::nullopt;
  return Overloaded(StrCat(leadership_.Name(), " has ", admission.requests(), " requests of ", admission.bytes(),
                           " bytes in flight, and this client has used up its share; send fewer at a time, or raise "
                           "--requests-max or --pending-max"));
}

template <typename AnyCall>
std::optional<Duration> KvService::LetIn(AnyCall& call, const Status& check) {
  const Duration time_left = std::min(call.TimeLeft(), kTimeLeftMax);
  if (const std::optional<Failure> failure = WhyNotIn(check, time_left, call.has_place(), admission_)) {
    call.Fail(*failure);
    return std::nullopt;
  }
  call.SetAnswerBy(AnswerBy(loop_.RoughlyNow(), time_left));
  return time_left;
}

// ---- Writes ----

template <typename Request, typename Response>
void KvService::Serve(CallPtr<Request, Response> call) {
  ServeWrite(call, MakeCommand(call->request()));
}

void KvService::Serve(CallPtr<v1::OpenSessionRequest, v1::OpenSessionResponse> call) {
  WhenBegun(call, [this, call] { OpenSession(call); });
}

void KvService::Serve(CallPtr<v1::GrantLeaseRequest, v1::GrantLeaseResponse> call) {
  WhenBegun(call, [this, call] {
    v1::Command command = MakeCommand(call->request());
    command.mutable_grant_lease()->set_id_base(IdBase());
    ServeWrite(call, std::move(command));
  });
}

uint64_t KvService::IdBase() const {
  // Ids stay below 2^53 for long, so that readers of JSON do not round them.
  constexpr int kUnusedBits = 12;
  return leadership_.ClusterId() >> kUnusedBits;
}

void KvService::WhenBegun(const AnyCallPtr& call, std::function<void()> then) {
  if (leadership_.ClusterId() != 0) return then();
  const std::optional<Duration> time_left = LetIn(*call, OkStatus());
  if (!time_left.has_value()) return;
  // The cluster has begun, and has its id, by the time that a read may be served.
  reader_.Start({.time_left = *time_left, .requester = call.get()},
                [this, call, then = std::move(then)](const std::optional<Failure>& failure, const Assurance&) {
                  failure.has_value() ? call->Fail(leadership_.NoLeader(kNotCarriedOut)) : then();
                });
}

void KvService::OpenSession(const CallPtr<v1::OpenSessionRequest, v1::OpenSessionResponse>& call) {
  v1::Command command = MakeCommand(call->request());
  v1::OpenSessionOperation& open = *command.mutable_open_session();
  open.set_owner(ClientOf(call->caller()));
  if (leadership_.Level() >= paxos::kOwnSessionsLevel) open.set_id_base(IdBase());
  ServeWrite(call, std::move(command));
}

template <typename Request, typename Response>
void KvService::ServeWrite(const CallPtr<Request, Response>& call, v1::Command command) {
  Write(call, std::move(command), call->request().header().no_forwarding(),
        [this, call](WriteEnd& end) { AnswerWrite(call, end); });
}

void KvService::Write(const AnyCallPtr& call, v1::Command command, bool no_forwarding, Writer::OnEnd done) {
  const std::optional<Duration> time_left = LetIn(*call, Check(command));
  if (!time_left.has_value()) return;
  const std::optional<Duration> wait_in_stream = call->WaitInStream();
  const CallerIdentity identity = call->Identity();
  WriteOptions options{.no_forwarding = no_forwarding,
                       .time_left = *time_left,
                       .waited = wait_in_stream.value_or(Duration::zero()),
                       .origin = call->origin(),
                       .is_single = !wait_in_stream.has_value(),
                       .never_retries = identity.never_retries,
                       .waits_for_leader = identity.WaitsForLeader(),
                       .requester = call.get()};
  if (!access_.is_enabled()) return writer_.Start(command, call->caller(), options, std::move(done));
  const auto write = std::make_shared<v1::Command>(std::move(command));
  access_.RequireWrite(call, write, [this, call, write, options, done, began = loop_.RoughlyNow()]() mutable {
    options.time_left -= loop_.RoughlyNow() - began;
    writer_.Start(*write, call->caller(), options, std::move(done));
  });
}

template <typename Request, typename Response>
void KvService::AnswerWrite(const CallPtr<Request, Response>& call, const WriteEnd& end) {
  call->trace().dispatched = end.dispatched;
  if (end.failure.has_value()) {
    // The write went into the log without its credentials, because this node did not know yet that they are needed.
    const bool is_behind = end.failure->detail.reason() == v1::ErrorDetail::REASON_NO_CREDENTIALS &&
                           !(call->Identity().user.empty() && call->Identity().token.empty());
    return call->Fail(is_behind ? AskAnother("authentication has just been enabled; try again", kNotCarriedOut)
                                : *end.failure);
  }
  acknowledged_ = std::max(acknowledged_, end.result.revision());
  FillHeader(end.node, {leadership_.ClusterTag(), end.result.revision()}, end.result.store_epoch(),
             *call->response().mutable_header());
  FillResponse(end.result, call->response());
  FinishTelling(call, end.result);
}

template <typename Request, typename Response>
void KvService::FinishTelling(const CallPtr<Request, Response>& call, const v1::CommandResult& result) {
  if (!kv::TellsRecords(result)) return call->Finish();
  if (HasRecords(result)) return TellWhenRoom(call, result);
  RARE_CASE("a write's previous record has not come here yet");
  // Whatever may be read now by a linearizable read includes the records. If nothing may, they are omitted.
  reader_.Start(
      {.time_left = call->answer_by() - loop_.Now(), .requester = call.get(), .leader_wait_min = kFailoverWait},
      [this, call, result](const std::optional<Failure>&, const Assurance&) { TellWhenRoom(call, result); });
}

template <typename Request, typename Response>
void KvService::TellWhenRoom(const CallPtr<Request, Response>& call, const v1::CommandResult& result) {
  call->taker().WhenRoom(
      call->answer_by(), [&result] { return Budget::SizeOf(kv::RecordBytesOf(result)); },
      [this, call, result](bool has_room) {
        std::optional<kv::Records> records;
        if (has_room && HasRecords(result) && !machine_.RecordsFromMemory(result, records)) {
          return BringRecords(call, result);
        }
        const auto may_see = kIsOutcome<Response> ? RecordFilterOf(*call) : nullptr;
        if (may_see != nullptr && records.has_value() && !may_see(*records)) records.reset();
        TellRecords(result, std::move(records), call->response());
        call->Finish();
      });
}

template <typename Request, typename Response>
void KvService::BringRecords(const CallPtr<Request, Response>& call, const v1::CommandResult& result) {
  RARE_CASE("the records of a write's answer were read beside the loop");
  Budget::Piece room = call->taker().Charge(kv::RecordBytesOf(result));
  room.Excuse();  // The client can take nothing before they are read.
  call->Hold(std::move(room));
  lookups_.Run(
      [view = machine_.view(), result, may_see = kIsOutcome<Response> ? RecordFilterOf(*call) : nullptr,
       &response = call->response()] {
        std::optional<kv::Records> records = view->RecordsOf(result);
        if (may_see != nullptr && records.has_value() && !may_see(*records)) records.reset();
        TellRecords(result, std::move(records), response);
      },
      [call] { call->Finish(); });
}

std::function<bool(const kv::Records&)> KvService::RecordFilterOf(const Requester& caller) {
  if (!access_.is_enabled()) return nullptr;
  return [table = machine_.auth(), principal = access_.PrincipalOf(caller.Identity())](const kv::Records& records) {
    const kv::Rights rights(*table, principal);
    return std::ranges::all_of(records, [&](const v1::KeyValue& record) {
      return rights.CheckKey(kv::Right::kRead, record.key()) == kv::Denial::kNone;
    });
  };
}

bool KvService::HasRecords(const v1::CommandResult& result) const {
  const v1::CommandResult& telling = kv::Telling(result);
  const uint64_t needed = telling.previous_revision() != 0 ? telling.previous_revision() : telling.revision();
  return leadership_.MayServe() && machine_.state().epoch == result.store_epoch() &&
         machine_.state().revision >= needed;
}

void KvService::OnForwarded(const ForwardedCall& call) {
  std::optional<v1::Command> command = kv::ParseCommand(call.command());
  const Status check =
      command.has_value() ? Check(*command) : absl::InvalidArgumentError("the forwarded command is malformed");
  const std::string from = StrCat(call.from().value());
  const Admission::ClientPtr peer = forwarded_.Find(from);
  auto place = std::make_shared<Admission::Place>(forwarded_.Enter(peer, Admission::BytesOf(call.command().size())));
  const bool has_place = static_cast<bool>(*place);
  if (const auto failure = WhyNotIn(check, call.time_left(), has_place, forwarded_)) return call.Fail(*failure);
  const WriteOptions options{
      .was_forwarded = true, .time_left = call.time_left(), .origin = call.origin(), .is_single = call.may_be_shed()};
  writer_.Start(*command, from, options, [call, place](WriteEnd& end) {
    end.failure.has_value() ? call.Fail(*end.failure) : call.Answer(std::move(end.result_bytes));
  });
}

// ---- Reads ----

template <typename Request, typename Response, typename AnswerIt>
void KvService::WhenFresh(const ReadRequest& read, const CallPtr<Request, Response>& call, AnswerIt answer) {
  if (const std::optional<Assurance> assurance = reader_.MayReadNow(read)) {
    call->trace().dispatched = call->trace().admitted;
    return answer(*assurance);
  }
  reader_.Start(read, [this, call, answer = std::move(answer)](const std::optional<Failure>& failure,
                                                               const Assurance& assurance) {
    call->trace().dispatched = loop_.Now();
    failure.has_value() ? call->Fail(*failure) : answer(assurance);
  });
}

template <typename Request, typename Response, typename CheckRights, typename AnswerIt>
void KvService::ServeRead(const CallPtr<Request, Response>& call, const Status& check, CheckRights check_rights,
                          AnswerIt answer) {
  const Request& request = call->request();
  call->trace().read = v1::ReadMode_IsValid(request.read()) ? request.read() : v1::READ_MODE_LINEARIZABLE;
  const std::optional<Duration> time_left = LetIn(*call, check);
  if (!time_left.has_value()) return;
  ReadRequest read = ReadRequest::Of(request.read(), request.freshness(), MayForward(request), *time_left);
  read.requester = call.get();
  if (!access_.FindDenial(*call, check_rights).has_value()) return WhenFresh(read, call, std::move(answer));
  const auto serve = [this, read, call, answer] { WhenFresh(read, call, answer); };
  if (request.read() == v1::READ_MODE_LINEARIZABLE) return access_.RequireCurrent(call, check_rights, serve);
  // A read that needs no leader does not wait for one just to be denied.
  access_.Refresh(*time_left, [this, call, check_rights, serve](std::optional<Failure> failure) {
    if (!failure.has_value()) failure = access_.FindDenial(*call, check_rights);
    failure.has_value() ? call->Fail(*failure) : serve();
  });
}

void KvService::WhenLinearizable(const AnyCallPtr& call, std::function<void()> read) {
  const std::optional<Duration> time_left = LetIn(*call, OkStatus());
  if (!time_left.has_value()) return;
  reader_.Start({.time_left = *time_left, .requester = call.get()},
                [call, read = std::move(read)](const std::optional<Failure>& failure, const Assurance&) {
                  failure.has_value() ? call->Fail(*failure) : read();
                });
}

void KvService::FillOwnHeader(v1::ResponseHeader& header) const {
  const kv::State& state = machine_.state();
  FillHeader(leadership_.self(), {leadership_.ClusterTag(), state.revision}, state.epoch, header);
}

void KvService::Serve(CallPtr<v1::GetRequest, v1::GetResponse> call) {
  ServeRead(call, Check(call->request()), ReadRightsOf(*call), [this, call](const Assurance& assurance) {
    assurance.Tell(call->response());
    AnswerGet(call);
  });
}

void KvService::AnswerGet(const CallPtr<v1::GetRequest, v1::GetResponse>& call, bool was_brought) {
  call->taker().WhenRoom(
      call->answer_by(), [this, &call] { return Budget::SizeOf(machine_.ValueBytes(call->request().key())); },
      [this, call, was_brought](bool has_room) {
        if (!has_room) return call->Fail(NoRoomForRead());
        // Meanwhile the state may have been given up.
        if (!leadership_.MayServe()) return call->Fail(leadership_.NoMember());
        const std::optional<Failure> denial = access_.FindDenial(*call, ReadRightsOf(*call));
        if (denial.has_value() && !IsPlanted(PlantedBug::kReadRightsCheckedEarly)) return call->Fail(*denial);
        const std::string& key = call->request().key();
        std::optional<kv::KeyRecord> record;
        if (was_brought) {
          record = machine_.Get(key);
        } else if (!machine_.GetFromMemory(key, record)) {
          return BringForGet(call);
        }
        FillGet(std::move(record), *call);
        call->Finish();
      });
}

void KvService::BringForGet(const CallPtr<v1::GetRequest, v1::GetResponse>& call) {
  RARE_CASE("a get was read beside the loop");
  lookups_.Run(machine_.Prefetch(call->request().key()), [this, call] { AnswerGet(call, true); });
}

void KvService::FillGet(std::optional<kv::KeyRecord> record, Call<v1::GetRequest, v1::GetResponse>& call) {
  v1::GetResponse& response = call.response();
  FillOwnHeader(*response.mutable_header());
  if (!record.has_value()) return;
  response.set_found(true);
  *response.mutable_kv() = kv::ToKeyValue(call.request().key(), *std::move(record));
}

void KvService::Serve(RangeCall call, Scans::SendPart send_part) {
  const bool has_total = call->request().with_total();
  ServeRead(
      call,
      has_total ? absl::InvalidArgumentError("with_total is for transactions; use count_only") : Check(call->request()),
      ReadRightsOf(*call),
      [this, call, send_part](const Assurance& assurance) { scans_.Answer(call, assurance, send_part); });
}

void KvService::Serve(HistoryCall call) {
  ServeRead(call, Check(call->request()), ReadRightsOf(*call),
            [this, call](const Assurance& assurance) { scans_.Answer(call, assurance); });
}

void KvService::Serve(TxnCall call) {
  if (const Status check = CheckOptions(call->request()); !check.ok()) {
    return call->Fail(RejectionOf(check));
  }
  v1::Command command = MakeCommand(call->request());
  call->Weigh(ExtraBytesOf(command.txn()));
  if (!kv::IsReadOnly(command.txn())) return ServeWrite(call, std::move(command));
  const auto read = std::make_shared<v1::Command>(std::move(command));
  ServeRead(
      call, kv::CheckCommand(*read), [read](const kv::Rights& rights) { return rights.CheckCommand(*read); },
      [this, call, read](const Assurance& assurance) { scans_.Answer(call, assurance, std::move(*read)); });
}

void KvService::Serve(OutcomeCall call) {
  if (call->request().settle() || call->request().close()) return ServeWrite(call, MakeCommand(call->request()));
  const v1::OutcomeRequest& request = call->request();
  const std::optional<Duration> time_left = LetIn(*call, Check(request));
  if (!time_left.has_value()) return;
  WhenFresh({.may_ask = !request.header().no_forwarding(), .time_left = *time_left}, call,
            [this, call](const Assurance&) { AnswerOutcome(call); });
}

void KvService::AnswerOutcome(const OutcomeCall& call) {
  const v1::RequestHeader& header = call->request().header();
  v1::CommandResult result;
  if (const std::optional<Failure> denial = access_.FindDenial(*call, NeedsUser())) return call->Fail(*denial);
  const kv::RequestFate fate = machine_.FateOf(header.session(), header.number(), result);
  if (fate == kv::RequestFate::kUnknownSession ||
      machine_.HidesSession(access_.RightsOf(call->Identity()), header.session())) {
    Failure failure =
        OutcomeUnknown(StatusCode::kNotFound,
                       "the session has expired or was closed, so the outcome of its requests is no longer known");
    failure.detail.set_reason(v1::ErrorDetail::REASON_SESSION_UNKNOWN);
    return call->Fail(failure);
  }
  FillOwnHeader(*call->response().mutable_header());
  FillResponse(fate, result, call->response());
  FinishTelling(call, result);
}

template void KvService::Serve(CallPtr<v1::PutRequest, v1::PutResponse>);
template void KvService::Serve(CallPtr<v1::DeleteRequest, v1::DeleteResponse>);
template void KvService::Serve(CallPtr<v1::CompareAndSwapRequest, v1::CompareAndSwapResponse>);
template void KvService::Serve(CallPtr<v1::CompareAndDeleteRequest, v1::CompareAndDeleteResponse>);
template void KvService::Serve(CallPtr<v1::DeleteRangeRequest, v1::DeleteRangeResponse>);
template void KvService::Serve(CallPtr<v1::PutIfAbsentRequest, v1::PutIfAbsentResponse>);
template void KvService::Serve(CallPtr<v1::AddRequest, v1::CounterResponse>);
template void KvService::Serve(CallPtr<v1::MaxRequest, v1::CounterResponse>);
template void KvService::Serve(CallPtr<v1::MinRequest, v1::CounterResponse>);
template void KvService::Serve(CallPtr<v1::AppendRequest, v1::AppendResponse>);
template void KvService::Serve(CallPtr<v1::RevokeLeaseRequest, v1::RevokeLeaseResponse>);
template void KvService::Serve(CallPtr<v1::CompactRequest, v1::CompactResponse>);
template void KvService::Serve(CallPtr<v1::CloseSessionRequest, v1::CloseSessionResponse>);

}  // namespace decree::rpc
