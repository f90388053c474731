// Proactive refresh of a site's key shares as an ordered operation (SPEC 1.1), the part that is
// replicated: it lives in the logical machine and is a function of the site's ordered events. What
// each server does with its own share is in share_keeper.h, the cryptography in
// crypto/share_renewal.h. The site's key never changes; its shares do, and with them the epoch.
//
// State: the site key with the share keys of the current epoch; of a refresh under way its phase,
// deals, servers that are done; the deals of the last kKeptEpochs epochs, from which a server that
// was away computes its share; complaints already judged; each server's spare key.
// Events, each signed by its server (or operator) and ordered like any other:
//   order or interval timer   idle: a round begins (before rules 2: -> dealing)   -> offering
//   RefreshOffer{j}           new keys of j, of which no file that was stolen before knows
//     all offered, or n-f did and the phase timer ran out: the servers are to deal,
//     to these keys and to the spare ones of the others                           -> dealing
//   RefreshDeal{i}            the first well-formed one of each dealer counts
//     all dealt, or n-f dealt and the phase timer ran out: the set is fixed       -> checking
//   RefreshComplaint{i,j}     j shows everybody that i's subshare for j is wrong: i's deal does not
//                             count. At any time, see below. It names the deal, for one may be made
//                             again when a refresh came to nothing.
//   RefreshDone{j}            j has a share under the key that the deals lead to
//     all are done with the same key, or a quorum is and the phase timer ran out:
//     the epoch changes                                                           -> idle
//   a note of j               j's share is of a later epoch, which the site has forgotten
//     as many as it takes to sign show the same: that epoch is the site's         -> idle
// Why it is safe: fewer than the threshold of shares of any one epoch tell nothing, and those of
// two epochs are independent as long as one dealer that counts is correct: n-f deals less f wrong
// ones leave f+1 at least. Deals become part of a share only by the log, so all servers add the
// same ones. Signatures do not depend on the epoch, so the rest of the system sees nothing.
// A correct server that was too slow to complain in time finds itself without a share when a liar
// cheated it. Its complaint then takes the liar's deal back out of the current epoch: one more
// epoch, in which that deal is subtracted again by those who could open it and passed over by
// those who could not. So each correct server has a share of the current epoch in the end. Who
// complains about itself is too late then: it would only use up epochs. An operator's order counts
// until shares have been renewed, whatever was taken back meanwhile.
// After a renewal with which all were done nobody can have been cheated: no deal up to it is taken
// back any more, and the servers forget their subshares.
// Why it ends: correct servers offer, deal, complain and are done; the phase timer passes over the
// others. Durable: nothing of its own; see share_keeper.h.
//
// From cluster version 7, scheduled renewals pause before the site would forget a deal that a
// server still needs (lagging_servers.h), and a server without a share gets one from the others
// (share_recovery.h).
//
// Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "common/features.h"
#include "common/quorum.h"
#include "crypto/share_renewal.h"
#include "site/lagging_servers.h"
#include "site/share_recovery.h"
#include "steward/state_machine.h"
#include "wire/signing.h"
#include "wire/site.pb.h"

namespace steward::site {

class KeyRefresh {
 public:
  enum class Phase : std::uint8_t { kIdle, kDealing, kChecking, kOffering };
  static constexpr std::uint64_t kKeptEpochs = 16;

  // `dealt`: the site's key as the servers were started with; its epoch 0 need not be the latest.
  KeyRefresh(crypto::SitePublicKeyPtr dealt, Quorums site, wire::Domain domain, SiteId self,
             Rules rules);

  // Has the site a key whose shares can be renewed?
  bool possible() const { return renewable_ != nullptr; }

  // Before events: by which they count (common/features.h).
  void set_rules(Rules rules) { rules_ = rules; }

