// Complaints counts who wants to replace a leader, whether for a timeout or for its pace
// (docs/protocols/agreement.md#leaving-a-view-together). A complaint promises nothing. A peer
// agrees once enough peers complain, never takes that back, and leaves once a quorum agrees. The
// caller decides which statements still count. The class is not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

#include "common/ids.h"
#include "common/quorum.h"

namespace steward {

class Complaints {
 public:
  // Each stance includes those before it.
  enum Stance : std::uint8_t { kComplains, kAgrees, kHasLeft };

  explicit Complaints(const Quorums& quorums) : quorums_(quorums) {}

  // The peer takes this stance against all views below `next`.
  void add(std::uint32_t peer, Stance stance, View next) { said_.push_back({peer, stance, next}); }

  // Each of these returns the highest such view, or 0.
  View to_agree_on() const { return backed_by(quorums_.complainants(), kComplains); }
  View to_leave_for() const { return backed_by(quorums_.quorum(), kAgrees); }
  View backed_by_correct_peer(Stance least) const {
    return backed_by(quorums_.one_correct(), least);
  }

 private:
  struct Statement {
    std::uint32_t peer;
    Stance stance;
    View next;
  };

  View backed_by(std::uint32_t peers, Stance least) const {
    std::vector<View> views(quorums_.peers);
    for (const auto& [peer, stance, next] : said_) {
      if (stance >= least && peer < views.size()) views[peer] = std::max(views[peer], next);
    }
    std::ranges::sort(views, std::greater());
    return views.at(peers - 1);
  }

  Quorums quorums_;
  std::vector<Statement> said_;
};

}  // namespace steward
