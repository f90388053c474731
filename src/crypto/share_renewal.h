// Proactive refresh (SPEC 1.1): the holders of a site key give each other new shares of the same
// secret, so that shares stolen before and shares stolen after do not add up. Zero-sharing with
// Feldman commitments: every dealer i picks a polynomial δ_i with δ_i(0) = 0, publishes commitments
// to its coefficients and, encrypted to each holder j, the subshare δ_i(j). New share of j:
// s_j + Σ δ_i(j) over the dealers that count. The order of things (who deals, which deals count,
// when the epoch changes) is the site's business: protocol/signing/key_renewal.h.
//
// A holder whose subshare does not fit the commitments complains: it opens that one ciphertext to
// everybody, with a proof that it opened it honestly, and all see that the dealer lied. Nothing but
// the complaining server's own subshare of that deal is disclosed.
//
// Deals are public, so what opens them must be as short-lived as a share: before each renewal a
// holder makes new secrets and *offers* their keys; afterwards it forgets what opened the deals.
//
// A holder that has lost its share recovers it from the others. They deal polynomials that are zero
// at its index instead of at 0, and each sends it a *part*: its own share plus its subshares.
//
// `context` binds everything to one use: cluster, site, epoch. Deals and complaints come from
// others and may be any bytes; every function here takes them so. Immutable and thread-safe.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <utility>
#include <variant>

#include "crypto/site_key.h"

namespace steward::crypto {

// One dealer's part in a renewal.
struct Deal {
  ServerIndex dealer = 0;
  Bytes context;
  Bytes deal;              // made by make_deal of `dealer` under that context
  bool retracted = false;  // takes back what this deal once added
  // By holder, the key that its subshare is encrypted to. None, or an empty one: the ceremony's.
  std::vector<Bytes> recipients = {};
  // In a recovery, the holder at whose index the polynomial is zero. `context` must name it.
  std::optional<ServerIndex> asker = {};
};

// What the parts of one recovery are made from.
struct Recovery {
  ServerIndex asker = 0;
  Bytes key;  // to which the parts are encrypted; from an offer of the asker
  Bytes context;
  std::vector<Deal> deals;  // well-formed, and at least one from a correct dealer
};
using RecoveryParts = std::map<ServerIndex, Bytes>;  // by helper

// A holder's keys for one round, that is, one attempt at a renewal.
struct Offer {
  Bytes key;    // for the deals of this round
  Bytes spare;  // for those of later rounds that the holder misses
};

struct OfferedShare {
  Offer offer;
  SiteKeySharePtr share;  // with the secrets behind it
};

// What a holder with a share of the current epoch may still need.
struct Needed {
  std::uint64_t round = 0;  // the secrets of its offers from this round on,
  Bytes spare;              // that of this key (empty: the ceremony's),
  std::vector<Deal> deals;  // and its subshares of these, which may yet be taken back
  Bytes note = {};  // public; stays with the share while its epoch lasts. Empty: the one it has
  std::uint64_t request_round = 0;  // the secrets of this earlier round are needed too
};

// A site key whose shares can be renewed by their holders. Found by dynamic_cast.
class RenewableSiteKey : public SitePublicKey {
 public:
  // This key in any epoch, and a holder's share of any epoch, which is checked as far as the share
  // keys of this epoch allow: fully when it is of this epoch. Null for anything else.
  virtual SitePublicKeyPtr decode_epoch(BytesView encoded) const = 0;
  virtual SiteKeySharePtr decode_share(ServerIndex holder, BytesView encoded) const = 0;

  // The offer that `own` holds for this round, or else a new one. `entropy` as below.
  virtual OfferedShare make_offer(const SiteKeySharePtr& own, std::uint64_t round,
                                  BytesView entropy) const = 0;
  // The `key` of the offer that `own` holds for this round; empty if it holds none.
  virtual Bytes offered_key(const SiteKeyShare& own, std::uint64_t round) const = 0;
  virtual bool is_recipient(BytesView key) const = 0;  // can deals be encrypted to it?
  // The share with nothing but what is needed; `own` itself if that changes nothing.
  virtual SiteKeySharePtr trimmed(const SiteKeySharePtr& own, const Needed& needed) const = 0;
  virtual Bytes note_of(const SiteKeyShare& own) const = 0;

  // A new deal. `entropy`: at least 32 unpredictable bytes, never used again.
  virtual Bytes make_deal(const Deal& dealer_and_context, BytesView entropy) const = 0;

  // Are these bytes a deal at all: right number of commitments, all in the group, and so on?
  // What this accepts can only be wrong in the subshares.
  virtual bool well_formed(const Deal& deal) const = 0;

  // The key of the next epoch: the same identity, shares changed by these deals, all well-formed.
  virtual SitePublicKeyPtr renewed(ShareEpoch epoch, std::span<const Deal> deals) const = 0;

  // The holder's share under `next`, to which `deals` lead from the epoch of `own`; or those of the
  // deals (their places in the span) whose subshares for this holder are wrong. None is called
  // wrong because `own` lacks what opens it.
  virtual std::variant<SiteKeySharePtr, std::vector<std::size_t>> renew_share(
      const SiteKeyShare& own, const SitePublicKeyPtr& next, std::span<const Deal> deals) const = 0;

  // Shows that the deal's subshare for the holder is wrong. `entropy` as above.
  virtual Bytes make_complaint(const SiteKeyShare& own, const Deal& deal,
                               BytesView entropy) const = 0;

  // Does the complaint of `holder` prove that the deal's subshare for it is wrong?
  virtual bool proves_wrong(const Deal& deal, ServerIndex holder, BytesView complaint) const = 0;

  // The part of the holder of `own`, a share of this key's epoch. If it cannot be made, the result
  // lists the deals whose subshares are wrong, as that of renew_share does. `entropy` as above.
  virtual std::variant<Bytes, std::vector<std::size_t>> make_part(const SiteKeyShare& own,
                                                                  const Recovery& recovery,
                                                                  BytesView entropy) const = 0;

  // The asker's share of this key's epoch. `own` is its share of any epoch, with the secret of
  // `recovery.key`. Wrong parts are skipped. Null if fewer than `threshold` parts are right.
  virtual SiteKeySharePtr recover_share(const SiteKeyShare& own, const Recovery& recovery,
                                        const RecoveryParts& parts) const = 0;
};

}  // namespace steward::crypto
