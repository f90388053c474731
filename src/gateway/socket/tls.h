// TLS towards Redis clients, with certificates as everybody has them: PEM files of a certificate
// with its chain, its key, and the authority that clients' certificates come from. (Between servers
// and gateways it is net/tls_identity.h.)
#pragma once

#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "common/result.h"

struct ssl_ctx_st;  // OpenSSL's SSL_CTX and SSL
struct ssl_st;

namespace steward::gateway {

struct TlsFiles {
  std::string certificate;
  std::string key;        // in PKCS#8 or in its own form, without a passphrase
  std::string authority;  // with any revocation lists; empty: clients need no certificate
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

  // Each reads its own files again, and takes the rest from this server.
  Result<TlsServer> with_new_certificate() const;
  Result<TlsServer> with_new_authority() const;

  // About certificates that expire within 14 days of `now`, and revocation lists that are outdated.
  std::vector<std::string> warnings(std::time_t now) const;

  // Of a connection, on its socket. Null when there is no memory for it.
  TlsSession new_session(int socket) const;
  // Repeats the check of a completed handshake, which an earlier TlsServer may have made. This
  // server must have an authority.
  Status check_client(ssl_st* session) const;
  const ssl_ctx_st* context() const { return context_.get(); }

 private:
  struct FreeContext {
    void operator()(ssl_ctx_st* context) const;
  };
  TlsServer(ssl_ctx_st* context, TlsFiles files) : context_(context), files_(std::move(files)) {}

  // What is not to be read from `files` is taken from the context that is given for it.
  static Result<TlsServer> make(const TlsFiles& files, ssl_ctx_st* certificate_of,
                                ssl_ctx_st* authority_of);

  std::unique_ptr<ssl_ctx_st, FreeContext> context_;
  TlsFiles files_;
};

}  // namespace steward::gateway
