// An operator's way into a simulated cluster. It has one request under way, and moves on to the
// next site whenever it gets no answer that it could believe. One thread uses it.
#pragma once

#include <cstdint>
#include <functional>

#include "sim/workloads/site_clients.h"

namespace steward::sim {

class World;

inline constexpr Duration kOperatorTick = 100ms;

class RovingOperator {
 public:
  // It hands the request to the clients of this site.
  using Send = std::function<void(SiteId site, SiteClients::Completed completed)>;

  explicit RovingOperator(World& world) : world_(world) {}  // `world` outlives it.

  // It sends the request until it has a result, and forgets any earlier one.
  void ask(const Send& send, const SiteClients::Completed& then, std::uint32_t timeouts = 0);
  SiteId site() const { return site_; }
  void move_on();

 private:
  World& world_;
  SiteId site_ = 0;
  std::uint64_t attempt_ = 0;  // Only the answer to the latest attempt counts.
};

}  // namespace steward::sim
