#include "rpc/transport/file_limit.h"

#include <sys/resource.h>

#include <algorithm>

#include <glog/logging.h>

namespace decree::rpc {
namespace {

// In a cluster of nine, the other nodes have 24 connections each when they have lost their old ones and opened new
// ones.
constexpr uint64_t kPeers = 64;
// For the log, for gRPC and glog themselves, and for connections that overlap with those that they replace.
constexpr uint64_t kOthers = 160;
// The least that LevelDB needs.
constexpr uint64_t kStoreLeast = 74;
constexpr uint64_t kClientsLeast = 32;
// HTTP gets what the clients leave. Its minimum is part of `kOthers`.
constexpr uint64_t kHttpLeast = 24;
constexpr uint64_t kHttpMax = 4096;

}  // namespace

uint64_t RaiseFileLimit() {
  rlimit limit{};
  PCHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
  rlimit raised{.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
  return setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
}

StatusOr<FileShares> ShareFiles(uint64_t limit, int store_wanted, size_t clients_wanted) {
  const uint64_t fixed = kOthers + 2 * kPeers;
  const uint64_t clients_least = std::min<uint64_t>(clients_wanted, kClientsLeast);
  const uint64_t store = std::max<uint64_t>(static_cast<uint64_t>(store_wanted), kStoreLeast);
  const uint64_t least = fixed + kStoreLeast + clients_least;
  if (limit < least) {
    return absl::FailedPreconditionError(StrCat("this process may have only ", limit, " files open, and needs ", least,
                                                ": raise the hard limit (ulimit -Hn; LimitNOFILE= of a systemd unit)"));
  }
  FileShares shares{.limit = limit, .peers = kPeers};
  // If files are scarce, LevelDB gets half of those that are free.
  const uint64_t free = limit - least;
  shares.store = static_cast<int>(std::min(store, kStoreLeast + free / 2));
  shares.clients = std::min<uint64_t>(clients_wanted, limit - fixed - static_cast<uint64_t>(shares.store));
  const uint64_t left = limit - fixed - static_cast<uint64_t>(shares.store) - shares.clients;
  shares.http = std::min(kHttpLeast + left, kHttpMax);
  return shares;
}

}  // namespace decree::rpc
