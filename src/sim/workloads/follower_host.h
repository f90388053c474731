// A process with watches. It runs the real kv::Follower, and passes its notices to a
// SubscriberCheck for each watch. It follows one prefix, or several if the servers allow that. It
// stalls now and then, and sometimes dies and resumes a watch. It is a violation if a watch ends
// without a reason. It does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "service/exchange/follower.h"
#include "sim/checks/subscriber_check.h"
#include "sim/workloads/confined_writer.h"

namespace steward::sim {

class FollowerHost {
 public:
  static constexpr Duration kLongestStall = 25s;  // Its registration lapses meanwhile.

  // After the load, the subscribers leave once `is_quiet` holds and they have read the whole log.
  FollowerHost(MessageSite site, Random random, std::function<bool()> is_quiet);

  bool is_idle() const { return follower_.is_idle(); }
  std::uint64_t messages_seen() const { return messages_seen_; }

 private:
  using Follower = kv::Follower;

  void tick();
  void act();
  void wind_down(bool has_read_all);
  void join();
  void leave(Follower::Handle handle);
  void restart(std::optional<std::uint64_t> position);
  void resume(Follower::Handle handle);
  void send_requests();
  void send(const Follower::Request& request);
  void later(Duration delay, std::uint64_t life, const std::function<void()>& work);
  void receive(const Follower::Request& request, const client::Completion& completion);
  void hear(const Follower::Notice& notice, Follower::Handle handle,
            std::optional<NaiveStore::Moment> registered, bool has_failed);
  bool is_justified(BytesView error, const SubscriberCheck& check, bool has_failed) const;

  const MessageSite site_;
  Random random_;
  const std::function<bool()> is_quiet_;
  Follower follower_;
  std::uint64_t life_ = 0;  // The results of an earlier one are dropped.
  std::map<Follower::Handle, SubscriberCheck> subscribers_;
  // The version of the rules when it first wanted each topic. A later subscriber shares the
  // subscription, and thus a revocation of which the follower has not heard yet.
  std::map<Bytes, std::size_t> wanted_since_;
  // It cannot be lost while the log holds its position from before its last answered registration.
  std::uint64_t safe_position_ = 0;
  std::uint64_t position_at_registration_ = 0;
  std::uint64_t last_subscribed_at_ = 0;  // a position
  std::vector<Bytes> farewells_;  // These updates end the registrations of its earlier lives.
  bool is_resuming_ = false;
  Duration stalled_until_{0};
  Duration next_renewal_{0};
  std::uint64_t messages_seen_ = 0;
};

}  // namespace steward::sim
