// Runs this server's ShareKeeper under either architecture (docs/protocols/site-keys.md#renewal).
// It starts the keeper's jobs, sends its messages, and has its share stored. The owner gets those
// messages ordered. Not thread-safe.
#pragma once

#include <map>

#include "protocol/signing/share_keeper.h"
#include "server/ordering/evidence_keeper.h"
#include "server/step/timer.h"

namespace steward::ordering {

class ShareDriver {
 public:
  // So many costly messages of one peer are checked in vain in each period of the timer.
  static constexpr std::uint32_t kMaxChecksInVain = 4;

  // Which messages go to the peers. All of them come back to this server.
  enum class Broadcast { kEverything, kComplaints };

  // Both references outlive this object.
  ShareDriver(crypto::SiteKeySharePtr share, Rules rules, Broadcast broadcast,
              EvidenceKeeper& evidence, step::Outbox& box);

  // These two return the keys of the site's current epoch if they have changed, or else null. The
  // owner calls `follow` whenever `renewal` may have changed.
  [[nodiscard]] site::SigningKeysPtr follow(const site::KeyRenewal& renewal, Rules rules);
  [[nodiscard]] site::SigningKeysPtr on_result(const site::KeyRenewal& renewal,
                                               const site::SigningResult& result);
  void on_timer(const site::KeyRenewal& renewal);  // TimerClass::kRefresh
  void start_timer();

  // Returns whether a costly message that this peer has brought may be checked now.
  bool may_check(ServerIndex peer);
  void on_checked_in_vain(ServerIndex peer);

  const crypto::SiteKeySharePtr& share() const { return keeper_.share(); }
  void add_status(const site::KeyRenewal& renewal, wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  site::SigningKeysPtr perform(site::KeeperActions actions);

  const Broadcast broadcast_;
  EvidenceKeeper& evidence_;
  step::Outbox& box_;
  site::ShareKeeper keeper_;
  step::Timer timer_;
  std::map<ServerIndex, std::uint32_t> checks_in_vain_;
};

}  // namespace steward::ordering
