#include "rpc/server/process/start_report.h"

#include <string>

#include <glog/logging.h>

#include "paxos/base/status.h"
#include "rpc/server/process/service_manager.h"

namespace decree::rpc {

void StartReport::Note(const char* what, uint64_t done, uint64_t all) {
  const auto now = std::chrono::steady_clock::now();
  if (now - told_at_ < every_ || all == 0) return;
  told_at_ = now;
  const std::string text = StrCat("starting: ", what, ", ", 100 * done / all, " %");
  LOG(INFO) << text;
  NotifyServiceManager("STATUS=" + text);
}

}  // namespace decree::rpc
