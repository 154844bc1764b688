#include "tests/process/support/load.h"

#include <chrono>
#include <optional>
#include <utility>

#include "rpc/client/errors.h"
#include "rpc/common/read_modes.h"
#include "rpc/common/read_token.h"

namespace decree::process {
namespace {

using check::Ending;
using check::Expectation;
using check::Operation;
using check::OperationKind;

check::Cell MakeCell(const v1::KeyValue& kv) {
  return {.value = kv.value(),
          .create_revision = kv.create_revision(),
          .mod_revision = kv.mod_revision(),
          .version = kv.version()};
}

template <typename Response>
bool TakeEnding(const StatusOr<Response>& response, Operation& operation, Consistency& seen) {
  if (response.ok()) {
    seen.Observe(response->header());
    operation.ending = Ending::kAnswered;
    operation.revision = response->header().revision();
    return true;
  }
  operation.ending = rpc::MayHaveHappened(response.status()) ? Ending::kUnknown : Ending::kNotExecuted;
  return false;
}

}  // namespace

Load::Load(const ProcessCluster& cluster, uint32_t clients, Reads reads) : reads_(reads) {
  for (uint32_t id = 1; id <= clients; ++id) {
    threads_.emplace_back([this, &cluster, id] { RunClient(cluster, id); });
  }
}

void Load::Stop() {
  stops_ = true;
  for (std::thread& thread : threads_) {
    if (thread.joinable()) thread.join();
  }
}

int64_t Load::Now() const { return std::chrono::steady_clock::now().time_since_epoch().count(); }

void Load::RunClient(const ProcessCluster& cluster, uint32_t id) {
  ClientOptions options = cluster.NewClient(Seconds(3))->options();
  if (reads_ == Reads::kInAllModes) options.prefer = static_cast<Prefer>(id % 3);
  const auto client = *Client::Create(std::move(options));
  Random random(id);
  std::optional<check::Cell> seen;  // of some key, to compare with
  for (uint64_t number = 1; !stops_; ++number) {
    Operation operation;
    operation.client = id;
    // Keys are replaced by others, for the search in a history takes longer the more a key has.
    operation.key = StrCat("k", random.Below(3), ".", answered_ / 150);
    operation.value = StrCat("c", id, "-", number);
    const uint64_t dice = random.Below(100);
    if (dice < 35) {
      operation.kind = OperationKind::kPut;
    } else if (dice < 60) {
      operation.kind = OperationKind::kCompareAndSwap;
      if (seen.has_value()) {
        operation.expected = {.kind = Expectation::Kind::kValue, .value = seen->value};
      }
    } else if (dice < 65) {
      operation.kind = OperationKind::kDelete;
    } else {
      operation.kind = OperationKind::kGet;
    }
    const ReadOptions read = DrawRead(random, operation);
    operation.invoked = Now();
    Carry(*client, read, operation);
    if (operation.tells_cell && operation.cell.has_value()) seen = operation.cell;
    Note(std::move(operation));
  }
}

ReadOptions Load::DrawRead(Random& random, Operation& operation) const {
  const std::string token = seen_.token();
  if (operation.IsWrite() || reads_ == Reads::kLinearizable || token.empty()) return {};
  ReadOptions read(static_cast<v1::ReadMode>(random.Below(v1::ReadMode_ARRAYSIZE)));
  if (rpc::IsLocal(read.mode)) operation.kind = OperationKind::kStaleGet;
  if (read.mode == v1::READ_MODE_AT_LEAST) {
    read.at_least = token;
    operation.at_least = rpc::ReadToken::Decode(token)->revision;
  } else if (read.mode == v1::READ_MODE_BOUNDED) {
    read.staleness_max = Milliseconds(1 + static_cast<int64_t>(random.Below(300)));
    read.or_linearizable = random.Chance(0.3);
    operation.staleness_max = read.staleness_max.count();
  }
  read.monotonic = false;  // The judge is to see what the nodes do with each mode.
  return read;
}

void Load::Carry(Client& client, const ReadOptions& read, Operation& operation) {
  switch (operation.kind) {
    case OperationKind::kPut: {
      const auto put = client.Put(operation.key, operation.value);
      if (!TakeEnding(put, operation, seen_)) break;
      operation.changed = true;
      operation.version = put->version();
      break;
    }
    case OperationKind::kDelete: {
      const auto del = client.Delete(operation.key);
      if (TakeEnding(del, operation, seen_)) operation.changed = del->deleted();
      break;
    }
    case OperationKind::kCompareAndSwap: {
      v1::CompareAndSwapRequest request;
      request.set_key(operation.key);
      request.set_value(operation.value);
      if (operation.expected.kind == Expectation::Kind::kValue) {
        request.set_expected_value(operation.expected.value);
      } else {
        request.set_expected_absent(true);
      }
      const auto swap = client.CompareAndSwap(std::move(request));
      if (!TakeEnding(swap, operation, seen_)) break;
      operation.changed = swap->swapped();
      operation.version = swap->swapped() ? swap->version() : 0;
      operation.tells_cell = !swap->current_omitted();
      if (swap->has_current()) operation.cell = MakeCell(swap->current());
      break;
    }
    default: {
      const auto get = client.Get(operation.key, read);
      if (!TakeEnding(get, operation, seen_)) break;
      operation.tells_cell = true;
      if (get->found()) operation.cell = MakeCell(get->kv());
      operation.served_by = get->header().node();
      if (get->header().has_staleness_us()) operation.staleness = 1000 * get->header().staleness_us();
    }
  }
  operation.returned = operation.IsAnswered() ? Now() : check::kNeverReturned;
}

void Load::Note(Operation operation) {
  if (operation.IsAnswered()) ++answered_;
  const std::lock_guard lock(mutex_);
  history_.push_back(std::move(operation));
}

}  // namespace decree::process
