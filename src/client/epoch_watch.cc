#include "client/epoch_watch.h"

#include <algorithm>

#include "common/probe.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// Between two questions to the members in turn, with and without a quorum of the own site.
constexpr std::uint32_t kTicksWhileServed = 30;
constexpr std::uint32_t kTicksWhileCutOff = 2;

}  // namespace

SiteId EpochWatch::site() const {
  return epochs::find_site(chain_.current().config, site_).value_or(0);
}

wire::ClientMessage EpochWatch::probe() {
  wire::ClientMessage message;
  message.mutable_query()->set_id(wire::kEpochProbeId);
  return message;
}

wire::ClientMessage EpochWatch::question() const {
  wire::ClientMessage message;
  *message.mutable_epoch_request() = chain_.request();
  return message;
}

std::vector<epochs::Member> EpochWatch::on_message(ServerId from,
                                                   const wire::ClientMessage& message) {
  const wire::QueryReply& reply = message.query_reply();
  may_change_ = may_change_ || Rules(reply.rules()).has(Feature::kReconfiguration);
  if (reply.id() != wire::kEpochProbeId) return {};
  if (reply.epoch() <= chain_.current().number) {
    level_.insert(from);
    return {};
  }
  if (!ahead_.insert(from).second) return {};
  return {chain_.current().member(from)};
}

void EpochWatch::disconnected(ServerId server) {
  level_.erase(server);
  ahead_.erase(server);
}

// Former members could keep a client in their epoch, so it asks others now and then.
std::vector<epochs::Member> EpochWatch::on_tick() {
  const epochs::Epoch& now = chain_.current();
  std::vector<epochs::Member> asked;
  if (now.keys->has_executors()) return asked;  // Such a cluster has only one epoch.
  for (const ServerId server : ahead_) asked.push_back(now.member(server));
  const bool is_served = std::ranges::count(level_, site(), &ServerId::site) >=
                         now.config.sites[site()].quorums().quorum();
  if (is_served && !may_change_) ticks_since_question_ = 0;
  if (++ticks_since_question_ < (is_served ? kTicksWhileServed : kTicksWhileCutOff)) return asked;
  ticks_since_question_ = 0;
  ++turn_;
  for (SiteId site = 0; site < now.config.sites.size(); ++site) {
    const auto index = static_cast<ServerIndex>(turn_ % now.config.sites[site].members());
    asked.push_back(now.member({site, index}));
  }
  return asked;
}

bool EpochWatch::on_answer(const wire::ClientMessage& message) {
  if (!chain_.take(message.epoch_reply())) return false;
  steward::probe<"client follows a change of the configuration">();
  level_.clear();
  ahead_.clear();
  may_change_ = true;
  return true;
}

}  // namespace steward::client
