// A user of a gateway that waits for the entries of one stream, and adds some. It reads either as a
// consumer of a group, or by itself. It is a violation if it sleeps beside an unread entry while
// its gateway has nothing left to do, or if it gets an entry that is not newer than its last.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "sim/gateways/redis_user.h"
#include "sim/workloads/collection_site.h"

namespace steward::sim {

class StreamConsumer final : public RedisUser {
 public:
  // After the load, it waits until `is_quiet` holds and it has read everything.
  StreamConsumer(GatewayProcess& gateway, const std::string& label, Random draws,
                 const CollectionSite& site, std::function<bool()> is_quiet)
      : RedisUser(gateway, label, draws), site_(site), is_quiet_(std::move(is_quiet)) {}

 private:
  bool is_active() const override { return site_.is_active() && site_.has_streams(); }
  void on_connected() override { read(); }
  void on_beat() override;
  void on_reply(const CommandWords& command, const kv::Value& reply) override;

  void read();
  void take_entries(const CommandWords& read, const kv::Value& reply);

  const CollectionSite site_;
  const std::function<bool()> is_quiet_;
  Bytes last_ = "$";  // It is the last entry that XREAD has returned.
  std::vector<Bytes> unacknowledged_;
  bool has_group_ = false;
  bool has_slept_ = false;
  Duration overslept_{0};
};

}  // namespace steward::sim
