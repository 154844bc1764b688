#include "rpc/transport/port_tls.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <glog/logging.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>

#include "absl/time/time.h"
#include "rpc/common/tls_files.h"
#include "rpc/common/x509.h"

namespace decree::rpc {
namespace {

constexpr unsigned kWatchSeconds = 1;

std::string PathOfDescriptor(int file) { return file < 0 ? "" : StrCat("/proc/self/fd/", file); }

// Atomically makes `file` refer to a new memory file with this text. Allocates the descriptor if it is -1.
Status Publish(const std::string& text, int& file) {
  const int next = memfd_create("decree-tls", MFD_CLOEXEC);
  const bool is_written = next >= 0 && write(next, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  // gRPC opens the file by this path.
  const bool is_usable = is_written && access(PathOfDescriptor(next).c_str(), R_OK) == 0;
  if (is_usable && file < 0) {
    file = next;
    return OkStatus();
  }
  const bool is_replaced = is_usable && dup3(next, file, O_CLOEXEC) == file;
  const int error = errno;
  if (next >= 0) close(next);
  if (is_replaced) return OkStatus();
  return absl::UnavailableError(StrCat("cannot pass the certificates to gRPC through /proc: ", std::strerror(error)));
}

std::string FormatExpiry(std::time_t time) {
  return absl::FormatTime("%Y-%m-%d %H:%M UTC", absl::FromTimeT(time), absl::UTCTimeZone());
}

}  // namespace

PortTls::PortTls(Kind kind, TlsSettings settings) : kind_(kind), settings_(std::move(settings)) {}

PortTls::~PortTls() {
  // Their watchers read the files.
  server_credentials_.reset();
  channel_credentials_.reset();
  for (const int file : {identity_file_, authority_file_}) {
    if (file >= 0) close(file);
  }
}

StatusOr<std::unique_ptr<PortTls>> PortTls::Open(Kind kind, const TlsSettings& settings) {
  std::unique_ptr<PortTls> tls(new PortTls(kind, settings));
  if (!settings.has_tls()) return tls;
  // Not a usage error: a service manager should retry, because the files may be about to arrive.
  if (const Status loaded = tls->Load("", nullptr); !loaded.ok())
    return absl::FailedPreconditionError(loaded.message());
  tls->MakeCredentials();
  return tls;
}

std::string PortTls::Option(const char* suffix) const {
  return StrCat(kind_ == Kind::kClient ? "--client-" : "--peer-", suffix);
}

StatusOr<PortTls::Contents> PortTls::ReadFiles() const {
  const TlsOptions& files = settings_.files;
  Contents contents;
  ASSIGN_OR_RETURN(contents.cert, ReadPemFile(Option("cert"), files.cert, PemKind::kCertificate));
  ASSIGN_OR_RETURN(contents.key, ReadPemFile(Option("key"), files.key, PemKind::kKey));
  if (files.cacert.empty()) return contents;
  ASSIGN_OR_RETURN(contents.authorities, ReadPemFile(Option("ca"), files.cacert, PemKind::kCertificate));
  return contents;
}

Status PortTls::Load(const std::string& address, const PortTls* stricter) {
  ASSIGN_OR_RETURN(Contents next, ReadFiles());
  if (next == current_) return OkStatus();
  const TlsOptions& files = settings_.files;
  // The other port reports the problem.
  if (stricter != nullptr && stricter->settings_.files.cert == files.cert && stricter->current_.cert != next.cert) {
    return OkStatus();
  }
  const auto wrong = [this](const char* suffix, const std::string& path, const Status& why) {
    return absl::InvalidArgumentError(StrCat(Option(suffix), ": ", path, ": ", why.message()));
  };
  const StatusOr<Validity> cert_validity = CheckKeyPair(next.cert, next.key);
  if (!cert_validity.ok()) return wrong("cert", files.cert, cert_validity.status());
  const StatusOr<Validity> authority_validity =
      files.cacert.empty() ? Validity() : CheckAuthorities(next.authorities, next.cert);
  if (!authority_validity.ok()) return wrong("ca", files.cacert, authority_validity.status());
  const Status verified = kind_ == Kind::kPeer ? VerifyForPeers(next.cert, next.authorities) : OkStatus();
  if (!verified.ok()) return wrong("cert", files.cert, verified);
  if (!IsForServers(next.cert)) {
    return wrong("cert", files.cert,
                 absl::InvalidArgumentError("the certificate is only for clients; give the node's certificate"));
  }
  if (kind_ == Kind::kPeer && IdentifiesServerAt(current_.cert, address) && !IdentifiesServerAt(next.cert, address)) {
    return wrong("cert", files.cert,
                 absl::InvalidArgumentError(StrCat("the certificate does not name the host of ", address)));
  }

  // A byte order mark is valid only at the start of a file.
  const std::string key = next.key.substr(next.key.find("-----BEGIN"));
  if (!files.cacert.empty()) RETURN_IF_ERROR(Publish(next.authorities, authority_file_));
  RETURN_IF_ERROR(Publish(StrCat(next.cert, "\n", key), identity_file_));
  LOG(INFO) << "loaded " << Option("cert") << ": file=" << files.cert
            << " expires=" << FormatExpiry(cert_validity->expiry);
  if (const std::string curve = CurveNeedingTls13(next.cert); !curve.empty() && kind_ == Kind::kClient) {
    LOG(WARNING) << "the key of --client-cert uses the curve " << curve
                 << ", so gRPC clients need TLS 1.3; for TLS 1.2, use P-256 or RSA";
  }
  current_ = std::move(next);
  cert_validity_ = *cert_validity;
  authority_validity_ = *authority_validity;
  return OkStatus();
}

// Newer versions of gRPC deprecate these calls, and 1.51 has no others.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
void PortTls::MakeCredentials() {
  const std::string identity = PathOfDescriptor(identity_file_);
  const auto provider = std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(
      identity, identity, PathOfDescriptor(authority_file_), kWatchSeconds);
  grpc::experimental::TlsServerCredentialsOptions server(provider);
  server.watch_identity_key_cert_pairs();
  if (authority_file_ >= 0) {
    server.watch_root_certs();
    server.set_cert_request_type(GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  }
  server_credentials_ = grpc::experimental::TlsServerCredentials(server);
  if (kind_ != Kind::kPeer || !settings_.dials_tls()) return;
  grpc::experimental::TlsChannelCredentialsOptions channel;
  channel.set_certificate_provider(provider);
  channel.watch_identity_key_cert_pairs();
  channel.watch_root_certs();
  channel_credentials_ = grpc::experimental::TlsCredentials(channel);
}
#pragma GCC diagnostic pop

void PortTls::Reload(const std::string& address, const PortTls* stricter) {
  if (!settings_.has_tls()) return;
  std::vector<std::string> problems;
  if (const Status loaded = Load(address, stricter); !loaded.ok()) {
    problems.push_back(StrCat(loaded.message(), ". The last good files stay in use"));
  }
  const auto warn_of_expiry = [&](const char* suffix, const Validity& validity) {
    if (std::time(nullptr) < validity.renew_by) return;
    const std::time_t left = validity.expiry - std::time(nullptr);
    problems.push_back(StrCat("the certificate of ", Option(suffix), left > 0 ? " expires" : " expired", " on ",
                              FormatExpiry(validity.expiry), "; renew it"));
  };
  warn_of_expiry("cert", cert_validity_);
  if (!settings_.files.cacert.empty()) warn_of_expiry("ca", authority_validity_);
  if (kind_ == Kind::kPeer && !IdentifiesServerAt(current_.cert, address)) {
    problems.push_back(StrCat("the certificate of --peer-cert does not name the host of ", address,
                              ", so peers reject it; add the host as a subject alternative name"));
  }
  for (const std::string& problem : problems) LOG_IF(WARNING, std::ranges::count(problems_, problem) == 0) << problem;
  problems_ = std::move(problems);
}

}  // namespace decree::rpc
