#include "cli/status/reach.h"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <optional>

#include "cli/status/catch_up_status.h"
#include "cli/status/key_shares.h"
#include "cli/status/server_lists.h"
#include "wire/limits.h"
#include "wire/status_counters.h"

namespace steward::cli {
namespace {

// Peers by their place in a group.
using Bits = std::uint64_t;
static_assert(limits::kMaxServersPerSite <= 64 && limits::kMaxSites <= 64);

Bits bit(std::size_t place) { return Bits{1} << place; }

// The largest part of `members` in which all are linked, without more than `spare` of them. Whoever
// lacks most links goes, or all whom he lacks do.
std::optional<Bits> all_linked(const std::vector<Bits>& links, Bits members, int spare) {
  std::size_t worst = 0;
  int most = 0;
  for (std::size_t i = 0; i < links.size(); ++i) {
    const int lacks = (members & bit(i)) == 0 ? 0 : std::popcount(members & ~links[i]);
    if (lacks <= most) continue;
    most = lacks;
    worst = i;
  }
  if (most == 0) return members;
  if (spare == 0) return std::nullopt;
  const auto without = all_linked(links, members & ~bit(worst), spare - 1);
  if (most == 1 || most > spare) return without;
  const auto with = all_linked(links, members & links[worst], spare - most);
  if (!with || !without) return with ? with : without;
  return std::popcount(*with) > std::popcount(*without) ? with : without;
}

// One who could lead, and all who hear him and whom he hears.
Bits best_following(const std::vector<Bits>& links) {
  Bits best = 0;
  for (const Bits one : links) {
    if (std::popcount(one) > std::popcount(best)) best = one;
  }
  return best;
}

// Votes, and signs what its site tells others, where there are any.
bool takes_part(const ClusterConfig& config, const wire::StatusReply& status) {
  const bool signs = status.own_share_epoch() == status.share_epoch();
  return status.silent().empty() && (signs || config.sites.size() == 1);
}

std::string count(std::uint64_t number, const char* unit) {
  return fmt::format("{} {}{}", number, unit, number == 1 ? "" : "s");
}

}  // namespace

Group largest_group(const Quorums& quorums, const Group& members,
                    const std::function<bool(std::uint32_t, std::uint32_t)>& hear_each_other) {
  const std::vector<std::uint32_t> peers(members.begin(), members.end());
  const int spare = static_cast<int>(peers.size()) - static_cast<int>(quorums.quorum());
  if (spare < 0) return {};
  std::vector<Bits> links(peers.size());
  Bits all = 0;
  for (std::size_t i = 0; i < peers.size(); ++i) {
    all |= bit(i);
    for (std::size_t j = 0; j < peers.size(); ++j) {
      if (i == j || hear_each_other(peers[i], peers[j])) links[i] |= bit(j);
    }
  }
  const Bits found =
      quorums.byzantine ? all_linked(links, all, spare).value_or(0) : best_following(links);
  if (std::popcount(found) < static_cast<int>(quorums.quorum())) return {};
  Group group;
  for (std::size_t i = 0; i < peers.size(); ++i) {
    if ((found & bit(i)) != 0) group.insert(peers[i]);
  }
  return group;
}

Reach::Reach(const ClusterConfig& config, const Statuses& statuses)
    : config_(config), statuses_(statuses) {
  for (const auto& [id, status] : statuses) {
    for (const wire::PeerStatus& peer : status.peers()) {
      views_[{id, ServerId{peer.site(), peer.server()}}] = &peer;
    }
  }
  Group able_sites;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    Group working;
    for (const auto& [id, status] : statuses) {
      const bool orders = id.site == site && !config.sites[site].is_executor(id.server);
      if (orders && takes_part(config, status)) working.insert(id.server);
    }
    able_.push_back(largest_group(config.sites[site].quorums(), working, [&](auto one, auto other) {
      const bool apart = config.sites.size() > 1 &&
                         dealt_apart(statuses.at({site, one}), statuses.at({site, other}));
      const bool is_ignored =
          ignores(statuses.at({site, one}), other) || ignores(statuses.at({site, other}), one);
      return !apart && !is_ignored && hear_each_other({site, one}, {site, other});
    }));
    const bool votes = site_silence(config, statuses, site) == wire::SITE_VOTES &&
                       !catches_up(config, statuses, site);
    if (votes && !able_.back().empty() && spare_executors(site) >= 0) able_sites.insert(site);
  }
  able_sites_ = largest_group(config.quorums(), able_sites, [this](auto one, auto other) {
    return sites_hear_each_other(one, other);
  });
}

