#include "gateway/revocation.h"

#include <openssl/x509.h>

namespace steward::gateway {
namespace {

// Authorities that have signed each other form a cycle.
constexpr int kMaxIssuersAboveChain = 16;

bool is_listed_as_revoked(X509_STORE_CTX* verification, X509* certificate) {
  auto* lists = X509_STORE_CTX_get1_crls(verification, X509_get_issuer_name(certificate));
  bool revoked = false;
  for (int i = 0; !revoked && i < sk_X509_CRL_num(lists); ++i) {
    X509_REVOKED* entry = nullptr;
    revoked = X509_CRL_get0_by_cert(sk_X509_CRL_value(lists, i), &entry, certificate) == 1;
  }
  sk_X509_CRL_pop_free(lists, X509_CRL_free);
  return revoked;
}

// A chain ends at the first trusted certificate, whose own issuer may be in the store too.
bool has_revoked_issuer(X509_STORE_CTX* verification, X509* top) {
  bool revoked = false;
  X509* held = nullptr;
  for (int i = 0; i < kMaxIssuersAboveChain && !revoked && X509_self_signed(top, 0) != 1; ++i) {
    X509* issuer = nullptr;
    if (X509_STORE_CTX_get1_issuer(&issuer, verification, top) != 1) break;
    X509_free(held);
    top = held = issuer;
    revoked = is_listed_as_revoked(verification, issuer);
  }
  X509_free(held);
  return revoked;
}

}  // namespace

int verify_unless_revoked(X509_STORE_CTX* verification, void* /*unused*/) {
  if (X509_verify_cert(verification) != 1) return 0;
  const auto* chain = X509_STORE_CTX_get0_chain(verification);
  const int length = sk_X509_num(chain);
  bool revoked = has_revoked_issuer(verification, sk_X509_value(chain, length - 1));
  for (int i = 0; !revoked && i < length; ++i) {
    revoked = is_listed_as_revoked(verification, sk_X509_value(chain, i));
  }
  if (revoked) X509_STORE_CTX_set_error(verification, X509_V_ERR_CERT_REVOKED);
  return revoked ? 0 : 1;
}

}  // namespace steward::gateway
