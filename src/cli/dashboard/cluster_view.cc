#include "cli/dashboard/cluster_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "cli/status/health.h"
#include "cli/status/reach.h"
#include "cli/status/slowness.h"
#include "cli/status/verdict.h"
#include "cli/status/wide_links.h"
#include "net/link_word.h"
#include "server/runtime/counters.h"
#include "wire/offence.h"
#include "wire/status_counters.h"

namespace steward::cli::dashboard {
namespace {

constexpr std::size_t kMaxProblems = 100;
constexpr std::size_t kMaxProblemBytes = 2048;  // A line may hold several long host names.
constexpr std::uint64_t kMaxRoundTripUs = 3'600'000'000;

// Among so many figures, the one that `reached` selects lies between two correct ones. Among fewer,
// faulty peers could choose it.
std::size_t outvoting(const Quorums& quorums) { return 2 * std::size_t{quorums.one_correct()} - 1; }

std::size_t answering(const Statuses& statuses, SiteId site) {
  return static_cast<std::size_t>(std::ranges::count_if(
      statuses, [site](const auto& entry) { return entry.first.site == site; }));
}

// The servers that order updates, of the sites in which enough of them answer.
Statuses find_witnesses(const ClusterConfig& config, const Statuses& statuses) {
  Statuses voters = without_executors(config, statuses);
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (answering(voters, site) >= outvoting(config.sites[site].quorums())) continue;
    std::erase_if(voters, [site](const auto& entry) { return entry.first.site == site; });
  }
  return voters;
}

bool speak_for_cluster(const ClusterConfig& config, const Statuses& witnesses) {
  std::set<SiteId> sites;
  for (const auto& [id, status] : witnesses) sites.insert(id.site);
  return sites.size() >= outvoting(config.quorums());
}

// A site that is cut off may be trying later views alone, so the quorum's word counts.
std::optional<Leader> find_leader_site(const epochs::Epoch& epoch, Statuses witnesses,
                                       const Group& able) {
  if (!able.empty()) {
    std::erase_if(witnesses, [&able](const auto& one) { return !able.contains(one.first.site); });
  }
  if (!speak_for_cluster(epoch.config, witnesses)) return std::nullopt;
  const Lead lead = leader_site(epoch, witnesses);
  const View installed = reached(epoch.config, witnesses, [](const auto& one) {
    return one.wide_changing() ? 0 : one.wide_view();
  });
  return Leader{lead.site, lead.view, installed >= lead.view && able.contains(lead.site)};
}

// `judge` builds its sentences from all answers. A server's own words are marked as such, and its
// idea of the leader site is replaced, because it may be the only one of its site that answers.
void attribute_claims(Statuses& statuses, const std::optional<Leader>& leader) {
  for (auto& [id, status] : statuses) {
    status.set_wide_view(leader ? leader->view : 0);
    if (status.silent().empty()) continue;
    std::ranges::replace(*status.mutable_silent(), '"', '\'');
    status.set_silent(fmt::format("says that it \"{}\"", status.silent()));
  }
}

// What the parts of one view are derived from.
struct Findings {
  const epochs::Epoch& epoch;
  const ClusterConfig& config;
  const Statuses& statuses;
  const Statuses& witnesses;
  const Reach& reach;
  const Reach& sound_reach;  // without servers that are convicted or whose votes are missing
  const Health& health;
};

// Whether a problem with this code, or with any if it is empty, is about the server or the site.
template <class Id>
bool is_named(const Findings& found, std::set<Id> ProblemSubject::*subjects, Id id,
              std::string_view code = {}) {
  return std::ranges::any_of(found.health.problems, [&](const Problem& problem) {
    return (code.empty() || problem.code == code) && (problem.subject.*subjects).contains(id);
  });
}

Condition condition_of_server(const Findings& found, ServerId id) {
  const auto has_problem = [&](std::string_view code = {}) {
    return is_named(found, &ProblemSubject::servers, id, code);
  };
  const auto status = found.statuses.find(id);
  if (found.health.faulty.contains(id)) return {Level::kBad, "is faulty"};
  if (status == found.statuses.end()) return {Level::kBad, "does not answer"};
  // Digests can be compared only at equal sequence numbers, so under load this is the steady sign.
  if (has_problem("cluster_file_differs")) return {Level::kBad, "has another cluster file"};
  if (found.health.diverged.contains(id)) return {Level::kBad, "holds a different state"};
  if (status->second.epoch() != found.epoch.number) return {Level::kWarning, "is in another epoch"};
  if (status->second.transfer().sequence() != 0) return {Level::kWarning, "fetches the state"};
  if (!status->second.silent().empty() || found.health.missing_votes.contains(id)) {
    return {Level::kWarning, "does not vote"};
  }
  if (has_problem("clock_wrong")) return {Level::kWarning, "has a wrong clock"};
  if (has_problem()) return {Level::kWarning, "has a problem"};
  return {Level::kGood, "is up"};
}

void count_spares(const Findings& found, SiteId site, SiteView& view) {
  const Group& able = found.sound_reach.able(site);
  const std::uint32_t quorum = found.config.sites[site].quorums().quorum();
  view.spare_servers = able.empty() ? -1 : std::ssize(able) - quorum;
  view.spare_executors = found.sound_reach.spare_executors(site);
}

bool is_cut_off(const std::vector<LinkView>& links, SiteId site) {
  const auto any = [&](LinkState state) {
    return std::ranges::any_of(links, [&](const LinkView& link) {
      return link.state == state && (link.one == site || link.other == site);
    });
  };
  return any(LinkState::kDown) && !any(LinkState::kUp);
}

Condition condition_of_site(const Findings& found, SiteId site, const SiteView& view,
                            bool cut_off) {
  if (found.health.faulty_sites.contains(site)) return {Level::kBad, "is compromised"};
  if (answering(found.statuses, site) == 0) return {Level::kBad, "does not answer"};
  if (found.reach.able(site).empty()) return {Level::kBad, "has no quorum"};
  if (cut_off) return {Level::kBad, "is cut off"};
  if (view.spare_servers < 0 || view.spare_executors < 0) {
    return {Level::kBad, "has too many faults"};
  }
  if (site_silence(found.config, found.statuses, site) != wire::SITE_VOTES) {
    return {Level::kWarning, "does not vote"};
  }
  if (found.health.catching_up.contains(site)) return {Level::kWarning, "catches up"};
  if (is_named(found, &ProblemSubject::sites, site, "clients_unanswered")) {
    return {Level::kBad, "keeps clients waiting"};
  }
  const auto is_up = [](const ServerView& one) { return one.condition.level == Level::kGood; };
  if (!std::ranges::all_of(view.servers, is_up)) return {Level::kWarning, "is degraded"};
  if (is_named(found, &ProblemSubject::sites, site)) return {Level::kWarning, "has a problem"};
  return {Level::kGood, "is healthy"};
}

Leader find_local_leader(const Findings& found, SiteId site) {
  const auto believed = [&](const Number& number) {
    return reached(found.config, found.witnesses, site, number);
  };
  const View view = believed(&wire::StatusReply::local_view);
  const View installed =
      believed([](const auto& one) { return one.local_changing() ? 0 : one.local_view(); });
  const auto index = static_cast<ServerIndex>(view % found.config.sites[site].servers.size());
  const bool works = found.statuses.contains({site, index}) && !found.reach.able(site).empty();
  return {index, view, installed >= view && works};
}

SiteView view_site(const Findings& found, SiteId site, const std::vector<LinkView>& links) {
  SiteView view;
  for (ServerIndex index = 0; index < found.config.sites[site].members(); ++index) {
    view.servers.push_back({{site, index}, condition_of_server(found, {site, index})});
  }
  count_spares(found, site, view);
  view.condition = condition_of_site(found, site, view, is_cut_off(links, site));
  if (answering(found.witnesses, site) == 0) return view;
  view.leader = find_local_leader(found, site);
  view.sequence = reached(found.config, found.witnesses, site, &wire::StatusReply::sequence);
  return view;
}

// 0 if the site has not measured it.
Duration round_trip(const Findings& found, SiteId from, SiteId to) {
  metrics::Metric counter = runtime::counters::kRoundTrip;
  const std::string key = fmt::format("{}.{}", counter.status_key, to);
  counter.status_key = key;
  const auto measured = [&counter](const auto& status) {
    return wire::counter_of(status, counter);
  };
  return Duration(
      std::min(reached(found.config, found.witnesses, from, measured), kMaxRoundTripUs));
}

LinkView view_link(const Findings& found, SiteId one, SiteId other) {
  LinkView link;
  link.one = one;
  link.other = other;
  const TopologyConfig& topology = found.config.topology;
  if (topology.shape) {
    link.emulated =
        (topology.between(one, other).latency + topology.between(other, one).latency) / 2;
  }
  if (!found.reach.sites_hear_each_other(one, other)) {
    const bool seen = answering(found.witnesses, one) > 0 && answering(found.witnesses, other) > 0;
    link.state = seen ? LinkState::kDown : LinkState::kUnknown;
    return link;
  }
  link.state = LinkState::kUp;
  const Duration measured = std::max(round_trip(found, one, other), round_trip(found, other, one));
  if (measured > Duration(0)) link.delay = measured / 2 + link.emulated;
  return link;
}

std::vector<Accusation> find_accusations(const Findings& found) {
  std::map<std::pair<SiteId, std::optional<ServerIndex>>, Accusation> by_accused;
  for (const auto& [id, status] : found.statuses) {
    for (const wire::Evidence& evidence : status.evidence()) {
      const SiteId site = evidence.has_site() ? evidence.site() : id.site;
      const auto server = evidence.has_site() ? std::nullopt : std::optional(evidence.server());
      Accusation& one = by_accused[{site, server}];
      one.site = site;
      one.server = server;
      one.confirmed = server ? found.health.faulty.contains({site, *server})
                             : found.health.faulty_sites.contains(site);
      one.accusers[wire::to_string(evidence.offence())].insert(id);
    }
  }
  std::vector<Accusation> accusations;
  accusations.reserve(by_accused.size());
  for (auto& [accused, one] : by_accused) accusations.push_back(std::move(one));
  std::ranges::stable_sort(accusations, std::greater(), &Accusation::confirmed);
  return accusations;
}

void summarize(const Findings& found, ClusterView& view) {
  const Health& health = found.health;
  for (const Problem& problem : health.problems) {
    if (view.problems.size() == kMaxProblems) break;
    view.problems.push_back(net::printable(problem.text, kMaxProblemBytes));
  }
  if (found.statuses.empty()) {
    view.condition = {Level::kBad, "does not answer"};
    view.outlook = "No server answers the dashboard.";
    return;
  }
  if (!health.healthy) {
    view.condition = {Level::kBad, "is unhealthy"};
    view.outlook = health.orders ? "It orders updates, but the clients of a site get no answers."
                                 : health.can_lose;
    return;
  }
  view.condition = health.problems.empty() ? Condition{Level::kGood, "is healthy"}
                                           : Condition{Level::kWarning, "works, with problems"};
  if (found.config.sites.size() == 1) return;
  const std::size_t spare = count_spare_sites(found.config, found.sound_reach.able_sites(), health);
  view.outlook = spare == 0
                     ? "It cannot afford to lose a site."
                     : fmt::format("It can lose {} whole site{}.", spare, spare == 1 ? "" : "s");
}

}  // namespace