std::int64_t Reach::spare_executors(SiteId site) const {
  const SiteConfig& one = config_.sites[site];
  if (!one.has_executors()) return 0;
  const auto works = [&](const auto& entry) {
    const ServerId id = entry.first;
    const auto is_heard = [&](ServerIndex node) { return hear_each_other(id, {site, node}); };
    const bool has_state = entry.second.silent().empty() && entry.second.transfer().sequence() == 0;
    return id.site == site && one.is_executor(id.server) && has_state &&
           std::ranges::any_of(able_[site], is_heard);
  };
  return std::ranges::count_if(statuses_, works) - one.holders().one_correct();
}

const wire::PeerStatus* Reach::view(ServerId server, ServerId other) const {
  const auto found = views_.find({server, other});
  return found == views_.end() ? nullptr : found->second;
}

// Who has another cluster file does not understand what it hears.
bool Reach::hear_each_other(ServerId one, ServerId other) const {
  const auto hears = [this](ServerId a, ServerId b) {
    const wire::PeerStatus* peer = view(a, b);
    return peer != nullptr && peer->hears() && peer->differs().empty();
  };
  return hears(one, other) && hears(other, one);
}

bool Reach::sites_hear_each_other(SiteId one, SiteId other) const {
  return joins(one, other) || joins(other, one);
}

// Are so many servers of one site linked with so many of the other that a correct one is linked
// with a correct one?
bool Reach::joins(SiteId one, SiteId other) const {
  const auto servers = [this](SiteId site) { return config_.sites[site].servers.size(); };
  std::uint32_t linked = 0;
  for (ServerIndex i = 0; i < servers(one); ++i) {
    std::uint32_t links = 0;
    for (ServerIndex j = 0; j < servers(other); ++j) {
      if (hear_each_other({one, i}, {other, j})) ++links;
    }
    if (links >= config_.sites[other].quorums().one_correct()) ++linked;
  }
  return linked >= config_.sites[one].quorums().one_correct();
}

// --- in words

std::vector<Reach::Deafness> Reach::find_deafness() const {
  std::vector<Deafness> out;
  for (const auto& [id, status] : statuses_) {
    for (const auto& [other, answers] : statuses_) {
      const wire::PeerStatus* peer = view(id, other);
      if (id == other || peer == nullptr || peer->hears()) continue;
      constexpr std::uint64_t kLongest = 1ULL << 60;  // whoever lies
      out.push_back({id, other, Duration(std::min(peer->silence_us(), kLongest))});
    }
  }
  return out;
}

// Sites that have nothing to do with each other; takes what is told out of `deafness`.
void Reach::tell_sites(std::vector<Deafness>& deafness, Problems& problems) const {
  std::set<SiteId> answering;
  std::set<std::pair<SiteId, SiteId>> linked;
  for (const auto& [id, status] : statuses_) {
    answering.insert(id.site);
    for (const auto& [other, answers] : statuses_) {
      if (hear_each_other(id, other)) linked.insert({id.site, other.site});
    }
  }
  const auto tell = [&](const std::set<SiteId>& sites, const std::string& who,
                        const auto& concerns) {
    std::optional<Duration> silence;
    for (const Deafness& one : deafness) {
      if (concerns(one)) silence = std::min(one.silence, silence.value_or(one.silence));
    }
    if (!silence) return;  // they hear each other, and have different cluster files
    problems.push_back(make_problem("sites_disconnected", {.sites = sites}, who, words(*silence)));
    std::erase_if(deafness, concerns);
  };
  const auto between_sites = [](const Deafness& one) { return one.server.site != one.other.site; };
  std::set<SiteId> alone;
  for (const SiteId site : answering) {
    const bool linked_with_one = std::any_of(answering.begin(), answering.end(), [&](SiteId other) {
      return other != site && linked.contains({site, other});
    });
    if (!linked_with_one) alone.insert(site);
  }
  if (answering.size() > 2 && alone == answering) {
    return tell(answering, "the sites have", between_sites);
  }
  for (const SiteId site : alone) {
    if (answering.size() == 2) break;
    tell({site},
         fmt::format("site {} is cut off: it and the other sites have", config_.sites[site].name),
         [&](const Deafness& one) {
           return between_sites(one) && (one.server.site == site || one.other.site == site);
         });
  }
  for (const SiteId one : answering) {
    for (const SiteId other : answering) {
      if (other <= one || linked.contains({one, other})) continue;
      tell({one, other},
           fmt::format("sites {} and {} have", config_.sites[one].name, config_.sites[other].name),
           [one, other](const Deafness& between) {
             return std::minmax(between.server.site, between.other.site) == std::minmax(one, other);
           });
    }
  }
}

