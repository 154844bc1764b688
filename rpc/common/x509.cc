#include "rpc/common/x509.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "rpc/common/host_port.h"
#include "rpc/common/printable.h"
#include "rpc/common/tls_files.h"

namespace decree::rpc {
namespace {

template <typename T, auto kFree>
struct Deleter {
  void operator()(T* object) const { kFree(object); }
};
template <typename T, auto kFree>
using Owned = std::unique_ptr<T, Deleter<T, kFree>>;
using Certificates = std::vector<std::shared_ptr<X509>>;

Owned<BIO, BIO_free> Open(std::string_view text) {
  return Owned<BIO, BIO_free>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

// Keeps OpenSSL from asking at the terminal.
int NoPassphrase(char* /*buffer*/, int /*size*/, int /*is_writing*/, void* /*data*/) { return -1; }

// Also empties this thread's error queue, which gRPC shares.
Status OpenSslError(const char* problem) {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return absl::InvalidArgumentError(StrCat(problem, " (", reason != nullptr ? reason : "no reason given", ")"));
}

// Never empty.
StatusOr<Certificates> Parse(std::string_view text) {
  const auto input = Open(text);
  Certificates certificates;
  while (X509* const certificate = PEM_read_bio_X509(input.get(), nullptr, NoPassphrase, nullptr)) {
    certificates.emplace_back(certificate, X509_free);
  }
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  if (!is_at_end || certificates.empty()) return OpenSslError("a certificate is malformed");
  ERR_clear_error();
  return certificates;
}

std::time_t SecondsOf(const ASN1_TIME* encoded) {
  std::tm time{};
  return ASN1_TIME_to_tm(encoded, &time) == 1 ? timegm(&time) : 0;
}

Validity ValidityOf(const X509& certificate) {
  constexpr std::time_t kWarningSecondsMax = std::time_t{30} * 24 * 3600;
  const std::time_t expiry = SecondsOf(X509_get0_notAfter(&certificate));
  // cert-manager and step-ca renew when a third is left.
  return {expiry, expiry - std::min((expiry - SecondsOf(X509_get0_notBefore(&certificate))) / 4, kWarningSecondsMax)};
}

// Tries a handshake in memory, which fails for weak signatures and unusual curves.
bool CompletesHandshake(const Certificates& chain, EVP_PKEY& key) {
  constexpr int kFlightsMax = 100;
  const Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_method()));
  const Owned<SSL, SSL_free> server(SSL_new(context.get()));
  const Owned<SSL, SSL_free> client(SSL_new(context.get()));
  if (SSL_use_certificate(server.get(), chain.front().get()) != 1) return false;
  if (SSL_use_PrivateKey(server.get(), &key) != 1) return false;
  for (size_t i = 1; i < chain.size(); ++i) {
    if (SSL_add1_chain_cert(server.get(), chain[i].get()) != 1) return false;
  }
  BIO* server_end = nullptr;
  BIO* client_end = nullptr;
  if (BIO_new_bio_pair(&server_end, 0, &client_end, 0) != 1) return false;
  SSL_set_bio(server.get(), server_end, server_end);
  SSL_set_bio(client.get(), client_end, client_end);
  for (int flight = 0; flight < kFlightsMax; ++flight) {
    if (SSL_connect(client.get()) == 1) return true;
    const int accepted = SSL_accept(server.get());
    if (SSL_get_error(server.get(), accepted) == SSL_ERROR_SSL) return false;
  }
  return false;
}

}  // namespace

StatusOr<Validity> CheckKeyPair(std::string_view chain, std::string_view key) {
  ASSIGN_OR_RETURN(const Certificates certificates, Parse(chain));
  const Owned<EVP_PKEY, EVP_PKEY_free> parsed(PEM_read_bio_PrivateKey(Open(key).get(), nullptr, NoPassphrase, nullptr));
  if (parsed == nullptr) return OpenSslError("the key is malformed");
  if (X509_check_private_key(certificates.front().get(), parsed.get()) != 1) {
    return OpenSslError("the key does not belong to the first certificate");
  }
  if (!CompletesHandshake(certificates, *parsed)) return OpenSslError("TLS cannot use this key or chain");
  Validity earliest = ValidityOf(*certificates.front());
  for (const auto& certificate : certificates) {
    const bool is_own = certificate == certificates.front();
    // A verifier uses its own copy of a root CA.
    if (!is_own && X509_self_signed(certificate.get(), 0) == 1) continue;
    const std::string which = is_own ? "the certificate"
                                     : StrCat("the intermediate certificate \"",
                                              Printable(HolderOf(certificate.get()).user, kNameBytesMax), "\"");
    if (X509_cmp_current_time(X509_get0_notBefore(certificate.get())) > 0) {
      return absl::InvalidArgumentError(which + " is not valid yet; check the clock");
    }
    earliest = std::min(earliest, ValidityOf(*certificate));
    if (earliest.expiry <= std::time(nullptr)) return absl::InvalidArgumentError(which + " has expired; renew it");
  }
  return earliest;
}

