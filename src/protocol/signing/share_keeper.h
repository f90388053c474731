// One server's share of its site's key through the epochs: the private side of key_renewal.h.
//
// State: the share and its epoch; while a refresh is under way the own deal, the share that the
// deals would lead to, complaints. Looks at KeyRenewal after each executed batch and at each tick,
// and asks for what is due: an offer; a deal while the servers deal; opening the deals, then "done"
// or complaints, while they check; the new share once the epoch has changed. Messages:
// RefreshOffer, RefreshDeal, RefreshComplaint, RefreshDone, repeated at each tick until the log
// shows them. Durable: the share, in a file of its own. A new share replaces the old one as soon as
// its epoch is the site's, and before it signs anything; the old one is then gone. Nothing need be
// durable before "done": whoever says so has its old share and the log, from which the new share
// follows again after a crash. Deals are fresh randomness; a server that restarts makes another
// one, and the first in the log counts. The secrets of an offer are in that file before the offer
// is sent, and a server that restarts offers the same. They go with the old share, but for the
// spare one. The file may be ahead of a log that is executed again, so nothing of a round to come
// is ever forgotten. It also holds the note of its epoch, which is shown to a site that is behind
// it.
//
// A server that cannot compute the current share asks the others for it (share_recovery.h). The
// secret of its request is in the file before the request is sent, and the old share stays there
// until the new one has been checked.
//
// Not thread-safe. Jobs run elsewhere and come back as results.
#pragma once

#include <optional>
#include <vector>

#include "protocol/signing/jobs.h"
#include "protocol/signing/key_renewal.h"
#include "protocol/signing/recovery_tasks.h"

namespace steward::site {

struct KeeperActions {
  std::vector<SigningJob> jobs;
  std::vector<wire::RefreshMessage> messages;    // to all servers of the site, signed
  std::optional<crypto::SecretBytes> new_share;  // replaces the one in the file, durably
  std::optional<SigningKeysPtr> keys;            // to sign with from now on
};

class ShareKeeper {
 public:
  // `share` may be of any epoch of the key.
  ShareKeeper(ServerIndex self, crypto::SiteKeySharePtr share, Rules rules)
      : self_(self), share_(std::move(share)), rules_(rules), recovery_tasks_(self) {}

  // Before `follow`: by which the site's next events count (common/features.h).
  void set_rules(Rules rules);
  // The site's state has changed or may have. Call it first once the state has been rebuilt.
  void follow(const KeyRenewal& refresh, KeeperActions& actions);
  void on_result(const KeyRenewal& refresh, const SigningResult& result, KeeperActions& actions);
  // Repeats what the log does not show yet. Called by timer while needs_tick().
  void tick(const KeyRenewal& refresh, KeeperActions& actions);
  bool needs_tick() const { return !unsettled_.empty(); }

  crypto::ShareEpoch epoch() const { return share_->epoch(); }
  const crypto::SiteKeySharePtr& share() const { return share_; }
  bool signs() const { return keys_ && keys_->share; }

 private:
  void keep(crypto::SiteKeySharePtr share, KeeperActions& actions);
  void trim(const KeyRenewal& refresh, KeeperActions& actions);
  void on_offer_made(const KeyRenewal& refresh, const OfferMade& made, KeeperActions& actions);
  void remind(const KeyRenewal& refresh, KeeperActions& actions);
  void hand_out(const KeyRenewal& refresh, KeeperActions& actions);
  void take_part(const KeyRenewal& refresh, KeeperActions& actions);
  void open_deals(const KeyRenewal& refresh, const crypto::SitePublicKeyPtr& next,
                  KeeperActions& actions);
  void on_renewed(const KeyRenewal& refresh, const Renewed& renewed, KeeperActions& actions);
  void recover(const KeyRenewal& refresh, KeeperActions& actions);
  void on_request_made(const KeyRenewal& refresh, const OfferMade& made, KeeperActions& actions);
  void on_recovered(const KeyRenewal& refresh, const Recovered& recovered, KeeperActions& actions);
  void repeat_request(const KeyRenewal& refresh, KeeperActions& actions);
  void confirm(const KeyRenewal& refresh, KeeperActions& actions);
  void say(wire::RefreshMessage message, KeeperActions& actions);
  bool settled(const KeyRenewal& refresh, const wire::RefreshMessage& message) const;

  const ServerIndex self_;
  crypto::SiteKeySharePtr share_;
  bool checked_ = false;  // against the key of its epoch
  SigningKeysPtr keys_;   // last handed out

  Rules rules_;
  bool reminded_ = false;
  std::uint64_t trimmed_ = 0;  // last in this round

  std::uint64_t offering_ = 0;             // an offer for this round was asked for
  std::uint64_t dealing_ = 0;              // and a deal for this one
  crypto::SitePublicKeyPtr opening_;       // the key that deals were last opened towards,
  std::vector<ShareEpochs::Step> opened_;  // those deals,
  crypto::SiteKeySharePtr candidate_;      // and the share they led to, once it is there
  bool deals_may_do_ = false;              // or a retraction of some, so that it need not ask

  RecoveryTasks recovery_tasks_;
  Bytes requesting_;  // the basis for which it last asked, or found no need to ask
  std::vector<wire::RefreshMessage> unsettled_;
};

}  // namespace steward::site
