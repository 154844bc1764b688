#include "rpc/tls_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include <grpcpp/security/credentials.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>

namespace decree::rpc {
namespace {

// Several times the size of a bundle of all public CAs.
constexpr off_t kPemBytesMax = 1 << 20;

// The error is a phrase that follows the file's name.
StatusOr<std::string> ReadSmallFile(int file) {
  struct stat status {};
  if (fstat(file, &status) != 0 || !S_ISREG(status.st_mode)) return absl::InvalidArgumentError("is not a regular file");
  if (status.st_size > kPemBytesMax) return absl::InvalidArgumentError("is larger than 1 MiB; give a PEM file");
  std::string text(static_cast<size_t>(status.st_size), '\0');
  const ssize_t count = read(file, text.data(), text.size());
  if (count < 0) return absl::InvalidArgumentError(StrCat("cannot be read: ", std::strerror(errno)));
  text.resize(static_cast<size_t>(count));
  return text;
}

// A phrase that follows the file's name; empty if the text has such a block.
std::string_view FindPemProblem(std::string_view text, PemKind kind) {
  const auto has = [text](std::string_view part) { return text.find(part) != std::string_view::npos; };
  if (kind == PemKind::kCertificate) {
    return has("-----BEGIN CERTIFICATE-----") ? "" : "holds no PEM certificate; `openssl x509` converts other formats";
  }
  if (has("ENCRYPTED PRIVATE KEY-----") || has("Proc-Type: 4,ENCRYPTED")) {
    return "is encrypted; remove the passphrase with `openssl pkey`";
  }
  return has("-----BEGIN") && has("PRIVATE KEY-----")
             ? ""
             : "holds no PEM private key; `openssl pkey` converts other formats";
}

}  // namespace

StatusOr<std::string> ReadPemFile(std::string_view option, const std::string& path, PemKind kind) {
  const auto wrong = [&](std::string_view problem) {
    return absl::InvalidArgumentError(StrCat(std::string(option), ": ", path, " ", std::string(problem)));
  };
  // Opening a named pipe would otherwise block.
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return wrong(StrCat("cannot be read: ", std::strerror(errno)));
  StatusOr<std::string> text = ReadSmallFile(file);
  close(file);
  if (!text.ok()) return wrong(std::string(text.status().message()));
  if (const std::string_view problem = FindPemProblem(*text, kind); !problem.empty()) return wrong(problem);
  return text;
}

Status CheckTlsFiles(const TlsOptions& files) {
  if (files.cert.empty() != files.key.empty()) return absl::InvalidArgumentError("cert and key must be given together");
  if (files.cacert.empty()) {
    return files.cert.empty() ? OkStatus() : absl::InvalidArgumentError("cacert is needed too, to verify the nodes");
  }
  RETURN_IF_ERROR(ReadPemFile("cacert", files.cacert, PemKind::kCertificate).status());
  if (files.cert.empty()) return OkStatus();
  RETURN_IF_ERROR(ReadPemFile("cert", files.cert, PemKind::kCertificate).status());
  return ReadPemFile("key", files.key, PemKind::kKey).status();
}

std::shared_ptr<grpc::ChannelCredentials> MakeChannelCredentials(const TlsOptions& files) {
  if (files.cacert.empty()) return nullptr;
  grpc::experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(
      files.key, files.cert, files.cacert, kTlsRefreshSeconds));
  options.watch_root_certs();
  if (!files.cert.empty()) options.watch_identity_key_cert_pairs();
  return grpc::experimental::TlsCredentials(options);
}

}  // namespace decree::rpc
