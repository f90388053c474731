// Checks a client's certificate against the authorities and revocation lists of --tls-ca.
#pragma once

struct x509_store_ctx_st;  // OpenSSL's X509_STORE_CTX

namespace steward::gateway {

// For SSL_CTX_set_cert_verify_callback: 1 if the chain is valid and no list in the store revokes a
// certificate of it, or an issuer above it.
//
// OpenSSL's own check refuses all clients of an authority whose list is missing or outdated, and
// ignores what lies above a trusted intermediate. This one does neither. It does not verify the
// lists' signatures, because they come from the same file as the trusted certificates.
int verify_unless_revoked(x509_store_ctx_st* verification, void* unused);

}  // namespace steward::gateway
