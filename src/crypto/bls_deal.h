// What a dealer of bls_renewal.cc makes its deal from; apart, so that tests can deal wrongly.
// It also declares what bls_recovery.cc needs to read deals.
#pragma once

#include "crypto/bls.h"

namespace steward::crypto {

struct BlsDealSecrets {
  Scalar log;                      // r, of R = r·g1
  std::vector<Scalar> polynomial;  // δ from the coefficient of X^0 (0) on; as many as the threshold
  std::vector<Scalar> subshares;   // by holder: δ(1), δ(2), …
};

// `entropy` blinds the proof.
Bytes seal_bls_deal(const BlsPublicKey& key, const Deal& dealer_and_context,
                    const BlsDealSecrets& secrets, BytesView entropy);

// The subshare of a well-formed deal for the holder of `own`, unchecked. Returns nullopt if `own`
// lacks the secret that decrypts it.
std::optional<Scalar> open_bls_deal(const BlsPublicKey& key, const Deal& deal,
                                    const BlsKeyShare& own);

// The holder's subshares of these well-formed deals, summed and times g2, by their commitments.
G2 committed_subshares(const BlsPublicKey& key, std::span<const Deal> deals, ServerIndex holder);

}  // namespace steward::crypto
