#include "rpc/cli/watch.h"

#include <poll.h>
#include <unistd.h>

#include <iostream>
#include <utility>

#include "decree/watcher.h"
#include "rpc/cli/child_process.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

const char* KindOfEvent(const v1::WatchEvent& event) { return event.deleted() ? "delete" : "put"; }

void PrintEvent(const Output& output, const v1::WatchEvent& event) {
  const v1::KeyValue& kv = event.kv();
  if (output.json) {
    nlohmann::json object{{"event", KindOfEvent(event)}, {"revision", kv.mod_revision()}, {"kv", ToJson(kv)}};
    if (event.has_previous()) object["previous"] = ToJson(event.previous());
    return PrintJson(std::cout, object);
  }
  std::cout << kv.mod_revision() << '\t' << KindOfEvent(event) << '\t' << Escape(kv.key()) << '\t'
            << Escape(kv.value());
  if (event.has_previous()) std::cout << '\t' << Escape(event.previous().value());
  std::cout << '\n';
}

Status RunForEvent(const Client& client, const std::string& command, const v1::WatchEvent& event) {
  const std::string revision = StrCat(event.kv().mod_revision());
  const Variables variables{{"DECREE_EVENT", KindOfEvent(event)},
                            {"DECREE_EVENT_KEY", Escape(event.kv().key())},
                            {"DECREE_EVENT_REVISION", revision}};
  ASSIGN_OR_RETURN(const int code, RunShell(command, WithConnectionOf(client, variables), event.kv().value()));
  if (code == 0) return OkStatus();
  return absl::AbortedError(
      StrCat("--exec: the command exited with ", code, "; to retry this event, watch with --from ", revision));
}

}  // namespace

bool HasReader() {
  pollfd out{.fd = STDOUT_FILENO};
  return std::cout.flush() && poll(&out, 1, 0) <= 0;
}

int RunWatch(Client& client, const Output& output, const WatchJob& job) {
  const Result<std::unique_ptr<Watcher>> watcher = Watcher::Create(client, job.watch);
  if (!watcher.ok()) return Fail(output, watcher.status());
  bool was_connected = true;
  for (uint64_t left = job.count; HasReader();) {
    const Result<std::vector<v1::WatchEvent>> events = (*watcher)->Next({.timeout = Seconds(1)});
    if (!events.ok() && !absl::IsDeadlineExceeded(events.status())) return Fail(output, events.status());
    const CallStatus connection = (*watcher)->connection();
    if (std::exchange(was_connected, connection.ok()) && !connection.ok())
      Warn(output, "the watch is interrupted, and will resume: " + connection.message());
    if (!events.ok()) continue;
    for (const v1::WatchEvent& event : *events) {
      if (job.command.empty()) {
        PrintEvent(output, event);
      } else if (const Status run = RunForEvent(client, job.command, event); !run.ok()) {
        return Fail(output, run);
      }
      if (--left == 0) return kDone;
    }
  }
  return kDone;
}

}  // namespace decree::rpc::cli
