#include "rpc/server/directory/scrub.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include <glog/logging.h>

namespace decree::rpc {
namespace {

// So slow that nobody notices, and 500 GB take less than a day.
constexpr uint64_t kBytesPerSecond = 8 << 20;
constexpr size_t kProblemsMax = 8;
constexpr Duration kAskAgainAfter = Milliseconds(10);

}  // namespace

Scrub::Scrub(EventLoop& loop, BackgroundThreads& thread, Duration every, List list, Random random)
    : loop_(loop), thread_(thread), every_(every), list_(std::move(list)), timer_(loop.timers(), [this] { Go(); }) {
  timer_.Set(loop_.Now() + random.Between(Duration(0), every_));
}

void Scrub::Go() {
  if (left_.empty()) {
    std::optional<std::vector<paxos::FileCheck>> files = list_();
    if (!files.has_value()) return timer_.Set(loop_.Now() + kAskAgainAfter);
    std::move(files->begin(), files->end(), std::back_inserter(left_));
    if (left_.empty()) return End();
  }
  paxos::FileCheck next = std::move(left_.front());
  left_.pop_front();
  const auto found = std::make_shared<Status>();
  thread_.Run([found, run = std::move(next.run)] { *found = run(); },
              [this, found, bytes = next.bytes] { OnChecked(bytes, *found); });
}

void Scrub::OnChecked(uint64_t bytes, const Status& found) {
  bytes_ += bytes;
  if (!found.ok()) {
    LOG(ERROR) << "scrub found corruption: " << found.message();
    if (found_.size() < kProblemsMax) found_.emplace_back(found.message());
  }
  if (left_.empty()) return End();
  timer_.Set(loop_.Now() + Seconds(1) * static_cast<int64_t>(bytes) / static_cast<int64_t>(kBytesPerSecond));
}

void Scrub::End() {
  LOG(INFO) << "scrub finished: bytes=" << std::exchange(bytes_, 0) << " damaged=" << found_.size();
  before_ = std::exchange(found_, {});
  timer_.Set(loop_.Now() + every_);
}

std::vector<std::string> Scrub::Problems() const {
  std::vector<std::string> problems = before_;
  for (const std::string& problem : found_) {
    if (std::find(problems.begin(), problems.end(), problem) == problems.end()) problems.push_back(problem);
  }
  return problems;
}

}  // namespace decree::rpc
