// Checks a client's certificate against the authorities and revocation lists of --tls-ca.
#pragma once

struct x509_store_ctx_st;  // OpenSSL's X509_STORE_CTX

namespace steward::gateway {

// For SSL_CTX_set_cert_verify_callback: 1 if the chain is valid and no list in the store revokes a
// certificate of it, or an issuer above it that the client presents. The chain goes as far up as
// the store allows, and need not reach a root. A root is not looked up in its own list.
//
// OpenSSL's own check refuses all clients of an authority whose list is missing or outdated. This
// one does not. A list applies if the certificate's issuer has signed it or, where that issuer is
// neither in the chain nor in the store, if it bears the issuer's name.
int verify_unless_revoked(x509_store_ctx_st* verification, void* unused);

}  // namespace steward::gateway
