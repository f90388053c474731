// ProposalBrake keeps an eighth of the leader site's links free while another site lags, so that
// the queue on the link to that site drains (docs/protocols/steward.md#catching-up). It spaces the
// representative's proposals evenly, so to all other parts the links merely seem to be slower.
//
// Nothing here is replicated or outlives the process. It is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "server/step/outbox.h"
#include "steward/cluster_config.h"

namespace steward::ordering {

class ProposalBrake {
 public:
  // Both references outlive this object.
  ProposalBrake(const ClusterConfig& config, SiteId self, step::Outbox& box);

  // A server of this site has sent any message.
  void on_heard(SiteId site);
  void on_accept(SiteId site, Sequence n);
  void on_timer() { is_timer_set_ = false; }  // TimerClass::kProposalBrake

  // The representative of the leader site asks this before each proposal. If it has to wait, a
  // timer gives it another step.
  bool allows_proposal(Sequence executed);
  void on_proposed(std::size_t batch_bytes);
  // Takes the output of one of the representative's steps.
  void on_sent(const std::vector<step::Outgoing>& sends);

 private:
  struct Follower {
    Sequence accepted = 0;
    // Its Accepts have to reach this sequence number by this time.
    Sequence owed = 0;
    Duration owed_at{0};
  };

  void expect_accepts(Sequence executed);

  const ClusterConfig& config_;
  const SiteId self_;
  step::Outbox& box_;
  const std::uint64_t bytes_per_s_;  // while it brakes. With 0, it never does.
  std::vector<Follower> followers_;
  Duration brakes_until_{0};
  Duration next_proposal_{0};
  std::size_t announced_bytes_ = 0;  // that have not yet delayed a proposal
  bool is_timer_set_ = false;
};

}  // namespace steward::ordering
