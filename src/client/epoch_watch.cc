#include "client/epoch_watch.h"

#include <algorithm>
#include <map>

#include "common/probe.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// Between two questions to the members in turn, with and without a quorum of the own site.
constexpr std::uint32_t kTicksWhileServed = 30;
constexpr std::uint32_t kTicksWhileCutOff = 2;
constexpr std::uint32_t kMostTicksInDoubt = 3;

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

bool EpochWatch::asks_all_sites() const {
  const ClusterConfig& config = chain_.current().config;
  const bool is_foreign = needs_several_sites_ || !epochs::find_site(config, site_);
  return config.cross_site_answers || (is_foreign && config.wide == WideProtocol::kPbft);
}

bool EpochWatch::is_confirmed() const {
  const epochs::Epoch& now = chain_.current();
  if (asks_all_sites()) {  // The own site may lie.
    std::set<Bytes> keys;
    for (const ServerId server : level_) keys.insert(now.member(server).key);
    return now.is_quorum(keys);
  }
  const SiteId own = site();
  const SiteConfig& here = now.config.sites[own];
  const auto votes = [&](ServerId id) { return id.site == own && !here.is_executor(id.server); };
  return std::ranges::count_if(level_, votes) >= here.quorums().quorum();
}

bool EpochWatch::is_in_doubt() const {
  const epochs::Epoch& now = chain_.current();
  if (ticks_in_doubt_ >= kMostTicksInDoubt || is_confirmed()) return false;
  const auto is_unheard = [&](const epochs::Member& member) {
    const bool is_used = asks_all_sites() || member.id.site == site();
    return is_used && !heard_of_.contains(member.id);
  };
  return !ahead_.empty() || std::ranges::any_of(now.members(), is_unheard);
}

bool EpochWatch::accepts(ServerId server) const {
  return chain_.current().number == 0 || level_.contains(server) || ahead_.contains(server);
}

// An empty server that hears nobody says so too, so the other servers must be no quorum.
bool EpochWatch::awaits_founding() const {
  const auto blocking = [](const Quorums& group) { return group.peers - group.quorum() + 1; };
  const ClusterConfig& config = chain_.current().config;
  std::map<SiteId, std::uint32_t> voters;
  for (const ServerId server : unfounded_) ++voters[server.site];
  const auto sites = std::ranges::count_if(voters, [&](const auto& entry) {
    return entry.second >= blocking(config.sites[entry.first].quorums());
  });
  return sites >= (asks_all_sites() ? blocking(config.quorums()) : 1);
}

std::vector<epochs::Member> EpochWatch::on_message(ServerId from,
                                                   const wire::ClientMessage& message) {
  const wire::QueryReply& reply = message.query_reply();
  if (reply.id() != wire::kEpochProbeId) return {};
  heard_of_.insert(from);
  unfounded_.erase(from);
  const bool votes = !chain_.current().config.sites[from.site].is_executor(from.server);
  if (reply.awaits_founding() && votes && chain_.current().number == 0) unfounded_.insert(from);
  if (reply.epoch() < chain_.current().number) {
    steward::probe<"client refuses a server of an older epoch">();
    level_.erase(from);
    ahead_.erase(from);
    behind_.insert(from);
    return {};
  }
  behind_.erase(from);
  if (reply.epoch() == chain_.current().number) {
    level_.insert(from);
    return {};
  }
  if (has_claimed_.insert(from).second) ticks_in_doubt_ = 0;
  if (!ahead_.insert(from).second) return {};
  return {chain_.current().member(from)};
}

void EpochWatch::disconnected(ServerId server) {
  unfounded_.erase(server);
  // A server that closes its connections may be entering the next epoch.
  if (level_.erase(server) + ahead_.erase(server) + behind_.erase(server) > 0) {
    heard_of_.erase(server);
  } else {
    heard_of_.insert(server);
  }
}

// Former members could keep a client in their epoch, so it asks others now and then.
std::vector<epochs::Member> EpochWatch::on_tick() {
  const epochs::Epoch& now = chain_.current();
  std::vector<epochs::Member> asked;
  asked.reserve(ahead_.size());
  for (const ServerId server : ahead_) asked.push_back(now.member(server));
  ticks_unfounded_ = awaits_founding() ? ticks_unfounded_ + 1 : 0;
  const bool is_served = is_confirmed();
  if (is_in_doubt()) ++ticks_in_doubt_;
  if (is_served) ticks_in_doubt_ = 0;
  if (++ticks_since_question_ < (is_served ? kTicksWhileServed : kTicksWhileCutOff)) return asked;
  ticks_since_question_ = 0;
  ++turn_;
  // The servers that the client talks to have been probed, and count its connections.
  for (SiteId other = 0; other < now.config.sites.size(); ++other) {
    if (other == site() || asks_all_sites()) continue;
    const auto index = static_cast<ServerIndex>(turn_ % now.config.sites[other].servers.size());
    asked.push_back(now.member({other, index}));
  }
  return asked;
}

bool EpochWatch::on_answer(const wire::ClientMessage& message) {
  if (!chain_.take(message.epoch_reply())) return false;
  steward::probe<"client follows a change of the configuration">();
  level_.clear();
  behind_.clear();
  ahead_.clear();
  unfounded_.clear();
  has_claimed_.clear();
  heard_of_.clear();
  ticks_in_doubt_ = 0;
  return true;
}

}  // namespace steward::client
