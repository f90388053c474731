// Notices which peers of a server's site are connected but send no votes while the site keeps
// deciding (docs/operations.md#which-servers-count). An executor's reports count as its votes. Only
// the status shows the result, which never affects the protocol. Each run of a server, and so each
// epoch, begins without findings. It is not thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "common/time.h"
#include "net/links.h"
#include "server/step/output.h"
#include "server/verify/inbound.h"
#include "steward/cluster_config.h"

namespace steward::runtime {

class VoteWatch {
 public:
  // A round is the time between two looks, if the site has decided something in it. A peer's votes
  // are missing once it has missed so many rounds in a row, and these span so much time.
  static constexpr std::uint64_t kMissedRounds = 5;
  static constexpr Duration kMissingAfter = 10s;
  // A peer cannot show that it has recovered while the site is idle, so findings are then withheld.
  static constexpr Duration kIdleAfter = 15s;

  // `config` outlives this object.
  VoteWatch(const ClusterConfig& config, ServerId self);

  void on_received(ServerId from, const verify::Inbound& message);
  // The server wants to send this message, which may still have to wait for the disk.
  void on_sent(const step::Outgoing& message);

  // The host calls this about once a second.
  void look(const wire::StatusReply& status, const net::LinksStats& links, Duration now);
  // `status` already has its peers and its standstill.
  void fill(wire::StatusReply& status, Duration now) const;

 private:
  struct Member {
    bool has_voted = false;  // It has voted since the last look.
    std::uint64_t missed_rounds = 0;
    Duration first_missed{0};
    Duration last_missed{0};
  };

  bool is_passed_over(const wire::StatusReply& status, Duration now) const;

  const SiteConfig& site_;
  const ServerId self_;
  const bool shares_are_votes_;
  std::vector<Member> members_;  // This server is among them.
  Sequence committed_ = 0;
  Duration passed_over_until_{0};
};

}  // namespace steward::runtime
