#pragma once
// Maps HTTP paths to metrics, probes and the status page. None of them needs the event loop.
//
// Thread-safe.

#include <string>
#include <utility>

#include "rpc/monitoring/node_snapshot.h"
#include "rpc/monitoring/peer_reports.h"
#include "rpc/transport/http.h"

namespace decree::rpc {

class Site {
 public:
  struct Options {
    std::string backup_marker;
    Credentials peer_credentials;
    Duration peer_timeout = Seconds(1);
  };

  // Both references must outlive the site.
  Site(const Clock& clock, const LatestSnapshot& latest, Options options)
      : clock_(clock),
        latest_(latest),
        backup_marker_(std::move(options.backup_marker)),
        peers_(latest, std::move(options.peer_credentials), options.peer_timeout) {}

  void Serve(const std::string& path, const HttpRespond& respond);

 private:
  HttpResponse ServeLocally(const std::string& path) const;

  const Clock& clock_;
  const LatestSnapshot& latest_;
  const std::string backup_marker_;
  PeerReports peers_;
};

}  // namespace decree::rpc
