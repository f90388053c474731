// The phases in which a site renews its key shares (docs/protocols/site-keys.md#renewal). The
// site's key never changes, but its shares do, and with them their epoch. Signatures do not depend
// on the epoch, so the rest of the system notices nothing. This class is replicated state, and a
// function of the site's ordered events. It writes no file of its own. share_keeper.h has what each
// server does with its share, and crypto/share_renewal.h has the cryptography.
//
// Each event is signed by its server or operator, and is ordered like any other:
//
// 1. Idle. An admin command or the interval timer starts an attempt. Before cluster version 2, the
//    attempt begins with step 3. From version 7, scheduled renewals pause before the site would
//    forget a deal that a server still needs (lagging_servers.h).
// 2. Offering. Each server offers new keys, which no file that was stolen earlier can open. The
//    phase ends when all have offered, or when n-f have and the phase timer expires.
// 3. Dealing. Each server deals to the offered keys, and to the spare keys of the other servers.
//    The phase ends when all have dealt, or when n-f have and the timer expires.
// 4. Checking. Each server reports that it has a share under the key to which the deals lead. The
//    epoch changes when all are done with the same key, or when a quorum is and the timer expires.
//
// At any time, a server can show that its subshare of a deal is wrong (deals.h, share_epochs.h), or
// that its share is of an epoch that the site has forgotten (epoch_notes.h). From version 7, a
// server without a share gets one from the others (share_recovery.h).
//
// The protocol is safe because fewer than the threshold of shares of one epoch reveal nothing, and
// the shares of two epochs are independent if one deal that counts is correct. At least f+1 of the
// n-f deals are. Only the order decides which deals count, so all servers add the same ones. It
// ends because the correct servers offer, deal, complain and report, and the phase timer skips the
// others. The class is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "common/features.h"
#include "common/quorum.h"
#include "crypto/share_renewal.h"
#include "protocol/signing/deals.h"
#include "protocol/signing/epoch_notes.h"
#include "protocol/signing/share_epochs.h"
#include "steward/state_machine.h"
#include "wire/signing.h"
#include "wire/site.pb.h"

namespace steward::site {

class KeyRenewal {
 public:
  // Snapshots hold these numbers.
  enum class Phase : std::uint8_t { kIdle, kDealing, kChecking, kOffering };

  // `dealt` is the key with which the servers were started. Its epoch need not be the latest.
  KeyRenewal(crypto::SitePublicKeyPtr dealt, Quorums site, wire::Domain domain, SiteId self,
             Rules rules);
  // The parts refer to each other, so the object can be neither copied nor moved.
  KeyRenewal(const KeyRenewal&) = delete;
  KeyRenewal& operator=(const KeyRenewal&) = delete;

  // Tells whether the shares of the site's key can be renewed.
  bool possible() const { return epochs_.renewable() != nullptr; }
  // Sets the cluster version under which the following events are executed.
  void set_rules(Rules rules) { rules_ = rules; }

  // An event that does not fit the state has no effect. Each method returns the reason, or null.
  // `on_order` takes an admin command, which counts until the shares of its epoch have been
  // renewed, whatever was retracted meanwhile.
  Refusal on_order(std::uint64_t share_epoch);
  Refusal on_message(ServerIndex from, const wire::RefreshMessage& message);
  Refusal on_interval();
  Refusal on_phase_timer();
  // A change of the configuration is pending. It returns true if that has ended an attempt.
  bool yield_to_change();
  // Tells whether the last attempt has ended in that way. This is not replicated state.
  bool has_yielded() const { return has_yielded_; }
  // These return why the event would not fit the state, or null.
  Refusal refuse_order(std::uint64_t share_epoch) const;
  Refusal refuse(ServerIndex from, const wire::RefreshMessage& message) const;
  // Returns true once after a phase has begun or goes on, when the timer must be set again.
  bool take_timer_change() { return std::exchange(timer_change_, false); }

  Phase phase() const { return phase_; }
  // Tells whether only an admin command can start a renewal now.
  bool paused() const;
  const crypto::SitePublicKeyPtr& key() const { return epochs_.key(); }
  std::uint64_t completed() const { return completed_; }
  std::uint64_t abandoned() const { return abandoned_; }
  // Numbers the current attempt, or else the next one. Share files hold secrets by this number, so
  // it grows with the epoch even if the site has forgotten its counts.
  std::uint64_t round() const { return request_round() + completed_ + abandoned_ + 1; }
  // Share files hold the secret of a request for a share by this number, which no attempt has.
  std::uint64_t request_round() const { return key()->epoch() << 32; }
  crypto::Needed needed_by(ServerIndex holder) const;

  const ShareEpochs& epochs() const { return epochs_; }
  // Its next key is null except in the checking phase.
  const Deals& deals() const { return deals_; }
  const EpochNotes& notes() const { return notes_; }

  // The snapshot has one page at `base`, which is followed by those of ShareEpochs.
  void collect(PageChanges& changes, PageKey base) const;
  bool load(const std::map<PageKey, Bytes>& pages, PageKey base);

  void check_invariants() const;

 private:
  Refusal refuse_offer(ServerIndex from, const Bytes& encoded) const;
  Refusal refuse_done(ServerIndex from, const wire::RefreshDone& in) const;
  Refusal refuse_recovery(ServerIndex from, const Bytes& encoded) const;
  Refusal on_complaint(ServerIndex from, const wire::RefreshComplaint& in);
  void on_done(ServerIndex from, const wire::RefreshDone& in);
  Refusal on_note(ServerIndex from, const Bytes& note);

  void begin(Phase phase);
  void update_next_key();
  void change_epoch();
  void become_idle();
  void retract_wrong_deals();

  const Quorums site_;
  Rules rules_;
  ShareEpochs epochs_;
  Deals deals_;
  EpochNotes notes_;
  Phase phase_ = Phase::kIdle;
  std::uint32_t waits_ = 0;  // The phase timer has expired this often without progress.
  bool timer_change_ = false;
  bool has_yielded_ = false;
  std::uint64_t completed_ = 0;
  std::uint64_t abandoned_ = 0;
};

}  // namespace steward::site