  // Events. Those that do not fit the state are no-ops; the reason is returned, null when it fits.
  Refusal on_order(std::uint64_t share_epoch);
  Refusal on_message(ServerIndex from, const wire::RefreshMessage& message);
  Refusal on_interval();
  Refusal on_phase_timer();
  // Why one of these does not fit the state, or null.
  Refusal refuse_order(std::uint64_t share_epoch) const;
  Refusal refuse(ServerIndex from, const wire::RefreshMessage& message) const;
  bool has_note_of(ServerIndex server) const { return has_noted(server, next_epoch()); }
  std::uint32_t notes_by(ServerIndex server) const;  // that were ordered; 0 below version 7

  // The phase timer has to be armed anew: a phase began or goes on. Resets itself.
  bool take_timer_change() { return std::exchange(timer_change_, false); }

  Phase phase() const { return phase_; }
  bool paused() const;  // only an order starts a renewal now
  const crypto::SitePublicKeyPtr& key() const { return key_; }  // of the current epoch
  std::uint64_t completed() const { return completed_; }
  std::uint64_t abandoned() const { return abandoned_; }
  // The last epoch that a renewal led to, and the last of these that the server took part in with
  // new keys, where there are any; 0 when none is known.
  crypto::ShareEpoch renewed_epoch() const;
  crypto::ShareEpoch renewed_epoch(ServerIndex server) const;

  // --- for share_keeper.h
  // Numbers the attempt that is under way, or else the next one. Files hold secrets by this number,
  // so it grows with the epoch even where the site has forgotten its counts.
  std::uint64_t round() const { return (key_->epoch() << 32) + completed_ + abandoned_ + 1; }
  // The number by which files hold the secret of a request for a share. No renewal has it.
  std::uint64_t request_round() const { return key_->epoch() << 32; }
  const ShareRecovery& recovery() const { return recovery_; }
  bool is_lagging(ServerIndex server) const { return lagging_.contains(server); }
  // Is this a RefreshDone for the current epoch, from a server that has not confirmed it yet?
  bool awaits_confirmation(ServerIndex from, const wire::RefreshDone& done) const;
  bool can_retract(crypto::ShareEpoch epoch) const { return epoch > confirmed_; }
  // What it takes to go on from the current epoch, the same all through it. Empty for epoch 0.
  Bytes note() const;
  // Is there no use in the server's note of this epoch?
  bool has_noted(ServerIndex server, crypto::ShareEpoch epoch) const;
  bool has_offered(ServerIndex server) const { return offers_.contains(server); }
  // What all deals of this round have, without the deal itself.
  crypto::Deal blank_deal(ServerIndex dealer) const;
  crypto::Needed needed_by(ServerIndex holder) const;
  bool has_dealt(ServerIndex server) const { return deals_.contains(server); }
  bool is_done(ServerIndex server) const;
  // The key that the deals lead to; null unless checking.
  const crypto::SitePublicKeyPtr& next_key() const { return next_key_; }
  Bytes context(std::uint64_t share_epoch) const;
  // A deal and the epoch it was part of.
  struct Step {
    crypto::ShareEpoch epoch = 0;
    crypto::Deal deal;
  };
  // What changed a share of `from` into one of the current epoch, and (`to_next`) on to the next.
  // Deals that were taken back meanwhile are left out. nullopt when that is no longer known.
  std::optional<std::vector<Step>> steps(crypto::ShareEpoch from, bool to_next) const;
  bool judged(crypto::ShareEpoch epoch, ServerIndex dealer, ServerIndex holder) const;
  // Dealers that were shown to have cheated, by the epoch they did it in.
  std::vector<std::pair<crypto::ShareEpoch, ServerIndex>> cheats() const;

  // Snapshot pages from `base` on, kPages of them, and then those of ShareRecovery.
  static constexpr PageKey kPages = 1 + kKeptEpochs;
  void collect(PageChanges& changes, PageKey base) const;
  bool load(const std::map<PageKey, Bytes>& pages, PageKey base);

