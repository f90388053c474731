// ForwardInquiries asks the servers of the leader site whether they hold updates that this server
// has forwarded, and judges their answers (docs/protocols/repeats.md#forwarded-updates). It is not
// thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "protocol/site/application.h"
#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"

namespace steward::ordering {

class ForwardInquiries {
 public:
  // Beyond so many, the oldest inquiry is forgotten. Its updates are asked about again later.
  static constexpr std::size_t kMostOpen = 512;

  // Both references outlive this object.
  ForwardInquiries(const EpochConfig& epoch, step::Outbox& box) : epoch_(epoch), box_(box) {}

  void ask(SiteId leader_site, const std::vector<site::UpdateKey>& keys);
  struct Verdict {
    bool is_held = false;          // by f+1 servers
    std::vector<ServerId> askers;  // Otherwise, up to f+1 servers that lack it and have room.
  };
  // Returns the verdicts that this answer brings. An update is denied once a quorum has answered,
  // but a later answer can still confirm it. A verdict ends the older inquiries about its update.
  std::map<site::UpdateKey, Verdict> on_answer(ServerId from, const wire::Holdings& holdings);
  // The answers of a former leader site do not count.
  void forget() { open_.clear(); }

 private:
  struct Denials {
    std::set<ServerIndex> lacking;
    std::vector<ServerId> askers;
  };
  struct Open {
    SiteId site = 0;
    std::set<ServerIndex> answered;
    std::map<site::UpdateKey, Denials> updates;  // that are not yet confirmed
  };

  static void note_denials(Open& open, ServerId from, const wire::Holdings& holdings,
                           const Quorums& quorums);

  const EpochConfig& epoch_;
  step::Outbox& box_;
  std::uint64_t inquiries_ = 0;
  std::map<std::uint64_t, Open> open_;
};

}  // namespace steward::ordering
