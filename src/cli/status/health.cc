#include "cli/status/health.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <set>

#include "cli/status/catch_up_status.h"
#include "cli/status/epoch_status.h"
#include "cli/status/key_shares.h"
#include "cli/status/reach.h"
#include "cli/status/readmission_status.h"
#include "cli/status/record_status.h"
#include "cli/status/recovery_status.h"
#include "cli/status/refused_clients.h"
#include "cli/status/server_lists.h"
#include "cli/status/store_loss.h"
#include "cli/status/stuck_status.h"
#include "wire/founding_advice.h"
#include "wire/offence.h"
#include "wire/site_silence.h"
#include "wire/status_counters.h"

namespace steward::cli {
namespace {

std::set<ServerId> find_absent(const ClusterConfig& config, const Statuses& statuses, SiteId site) {
  std::set<ServerId> absent;
  for (ServerIndex server = 0; server < config.sites[site].members(); ++server) {
    if (!statuses.contains({site, server})) absent.insert({site, server});
  }
  return absent;
}

// Its servers replace a leader that is gone once there is something to order.
bool leader_lives(const epochs::Epoch& epoch, const Statuses& statuses, SiteId site) {
  const Statuses voters = without_executors(epoch.config, within_epoch(epoch, statuses));
  const View view = reached(epoch.config, voters, site, &wire::StatusReply::local_view);
  const auto servers = epoch.config.sites[site].servers.size();
  return statuses.contains({site, static_cast<ServerIndex>(view % servers)});
}

std::string how_to_replace(const epochs::Member& member) {
  return fmt::format(
      "replace it: steward cluster replace-server --server {} --address HOST:PORT --out DIRECTORY",
      member.name());
}

// Servers whose state differs from what most servers at the same sequence hold, not all of whom can
// lie. Those in quarantine, or without the state of their epoch, have none to compare.
Problems find_diverged(const epochs::Epoch& epoch, const Statuses& statuses,
                       std::set<ServerId>& diverged) {
  using Place = std::pair<std::uint32_t, Sequence>;  // A new epoch changes the state too.
  std::map<Place, std::map<std::string, std::set<ServerId>>> by_state;
  for (const auto& [id, status] : statuses) {
    if (status.has_quarantine() || (status.epoch() > 0 && status.sequence() == 0)) continue;
    if (status.stuck_us() > 0) continue;  // It cannot compute its digest.
    by_state[{status.epoch(), status.sequence()}][status.state_digest()].insert(id);
  }
  Problems problems;
  for (const auto& [place, states] : by_state) {
    const auto most = std::max_element(
        states.begin(), states.end(),
        [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
    if (!include_correct(epoch.config, most->second)) continue;
    for (auto state = states.begin(); state != states.end(); ++state) {
      if (state == most) continue;
      diverged.insert(state->second.begin(), state->second.end());
      for (const ServerId id : state->second) {
        problems.push_back(make_problem("server_diverged", {.servers = {id}},
                                        epoch.member(id).label(), most->second.size(), place.second,
                                        how_to_replace(epoch.member(id))));
      }
    }
  }
  return problems;
}

// Servers that one correct server of their site, at least, holds to be faulty.
Problems find_accused(const epochs::Epoch& epoch, const Statuses& statuses,
                      std::set<ServerId>& faulty) {
  // Who says it of each, by what they say. One that repeats itself is still one.
  std::map<ServerId, std::map<wire::Offence, std::set<ServerIndex>>> accused;
  for (const auto& [id, status] : statuses) {
    for (const wire::Evidence& evidence : status.evidence()) {
      const bool other = !evidence.has_site() && evidence.server() != id.server;
      if (other) accused[{id.site, evidence.server()}][evidence.offence()].insert(id.server);
    }
  }
  Problems problems;
  for (const auto& [id, offences] : accused) {
    std::set<ServerIndex> accusers;
    auto most = offences.begin();
    for (auto one = offences.begin(); one != offences.end(); ++one) {
      accusers.insert(one->second.begin(), one->second.end());
      if (one->second.size() > most->second.size()) most = one;
    }
    if (accusers.size() < epoch.config.sites[id.site].quorums().one_correct()) continue;
    faulty.insert(id);
    problems.push_back(make_problem("server_faulty", {.servers = {id}}, epoch.member(id).label(),
                                    accusers.size(), wire::to_string(most->first),
                                    how_to_replace(epoch.member(id))));
  }
  return problems;
}

// A single server may lie about whom it ignores, so its word names only itself.
Problems find_ignored(const epochs::Epoch& epoch, const Statuses& statuses) {
  Problems problems;
  std::set<SiteId> sites;
  for (const ServerId id : ignored_servers(epoch.config, statuses)) {
    sites.insert(id.site);
    problems.push_back(make_problem("server_ignored", {.servers = {id}}, epoch.member(id).label()));
  }
  for (const auto& [id, status] : statuses) {
    if (sites.contains(id.site)) continue;
    if (std::ranges::none_of(status.evidence(), &wire::Evidence::ignored)) continue;
    problems.push_back(
        make_problem("server_ignores_peer", {.servers = {id}}, epoch.member(id).label()));
  }
  return problems;
}

// Sites that lie, say as many others as include a correct one; each of these by the word of servers
// that include a correct one.
Problems find_accused_sites(const ClusterConfig& config, const Statuses& statuses,
                            std::set<SiteId>& faulty) {
  std::map<SiteId, std::map<SiteId, std::set<ServerIndex>>> accused;
  for (const auto& [id, status] : statuses) {
    for (const wire::Evidence& evidence : status.evidence()) {
      const bool known = evidence.has_site() && evidence.site() < config.sites.size();
      if (known && evidence.site() != id.site) accused[evidence.site()][id.site].insert(id.server);
    }
  }
  Problems problems;
  for (const auto& [site, accusers] : accused) {
    const auto sites = std::count_if(accusers.begin(), accusers.end(), [&](const auto& one) {
      return one.second.size() >= config.sites[one.first].quorums().one_correct();
    });
    if (sites < config.quorums().one_correct()) continue;
    faulty.insert(site);
    problems.push_back(make_problem("site_faulty", {.sites = {site}}, config.sites[site].name,
                                    sites, sites == 1 ? "" : "s",
                                    wire::to_string(wire::OFFENCE_TWO_PROPOSALS)));
  }
  return problems;
}

// Servers that cannot sign for their site, because they miss a renewal of its key's shares.
Problems find_shareless(const epochs::Epoch& epoch, const Statuses& statuses) {
  Problems problems;
  for (const auto& [id, status] : statuses) {
    if (status.own_share_epoch() == status.share_epoch()) continue;
    problems.push_back(make_problem("share_outdated", {.servers = {id}}, epoch.member(id).label(),
                                    status.own_share_epoch(), status.share_epoch()));
  }
  return problems;
}

Problems find_paused_renewals(const ClusterConfig& config, const Statuses& statuses) {
  Problems problems;
  std::map<SiteId, std::uint32_t> paused;
  for (const auto& [id, status] : statuses) {
    if (status.refresh_phase() != "paused" || paused[id.site]++ != config.sites[id.site].faults)
      continue;
    problems.push_back(make_problem("renewals_paused", {.sites = {id.site}},
                                    config.sites[id.site].name, config.sites[id.site].name));
  }
  return problems;
}

// Servers that answer, and do not vote.
Problems find_silent(const epochs::Epoch& epoch, const Statuses& statuses) {
  Problems problems;
  for (const auto& [id, status] : statuses) {
    if (status.silent().empty() || status.stuck_us() > 0 || status.has_stuck_work()) continue;
    problems.push_back(make_problem("server_not_voting", {.servers = {id}},
                                    epoch.member(id).label(), status.silent()));
  }
  return problems;
}

// Keys that two servers run with.
Problems find_twins(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::map<ServerId, std::set<ServerId>> seen_by;
  for (const auto& [id, status] : statuses) {
    for (const wire::PeerStatus& peer : status.peers()) {
      if (peer.twin()) seen_by[{peer.site(), peer.server()}].insert(id);
    }
  }
  Problems problems;
  for (const auto& [id, others] : seen_by) {
    if (!include_correct(epoch.config, others)) continue;
    problems.push_back(make_problem("duplicate_server", {.servers = {id}}, epoch.member(id).label(),
                                    list_witnesses(epoch, others)));
  }
  return problems;
}

// What the peers of one server say about its cluster file.
struct Opinions {
  std::set<ServerId> different;
  std::map<std::string, std::size_t> settings;  // by how many
  std::size_t equal = 1;                        // with itself
};

std::map<ServerId, Opinions> collect_opinions(const Statuses& statuses) {
  std::map<ServerId, Opinions> opinions;
  for (const auto& [id, status] : statuses) {
    for (const wire::PeerStatus& peer : status.peers()) {
      Opinions& of_peer = opinions[{peer.site(), peer.server()}];
      if (peer.differs().empty()) {
        if (peer.hears()) ++of_peer.equal;
        continue;
      }
      of_peer.different.insert(id);
      const std::set<std::string> names(peer.differs().begin(), peer.differs().end());
      for (const std::string& name : names) ++of_peer.settings[name];
    }
  }
  return opinions;
}

// Servers that have another cluster file than most others. Of two halves each is told of.
Problems find_different(const epochs::Epoch& epoch, const Statuses& statuses) {
  Problems problems;
  for (const auto& [id, one] : collect_opinions(statuses)) {
    if (one.different.size() < one.equal || !include_correct(epoch.config, one.different)) continue;
    std::vector<std::string> names;
    for (const auto& [name, times] : one.settings) {
      if (2 * times >= one.different.size()) names.push_back(name);
    }
    problems.push_back(make_problem("cluster_file_differs", {.servers = {id}},
                                    epoch.member(id).label(), list_witnesses(epoch, one.different),
                                    fmt::join(names, ", "), names.size() == 1 ? "s" : ""));
  }
  return problems;
}

// Updates wait, and nothing is executed: where a server is behind others it has itself to blame, or
// its links. Where it is as far as anybody, the cluster stands still.
struct Standstill {
  bool of_all = false;
  Problems problems;
};
Standstill find_standstill(const epochs::Epoch& epoch, const Statuses& statuses,
                           const Reach& reach) {
  // Longer than a site takes to replace a leader that is gone.
  const Duration patience = 2 * epoch.config.timeouts.view_change;
  const Sequence furthest =
      reached(epoch.config, statuses, [](const auto& status) { return status.sequence(); });
  std::multimap<Duration, ServerId> stuck;
  std::map<SiteId, std::set<ServerId>> behind;
  for (const auto& [id, status] : statuses) {
    const Duration waited(std::min<std::uint64_t>(status.standstill_us(), 1ULL << 60));
    const bool linked =
        reach.able_sites().contains(id.site) && reach.able(id.site).contains(id.server);
    if (waited < patience || !linked) continue;
    if (status.sequence() < furthest) {
      behind[id.site].insert(id);
    } else {
      stuck.emplace(waited, id);
    }
  }
  Standstill found;
  std::set<ServerId> witnesses;  // those who waited longest, until one of them must be right
  for (auto one = stuck.rbegin(); one != stuck.rend() && !found.of_all; ++one) {
    witnesses.insert(one->second);
    found.of_all = include_correct(epoch.config, witnesses);
    if (!found.of_all) continue;
    found.problems.push_back(
        make_problem("updates_stalled", {}, words(one->first), list_witnesses(epoch, witnesses)));
  }
  for (const auto& [site, servers] : behind) {
    if (servers.size() < epoch.config.sites[site].quorums().one_correct()) continue;
    found.problems.push_back(
        make_problem("site_behind", {.sites = {site}}, epoch.config.sites[site].name));
  }
  return found;
}

// The clients of a server that lags behind its site get their answers from the other servers.
bool lags_behind(const ClusterConfig& config, const wire::StatusReply& status, Sequence of_site) {
  if (status.sequence() >= of_site) return false;
  const Duration idle(std::min<std::uint64_t>(status.idle_us(), 1ULL << 60));
  return of_site - status.sequence() > config.ordering.wide_window ||
         idle >= config.timeouts.view_change;
}

// Sites that have a working quorum, and in which a correct server has answered none of its clients.
Problems find_unanswered(const ClusterConfig& config, const Statuses& statuses,
                         const Reach& reach) {
  Problems problems;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    const Sequence of_site =
        reached(config, statuses, site, [](const auto& status) { return status.sequence(); });
    std::vector<Duration> waits;
    for (const auto& [id, status] : statuses) {
      if (id.site != site || lags_behind(config, status, of_site)) continue;
      waits.push_back(duration_of(status, wire::counters::kUnansweredMs));
    }
    const std::size_t witnesses = config.sites[site].holders().one_correct();
    if (reach.able(site).empty() || waits.size() < witnesses) continue;
    if (catches_up(config, statuses, site)) continue;  // Another line gives the cause.
    std::ranges::sort(waits, std::greater());
    const Duration confirmed = waits[witnesses - 1];
    if (confirmed < 2 * config.timeouts.view_change) continue;
    problems.push_back(make_problem("clients_unanswered", {.sites = {site}},
                                    config.sites[site].name, words(confirmed)));
  }
  return problems;
}

Problems find_stalled_transfers(const epochs::Epoch& epoch, const Statuses& statuses) {
  constexpr Duration kStalledAfter = 10s;
  Problems problems;
  for (const auto& [id, status] : statuses) {
    const Duration stalled = duration_of(status, wire::counters::kTransferStalledMs);
    if (stalled < kStalledAfter) continue;
    problems.push_back(make_problem("server_fetch_stalled", {.servers = {id}},
                                    epoch.member(id).label(), words(stalled)));
  }
  return problems;
}

std::string names(const std::vector<std::string>& list) {
  return fmt::format("{}", fmt::join(list, ", "));
}

// What can be lost of sites that work: servers of some, none of others.
struct Spare {
  std::vector<std::string> servers;
  std::vector<std::string> none;
};

void add_spare(const SiteConfig& site, std::size_t servers, std::int64_t executors, Spare& spare) {
  const auto add = [&spare](std::uint64_t more, const std::string& of) {
    if (more == 0) return spare.none.push_back(of);
    spare.servers.push_back(fmt::format("{} more of {}", more, of));
  };
  if (!site.has_executors()) return add(servers, site.name);
  if (servers == 0 && executors == 0) return add(0, site.name);
  add(servers, site.name + "'s trusted nodes");
  add(static_cast<std::uint64_t>(executors), site.name + "'s executors");
}

// Unreliable servers lower only this count, and not the verdict on the cluster. If the others are
// too few, updates stand still, and that decides the verdict.
std::string describe_spare(const ClusterConfig& config, const Statuses& statuses,
                           const Group& sites, const Health& health) {
  const Statuses reliable = without_unreliable(config, statuses, health);
  const Reach reach(config, reliable);
  Spare spare;
  for (const SiteId site : sites) {
    const SiteConfig& one = config.sites[site];
    const std::size_t able = reach.able(site).size();
    add_spare(one, able == 0 ? 0 : able - one.quorums().quorum(),
              std::max<std::int64_t>(reach.spare_executors(site), 0), spare);
  }
  const std::size_t more_sites = count_spare_sites(config, reach.able_sites(), health);
  return fmt::format("It can still lose {}{}{}.",
                     spare.servers.empty() ? "no server" : "servers: " + names(spare.servers),
                     spare.none.empty() ? "" : " (none of " + names(spare.none) + ")",
                     more_sites == 0 ? ", and no site"
                                     : fmt::format(", and {} whole site{}", more_sites,
                                                   more_sites == 1 ? "" : "s"));
}

Problem describe_lost_quorum(const ClusterConfig& config, SiteId site_id,
                             const std::set<ServerId>& absent, bool is_replaced) {
  const SiteConfig& site = config.sites[site_id];
  const auto absent_voters = static_cast<std::size_t>(std::ranges::count_if(
      absent, [&site](ServerId id) { return id.server < site.quorums().peers; }));
  const bool quorum_answers = site.servers.size() - absent_voters >= site.quorums().quorum();
  return make_problem("site_cannot_order", {.sites = {site_id}}, site.name,
                      site.has_executors() ? "trusted nodes" : "servers",
                      quorum_answers ? " that vote, sign and hear each other" : "",
                      is_replaced ? "; it leads, and another takes over" : "");
}

// Sites that cannot order updates, or not with all of their servers.
Problems judge_sites(const epochs::Epoch& epoch, const Statuses& statuses, const Reach& reach) {
  const SiteId leads = leader_site(epoch, statuses).site;
  Problems problems;
  for (SiteId site = 0; site < epoch.config.sites.size(); ++site) {
    const SiteConfig& one = epoch.config.sites[site];
    const std::set<ServerId> absent = find_absent(epoch.config, statuses, site);
    if (!absent.empty()) {
      problems.push_back(make_problem("servers_absent", {.sites = {site}, .servers = absent},
                                      one.name, one.members() - absent.size(), one.members(),
                                      reach.hearsay(epoch, absent)));
    }
    const std::size_t able = reach.able(site).size();
    const bool is_replaced = leads == site && !reach.able_sites().empty();
    if (able == 0) {
      problems.push_back(describe_lost_quorum(epoch.config, site, absent, is_replaced));
      continue;
    }
    if (reach.spare_executors(site) < 0) {
      problems.push_back(make_problem("site_cannot_execute", {.sites = {site}}, one.name,
                                      one.holders().one_correct()));
    }
    if (const auto silence = site_silence(epoch.config, statuses, site);
        silence != wire::SITE_VOTES) {
      problems.push_back(
          make_problem("site_not_voting", {.sites = {site}}, one.name, wire::to_string(silence)));
    }
    if (!leader_lives(epoch, statuses, site)) {
      problems.push_back(make_problem("leader_gone", {.sites = {site}}, one.name));
    }
    if (is_replaced && !reach.able_sites().contains(site)) {
      problems.push_back(make_problem("leader_site_gone", {.sites = {site}}, one.name));
    }
  }
  return problems;
}

Problems find_catch_ups(const ClusterConfig& config, const Statuses& statuses,
                        std::set<SiteId>& sites) {
  Problems problems;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (!catches_up(config, statuses, site)) continue;
    sites.insert(site);
    problems.push_back(describe_catch_up(config, statuses, site));
  }
  return problems;
}

Problems find_restore(const ClusterConfig& config, const Statuses& holders) {
  std::set<ServerId> restoring;
  for (const auto& [id, status] : holders) {
    if (status.restoring()) restoring.insert(id);
  }
  if (!include_correct(config, restoring)) return {};
  return {make_problem("restore_under_way", {})};
}

// Under wide-area PBFT, a single Byzantine site can claim a fork. An alarm about a site that has
// been emptied ends only with its readmission.
bool has_lasting_fork(const ClusterConfig& config, const Statuses& voters, const Problems& forks) {
  if (config.quorums().byzantine) return has_stopped_site(config, voters);
  const auto is_lost = [&](SiteId site) { return has_lost_state(config, voters, site); };
  return has_stopped_site(config, voters) || std::ranges::any_of(forks, [&](const Problem& fork) {
           return std::ranges::none_of(fork.subject.sites, is_lost);
         });
}

// No server votes yet, so the only other problems are those that would hinder the founding.
Health judge_new_cluster(const epochs::Epoch& epoch, const Statuses& statuses, const Reach& reach) {
  Health health;
  health.problems = judge_sites(epoch, statuses, reach);
  std::erase_if(health.problems, [](const Problem& one) { return one.code != "servers_absent"; });
  for (auto&& more :
       {find_stuck(epoch, statuses), find_stuck_work(epoch, statuses), reach.problems(epoch),
        find_twins(epoch, statuses), find_different(epoch, statuses)}) {
    health.problems.insert(health.problems.end(), more.begin(), more.end());
  }
  health.problems.push_back(make_problem("awaits_founding", {}, wire::advise_founding()));
  health.can_lose = "It serves nothing until it is founded.";
  return health;
}

// A change would discard the writes of one side of a fork.
void advise_no_change(Readmissions& readmissions) {
  readmissions.sites.clear();
  std::erase_if(readmissions.problems, [](const Problem& one) {
    return one.code != "cluster_stopped" && one.code != "server_outvoted";
  });
}

const char* describe_outage(bool is_stopped) {
  if (is_stopped) return "It cannot order updates, and will not resume by itself.";
  return "It cannot order updates now; local reads go on where enough servers of a site live.";
}

}  // namespace

Lead leader_site(const epochs::Epoch& epoch, const Statuses& all) {
  const Statuses statuses = without_executors(epoch.config, within_epoch(epoch, all));
  Lead lead;
  lead.view =
      reached(epoch.config, statuses, [](const auto& status) { return status.wide_view(); });
  lead.changing = std::none_of(statuses.begin(), statuses.end(), [&lead](const auto& one) {
    return one.second.wide_view() >= lead.view && !one.second.wide_changing();
  });
  lead.site = static_cast<SiteId>(lead.view % epoch.config.sites.size());
  return lead;
}

Health judge(const epochs::Epoch& epoch, const Statuses& statuses) {
  if (statuses.empty()) {
    Health unknown;
    unknown.problems = {make_problem("no_server_answers", {})};
    unknown.can_lose = "Nothing is known about its state.";
    return unknown;
  }
  const ClusterConfig& config = epoch.config;
  const Reach reach(config, statuses);
  if (awaits_founding(epoch, statuses)) return judge_new_cluster(epoch, statuses, reach);
  const Statuses voters = without_executors(config, statuses);
  const Statuses holders = without_trusted_nodes(config, statuses);
  const Standstill standstill = find_standstill(epoch, voters, reach);
  const Problems unanswered = find_unanswered(config, holders, reach);
  const bool orders = !reach.able_sites().empty() && !standstill.of_all;
  Health health;
  health.orders = orders;
  const Problems restore = find_restore(config, holders);
  const Problems catch_ups = find_catch_ups(config, statuses, health.catching_up);
  Readmissions readmissions = find_readmissions(epoch, statuses, reach);
  const Problems forks = find_forks(config, voters);
  const bool has_forked = has_lasting_fork(config, voters, forks);
  if (has_forked) advise_no_change(readmissions);
  health.to_readmit = readmissions.sites;
  health.healthy =
      orders && unanswered.empty() && restore.empty() && check_upgraded(epoch, statuses).ok();
  for (const auto& [id, time] : missing_voters(config, statuses)) health.missing_votes.insert(id);
  for (auto&& more : {find_stuck(epoch, statuses),
                      find_stuck_work(epoch, statuses),
                      find_missing_votes(epoch, statuses),
                      standstill.problems,
                      unanswered,
                      reach.problems(epoch),
                      judge_sites(epoch, statuses, reach),
                      find_other_epochs(epoch, statuses),
                      find_unfinished_upgrade(epoch, statuses),
                      find_twins(epoch, statuses),
                      find_refused_clients(epoch, statuses),
                      find_different(epoch, statuses),
                      has_forked ? Problems() : find_diverged(epoch, holders, health.diverged),
                      find_accused(epoch, voters, health.faulty),
                      find_ignored(epoch, voters),
                      find_accused_sites(config, voters, health.faulty_sites),
                      find_shareless(epoch, voters),
                      find_paused_renewals(config, voters),
                      find_dealt_apart(epoch, voters),
                      find_silent(epoch, statuses),
                      find_damaged(epoch, holders),
                      find_store_losses(epoch, statuses),
                      find_stalled_transfers(epoch, statuses),
                      readmissions.is_stopped ? Problems() : find_waiting(epoch, voters),
                      forks,
                      restore,
                      catch_ups,
                      readmissions.problems}) {
    health.problems.insert(health.problems.end(), more.begin(), more.end());
  }
  if (!orders) {
    health.can_lose = describe_outage(readmissions.is_stopped);
    return health;
  }
  if (has_forked) {
    health.healthy = false;
    health.can_lose = has_stopped_site(config, voters)
                          ? "The clients of a site get no answers, and writes may be lost."
                          : "Its sites hold different states, so writes may be lost.";
    return health;
  }
  health.can_lose = describe_spare(config, statuses, reach.able_sites(), health);
  return health;
}

Statuses without_unreliable(const ClusterConfig& config, const Statuses& statuses,
                            const Health& health) {
  Statuses voting = without_missing_voters(config, statuses);
  std::erase_if(voting, [&health](const auto& entry) {
    return health.faulty.contains(entry.first) || health.diverged.contains(entry.first);
  });
  return voting;
}

std::size_t count_spare_sites(const ClusterConfig& config, std::set<SiteId> able_sites,
                              const Health& health) {
  for (const SiteId site : health.faulty_sites) able_sites.erase(site);
  const std::size_t quorum = config.quorums().quorum();
  return able_sites.size() > quorum ? able_sites.size() - quorum : 0;
}

}  // namespace steward::cli
