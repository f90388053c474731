// A user of a gateway that takes jobs with blocking pops, and adds some. It tells the JobLedger of
// its replies. It is a violation if it sleeps beside an element while its gateway has nothing left
// to do, or if a pop times out early.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "sim/gateways/redis_user.h"
#include "sim/workloads/collection_site.h"

namespace steward::sim {

class QueueWorker final : public RedisUser {
 public:
  // After the load, it waits until `is_quiet` holds and its queue is empty.
  QueueWorker(GatewayProcess& gateway, const std::string& label, Random draws,
              const CollectionSite& site, std::function<bool()> is_quiet)
      : RedisUser(gateway, label, draws), site_(site), is_quiet_(std::move(is_quiet)) {}

 private:
  bool is_active() const override { return site_.is_active(); }
  void on_connected() override { pop(); }
  void on_beat() override;
  void on_reply(const CommandWords& command, const kv::Value& reply) override;
  void on_written(const kv::Value& reply, bool is_present) override;
  bool may_be_disconnected() const override { return is_half_closed(); }

  void pop();
  void check_sleep(const Bytes& queue);

  const CollectionSite site_;
  const std::function<bool()> is_quiet_;
  std::uint64_t jobs_ = 0;
  Duration popped_at_{0};
  Duration overslept_{0};
  bool has_slept_ = false;
};

}  // namespace steward::sim
