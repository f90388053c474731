// The current epoch of a site's key shares, and what the site remembers of earlier ones: the deals
// of the last kKeptEpochs epochs, from which a server that was away computes its share, each
// server's spare key, and the servers that have no share of the current epoch yet. It is part of
// the replicated state (docs/protocols/site-keys.md#renewal). Not thread-safe.
//
// A correct server that was too slow to complain in time has no share if a faulty dealer cheated
// it. Its complaint then retracts the deal. That creates one more epoch, in which the servers that
// could open the deal subtract it and the others skip it, so each correct server gets a share of
// the current epoch in the end. After a renewal that all servers finished, nobody can have been
// cheated. No deal up to that epoch is retracted, and the servers forget their subshares.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/features.h"
#include "common/quorum.h"
#include "crypto/share_renewal.h"
#include "protocol/signing/lagging_servers.h"
#include "protocol/signing/share_recovery.h"
#include "steward/state_machine.h"
#include "wire/signing.h"
#include "wire/site.pb.h"

namespace steward::site {

class ShareEpochs {
 public:
  static constexpr std::uint64_t kKeptEpochs = 16;

  // A step is a deal or its retraction, with the epoch to which the deal first led.
  struct Step {
    crypto::ShareEpoch epoch = 0;
    crypto::Deal deal;
  };
  // A change leads to the next epoch. One that only retracts deals has no offers and nobody done.
  struct Change {
    std::vector<Step> steps;
    crypto::SitePublicKeyPtr key;
    std::map<ServerIndex, crypto::Offer> offers = {};
    std::set<ServerIndex> done = {};  // These servers have a share under `key`.
  };
  struct Spare {
    Bytes key;
    crypto::ShareEpoch since = 0;
  };

  // `dealt` is the key with which the servers were started. Its epoch need not be the latest.
  ShareEpochs(crypto::SitePublicKeyPtr dealt, Quorums site, wire::Domain domain, SiteId self);

  const crypto::SitePublicKeyPtr& key() const { return key_; }
  // Returns the same key, or null if its shares cannot be renewed. The epoch then never changes.
  const crypto::RenewableSiteKey* renewable() const { return renewable_; }
  crypto::ShareEpoch next_epoch() const { return key_->epoch() + 1; }
  // Returns the bytes that bind a deal to this cluster, this site and the epoch.
  Bytes context(crypto::ShareEpoch epoch) const;
  Spare spare_of(ServerIndex server) const;

  // The first returns the last epoch to which a renewal led. The second returns the last of those
  // for which the server offered new keys, if the site has spare keys. Both are 0 if none is known.
  crypto::ShareEpoch renewed_epoch() const;
  crypto::ShareEpoch renewed_epoch(ServerIndex server) const;
  bool renewed_since(crypto::ShareEpoch epoch, Rules rules) const;
  // Requires that the epoch has advanced since the construction or the last `adopt`.
  crypto::ShareEpoch first_kept_epoch() const { return transcripts_.begin()->first; }
  // Returns the dealer's deal that led to a kept epoch, or null.
  const crypto::Deal* find(crypto::ShareEpoch epoch, ServerIndex dealer) const;
  // Returns the steps from a share of `from` to one of the current epoch, without the deals that
  // were both added and retracted on the way. Returns nullopt if the site has forgotten some.
  std::optional<std::vector<Step>> steps_since(crypto::ShareEpoch from) const;
  void advance(Change change, Rules rules);

  bool can_retract(crypto::ShareEpoch epoch) const { return epoch > confirmed_; }
  // Returns the deals whose subshares the holder must keep, because they may yet be retracted.
  std::vector<crypto::Deal> retractable_deals(ServerIndex holder) const;
  void mark_for_retraction(crypto::ShareEpoch epoch, ServerIndex dealer) {
    to_retract_.emplace(epoch, dealer);
  }
  // Retracts the marked deals in one new epoch. Returns false if there was nothing to retract.
  bool retract(Rules rules);

  // Returns what a site needs to go on from the current epoch. The note does not change during the
  // epoch, and is empty for epoch 0.
  Bytes note() const;
  // Goes to the epoch of a note's key, and forgets all deals and lagging servers.
  void adopt(crypto::SitePublicKeyPtr key);
  bool load_spares(const wire::RefreshPage& page);

  const LaggingServers& lagging() const { return lagging_; }
  void waive_lagging_before(crypto::ShareEpoch epoch) { lagging_.waive_before(epoch); }
  // Tells whether `done` is for the current epoch, from a server that has not confirmed it yet.
  bool awaits_confirmation(ServerIndex from, const wire::RefreshDone& done) const;
  void on_confirmed(ServerIndex server);
  const ShareRecovery& recovery() const { return recovery_; }
  // Takes an encoded RecoveryMessage that `recovery()` does not refuse.
  void on_recovery(ServerIndex from, const Bytes& encoded);

  // The state fills its fields of `page`, kKeptEpochs pages from `first` on, and then the pages of
  // ShareRecovery.
  void collect(wire::RefreshPage& page, PageChanges& changes, PageKey first) const;
  bool load(const wire::RefreshPage& page, const std::map<PageKey, Bytes>& pages, PageKey first);
  // Returns nullopt for a malformed deal, because other code relies on well-formed ones.
  std::optional<Step> to_step(const wire::DealEntry& entry) const;

  void check_invariants() const;

 private:
  void set_key(crypto::SitePublicKeyPtr key);
  bool is_retracted(crypto::ShareEpoch epoch, ServerIndex dealer) const;
  void extend_retractions();
  void collect_spares(wire::RefreshPage& page) const;
  bool load_transcripts(const std::map<PageKey, Bytes>& pages, PageKey first);

  const Quorums site_;
  const wire::Domain domain_;
  const SiteId self_;
  crypto::SitePublicKeyPtr key_;
  const crypto::RenewableSiteKey* renewable_;
  std::map<ServerIndex, Spare> spares_;  // Each is from the last offer that led to an epoch.
  crypto::ShareEpoch confirmed_ = 0;     // All servers finished the renewal that led to it.
  // Each transcript lists the steps that led to its epoch.
  std::map<crypto::ShareEpoch, std::vector<Step>> transcripts_;
  std::set<std::pair<crypto::ShareEpoch, ServerIndex>> to_retract_;
  LaggingServers lagging_;
  ShareRecovery recovery_;
};

wire::DealEntry to_deal_entry(crypto::ShareEpoch epoch, const crypto::Deal& deal);

}  // namespace steward::site
