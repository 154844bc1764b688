#include "kv/range_query.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kv/history/key_history.h"
#include "kv/keys/key_filter.h"

namespace decree::kv {
namespace {

using v1::RangeRequest;

// What a key adds to a message beside the bytes of key and value.
constexpr size_t kKeyOverheadBytes = 32;
// How many scans may look for the keys that are to be sorted.
constexpr int kSortScansMax = 5;

void Pack(std::string_view key, std::string_view value, const KeyCounters& counters, v1::PackedKeys& packed) {
  if (counters.lease != 0 || !packed.leases().empty()) {
    while (packed.leases_size() < packed.key_sizes_size()) packed.add_leases(0);
    packed.add_leases(counters.lease);
  }
  packed.mutable_data()->append(key).append(value);
  packed.add_key_sizes(static_cast<uint32_t>(key.size()));
  packed.add_value_sizes(static_cast<uint32_t>(value.size()));
  packed.add_create_revisions(counters.create_revision);
  packed.add_mod_revisions(counters.modified.main);
  packed.add_versions(counters.version);
}

class RangeQuery {
 public:
  RangeQuery(const View& view, const RangeRequest& request, v1::RangeResponse& page)
      : view_(view), request_(request), page_(page) {
    page.set_revision(request.revision() == 0 ? view.state().revision : request.revision());
  }

  Status ReadByKey(size_t steps_max) {
    const auto needs_value = [this](const KeyCounters& counters) { return HasValues() && Matches(counters); };
    const auto visit = [this](std::string_view key, const KeyRecord& record) {
      return !Matches(record.counters) || Take(key, record);
    };
    const ScanOptions options{.is_reverse = request_.reverse(),
                              .needs_value = needs_value,
                              .fills_cache = request_.revision() == 0,  // All pages but the first name a revision.
                              .steps_max = steps_max,
                              .values_ahead = has_filters_ ? 0 : LimitOf(request_.limit(), kBudgetKeys),
                              .needs_records = has_filters_ || !request_.count_only()};
    ASSIGN_OR_RETURN(std::optional<std::string> next, view_.Scan(RangeOf(request_), page_.revision(), visit, options));
    has_more_ = next.has_value();
    if (has_more_) page_.set_next(*std::move(next));
    return OkStatus();
  }

  bool ReadShort() {
    gives_up_above_ = kBudgetBytes / kShortPagesPerPage;
    return ReadByKey(kStepsMax / kShortPagesPerPage).ok() && (!has_more_ || is_full_);
  }

  Status ReadSorted() {
    ASSIGN_OR_RETURN(std::vector<Match> matches, FindAll());
    std::stable_sort(matches.begin(), matches.end(),
                     [this](const Match& left, const Match& right) { return IsBefore(left.record, right.record); });
    if (request_.reverse()) std::reverse(matches.begin(), matches.end());
    for (size_t i = request_.skip(); i < matches.size() && page_.next().empty(); ++i) {
      auto& [key, record] = matches[i];
      if (HasValues() && !IsByValue()) record = view_.RecordWith(key, record.counters);
      if (!Take(key, record)) page_.set_next(key);
    }
    return OkStatus();
  }

 private:
  struct Match {
    std::string key;
    KeyRecord record;  // with its value only if that is what it is sorted by
  };

  bool HasValues() const { return !request_.keys_only() && !request_.count_only(); }
  bool IsByValue() const { return request_.sort() == RangeRequest::SORT_VALUE; }
  bool Matches(const KeyCounters& counters) const { return !has_filters_ || PassesFilters(request_, counters); }
  bool IsBefore(const KeyRecord& left, const KeyRecord& right) const {
    return IsByValue() ? left.value < right.value : RankOf(request_, left.counters) < RankOf(request_, right.counters);
  }

