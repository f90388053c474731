// A user of a gateway that logs in, joins and leaves channels and patterns, and at times stops
// reading. A SubscriberCheck judges the messages of each subscription. It is a violation if a
// subscription is refused or ends without a reason.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "sim/checks/subscriber_check.h"
#include "sim/gateways/redis_user.h"
#include "sim/workloads/confined_writer.h"

namespace steward::sim {

class RedisSubscriber final : public RedisUser {
 public:
  // After the load, it leaves once `is_quiet` holds and it has read the whole log.
  RedisSubscriber(GatewayProcess& gateway, const std::string& label, Random draws, MessageSite site,
                  std::function<bool()> is_quiet);

  std::uint64_t messages_seen() const { return messages_seen_; }

 private:
  struct Subscription {
    SubscriberCheck check;
    std::optional<NaiveStore::Moment> registered = {};
    bool is_confirmation_written = false;
    // A registration has failed since its last command, which ends every change that is pending.
    bool has_change_failed = false;
  };

  bool is_active() const override { return site_.is_active(); }
  void on_connected() override;
  void on_beat() override;
  void on_reply(const CommandWords& command, const kv::Value& reply) override;
  bool takes_as_message(const kv::Value& value) override;
  void on_written(const kv::Value& reply, bool is_present) override;
  bool may_be_disconnected() const override;
  std::string kind_of_violation() const override { return "messages"; }

  void act();
  void on_login(const kv::Value& reply);
  SiteClients::Done observe(const Bytes& payload);
  void on_registered(const kv::Registration& registration, NaiveStore::Moment moment);
  bool was_forbidden(const SubscriberCheck& check) const;
  bool is_justified(BytesView error, const Subscription& one) const;

  const MessageSite site_;
  const std::function<bool()> is_quiet_;
  std::optional<kv::Login> login_;  // It is unknown until AUTH is answered.
  std::map<Bytes, Subscription> subscriptions_;
  // The gateway may refuse by its copy of the rules, which had this version at the connection.
  std::size_t copied_version_ = 0;
  // The version of the rules when the gateway first wanted each topic. A later subscriber shares
  // the subscription, and thus a revocation of which the gateway has not heard yet.
  std::map<Bytes, std::size_t> wanted_since_;
  // It cannot be lost while the log holds the gateway's position from before its last registration.
  std::uint64_t safe_position_ = 0;
  std::uint64_t messages_seen_ = 0;
};

}  // namespace steward::sim
