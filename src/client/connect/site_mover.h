// SiteMover moves a gateway's backend to another site while its own cannot order, and back
// (docs/protocols/clients.md#moving-to-another-site). A second backend, the scout, tries a site
// first, so that the gateway keeps its local reads if no site can order. It runs on the
// io_context's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>
#include <string>

#include "client/connect/cluster_backend.h"

namespace steward::connect {

class SiteMover {
 public:
  // It outlasts a failover.
  static constexpr Duration kPatience = 10s;

  // Both references must exist for as long as the context runs, and so must this object. `home`
  // names the gateway's own site.
  SiteMover(boost::asio::io_context& context, ClusterBackend& backend, std::string home,
            bool may_move);

  // Whether the present site has given no sign for kPatience that it can order.
  bool is_stalled() const { return backend_.unconfirmed_for() >= kPatience; }
  bool is_away() const;

 private:
  void tick();
  void log_stall();
  void choose_scout();
  void send_scout(SiteId site);
  void on_scouted(bool has_ordered);
  void follow_scout();

  boost::asio::io_context& context_;
  ClusterBackend& backend_;
  const std::string home_;
  const bool may_move_;
  boost::asio::steady_timer timer_;
  std::unique_ptr<ClusterBackend> scout_;
  std::uint64_t scouts_ =
      0;  // It numbers them, because the answer of a replaced one may be posted.
  Duration scout_age_{0};
  std::optional<Duration> succeeded_at_;  // The scout had this age then.
  std::size_t turn_ = 0;
  bool was_stalled_ = false;  // as the log has it
};

}  // namespace steward::connect
