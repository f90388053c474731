// Recovery of a lost BLS key share (share_renewal.h), after Herzberg et al., section 4.
//
// Let f be the polynomial of the shares, and δ the sum of the deals, which is zero at the asker.
// Helper j sends u_j = f(j+1) + δ(j+1), encrypted to the asker: R = r·g1, and u_j plus a hash of
// r·pk. The asker checks u_j·g2 against V_j and the commitments, and interpolates f + δ at its own
// index from k parts.
//
// The asker learns f + δ. One deal is from a correct dealer and is uniform among the polynomials
// that are zero at the asker, so f + δ is uniform among those that pass through the asker's share.
// A faulty dealer cannot cancel that deal: a helper checks each subshare alone, so it adds only
// values that the faulty dealer knew (see bls_renewal.cc). The caller must ensure that this also
// holds across all sets of deals from which parts are made
// (docs/protocols/site-keys.md#share-recovery).
#include <algorithm>

#include "common/check.h"
#include "crypto/bls.h"
#include "crypto/bls_deal.h"
#include "crypto/secret.h"

namespace steward::crypto {
namespace {

constexpr std::string_view kPartRandomTag = "steward/bls12-381/part-random/1";
constexpr std::string_view kPartPadTag = "steward/bls12-381/part-pad/1";
constexpr std::size_t kMinPartEntropyBytes = 32;

struct PartEncryption {
  ServerIndex helper = 0;
  G1 r{};       // R
  G1 shared{};  // r·pk
};

Scalar part_pad(const BlsPublicKey& key, const Recovery& recovery, const PartEncryption& with) {
  Bytes place;
  append_u32(place, with.helper);
  Bytes secret = encode(with.shared);
  const Scalar out = Scalar::hashed(
      {kPartPadTag, key.id().view(), recovery.context, place, encode(with.r), secret});
  wipe(secret);
  return out;
}

// The helper's blinded share, or nullopt if the part holds anything else.
std::optional<Scalar> open_part(const BlsPublicKey& key, const Recovery& recovery,
                                const Scalar& secret, ServerIndex helper, BytesView part) {
  if (helper >= key.servers() || part.size() != kG1Bytes + kScalarBytes) return std::nullopt;
  const std::optional<G1> r = decode_g1(part.substr(0, kG1Bytes));
  const std::optional<Scalar> ciphertext = Scalar::decode(part.substr(kG1Bytes));
  if (!r || !in_group(*r) || !ciphertext) return std::nullopt;
  Scalar blinded = *ciphertext - part_pad(key, recovery, {helper, *r, multiple(*r, secret)});
  const G2 expected =
      sum(key.parts().share_keys[helper], committed_subshares(key, recovery.deals, helper));
  if (!equal(multiple(generator_g2(), blinded), expected)) return std::nullopt;
  return blinded;
}

// Lagrange interpolation. Only differences of indices occur, so they need no offset.
Scalar interpolate_at(ServerIndex at, const std::map<ServerIndex, Scalar>& values) {
  Scalar total;
  for (const auto& [index, value] : values) {
    Scalar numerator(1);
    Scalar denominator(1);
    for (const auto& [other, unused] : values) {
      if (other == index) continue;
      numerator = numerator * (Scalar(at) - Scalar(other));
      denominator = denominator * (Scalar(index) - Scalar(other));
    }
    total = total + value * numerator * denominator.inverse();
  }
  return total;
}

}  // namespace

std::variant<Bytes, std::vector<std::size_t>> BlsPublicKey::make_part(const SiteKeyShare& own,
                                                                      const Recovery& recovery,
                                                                      BytesView entropy) const {
  const auto& share = dynamic_cast<const BlsKeyShare&>(own);
  const std::optional<G1> recipient_key = decode_g1(recovery.key);
  STEWARD_CHECK(entropy.size() >= kMinPartEntropyBytes && recipient_key.has_value());
  STEWARD_CHECK(share.epoch() == epoch() && !recovery.deals.empty());
  Scalar blinded = share.secrets().signing;
  std::vector<std::size_t> wrong;
  bool opened_all = true;
  for (std::size_t place = 0; place < recovery.deals.size(); ++place) {
    const Deal& deal = recovery.deals[place];
    const std::optional<Scalar> subshare = open_bls_deal(*this, deal, share);
    if (!subshare) {
      opened_all = false;
      continue;
    }
    const G2 expected = committed_subshares(*this, {&deal, 1}, share.server());
    if (!equal(multiple(generator_g2(), *subshare), expected)) wrong.push_back(place);
    blinded = blinded + *subshare;
  }
  if (!opened_all || !wrong.empty()) return wrong;
  const Scalar log = Scalar::hashed({kPartRandomTag, entropy, recovery.context});
  const PartEncryption with{share.server(), multiple(generator_g1(), log),
                            multiple(*recipient_key, log)};
  return encode(with.r) + (blinded + part_pad(*this, recovery, with)).encoded();
}

SiteKeySharePtr BlsPublicKey::recover_share(const SiteKeyShare& own, const Recovery& recovery,
                                            const RecoveryParts& parts) const {
  const auto& share = dynamic_cast<const BlsKeyShare&>(own);
  BlsShareSecrets secrets = share.secrets();
  const auto offered = std::ranges::find(secrets.offered, recovery.key, &BlsOfferedSecret::key);
  if (offered == secrets.offered.end()) return nullptr;
  std::map<ServerIndex, Scalar> values;
  for (const auto& [helper, part] : parts) {
    const std::optional<Scalar> value = open_part(*this, recovery, offered->secret, helper, part);
    if (value) values[helper] = *value;
    if (values.size() == threshold()) break;
  }
  if (values.size() < threshold()) return nullptr;
  secrets.signing = interpolate_at(share.server(), values);
  secrets.note.clear();
  return BlsKeyShare::from_secrets(*this, share.server(), std::move(secrets));
}

}  // namespace steward::crypto