CertificateHolder HolderOf(const X509* certificate) {
  if (certificate == nullptr) return {.expiry = std::numeric_limits<std::time_t>::max()};
  CertificateHolder holder{.expiry = ValidityOf(*certificate).expiry};
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  for (int index = -1; (index = X509_NAME_get_index_by_NID(subject, NID_commonName, index)) >= 0;) {
    unsigned char* text = nullptr;
    const int bytes = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
    holder.user.assign(text, text + std::max(bytes, 0));
    OPENSSL_free(text);
  }
  return holder;
}

CertificateHolder HolderOf(const std::string& certificate) {
  if (certificate.empty()) return HolderOf(nullptr);
  const StatusOr<Certificates> parsed = Parse(certificate);
  return parsed.ok() ? HolderOf(parsed->front().get()) : CertificateHolder();
}

std::string CurveNeedingTls13(std::string_view chain) {
  const StatusOr<Certificates> certificates = Parse(chain);
  const EVP_PKEY* const key = certificates.ok() ? X509_get0_pubkey(certificates->front().get()) : nullptr;
  if (key == nullptr || EVP_PKEY_get_base_id(key) != EVP_PKEY_EC || EVP_PKEY_get_bits(key) == 256) return "";
  return StrCat("P-", EVP_PKEY_get_bits(key));
}

bool IsForClients(std::string_view chain) {
  const StatusOr<Certificates> certificates = Parse(chain);
  return certificates.ok() && X509_check_purpose(certificates->front().get(), X509_PURPOSE_SSL_CLIENT, 0) == 1;
}

Status CheckClientKeyPair(const TlsOptions& files) {
  if (files.cert.empty()) return OkStatus();
  ASSIGN_OR_RETURN(const std::string chain, ReadPemFile("cert", files.cert, PemKind::kCertificate));
  ASSIGN_OR_RETURN(const std::string key, ReadPemFile("key", files.key, PemKind::kKey));
  const Status checked = CheckKeyPair(chain, key).status();
  return checked.ok() ? checked : absl::InvalidArgumentError(StrCat("cert: ", files.cert, ": ", checked.message()));
}

bool IsForServers(std::string_view chain) {
  const StatusOr<Certificates> certificates = Parse(chain);
  return certificates.ok() && X509_check_purpose(certificates->front().get(), X509_PURPOSE_SSL_SERVER, 0) == 1;
}

StatusOr<Validity> CheckAuthorities(std::string_view authorities, std::string_view chain) {
  ASSIGN_OR_RETURN(const Certificates all, Parse(authorities));
  ASSIGN_OR_RETURN(const Certificates own, Parse(chain));
  Validity of_all;
  Validity of_issuers;
  for (const auto& authority : all) {
    of_all = std::max(of_all, ValidityOf(*authority));
    if (X509_check_issued(authority.get(), own.back().get()) == X509_V_OK) {
      of_issuers = std::max(of_issuers, ValidityOf(*authority));
    }
  }
  ERR_clear_error();
  if (of_all.expiry <= std::time(nullptr)) return absl::InvalidArgumentError("every CA in it has expired");
  return of_issuers.expiry != 0 ? of_issuers : of_all;
}

Status VerifyForPeers(std::string_view chain, std::string_view authorities) {
  ASSIGN_OR_RETURN(const Certificates trusted, Parse(authorities));
  ASSIGN_OR_RETURN(const Certificates own, Parse(chain));
  const Owned<X509_STORE, X509_STORE_free> store(X509_STORE_new());
  // As in gRPC, an intermediate CA can be the anchor.
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
  for (const auto& authority : trusted) X509_STORE_add_cert(store.get(), authority.get());
  const std::shared_ptr<STACK_OF(X509)> intermediates(sk_X509_new_null(), [](auto* stack) { sk_X509_free(stack); });
  for (const auto& certificate : own) sk_X509_push(intermediates.get(), certificate.get());
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const Owned<X509_STORE_CTX, X509_STORE_CTX_free> context(X509_STORE_CTX_new());
    X509_STORE_CTX_init(context.get(), store.get(), own.front().get(), intermediates.get());
    X509_STORE_CTX_set_purpose(context.get(), purpose);
    if (X509_verify_cert(context.get()) == 1) continue;
    ERR_clear_error();
    return absl::InvalidArgumentError(StrCat(
        "peers would reject the certificate (", X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get())),
        "); it must come from the peer CA, and allow server and client authentication"));
  }
  return OkStatus();
}

bool IdentifiesServerAt(std::string_view chain, const std::string& address) {
  const StatusOr<Certificates> certificates = Parse(chain);
  const std::optional<HostPort> parsed = ParseHostPort(address);
  if (!certificates.ok() || !parsed.has_value() || parsed->host.empty()) return false;
  X509* const certificate = certificates->front().get();
  const std::string& host = parsed->host;
  constexpr unsigned kFlags = X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
  const int names_host = HasHostName(address) ? X509_check_host(certificate, host.data(), host.size(), kFlags, nullptr)
                                              : X509_check_ip_asc(certificate, host.c_str(), 0);
  ERR_clear_error();
  return names_host == 1 && IsForServers(chain);
}

}  // namespace decree::rpc
