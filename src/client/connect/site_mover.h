// SiteMover carries out what client::SiteChoice decides for a gateway's backend, with a second
// backend as the scout, and logs it. It runs on the io_context's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "client/connect/cluster_backend.h"
#include "client/site_choice.h"

namespace steward::connect {

class SiteMover {
 public:
  // Both references must exist for as long as the context runs, and so must this object. `home`
  // names the gateway's own site.
  SiteMover(boost::asio::io_context& context, ClusterBackend& backend, std::string home,
            bool may_move);

  // Whether the present site has long given no sign that it can order.
  bool is_stalled() const { return choice_.is_stalled(place()); }
  bool is_away() const { return choice_.is_away(place()); }

 private:
  using Action = client::SiteChoice::Action;

  client::SiteChoice::Place place() const;
  void tick();
  void log_stall();
  void perform(const std::optional<Action>& action);
  void send_scout(const Action& action);
  void move(const Action& action);

  boost::asio::io_context& context_;
  ClusterBackend& backend_;
  client::SiteChoice choice_;
  boost::asio::steady_timer timer_;
  std::unique_ptr<ClusterBackend> scout_;
  std::uint64_t actions_ = 0;  // The answer of a scout may be posted just before it is replaced.
  bool was_stalled_ = false;   // as the log has it
};

}  // namespace steward::connect
