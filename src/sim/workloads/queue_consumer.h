// A client that takes jobs with blocking pops, by the steps of docs/protocols/collections.md and
// with the real kv::Follower. It never polls. It is a violation if it gets a job that was taken
// before, or if it has read the whole log and still waits for a key that exists. It does not move.
#pragma once

#include <functional>
#include <set>

#include "service/messages/follower.h"
#include "sim/workloads/collection_site.h"

namespace steward::sim {

class QueueConsumer {
 public:
  // All consumers share `taken`. After the load, it waits until `is_quiet` holds.
  QueueConsumer(const CollectionSite& site, Random random, std::set<Bytes>& taken,
                std::function<bool()> is_quiet);

  bool is_idle() const { return pop_.empty() && follower_.is_idle(); }

 private:
  void tick();
  void attempt();
  void on_reply(const std::optional<kv::Value>& reply);
  void finish();
  void send_requests();
  void send(const kv::Follower::Request& request);
  void hear(const kv::Follower::Notice& notice);

  const CollectionSite site_;
  Random random_;
  std::set<Bytes>& taken_;
  const std::function<bool()> is_quiet_;
  kv::Follower follower_;
  CommandWords pop_;                 // It is empty between two jobs.
  kv::Follower::Handle handle_ = 0;  // It is 0 without a subscription.
  bool is_subscribed_ = false;
  bool is_attempt_due_ = false;
  bool is_attempting_ = false;
  Duration next_renewal_{0};
};

}  // namespace steward::sim
