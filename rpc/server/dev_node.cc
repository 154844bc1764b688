#include "rpc/server/dev_node.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>

#include "paxos/fs/posix_file_system.h"
#include "rpc/common/host_port.h"
#include "rpc/server/directory/data_directory.h"

namespace decree::rpc {
namespace {

constexpr uint16_t kDevPort = 7001;

// A wildcard address cannot be advertised.
std::string Reachable(const std::string& address) {
  if (MemberAddressProblem(address).empty()) return address;
  return StrCat("127.0.0.1:", ParseHostPort(address).value_or(HostPort()).port);
}

Status FormatIfEmpty(const ServerOptions& options) {
  paxos::PosixFileSystem files;
  if (const auto found = paxos::SegmentLog::ReadIdentity(files, LogPath(options.data)); found.ok()) {
    if (found->cluster == options.cluster && found->first_known().members.size() == 1) return OkStatus();
    return absl::InvalidArgumentError(StrCat(options.data, " belongs to the cluster \"", found->cluster,
                                             "\"; start its node with `decreed serve`, or give another --data"));
  }
  // A single node needs no leader lease, and would have to wait for one to expire at each start.
  const InitOptions init{
      .members = {StrCat(options.node, "=", Reachable(options.listen_peer), ",", Reachable(options.listen_client))},
      .lease = Duration::zero()};
  RETURN_IF_ERROR(init.Check(options));
  ASSIGN_OR_RETURN(const paxos::LogIdentity identity, FoundingIdentity(options, init));
  RETURN_IF_ERROR(PrepareDataDirectory(options.data, files));
  return FormatDataDirectory(options.data, identity, files);
}

}  // namespace

DevNode::~DevNode() {
  for (const int fd : reservations_) close(fd);
  std::error_code error;
  if (!temporary_directory_.empty()) std::filesystem::remove_all(temporary_directory_, error);
  if (error) std::cerr << "decreed: cannot delete " << temporary_directory_ << ": " << error.message() << '\n';
}

// Two sockets with SO_REUSEADDR can share a port as long as only one listens.
StatusOr<std::string> DevNode::Reserve(uint16_t port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return absl::ErrnoToStatus(errno, "cannot create a socket");
  reservations_.push_back(fd);
  const int on = 1;
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 || bind(fd, generic, size) != 0 ||
      getsockname(fd, generic, &size) != 0) {
    return absl::UnavailableError(StrCat("cannot listen on 127.0.0.1:", port, ": ", std::strerror(errno),
                                         "; choose another --port, or --port 0 for a free one"));
  }
  return StrCat("127.0.0.1:", ntohs(address.sin_port));
}

Status DevNode::Prepare(std::optional<uint16_t> port, ServerOptions& options) {
  if (options.cluster.empty()) options.cluster = "dev";
  if (options.node == 0) options.node = 1;
  options.core.waits_for_unknown_members = false;
  if (port.has_value() || options.listen_client.empty()) {
    ASSIGN_OR_RETURN(options.listen_client, Reserve(port.value_or(kDevPort)));
  }
  if (options.listen_peer.empty()) {
    ASSIGN_OR_RETURN(options.listen_peer, Reserve(0));
  }
  if (options.data.empty()) {
    const char* const variable = std::getenv("TMPDIR");
    const std::string parent = variable != nullptr && *variable != '\0' ? variable : "/tmp";
    std::string path = parent + "/decree-dev-XXXXXX";
    if (mkdtemp(path.data()) == nullptr) {
      return absl::UnavailableError(StrCat("cannot create a temporary directory in ", parent, ": ",
                                           std::strerror(errno), "; set TMPDIR, or give --data"));
    }
    options.data = temporary_directory_ = path;
  }
  return FormatIfEmpty(options);
}

void DevNode::Announce(const ServerOptions& options) const {
  const std::string address = Reachable(options.listen_client);
  std::cout << "DECREE_ENDPOINTS=" << address << std::endl;
  if (options.log_format == "json") return;
  std::cerr << StrCat("A development node is running, without replication. Ctrl-C stops it.\n  Data:        ",
                      options.data, temporary_directory_.empty() ? "" : " (deleted on exit; use --data to keep data)",
                      "\n  Status page: ", options.client_tls.has_tls() ? "https://" : "http://", address,
                      "/\n  Try:         decree put colour blue",
                      address == StrCat("127.0.0.1:", kDevPort) ? "" : " --endpoints " + address, "\n");
}

}  // namespace decree::rpc