  // Adds a key to the page. False if that is full, or given up.
  bool Take(std::string_view key, const KeyRecord& record) {
    is_full_ = page_.count() == LimitOf(request_.limit(), request_.count_only() ? SIZE_MAX : kBudgetKeys);
    if (is_full_) return false;
    if (!request_.count_only()) {
      const std::string_view value = HasValues() ? record.value : std::string_view();
      bytes_ += key.size() + value.size() + kKeyOverheadBytes;
      is_full_ = page_.count() > 0 && bytes_ > LimitOf(request_.page_bytes(), kBudgetBytes);
      if (is_full_ || bytes_ > gives_up_above_) return false;
      if (request_.packed()) {
        Pack(key, value, record.counters, *page_.mutable_packed());
      } else {
        *page_.add_kvs() = ToKeyValue(key, {.counters = record.counters, .value = std::string(value)});
      }
    }
    page_.set_count(page_.count() + 1);
    return true;
  }

  // All keys that match, in their own order.
  StatusOr<std::vector<Match>> FindAll() const {
    std::vector<Match> matches;
    size_t bytes = 0;
    const auto fits = [&] { return matches.size() <= 1 || (matches.size() <= kBudgetKeys && bytes <= kBudgetBytes); };
    const auto needs_value = [this](const KeyCounters& counters) { return IsByValue() && Matches(counters); };
    const auto visit = [&](std::string_view key, KeyRecord record) {
      if (!Matches(record.counters)) return true;
      if (!IsByValue()) std::string().swap(record.value);
      bytes += key.size() + record.value.size();
      matches.push_back({.key = std::string(key), .record = std::move(record)});
      return fits();
    };
    KeyRange left = RangeOf(request_);
    for (int scans = 0; scans < kSortScansMax && fits(); ++scans) {
      ASSIGN_OR_RETURN(std::optional<std::string> next,
                       view_.Scan(left, page_.revision(), visit, {.needs_value = needs_value}));
      if (!next.has_value()) return matches;
      left.first = *std::move(next);
    }
    const std::string excess = fits() ? StrCat(kSortScansMax * kStepsMax, " keys and changes to look through")
                                      : StrCat(kBudgetKeys, " keys or ", kBudgetBytes, " bytes");
    return absl::FailedPreconditionError(StrCat("the range has more than ", excess,
                                                ", too many to sort; narrow it, or read it in the order of its keys"));
  }

  const View& view_;
  const RangeRequest& request_;
  v1::RangeResponse& page_;
  const bool has_filters_ = HasFilters(request_);
  size_t bytes_ = 0;  // of the page
  size_t gives_up_above_ = SIZE_MAX;
  bool is_full_ = false;   // The next key is for the next page.
  bool has_more_ = false;  // `next` does not tell if a range without an end is given up at its last key.
};

}  // namespace

Status ReadPage(const View& view, const RangeRequest& request, v1::RangeResponse& page) {
  RangeQuery query(view, request, page);
  return request.sort() == RangeRequest::SORT_KEY ? query.ReadByKey(kStepsMax) : query.ReadSorted();
}

bool ReadShortPage(const View& view, const RangeRequest& request, v1::RangeResponse& page) {
  return request.sort() == RangeRequest::SORT_KEY && RangeQuery(view, request, page).ReadShort();
}

Status ReadPage(const View& view, const v1::HistoryRequest& request, v1::HistoryResponse& page) {
  const State& state = view.state();
  const RevisionSpan span{.oldest = state.oldest,
                          .newest = request.revision() == 0 ? state.revision : request.revision()};
  RETURN_IF_ERROR(view.CheckReadable(span.newest));
  page.set_oldest_revision(span.oldest);
  size_t bytes = 0;
  VisitHistory(*view.snapshot(), request.key(), span, [&](KeyRecord record) {
    bytes += request.key().size() + record.value.size() + kKeyOverheadBytes;
    const size_t count = page.changes().size();
    if (count == LimitOf(request.limit(), kBudgetKeys) || (count > 0 && bytes > kBudgetBytes)) {
      page.set_next(std::max(record.counters.modified.main, span.oldest));
      return false;
    }
    *page.add_changes() = ToKeyValue(request.key(), std::move(record));
    return true;
  });
  return OkStatus();
}

}  // namespace decree::kv
