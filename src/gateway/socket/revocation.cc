#include "gateway/socket/revocation.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <memory>

namespace steward::gateway {
namespace {

using Certificates = STACK_OF(X509);
using HeldCertificate = std::unique_ptr<X509, decltype(&X509_free)>;

// Authorities that have signed each other form a cycle.
constexpr int kMaxIssuersAboveChain = 16;

// Null if the store has none.
HeldCertificate trusted_issuer_of(X509_STORE_CTX* verification, X509* certificate) {
  X509* issuer = nullptr;
  const bool found = X509_STORE_CTX_get1_issuer(&issuer, verification, certificate) == 1;
  return {found ? issuer : nullptr, X509_free};
}

// Null if the client has sent none.
X509* presented_issuer_of(const Certificates* presented, X509* certificate) {
  for (int i = 0; i < sk_X509_num(presented); ++i) {
    X509* one = sk_X509_value(presented, i);
    if (X509_check_issued(one, certificate) == X509_V_OK) return one;
  }
  return nullptr;
}

bool is_trusted_without_issuer(X509_STORE_CTX* verification, X509* certificate) {
  auto* namesakes = X509_STORE_CTX_get1_certs(verification, X509_get_subject_name(certificate));
  bool found = false;
  for (int i = 0; !found && i < sk_X509_num(namesakes); ++i) {
    found = X509_cmp(sk_X509_value(namesakes, i), certificate) == 0;
  }
  sk_X509_pop_free(namesakes, X509_free);
  return found && !trusted_issuer_of(verification, certificate);
}

// OpenSSL reports this error when a chain has reached the store and cannot be continued in it. If
// the flag were set from the start, the chain would end at its first trusted certificate, and the
// dates and constraints of those above would not apply.
int accept_missing_issuer(int valid, X509_STORE_CTX* verification) {
  if (valid == 1) return 1;
  if (X509_STORE_CTX_get_error(verification) != X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT) return 0;
  X509_STORE_CTX_set_flags(verification, X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE_CTX_set_error(verification, X509_V_OK);
  return 1;
}

// Without the issuer's key, every list in the issuer's name applies.
bool is_listed_as_revoked(X509_STORE_CTX* verification, X509* certificate, EVP_PKEY* issuer_key) {
  auto* lists = X509_STORE_CTX_get1_crls(verification, X509_get_issuer_name(certificate));
  bool revoked = false;
  for (int i = 0; !revoked && i < sk_X509_CRL_num(lists); ++i) {
    X509_CRL* list = sk_X509_CRL_value(lists, i);
    X509_REVOKED* entry = nullptr;
    revoked = X509_CRL_get0_by_cert(list, &entry, certificate) == 1 &&
              (issuer_key == nullptr || X509_CRL_verify(list, issuer_key) == 1);
  }
  sk_X509_CRL_pop_free(lists, X509_CRL_free);
  return revoked;
}

// Checks the last certificate of a chain and its issuers, from the store or else from the client.
// A key from the client is not verified, so it never decides that a list does not apply.
bool is_revoked_from_top(X509_STORE_CTX* verification, X509* top, const Certificates* presented) {
  HeldCertificate held(nullptr, X509_free);
  for (int i = 0; i < kMaxIssuersAboveChain; ++i) {
    if (top == nullptr || X509_self_signed(top, 0) == 1) break;
    HeldCertificate issuer = trusted_issuer_of(verification, top);
    EVP_PKEY* key = issuer ? X509_get0_pubkey(issuer.get()) : nullptr;
    if (key != nullptr && X509_verify(top, key) != 1) key = nullptr;
    if (is_listed_as_revoked(verification, top, key)) return true;
    top = issuer ? issuer.get() : presented_issuer_of(presented, top);
    held = std::move(issuer);
  }
  return false;
}

bool is_chain_revoked(X509_STORE_CTX* verification, const Certificates* presented) {
  const Certificates* chain = X509_STORE_CTX_get0_chain(verification);
  const int last = sk_X509_num(chain) - 1;
  for (int i = 0; i < last; ++i) {
    EVP_PKEY* issuer_key = X509_get0_pubkey(sk_X509_value(chain, i + 1));
    if (is_listed_as_revoked(verification, sk_X509_value(chain, i), issuer_key)) return true;
  }
  return is_revoked_from_top(verification, sk_X509_value(chain, last), presented);
}

}  // namespace

int verify_unless_revoked(X509_STORE_CTX* verification, void* /*unused*/) {
  const Certificates* presented = X509_STORE_CTX_get0_untrusted(verification);
  if (is_trusted_without_issuer(verification, X509_STORE_CTX_get0_cert(verification))) {
    // The client's own certificate is the whole chain.
    X509_STORE_CTX_set_flags(verification, X509_V_FLAG_PARTIAL_CHAIN);
    X509_STORE_CTX_set0_untrusted(verification, nullptr);
  }
  X509_STORE_CTX_set_verify_cb(verification, accept_missing_issuer);
  if (X509_verify_cert(verification) != 1) return 0;
  ERR_set_mark();  // a signature that does not verify is no error of the connection
  const bool revoked = is_chain_revoked(verification, presented);
  ERR_pop_to_mark();
  if (revoked) X509_STORE_CTX_set_error(verification, X509_V_ERR_CERT_REVOKED);
  return revoked ? 0 : 1;
}

}  // namespace steward::gateway
