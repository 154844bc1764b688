#include "rpc/cli/ranges.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <optional>
#include <utility>

#include "decree/range_reader.h"
#include "kv/key_range.h"
#include "rpc/cli/interruption.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/progress.h"
#include "rpc/client/errors.h"
#include "rpc/common/range_pages.h"

namespace decree::rpc::cli {
namespace {

void PrintKey(const Output& output, const KeyView& kv) {
  if (!output.json) {
    std::cout << Escape(kv.key) << '\n';
    return;
  }
  nlohmann::json object;
  SetBytes(object, "key", std::string(kv.key));
  PrintJson(std::cout, object);
}

void PrintKeyAndValue(const Output& output, const KeyView& kv) {
  if (output.json) {
    PrintJson(std::cout, ToJson(kv));
  } else {
    std::cout << MakeLine(kv.key, kv.value) << '\n';
  }
}

struct Count {
  uint64_t keys = 0;
  uint64_t revision = 0;
  v1::ResponseHeader header;  // of the first part, which has fixed the revision
};

// In parts, so that no request takes longer than it may, however many keys there are.
StatusOr<Count> CountKeys(Client& client, v1::RangeRequest range) {
  constexpr uint64_t kPartKeys = 500'000;
  const uint64_t limit = kv::LimitOf(range.limit(), SIZE_MAX);
  range.set_count_only(true);
  for (Count count;;) {
    range.set_limit(static_cast<uint32_t>(std::min(kPartKeys, limit - count.keys)));
    ASSIGN_OR_RETURN(const v1::RangeResponse part, client.Range(range));
    if (count.revision == 0) count.header = part.header();
    count.revision = part.revision();
    count.keys += part.count();
    if (count.keys >= limit || !ContinueAfter(part, range)) return count;
  }
}

int PrintCount(Client& client, const Output& output, v1::RangeRequest range) {
  const StatusOr<Count> count = CountKeys(client, std::move(range));
  if (!count.ok()) return Fail(output, count.status());
  if (output.json) {
    nlohmann::json object = ToJson(count->header);
    object.update({{"count", count->keys}, {"revision", count->revision}});
    PrintJson(std::cout, object);
  } else {
    std::cout << count->keys << '\n';
  }
  return kDone;
}

void PrintChange(const Output& output, const v1::KeyValue& change) {
  const bool is_deletion = change.version() == 0;
  if (!output.json) {
    std::cout << change.mod_revision() << (is_deletion ? "\tdel" : "\tput\t" + Escape(change.value())) << '\n';
    return;
  }
  nlohmann::json object = is_deletion ? nlohmann::json{{"mod_revision", change.mod_revision()}} : ToJson(change);
  SetBytes(object, "key", change.key());
  object["deleted"] = is_deletion;
  PrintJson(std::cout, object);
}

// ---- Deleting ----

v1::RangeRequest CountRequestFor(const v1::DeleteRangeRequest& del, uint32_t limit) {
  v1::RangeRequest range;
  range.set_first(del.first());
  range.set_end(del.end());
  range.set_prefix(del.prefix());
  range.set_count_only(true);
  range.set_limit(limit);
  return range;
}

// Asks on the terminal. Returns the keys that were confirmed.
StatusOr<Count> Confirm(Client& client, const v1::DeleteRangeRequest& del) {
  if (isatty(STDIN_FILENO) == 0) {
    return absl::FailedPreconditionError(
        "this may delete many keys, and standard input is not a terminal to confirm it; add --yes");
  }
  ASSIGN_OR_RETURN(const Count count, CountKeys(client, CountRequestFor(del, 0)));
  std::cerr << "Delete " << CountText(count.keys);
  if (kv::RangeOf(del) == kv::KeyRange()) std::cerr << ", which is the whole store";
  if (!del.prefix().empty())
    std::cerr << " that begin" << (count.keys == 1 ? "s" : "") << " with " << Escape(del.prefix());
  if (!del.first().empty()) std::cerr << " from " << Escape(del.first());
  if (!del.end().empty()) std::cerr << " before " << Escape(del.end());
  std::cerr << "? [y/N] ";
  std::string answer;
  std::getline(std::cin, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return count;
  return absl::CancelledError("nothing was deleted");
}

// Deletes a range in as few parts as the budget of a request allows.
class Deletion {
 public:
  Deletion(Client& client, const Output& output, v1::DeleteRangeRequest request)
      : client_(client), output_(output), part_(std::move(request)), end_(part_.end()) {
    if (part_.first().empty()) part_.set_first(std::string(1, '\0'));
  }

  Status Run() {
    while (InterruptedBy() == 0) {
      const StatusOr<v1::DeleteRangeResponse> response = client_.DeleteRange(part_);
      if (!response.ok()) {
        RETURN_IF_ERROR(Shorten(response.status()));
        continue;
      }
      const bool is_last = part_.end() == end_;
      Note(*response, is_last);
      if (is_last) return OkStatus();
      part_.set_first(part_.end());
      part_.set_end(end_);
    }
    return absl::CancelledError("interrupted");
  }

  uint64_t deleted() const { return deleted_; }
  uint64_t parts() const { return parts_; }
  // Of the last part.
  const v1::ResponseHeader& header() const { return header_; }

 private:
  // Lets the part end where the budget does, if that is what the error is about.
  Status Shorten(const Status& error) {
    const v1::ErrorDetail detail = ErrorDetailOf(error);
    if (detail.reason() != v1::ErrorDetail::REASON_OVER_BUDGET) return error;
    // If it was shortened before, somebody writes to it: leave room for that.
    const uint32_t keys = std::max(1u, detail.keys_within_budget() >> std::min(refusals_++, 16));
    ASSIGN_OR_RETURN(const v1::RangeResponse within, client_.Range(CountRequestFor(part_, keys)));
    if (!within.next().empty()) part_.set_end(within.next());
    return OkStatus();
  }

  void Note(const v1::DeleteRangeResponse& response, bool is_last) {
    refusals_ = 0;
    header_ = response.header();
    deleted_ += response.deleted();
    if (response.deleted() > 0) ++parts_;
    for (const v1::KeyValue& kv : response.previous()) PrintKeyAndValue(output_, ViewOf(kv));
    if (response.previous_omitted())
      std::cerr << "decree: the node omitted the previous values of " << CountText(response.deleted())
                << "; see `decree history`\n";
    progress_.Update(deleted_, 0, is_last);
  }

  Client& client_;
  const Output& output_;
  v1::DeleteRangeRequest part_;  // the next to be tried
  const std::string end_;
  int refusals_ = 0;  // of this part
  uint64_t deleted_ = 0;
  uint64_t parts_ = 0;
  v1::ResponseHeader header_;
  Progress progress_{"keys deleted"};
};

}  // namespace

int List(Client& client, const Output& output, v1::RangeRequest range) {
  // Older nodes know bounds, but no prefixes.
  const kv::KeyRange keys = kv::RangeOf(range);
  range.set_first(keys.first);
  range.set_end(keys.end);
  range.clear_prefix();
  if (range.count_only()) return PrintCount(client, output, std::move(range));
  const auto print = range.keys_only() ? PrintKey : PrintKeyAndValue;
  range.set_packed(true);
  RangeReader reader(client, std::move(range));
  while (std::cout.good()) {
    const StatusOr<std::optional<v1::RangeResponse>> page = reader.Next();
    if (!page.ok()) return Fail(output, page.status());
    if (!page->has_value()) break;
    for (const KeyView kv : PageKeys(**page)) print(output, kv);
  }
  return kDone;
}

int History(Client& client, const Output& output, v1::HistoryRequest request) {
  for (bool is_first = true; std::cout.good(); is_first = false) {
    const StatusOr<v1::HistoryResponse> page = client.History(request);
    if (!page.ok()) return Fail(output, page.status());
    if (is_first && page->changes().empty()) {
      Fail(output, absl::NotFoundError(StrCat("no such key in the history, which starts at revision ",
                                              page->oldest_revision(), " after compaction")));
      return kNoSuchKey;
    }
    for (const v1::KeyValue& change : page->changes()) PrintChange(output, change);
    const auto count = static_cast<uint32_t>(page->changes_size());
    if (page->next() == 0 || count == request.limit()) break;
    if (request.limit() != 0) request.set_limit(request.limit() - count);
    request.set_revision(page->next());
  }
  return kDone;
}

int DeleteRange(Client& client, const Output& output, v1::DeleteRangeRequest request, bool is_sure) {
  if (is_sure) StopOnSignals();
  const StatusOr<Count> seen = is_sure ? CountKeys(client, CountRequestFor(request, 1)) : Confirm(client, request);
  if (!seen.ok()) return Fail(output, seen.status());
  if (!is_sure) StopOnSignals();
  request.set_max_create_revision(seen->revision);
  Deletion deletion(client, output, std::move(request));
  if (const Status error = deletion.Run(); !error.ok()) {
    const int code =
        Fail(output, Reworded(error, StrCat(error.message(), " (deleted ", CountText(deletion.deleted()), ")")));
    return InterruptedBy() == 0 ? code : kInterrupted + InterruptedBy();
  }
  if (output.json) {
    nlohmann::json object = ToJson(deletion.header());
    object.update({{"deleted", deletion.deleted()}, {"parts", deletion.parts()}});
    PrintJson(std::cout, object);
  } else {
    std::cout << "deleted " << CountText(deletion.deleted());
    if (deletion.parts() > 1)
      std::cout << ", in " << deletion.parts() << " parts, because the range exceeds the limit of one revision";
    std::cout << '\n';
  }
  return kDone;
}

}  // namespace decree::rpc::cli
