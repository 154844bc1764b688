#include "decree/watcher.h"

#include <algorithm>
#include <utility>

#include "absl/strings/strip.h"
#include "rpc/client/core/resuming_stream.h"
#include "rpc/client/errors.h"
#include "rpc/common/failure.h"
#include "rpc/common/read_token.h"

namespace decree {
namespace {

uint32_t ClusterOfToken(const std::string& token) {
  return rpc::ReadToken::Decode(token).value_or(rpc::ReadToken()).cluster;
}

}  // namespace

Result<std::unique_ptr<Watcher>> Watcher::Create(Client& client, v1::CreateWatch watch, const CallOptions& options) {
  CallOptions linearizable = options;
  linearizable.read = v1::READ_MODE_LINEARIZABLE;
  // Any key gives the current revision, but the user may be allowed to read only the watched ones.
  const Result<v1::GetResponse> current =
      client.Get(std::max({watch.key(), watch.first(), watch.prefix(), std::string(1, '\0')}), linearizable);
  if (!current.ok()) {
    return rpc::Reworded(current.status(), StrCat("watch: ", absl::StripPrefix(current.status().message(), "get: ")));
  }
  return std::unique_ptr<Watcher>(new Watcher(client, std::move(watch), current->header()));
}

Result<std::unique_ptr<Watcher>> Watcher::OfKey(Client& client, std::string key, uint64_t from_revision) {
  if (key.empty()) return absl::InvalidArgumentError("watch: the key is empty");
  v1::CreateWatch watch;
  watch.set_key(std::move(key));
  watch.set_from_revision(from_revision);
  return Create(client, std::move(watch));
}

Result<std::unique_ptr<Watcher>> Watcher::OfPrefix(Client& client, std::string prefix, uint64_t from_revision) {
  v1::CreateWatch watch;
  watch.set_prefix(std::move(prefix));
  watch.set_from_revision(from_revision);
  return Create(client, std::move(watch));
}

Watcher::Watcher(Client& client, v1::CreateWatch watch, const v1::ResponseHeader& current)
    : watch_(std::move(watch)),
      token_(current.token()),
      revision_(watch_.from_revision() != 0 ? watch_.from_revision() - 1 : current.revision()),
      stream_(std::make_unique<rpc::ResumingStream>(client, "/decree.v1.Watches/Watch", [this] {
        fragments_.clear();
        v1::WatchRequest request;
        *request.mutable_create() = watch_;
        request.mutable_create()->set_from_revision(revision_ + 1);
        // Progress keeps the resume point of a quiet watch ahead of compaction.
        request.mutable_create()->set_with_progress(true);
        return request.SerializeAsString();
      })) {}

Watcher::~Watcher() = default;

CallStatus Watcher::connection() const { return CallStatus(stream_->last_error()); }

Result<std::vector<v1::WatchEvent>> Watcher::Next(const CallOptions& options) {
  const rpc::SteadyTime until = rpc::WaitDeadlineOf(options);
  while (end_.ok()) {
    v1::WatchResponse response;
    RETURN_IF_ERROR(stream_->Read(response, until, options.stop));
    if (response.cancelled()) {
      const rpc::Failure failure = rpc::Failure::FromRequestError(response.error());
      end_ = rpc::WithDetail(Status(failure.code, StrCat("watch: ", failure.text)), failure.detail);
    } else if (response.created() && ClusterOfToken(response.header().token()) != ClusterOfToken(token_)) {
      end_ = absl::OutOfRangeError(
          "watch: the cluster was restored or replaced; list the keys again, and watch from there");
    } else {
      for (v1::WatchEvent& event : *response.mutable_events()) fragments_.push_back(std::move(event));
      if (response.fragment()) continue;
      revision_ = response.revision();
      if (!fragments_.empty() || watch_.with_progress()) return std::exchange(fragments_, {});
    }
  }
  return end_;
}

}  // namespace decree
