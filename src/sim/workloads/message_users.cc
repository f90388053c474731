#include "sim/workloads/message_users.h"

#include <algorithm>
#include <string>
#include <utility>

namespace steward::sim {

MessageUsers::MessageUsers(const Environment& environment, Random random, bool has_tiny_log)
    : env_(environment),
      random_(random),
      has_tiny_log_(has_tiny_log),
      order_(*env_.keys.directory,
             [this](std::string what) { env_.checker.violation(std::move(what)); }) {
  env_.checker.compare_with(order_);
}

void MessageUsers::add(SiteId site, GatewayProcess& gateway) {
  const MessageSite place{env_, gateway.clients(), order_, env_.keys.directory->client_name(site)};
  const auto is_quiet = [this] {
    return !order_.has_deadlines() && std::ranges::none_of(writers_, &ConfinedWriter::is_waiting);
  };
  writers_.emplace_back(place, random_.fork(), has_tiny_log_);
  hosts_.emplace_back(place, random_.fork(), is_quiet);
  for (int left = 2; left > 0; --left) {
    subscribers_.emplace_back(gateway, "subscriber " + std::to_string(subscribers_.size()),
                              random_.fork(), place, is_quiet);
  }
  publishers_.emplace_back(gateway, site, random_.fork(), place);
}

bool MessageUsers::are_idle() const { return std::ranges::all_of(hosts_, &FollowerHost::is_idle); }

std::uint64_t MessageUsers::messages_seen() const {
  std::uint64_t seen = 0;
  for (const FollowerHost& host : hosts_) seen += host.messages_seen();
  for (const RedisSubscriber& one : subscribers_) seen += one.messages_seen();
  return seen;
}

}  // namespace steward::sim