  void check_invariants() const;

 private:
  using Complaint = std::tuple<crypto::ShareEpoch, ServerIndex, ServerIndex>;  // dealer, holder
  struct Spare {
    Bytes key;
    crypto::ShareEpoch since = 0;
  };
  struct Note {
    crypto::ShareEpoch epoch = 0;
    Bytes digest;
    std::uint32_t count = 0;  // of the server's notes so far
  };

  Refusal refuse_note(ServerIndex from, const Bytes& note) const;
  Refusal refuse_offer(ServerIndex from, const Bytes& offer) const;
  Refusal refuse_deal(ServerIndex from, const wire::RefreshDeal& deal) const;
  Refusal refuse_complaint(ServerIndex from, const wire::RefreshComplaint& complaint) const;
  Refusal refuse_done(ServerIndex from, const wire::RefreshDone& done) const;
  Refusal refuse_recovery(ServerIndex from, const Bytes& encoded) const;
  void on_recovery(ServerIndex from, const Bytes& encoded);
  Refusal on_note(ServerIndex from, const Bytes& note);
  void on_offer(ServerIndex from, const Bytes& offer);
  void on_deal(ServerIndex from, const wire::RefreshDeal& deal);
  Refusal on_complaint(ServerIndex from, const wire::RefreshComplaint& complaint);
  void on_done(ServerIndex from, const wire::RefreshDone& done);

  crypto::ShareEpoch next_epoch() const { return key_->epoch() + 1; }
  crypto::ShareEpoch oldest_safe_epoch() const;
  void set_key(crypto::SitePublicKeyPtr key);
  Spare spare_of(ServerIndex server) const;
  bool renewed_since(crypto::ShareEpoch epoch) const;
  const crypto::Deal* find(crypto::ShareEpoch epoch, ServerIndex dealer) const;
  bool is_retracted(crypto::ShareEpoch epoch, ServerIndex dealer) const;
  void begin(Phase phase);
  std::size_t done_with_next() const;
  void change_epoch();
  void update_next_key();
  void activate(std::vector<Step> steps, crypto::SitePublicKeyPtr key);
  void extend_retractions();
  void retract_cheats();
  void rest();
  std::optional<Step> to_step(const wire::DealEntry& entry) const;
  void collect_offers(wire::RefreshPage& page) const;
  bool load_offers(const wire::RefreshPage& page);
  bool load_transcripts(const std::map<PageKey, Bytes>& pages, PageKey first);

  const Quorums site_;
  const wire::Domain domain_;
  const SiteId self_;
  const crypto::RenewableSiteKey* renewable_;  // key_, when it is one
  Rules rules_;

  crypto::SitePublicKeyPtr key_;
  Phase phase_ = Phase::kIdle;
  std::map<ServerIndex, crypto::Offer> offers_;  // of the refresh under way
  std::map<ServerIndex, Spare> spares_;          // from each one's last offer that led to an epoch
  crypto::ShareEpoch confirmed_ = 0;             // the last with which all were done
  std::map<ServerIndex, crypto::Deal> deals_;    // that count, of the refresh under way
  crypto::SitePublicKeyPtr next_key_;
  Bytes next_digest_;
  std::map<ServerIndex, Bytes> done_;  // digest of the key that the server has a share under
  std::uint32_t waits_ = 0;            // phase timers without progress
  bool timer_change_ = false;
  std::map<crypto::ShareEpoch, std::vector<Step>> transcripts_;  // by the epoch they led to
  std::map<Complaint, bool> complained_;                         // upheld?
  std::set<std::pair<crypto::ShareEpoch, ServerIndex>> to_retract_;
  std::map<ServerIndex, Note> notes_;  // the latest of each server
  LaggingServers lagging_;
  ShareRecovery recovery_;
  std::uint64_t completed_ = 0;
  std::uint64_t abandoned_ = 0;
};

}  // namespace steward::site
