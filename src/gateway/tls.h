// TLS towards Redis clients, with certificates as everybody has them: PEM files of a certificate
// with its chain, its key, and the authority that clients' certificates come from. (Between servers
// and gateways it is net/tls_identity.h.)
#pragma once

#include <memory>
#include <string>

#include "common/result.h"

struct ssl_ctx_st;  // OpenSSL's SSL_CTX and SSL
struct ssl_st;

namespace steward::gateway {

struct TlsFiles {
  std::string certificate;
  std::string key;        // in PKCS#8 or in its own form, without a passphrase
  std::string authority;  // empty: clients need no certificate
};

struct FreeSession {
  void operator()(ssl_st* session) const;
};
using TlsSession = std::unique_ptr<ssl_st, FreeSession>;

// Immutable; its sessions may outlive it.
class TlsServer {
 public:
  // An error is one sentence about the file at fault.
  static Result<TlsServer> load(const TlsFiles& files);

  // Of a connection, on its socket. Null when there is no memory for it.
  TlsSession new_session(int socket) const;
  const ssl_ctx_st* context() const { return context_.get(); }

 private:
  struct FreeContext {
    void operator()(ssl_ctx_st* context) const;
  };
  explicit TlsServer(ssl_ctx_st* context) : context_(context) {}

  std::unique_ptr<ssl_ctx_st, FreeContext> context_;
};

}  // namespace steward::gateway
