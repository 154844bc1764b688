#include "rpc/cli/mirror/comparison.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <tuple>

#include "decree/range_reader.h"
#include "kv/key_range.h"
#include "kv/limits.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/mirror/target.h"
#include "rpc/cli/progress.h"

namespace decree::rpc::cli {
namespace {

constexpr size_t kEtcdPageBytes = 16 << 20;
constexpr uint64_t kExcessesListedMax = 50;

Status TemporaryFileError() {
  return absl::ResourceExhaustedError(StrCat("cannot use a temporary file: ", std::strerror(errno),
                                             "; set TMPDIR to a directory with space for etcd's keys and values"));
}

// Asks for fewer keys if a page is too large or too late.
StatusOr<etcdserverpb::RangeResponse> ReadPage(EtcdSource& etcd, etcdserverpb::RangeRequest& request) {
  constexpr int64_t kSmallPageKeys = 16;
  StatusOr<etcdserverpb::RangeResponse> page = etcd.Call<etcdserverpb::RangeResponse>("KV/Range", request);
  while ((absl::IsResourceExhausted(page.status()) && request.limit() > 1) ||
         (absl::IsUnavailable(page.status()) && request.limit() > kSmallPageKeys)) {
    request.set_limit(std::min(request.limit() / 2, kSmallPageKeys));
    page = etcd.Call<etcdserverpb::RangeResponse>("KV/Range", request);
  }
  return page;
}

FILE* OpenTemporaryFile() {
  const char* const directory = std::getenv("TMPDIR");
  std::string path = StrCat(directory != nullptr && *directory != '\0' ? directory : "/var/tmp", "/decree-XXXXXX");
  const int file = mkstemp(path.data());
  if (file < 0) return nullptr;
  unlink(path.c_str());
  return fdopen(file, "w+");
}

}  // namespace

std::string LimitExceededBy(const etcdserverpb::KeyValue& kv) {
  Status status = kv::CheckKey(kv.key());
  status.Update(kv::CheckValue(kv.value()));
  if (kv.key() == kMirrorKey) status = absl::AlreadyExistsError("the mirror needs this key for itself");
  return status.ok() ? "" : StrCat(Escape(kv.key().substr(0, 200)), ": ", status.message());
}

StatusOr<std::unique_ptr<MirrorComparison>> MirrorComparison::Run(EtcdSource& etcd, uint64_t etcd_revision,
                                                                  Client& client, uint64_t target_revision,
                                                                  const std::string& prefix) {
  auto comparison = std::make_unique<MirrorComparison>();
  comparison->file_.reset(OpenTemporaryFile());
  if (comparison->file_ == nullptr) return TemporaryFileError();
  v1::RangeRequest range;
  range.set_revision(target_revision);
  RangeReader target(client, range);
  RETURN_IF_ERROR(comparison->Scan(etcd, etcd_revision, prefix, target));
  if (std::fflush(comparison->file_.get()) != 0) return TemporaryFileError();
  if (comparison->excesses_ > 0) {
    return absl::FailedPreconditionError(
        StrCat("etcd exceeds Decree's limits in ", comparison->excesses_,
               " cases; change or delete these keys, and run the command again:", comparison->excess_list_));
  }
  comparison->KeepDifferences();
  return comparison;
}

Status MirrorComparison::Scan(EtcdSource& etcd, uint64_t revision, const std::string& prefix, RangeReader& target) {
  auto request = ForEtcdPrefix<etcdserverpb::RangeRequest>(prefix, kv::PrefixEnd(prefix));
  request.set_revision(static_cast<int64_t>(revision));
  request.set_limit(32);
  RangeReader::Iterator ours = target.begin();
  // Up to `end`, or to the last key if that is null.
  const auto add_extra_keys = [&](const std::string* end) -> Status {
    for (; ours != target.end() && (end == nullptr || (*ours).key < *end); ++ours) {
      etcdserverpb::KeyValue extra;
      extra.set_key(std::string((*ours).key));
      if (extra.key() != kMirrorKey) RETURN_IF_ERROR(Add(extra, (*ours).create_revision, Verdict::kExtra));
    }
    return target.status();
  };
  std::optional<Progress> progress;
  for (bool has_more = true; has_more;) {
    ASSIGN_OR_RETURN(const etcdserverpb::RangeResponse page, ReadPage(etcd, request));
    if (!progress.has_value()) progress.emplace("keys read", page.count());
    for (const etcdserverpb::KeyValue& kv : page.kvs()) {
      ++keys_;
      CheckLimits(kv);
      RETURN_IF_ERROR(add_extra_keys(&kv.key()));
      const bool exists = ours != target.end() && (*ours).key == kv.key();
      const bool is_same = exists && (*ours).value == kv.value() && (*ours).lease == static_cast<uint64_t>(kv.lease());
      RETURN_IF_ERROR(Add(kv, exists ? (*ours).create_revision : 0,
                          is_same  ? Verdict::kSame
                          : exists ? Verdict::kDifferent
                                   : Verdict::kMissing));
      if (exists) ++ours;
    }
    has_more = page.more() && !page.kvs().empty();
    progress->Update(keys_, keys_, !has_more);
    if (has_more) request.set_key(page.kvs().rbegin()->key() + '\0');
    // etcd limits a page only by its number of keys.
    const int64_t fitting = request.limit() * static_cast<int64_t>(kEtcdPageBytes / 64) /
                            static_cast<int64_t>(page.ByteSizeLong() / 64 + 1);
    request.set_limit(std::clamp<int64_t>(std::min(fitting, 4 * request.limit()), 8, 10'000));
  }
  return add_extra_keys(nullptr);
}

Status MirrorComparison::Add(const etcdserverpb::KeyValue& kv, uint64_t created_target, Verdict verdict) {
  const std::string bytes = kv.SerializeAsString();
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size()) return TemporaryFileError();
  entries_.push_back({.created = static_cast<uint64_t>(kv.create_revision()),
                      .created_target = created_target,
                      .offset = std::exchange(file_bytes_, file_bytes_ + bytes.size()),
                      .bytes = static_cast<uint32_t>(bytes.size()),
                      .verdict = verdict});
  return OkStatus();
}

void MirrorComparison::CheckLimits(const etcdserverpb::KeyValue& kv) {
  std::string excess = LimitExceededBy(kv);
  if (kv.lease() != 0) {
    const auto fits = [](const LeaseLoad& load) {
      return load.keys <= kv::kBudgetKeys && load.key_bytes <= kv::kBudgetBytes;
    };
    LeaseLoad& load = leases_[kv.lease()];
    const LeaseLoad before = std::exchange(load, {load.keys + 1, load.key_bytes + kv.key().size()});
    if (fits(before) && !fits(load)) {
      excess = StrCat("lease ", LeaseText(kv.lease()), ": a lease has at most ", kv::kBudgetKeys,
                      " keys, whose names total 1 MiB");
    }
    if (before.keys == 0 && leases_.size() == kv::kLeasesMax + 1)
      excess = StrCat("there are more than ", kv::kLeasesMax, " leases");
  }
  if (!excess.empty() && ++excesses_ <= kExcessesListedMax) excess_list_ += "\n  " + excess;
}

void MirrorComparison::KeepDifferences() {
  // Among keys of one revision, those that the target has come first, in its order.
  std::ranges::sort(entries_, {}, [](const Entry& entry) {
    return std::tuple(entry.created, entry.created_target == 0, entry.created_target, entry.offset);
  });
  // A key that is created now is younger than all others, so every key after it must be created again.
  bool is_in_order = true;
  const Entry* last = nullptr;
  for (Entry& entry : entries_) {
    if (entry.verdict == Verdict::kExtra) continue;
    const bool follows =
        last == nullptr || entry.created == last->created || entry.created_target > last->created_target;
    is_in_order = is_in_order && entry.verdict != Verdict::kMissing && follows;
    if (!is_in_order && entry.verdict != Verdict::kMissing) entry.verdict = Verdict::kOutOfOrder;
    last = &entry;
  }
  std::erase_if(entries_, [](const Entry& entry) { return entry.verdict == Verdict::kSame; });
}

StatusOr<etcdserverpb::KeyValue> MirrorComparison::Load(const Entry& entry) const {
  std::string bytes(entry.bytes, '\0');
  etcdserverpb::KeyValue kv;
  if (pread(fileno(file_.get()), bytes.data(), bytes.size(), static_cast<off_t>(entry.offset)) != entry.bytes ||
      !kv.ParseFromString(bytes)) {
    return TemporaryFileError();
  }
  return kv;
}

}  // namespace decree::rpc::cli
