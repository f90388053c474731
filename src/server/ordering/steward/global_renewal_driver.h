// This server's part in the renewal of its site's key shares under the Steward protocol
// (docs/protocols/site-keys.md#under-the-steward-protocol). It packs the server's messages, an
// operator's command and the expiry of the site's timer into steps, of which one is under way at a
// time. It also chooses the keys with which the server signs. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/signing/interim_keys.h"
#include "protocol/signing/renewal_slot.h"
#include "server/ordering/share_driver.h"
#include "server/ordering/site_signer.h"
#include "server/ordering/steward/global_renewals.h"

namespace steward::ordering {

class GlobalRenewalDriver {
 public:
  // All references outlive this object. Without a share and an identity, it can only be replayed.
  GlobalRenewalDriver(const EpochConfig& epoch, crypto::SiteKeySharePtr share,
                      std::shared_ptr<const crypto::Signer> identity, GlobalRenewals& renewals,
                      SiteSigner& signer, EvidenceKeeper& evidence, step::Outbox& box);

  // Gives the signer its first keys, before the log is replayed.
  void start();
  void on_message(ServerId from, const verify::RefreshReceived& in);
  void on_command(const Bytes& event);
  void on_result(const site::SigningResult& result);
  void on_timer(std::uint64_t number);  // TimerClass::kGlobalRenewal
  void on_share_timer();                // TimerClass::kRefresh, which its ShareDriver sets
  // Returns this server's step until that is executed. The caller submits it as a client's update.
  const std::optional<verify::CheckedUpdate>& finish_step();

  void add_status(wire::StatusReply& reply) const { shares_.add_status(renewals_.own(), reply); }
  void check_invariants() const { shares_.check_invariants(); }

 private:
  static constexpr std::uint64_t kSiteTimer = 0;
  static constexpr std::uint64_t kFirstDurableTimer = 1;  // The epoch of the shares is added.

  bool is_enabled() const;
  bool is_durable() const { return durable_epoch_ == renewals_.own().key()->epoch(); }
  bool is_idle() const { return renewals_.own().phase() == site::KeyRenewal::Phase::kIdle; }
  std::optional<site::RenewalSlot> slot_of(const Bytes& event) const;
  void enqueue(const Bytes& event);
  void judge_complaint(ServerIndex peer, const Bytes& event);
  void show_complaints();
  void follow();
  void choose_keys();
  void follow_timer();
  void on_site_timer();
  bool should_vote() const;
  void make_step();

  const EpochConfig& epoch_;
  const std::shared_ptr<const crypto::Signer> identity_;
  GlobalRenewals& renewals_;
  SiteSigner& signer_;
  step::Outbox& box_;
  ShareDriver shares_;
  site::EarlyRetraction retraction_;

  site::SigningKeysPtr ordered_keys_;  // of the site's epoch in the global order
  site::SigningKeysPtr noted_keys_;    // of the share file, while that is ahead of the order
  site::SigningKeysPtr chosen_keys_;   // which the signer has

  // The share file follows the order only as far as that is durable here.
  crypto::ShareEpoch durable_epoch_;
  crypto::ShareEpoch syncing_epoch_;
  std::vector<site::SigningResult> held_results_;
  bool must_follow_ = true;

  std::optional<std::uint64_t> generation_;  // The site's timer runs for this one.
  std::uint64_t attempts_ = 0;               // So many had ended when it was set.
  bool has_expired_ = false;

  std::map<site::RenewalSlot, Bytes> queued_;
  std::optional<verify::CheckedUpdate> step_;
};

}  // namespace steward::ordering
