#include "rpc/transport/protocol.h"

#include <algorithm>
#include <memory>

#include <glog/logging.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

namespace decree::rpc {
namespace {

constexpr std::string_view kHttp2Preface = "PRI ";

// `extension` is a list of names, each after its length, after two bytes for the list's length (RFC 7301).
bool OffersProtocol(std::string_view extension, std::string_view name) {
  for (size_t at = 2; at < extension.size();) {
    const size_t length = static_cast<unsigned char>(extension[at]);
    if (extension.substr(at + 1, length) == name) return true;
    at += 1 + length;
  }
  return false;
}

int OnClientHello(SSL* ssl, int* /*alert*/, void* /*argument*/) {
  const unsigned char* bytes = nullptr;
  size_t size = 0;
  if (SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_application_layer_protocol_negotiation, &bytes, &size) == 1) {
    const std::string_view extension(reinterpret_cast<const char*>(bytes), size);
    if (OffersProtocol(extension, "h2")) {
      *static_cast<Protocol*>(SSL_get_app_data(ssl)) =
          OffersProtocol(extension, "http/1.1") ? Protocol::kTlsBoth : Protocol::kTlsOnlyH2;
    }
  }
  return SSL_CLIENT_HELLO_RETRY;  // Suspends the handshake, which never continues.
}

SSL_CTX* MakeHelloContext() {
  SSL_CTX* const context = SSL_CTX_new(TLS_server_method());
  CHECK(context != nullptr);
  SSL_CTX_set_client_hello_cb(context, OnClientHello, nullptr);
  return context;
}

Protocol DetectInClientHello(std::string_view bytes) {
  static SSL_CTX* const context = MakeHelloContext();
  const std::unique_ptr<SSL, decltype(&SSL_free)> ssl(SSL_new(context), SSL_free);
  CHECK(ssl != nullptr);
  BIO* const input = BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size()));
  BIO_set_mem_eof_return(input, -1);  // The end of the bytes means "not yet".
  SSL_set_bio(ssl.get(), input, BIO_new(BIO_s_null()));
  Protocol protocol = Protocol::kTlsOther;
  SSL_set_app_data(ssl.get(), &protocol);
  const int error = SSL_get_error(ssl.get(), SSL_accept(ssl.get()));
  ERR_clear_error();
  return error == SSL_ERROR_WANT_READ ? Protocol::kUnknown : protocol;
}

}  // namespace

Protocol DetectProtocol(std::string_view first_bytes) {
  if (first_bytes.starts_with(kHttp2Preface)) return Protocol::kGrpc;
  if (kHttp2Preface.starts_with(first_bytes)) return Protocol::kUnknown;
  return first_bytes.front() == SSL3_RT_HANDSHAKE ? DetectInClientHello(first_bytes) : Protocol::kHttp;
}

}  // namespace decree::rpc
