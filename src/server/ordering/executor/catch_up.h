// Decides when an executor is behind, whom it asks for the missing batches, and which trusted node
// is its source (docs/protocols/trusted-nodes.md). Other executors may announce anything.
// Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "steward/cluster_config.h"

namespace steward::delivery {

// The trusted node that delivers to this executor until it chooses another one.
inline ServerIndex first_source(const SiteConfig& site, ServerIndex executor) {
  return executor % static_cast<ServerIndex>(site.servers.size());
}

class CatchUp {
 public:
  static constexpr std::uint32_t kLongestPause = 16;  // ticks

  CatchUp(const SiteConfig& site, ServerIndex self);

  void on_announced(ServerIndex member, Sequence position) { members_[member].said = position; }
  // What has been announced until now counts at the next tick.
  void start_interval();

  struct Request {
    ServerIndex member = 0;
    Sequence last = 0;
  };
  std::optional<Request> on_tick(Sequence executed);

  bool is_behind(Sequence executed) const;
  ServerIndex source() const { return source_; }

 private:
  struct Member {
    Sequence said = 0;
    Sequence due = 0;  // what it had said when the interval began
  };

  std::optional<ServerIndex> next_ahead(ServerIndex first, ServerIndex end, ServerIndex after,
                                        Sequence executed) const;
  std::optional<Request> choose(Sequence executed, bool has_progress);

  const ServerIndex nodes_;
  std::vector<Member> members_;
  ServerIndex source_;
  ServerIndex last_peer_ = 0;
  std::optional<Request> asked_;
  Sequence executed_ = 0;      // at the last tick
  std::uint32_t in_vain_ = 0;  // requests to trusted nodes since the last progress
  std::uint32_t pause_ = 1;
  std::uint32_t wait_ = 0;
};

}  // namespace steward::delivery
