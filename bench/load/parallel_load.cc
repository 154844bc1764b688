#include "bench/load/parallel_load.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "paxos/base/thread_name.h"

namespace decree::bench {
namespace {

LoadOptions ShareOf(LoadOptions options, size_t part, size_t parts) {
  options.in_flight = (options.in_flight + parts - 1 - part) / parts;
  options.rate /= static_cast<double>(parts);
  options.surge.rate /= static_cast<double>(parts);
  options.seed += uint64_t{part} << 32;  // far from the seeds of other runs
  return options;
}

void Add(const LoadResult& part, LoadResult& sum) {
  for (size_t kind = 0; kind < kKinds; ++kind) sum.latency[kind].Add(part.latency[kind]);
  for (const auto& [code, times] : part.errors) sum.errors[code] += times;
  if (sum.first_error.empty()) sum.first_error = part.first_error;
  sum.refusals.Add(part.refusals);
  sum.redirects += part.redirects;
  sum.not_found += part.not_found;
  sum.swaps_lost += part.swaps_lost;
  sum.swaps_repeated += part.swaps_repeated;
  sum.longest_gap = std::min(sum.longest_gap, part.longest_gap);
}

}  // namespace

class ParallelLoad::Part final : private LoadObserver {
 public:
  Part(ParallelLoad& owner, Target& target, Workload workload, const LoadOptions& options)
      : owner_(owner), workload_(std::move(workload)), load_(target, workload_, options, *this) {}

  void Preload() { preloaded = load_.Preload(); }
  void Run() { result = load_.Run(); }

  Status preloaded;
  LoadResult result;

 private:
  void OnPreloaded(uint64_t written, uint64_t /*keys*/) override {
    const std::lock_guard lock(owner_.mutex_);
    owner_.preloaded_ += written - std::exchange(written_, written);
    owner_.observer_.OnPreloaded(owner_.preloaded_, owner_.keys_);
  }

  void OnMeasuringBegins() override {
    const std::lock_guard lock(owner_.mutex_);
    is_measuring_ = true;
    // The threads may have had different numbers of seconds in their warm-up.
    next_second_ = kFirstMeasured;
    if (++owner_.measuring_ == owner_.parts_.size()) owner_.observer_.OnMeasuringBegins();
  }

  void OnMeasuringEnds() override {
    const std::lock_guard lock(owner_.mutex_);
    if (++owner_.ended_ < owner_.parts_.size()) return;
    for (auto& [number, open] : owner_.open_seconds_) {
      if (number >= kFirstMeasured) owner_.CloseSecond(open, /*is_measured=*/true);
    }
    owner_.observer_.OnMeasuringEnds();
  }

  void OnSecond(const Second& second, const Histogram& latency) override {
    const std::lock_guard lock(owner_.mutex_);
    const auto entry = owner_.open_seconds_.try_emplace(next_second_++).first;
    OpenSecond& open = entry->second;
    open.sum.done += second.done;
    open.sum.errors += second.errors;
    open.sum.retries += second.retries;
    open.latency.Add(latency);
    if (++open.parts < owner_.parts_.size()) return;
    owner_.CloseSecond(open, is_measuring_);
    owner_.open_seconds_.erase(entry);
  }

  static constexpr size_t kFirstMeasured = 1'000'000;

  ParallelLoad& owner_;
  uint64_t written_ = 0;
  bool is_measuring_ = false;
  size_t next_second_ = 0;
  Workload workload_;
  Load load_;
};

ParallelLoad::ParallelLoad(const std::vector<std::unique_ptr<Target>>& targets, const WorkloadOptions& workload,
                           const LoadOptions& options, LoadObserver& observer)
    : observer_(observer), keys_(workload.keys) {
  for (size_t i = 0; i < targets.size(); ++i) {
    const LoadOptions share = ShareOf(options, i, targets.size());
    parts_.push_back(
        std::make_unique<Part>(*this, *targets[i], Workload(workload, share.seed, i, targets.size()), share));
  }
}

ParallelLoad::~ParallelLoad() = default;

void ParallelLoad::RunEach(const std::function<void(Part&)>& work) {
  std::vector<std::jthread> threads;
  threads.reserve(parts_.size());
  for (size_t i = 0; i < parts_.size(); ++i) {
    threads.emplace_back([this, i, &work] {
      NameThread(StrCat("load-", i + 1));
      work(*parts_[i]);
    });
  }
}

void ParallelLoad::CloseSecond(OpenSecond& second, bool is_measured) {
  second.sum.SetLatency(second.latency);
  if (is_measured) seconds_.push_back(second.sum);
  observer_.OnSecond(second.sum, second.latency);
}

Status ParallelLoad::Preload() {
  RunEach(&Part::Preload);
  for (const std::unique_ptr<Part>& part : parts_) RETURN_IF_ERROR(part->preloaded);
  return OkStatus();
}

LoadResult ParallelLoad::Run() {
  RunEach(&Part::Run);
  LoadResult sum = std::move(parts_.front()->result);
  for (size_t i = 1; i < parts_.size(); ++i) Add(parts_[i]->result, sum);
  sum.seconds = std::move(seconds_);
  return sum;
}

}  // namespace decree::bench
