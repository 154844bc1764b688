#include "rpc/monitoring/site.h"

#include "rpc/monitoring/cluster_status.h"
#include "rpc/monitoring/metrics.h"
#include "rpc/monitoring/page_files.h"
#include "rpc/monitoring/probes.h"

namespace decree::rpc {

void Site::Serve(const std::string& path, const HttpRespond& respond) {
  if (path != "/api/status") return respond(ServeLocally(path));
  const bool is_taken = peers_.Fetch([this, respond](const PeerReports::Reports& reports) {
    const std::shared_ptr<const NodeSnapshot> own = latest_.Get();
    respond({.body = RenderClusterStatus(*own, reports, clock_.Now()), .content_type = "application/json"});
  });
  if (!is_taken) respond({.status = 503, .body = "too many requests for the status are waiting; try again later\n"});
}

HttpResponse Site::ServeLocally(const std::string& path) const {
  const std::shared_ptr<const NodeSnapshot> snapshot = latest_.Get();
  const Time now = clock_.Now();
  if (path == "/livez") return ProbeLiveness(*snapshot, now);
  if (path == "/readyz") return ProbeReadiness(*snapshot, now);
  if (path == "/health") return ProbeHealth(*snapshot, now);
  if (path == "/metrics") {
    return {.body = RenderMetrics(*snapshot, backup_marker_, now),
            .content_type = "text/plain; version=0.0.4; charset=utf-8"};
  }
  if (path == "/") return {.body = kPageHtml, .content_type = "text/html; charset=utf-8"};
  if (path == "/page.css") return {.body = kPageCss, .content_type = "text/css; charset=utf-8"};
  if (path == "/page.js") return {.body = kPageScript, .content_type = "text/javascript; charset=utf-8"};
  if (path == "/icon.svg") return {.body = kPageIcon, .content_type = "image/svg+xml"};
  return {.status = 404, .body = "not found; the paths are /, /api/status, /metrics, /livez, /readyz and /health\n"};
}

}  // namespace decree::rpc
