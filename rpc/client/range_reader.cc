#include "decree/range_reader.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <grpc/support/time.h>
#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>

#include "decree/client.h"
#include "rpc/client/core/client_core.h"
#include "rpc/common/range_pages.h"

namespace decree {

// A call of StreamRange. gRPC's blocking form has no time limit for a single message.
class RangeReader::Stream {
 public:
  Stream(v1::KV::Stub& stub, v1::RangeRequest range, const rpc::LoginToken& token, Duration patience,
         const std::stop_token& stop)
      : patience_(patience), stop_(stop), on_stop_(stop, [this] { context_.TryCancel(); }) {
    // What the keys held at a revision is the same at every node that has it.
    range.set_read(v1::READ_MODE_STALE);
    range.clear_freshness();
    rpc::AddToken(token, context_);
    reader_ = stub.AsyncStreamRange(&context_, range, &queue_, this);
    // At once, so that the node holds on to the revision while the caller is busy with the page before.
    is_open_ = Await();
  }
  ~Stream() {
    context_.TryCancel();
    grpc::Status ignored;
    reader_->Finish(&ignored, this);
    Await();
    queue_.Shutdown();
  }

  bool IsForked() const { return fork_count_ != rpc::ForkCount(); }

  // False if the stream has ended, for whatever reason.
  bool Read(v1::RangeResponse& page) {
    if (!is_open_ || stop_.stop_requested()) return false;
    reader_->Read(&page, this);
    return is_open_ = Await();
  }

 private:
  // Whether the operation under way succeeds in time.
  bool Await() {
    void* tag = nullptr;
    bool ok = false;
    const gpr_timespec until =
        gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(patience_.count(), GPR_TIMESPAN));
    if (queue_.AsyncNext(&tag, &ok, until) == grpc::CompletionQueue::GOT_EVENT) return ok;
    context_.TryCancel();
    queue_.Next(&tag, &ok);
    return false;
  }

  const Duration patience_;
  const uint32_t fork_count_ = rpc::ForkCount();
  grpc::CompletionQueue queue_;
  grpc::ClientContext context_;
  const std::stop_token stop_;
  const std::stop_callback<std::function<void()>> on_stop_;
  std::unique_ptr<grpc::ClientAsyncReader<v1::RangeResponse>> reader_;
  bool is_open_ = false;
};

RangeReader::RangeReader(Client& client, v1::RangeRequest range, CallOptions options)
    : client_(client), options_(std::move(options)), rest_(std::move(range)) {}

RangeReader::~RangeReader() {
  // The call is the parent process's.
  if (stream_ != nullptr && stream_->IsForked()) static_cast<void>(stream_.release());
}

Result<std::optional<v1::RangeResponse>> RangeReader::Next() {
  if (is_done_) return std::nullopt;
  if (client_.core_->IsForked()) return rpc::ForkedError();
  if (rpc::IsCallbackThread()) return rpc::WouldBlockError();
  ASSIGN_OR_RETURN(v1::RangeResponse page, ReadPage());
  revision_ = page.revision();
  served_as_ = page.read();
  is_done_ = !rpc::ContinueWithinLimit(page, rest_);
  if (!is_done_ && stream_ == nullptr) {
    const ClientOptions& options = client_.options();
    const std::shared_ptr<rpc::EndpointStubs> stubs = client_.core_->StubsOf(streams_++ % options.endpoints.size());
    const Duration patience = std::min(options.attempt_timeout, options_.timeout.value_or(options.timeout));
    stream_ = std::make_unique<Stream>(stubs->kv, rest_, client_.core_->Token(), std::min(patience, rpc::kTimeoutMax),
                                       options_.stop);
  }
  return std::optional(std::move(page));
}

Result<v1::RangeResponse> RangeReader::ReadPage() {
  if (v1::RangeResponse page; stream_ != nullptr && stream_->Read(page) && IsWellFormed(page)) {
    page.set_read(served_as_);
    return page;
  }
  stream_.reset();
  // An ordinary request finds a node that can help, or tells why there is none.
  Result<v1::RangeResponse> page = client_.Range(rest_, options_);
  if (!absl::IsUnimplemented(page.status()) || !rest_.packed()) return page;
  rest_.clear_packed();  // Nodes before version 0.3.0 are sent only plain ranges.
  return client_.Range(rest_, options_);
}

void RangeReader::FindKey() {
  while (!HasKey()) {
    Result<std::optional<v1::RangeResponse>> page = Next();
    status_ = page.status();
    if (!page.ok() || !page->has_value()) return;
    page_ = **std::move(page);
    key_ = PageKeys(page_).begin();
  }
}

}  // namespace decree