// The server with which most is wrong, which would be the one that lies.
void Reach::tell_worst(const epochs::Epoch& epoch, std::vector<Deafness>& deafness,
                       Problems& problems) {
  std::map<ServerId, int> wrong;
  for (const Deafness& one : deafness) {
    ++wrong[one.server];
    ++wrong[one.other];
  }
  const ServerId worst = std::max_element(wrong.begin(), wrong.end(), [](auto& a, auto& b) {
                           return a.second < b.second;
                         })->first;
  std::set<ServerId> unheard;
  std::set<ServerId> deaf;
  Duration silence = Duration::max();
  std::erase_if(deafness, [&](const Deafness& one) {
    if (one.server != worst && one.other != worst) return false;
    silence = std::min(silence, one.silence);
    if (one.server == worst) {
      unheard.insert(one.other);
    } else {
      deaf.insert(one.server);
    }
    return true;
  });
  const std::string since = words(silence);
  if (unheard == deaf) {
    problems.push_back(make_problem("server_disconnected", {.servers = {worst}},
                                    epoch.member(worst).label(), list_machines(epoch, deaf),
                                    since));
    return;
  }
  if (!unheard.empty()) {
    problems.push_back(make_problem("server_does_not_hear", {.servers = {worst}},
                                    epoch.member(worst).label(), list_machines(epoch, unheard),
                                    since));
  }
  if (!deaf.empty()) {
    problems.push_back(make_problem("server_not_heard", {.servers = {worst}},
                                    epoch.member(worst).label(), list_machines(epoch, deaf),
                                    since));
  }
}

Problems Reach::problems(const epochs::Epoch& epoch) const {
  Problems problems;
  std::vector<Deafness> deafness = find_deafness();
  tell_sites(deafness, problems);
  while (!deafness.empty()) tell_worst(epoch, deafness, problems);
  return problems;
}

std::string Reach::hearsay(const epochs::Epoch& epoch, const std::set<ServerId>& absent) const {
  bool all_heard = !absent.empty();
  std::optional<std::uint64_t> silence;
  for (const ServerId id : absent) {
    std::set<ServerId> hearing;
    for (const auto& [other, status] : statuses_) {
      const wire::PeerStatus* peer = view(other, id);
      if (peer == nullptr) continue;
      if (peer->hears()) {
        hearing.insert(other);
      } else {
        silence = std::min(peer->silence_us(), silence.value_or(peer->silence_us()));
      }
    }
    all_heard = all_heard && include_correct(config_, hearing);
    if (!hearing.empty()) silence = 0;
  }
  if (all_heard) {
    return fmt::format("; the others hear {}, so it is the way from here that is broken",
                       list_machines(epoch, absent));
  }
  if (silence.value_or(0) == 0) return "";
  return fmt::format("; the others have not heard {} for {}", list_machines(epoch, absent),
                     words(Duration(*silence)));
}

Duration duration_of(const wire::StatusReply& status, const metrics::Metric& gauge) {
  return std::chrono::milliseconds(
      std::min<std::uint64_t>(wire::counter_of(status, gauge), 1ULL << 40));
}

std::string words(Duration duration) {
  const auto seconds = static_cast<std::uint64_t>(duration.count()) / 1'000'000;
  constexpr std::uint64_t kMinute = 60;
  constexpr std::uint64_t kHour = 60 * kMinute;
  constexpr std::uint64_t kDay = 24 * kHour;
  if (seconds == 0) return "less than a second";
  if (seconds < 2 * kMinute) return count(seconds, "second");
  if (seconds < 2 * kHour) return count(seconds / kMinute, "minute");
  return seconds < 2 * kDay ? count(seconds / kHour, "hour") : count(seconds / kDay, "day");
}

}  // namespace steward::cli