ClusterView view_cluster(const epochs::Epoch& epoch, Statuses statuses,
                         const RoundTrips& round_trips, const Background& background) {
  const Statuses witnesses = find_witnesses(epoch.config, within_epoch(epoch, statuses));
  const Reach reach(epoch.config, statuses);
  ClusterView view;
  view.has_quorum = !reach.able_sites().empty();
  view.working_sites = reach.able_sites();
  view.leader = find_leader_site(epoch, witnesses, reach.able_sites());
  if (speak_for_cluster(epoch.config, witnesses)) {
    view.updates = reached(epoch.config, witnesses, &wire::StatusReply::updates_executed);
  }
  attribute_claims(statuses, view.leader);
  const Verdict verdict = judge_cluster(epoch, statuses, round_trips, background);
  const Health& health = verdict.health;
  const Statuses sound = without_unreliable(epoch.config, statuses, health);
  const Reach sound_reach(epoch.config, sound);
  const Findings found{epoch, epoch.config, statuses, witnesses, reach, sound_reach, health};
  const auto sites = static_cast<SiteId>(epoch.config.sites.size());
  for (SiteId one = 0; one < sites; ++one) {
    for (SiteId other = one + 1; other < sites; ++other) {
      view.links.push_back(view_link(found, one, other));
    }
  }
  for (SiteId site = 0; site < sites; ++site) {
    view.sites.push_back(view_site(found, site, view.links));
  }
  view.change = confirmed_change(epoch, statuses);
  view.accusations = find_accusations(found);
  view.slowness = describe_slowness(epoch, statuses);
  view.judged = health.problems;
  view.notes = verdict.notes;
  if (const auto advice = advise_on_rate(epoch.config, statuses)) {
    view.notes.push_back(fmt::format("{} Run `{}`", advice->text, advice->command));
  }
  summarize(found, view);
  return view;
}

}  // namespace steward::cli::dashboard
