#include "rpc/common/tls_files.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <map>

#include <grpcpp/security/credentials.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"

namespace decree::rpc {
namespace {

// Several times the size of a bundle of all public CAs.
constexpr off_t kPemBytesMax = 1 << 20;

// A pipe can be read only once, but certificates are read again for each connection.
StatusOr<std::string> ReadPipeOnce(int file, ino_t pipe) {
  constexpr int kWaitMs = 60'000;
  static std::mutex mutex;
  static auto& texts = *new std::map<ino_t, std::string>;
  const std::lock_guard lock(mutex);
  std::string& text = texts[pipe];
  for (std::string piece(4096, '\0'); text.size() <= kPemBytesMax;) {
    const ssize_t count = read(file, piece.data(), piece.size());
    if (count == 0) return text;
    if (count > 0) text.append(piece, 0, count);
    pollfd readable{.fd = file, .events = POLLIN};
    if (count < 0 && poll(&readable, 1, kWaitMs) <= 0) return absl::InvalidArgumentError("is a pipe that stays open");
  }
  return absl::InvalidArgumentError("is larger than 1 MiB; give a PEM file");
}

// As when it was copied from a YAML file.
std::string WithoutIndentation(const std::string& text) {
  std::string plain;
  for (const absl::string_view line : absl::StrSplit(text, '\n'))
    plain += StrCat(absl::StripAsciiWhitespace(line), "\n");
  return plain;
}

// The error is a phrase that follows the file's name.
StatusOr<std::string> ReadSmallFile(int file, const std::string& path) {
  struct stat status {};
  const bool is_inherited = path == "/dev/stdin" || path.starts_with("/dev/fd/") || path.starts_with("/proc/self/fd/");
  if (fstat(file, &status) == 0 && S_ISFIFO(status.st_mode) && is_inherited) return ReadPipeOnce(file, status.st_ino);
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
  StatusOr<std::string> text = ReadSmallFile(file, path);
  close(file);
  if (!text.ok()) return wrong(std::string(text.status().message()));
  if (const std::string_view problem = FindPemProblem(*text, kind); !problem.empty()) return wrong(problem);
  return WithoutIndentation(*text);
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
