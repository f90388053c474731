// Conditions holds what each server has last said about itself, and whether its connection is lost
// (docs/protocols/lead.md#what-servers-know). It is not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"
#include "wire/pace.pb.h"

namespace steward::ordering {

class Conditions {
 public:
  enum class Loss : std::uint8_t { kClosed, kSilent };

  // Both references outlive this object.
  Conditions(const EpochConfig& epoch, const step::Outbox& box) : epoch_(epoch), box_(box) {}

  // The sender may be this server.
  void on_condition(ServerId from, const wire::Condition& condition);
  // A server counts as one that has left for as long as any cause of a loss holds.
  void on_loss(ServerId server, Loss cause, bool holds);

  const wire::Condition& of(ServerId server) const;
  std::uint32_t count(SiteId site, const std::function<bool(const wire::Condition&)>& holds) const;

  // These servers are about to stop, or have stopped. A quorum of each site is never among them.
  const std::set<ServerId>& leaving() const { return leaving_; }
  // Returns whether leaving() may have changed since the last call.
  bool take_change() { return std::exchange(has_changed_, false); }
  // So many servers of that site have just left that no quorum remains, even if some of them lie.
  bool is_stopping(SiteId site) const;

 private:
  struct Heard {
    wire::Condition condition;
    std::optional<Duration> left_at;  // The server last began to leave then.
    std::set<Loss> losses;
  };

  bool may_leave(ServerId server) const;
  void choose_leaving(SiteId site);

  const EpochConfig& epoch_;
  const step::Outbox& box_;
  std::map<ServerId, Heard> heard_;
  std::set<ServerId> leaving_;
  std::map<SiteId, Duration> stopping_since_;
  bool has_changed_ = false;
};

}  // namespace steward::ordering
