#include "rpc/common/tls_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include <grpcpp/security/credentials.h>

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
  const bool has_certificate = has("-----BEGIN CERTIFICATE-----");
  const bool has_key = has("-----BEGIN") && has("PRIVATE KEY-----");
  if (kind == PemKind::kCertificate) {
    if (has_certificate) return "";
    return has_key ? "is a private key, not a certificate" : "holds no PEM certificate; convert it with `openssl x509`";
  }
  if (has("ENCRYPTED PRIVATE KEY-----") || has("Proc-Type: 4,ENCRYPTED")) {
    return "is encrypted; remove the passphrase with `openssl pkey`";
  }
  if (has_key) return "";
  return has_certificate ? "is a certificate, not a private key" : "holds no PEM key; convert it with `openssl pkey`";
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

namespace {

StatusOr<grpc::SslCredentialsOptions> ReadClientFiles(const TlsOptions& files) {
  grpc::SslCredentialsOptions contents;
  ASSIGN_OR_RETURN(contents.pem_root_certs, ReadPemFile("cacert", files.cacert, PemKind::kCertificate));
  if (files.cert.empty()) return contents;
  ASSIGN_OR_RETURN(contents.pem_cert_chain, ReadPemFile("cert", files.cert, PemKind::kCertificate));
  ASSIGN_OR_RETURN(contents.pem_private_key, ReadPemFile("key", files.key, PemKind::kKey));
  return contents;
}

}  // namespace

Status CheckTlsFiles(const TlsOptions& files) {
  if (files.cert.empty() && !files.key.empty()) return absl::InvalidArgumentError("cert is needed too, for the key");
  if (files.key.empty() && !files.cert.empty())
    return absl::InvalidArgumentError("key is needed too, for the certificate");
  if (!files.cacert.empty()) return ReadClientFiles(files).status();
  return files.cert.empty() ? OkStatus() : absl::InvalidArgumentError("cacert is needed too, to verify the nodes");
}

std::shared_ptr<grpc::ChannelCredentials> ClientCredentials::Read() {
  if (files_.cacert.empty()) return nullptr;
  const StatusOr<grpc::SslCredentialsOptions> contents = ReadClientFiles(files_);
  const std::lock_guard lock(mutex_);
  if (contents.ok()) last_ = grpc::SslCredentials(*contents);
  // With no CA at all, gRPC would trust the public ones. With this one, every connection fails.
  return last_ != nullptr ? last_ : grpc::SslCredentials({.pem_root_certs = "unreadable"});
}

}  // namespace decree::rpc
