#include "cli/dashboard/event_log.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace steward::cli::dashboard {
namespace {

constexpr const char* kChangeSubject = "A change of the configuration";

}  // namespace

void EventLog::add(std::int64_t unix_ms, const epochs::Epoch& epoch, const ClusterView& view) {
  const ClusterConfig& config = epoch.config;
  for (SiteId site = 0; site < view.sites.size(); ++site) {
    add_site(unix_ms, epoch, site, view.sites[site]);
  }
  for (const LinkView& link : view.links) {
    if (link.state == LinkState::kUnknown) continue;
    note(unix_ms,
         fmt::format("The link between {} and {}", config.sites[link.one].name,
                     config.sites[link.other].name),
         link.state == LinkState::kUp ? Condition{Level::kGood, "is up"}
                                      : Condition{Level::kBad, "is down"});
  }
  if (view.leader && view.leader->in_office) {
    note(unix_ms, "The leader site",
         {Level::kGood, "is now " + config.sites[view.leader->index].name});
  }
  note(unix_ms, "The cluster", view.condition);
  if (view.change) add_change(unix_ms, *view.change);
}

void EventLog::add_site(std::int64_t unix_ms, const epochs::Epoch& epoch, SiteId site,
                        const SiteView& view) {
  for (const ServerView& server : view.servers) {
    const epochs::Member member = epoch.member(server.id);
    note_state({unix_ms, "Server " + member.label(), server.condition, {}, member.name()},
               server.condition.text);
  }
  const std::string& name = epoch.config.sites[site].name;
  if (view.leader && view.leader->in_office) {
    const epochs::Member leader = epoch.member({site, view.leader->index});
    const std::string subject = "The leader of " + name;
    note_state({unix_ms, subject, {Level::kGood, "is now " + leader.label()}, {}, subject},
               leader.name());
  }
  note(unix_ms, "Site " + name, view.condition);
}

void EventLog::add_change(std::int64_t unix_ms, const ChangeStatus& change) {
  const char* const pending =
      change.lacks_approval ? "is pending, and lacks approval" : "is pending";
  note(unix_ms, kChangeSubject,
       change.is_pending ? Condition{Level::kWarning, pending}
                         : Condition{Level::kGood, "is no longer pending"});
}

void EventLog::begin_epoch(std::int64_t unix_ms, std::uint32_t number,
                           std::vector<std::string> changes) {
  states_.erase(kChangeSubject);
  if (changes.size() > kMaxDetails) {
    const std::size_t more = changes.size() - kMaxDetails + 1;
    changes.resize(kMaxDetails);
    changes.back() = fmt::format("{} more, which `steward cluster history` lists", more);
  }
  const std::string subject = fmt::format("Epoch {}", number);
  record({unix_ms, subject, {Level::kGood, "is in force"}, std::move(changes), subject});
}

void EventLog::note_adoptions(std::int64_t unix_ms, std::uint64_t adoptions) {
  if (adoptions <= std::exchange(adoptions_, adoptions).value_or(adoptions)) return;
  const std::string subject = "A regenerated state";
  record({unix_ms, subject, {Level::kGood, "has been adopted"}, {}, subject});
}

void EventLog::note(std::int64_t unix_ms, const std::string& subject, const Condition& condition) {
  note_state({unix_ms, subject, condition, {}, subject}, condition.text);
}

void EventLog::note_state(Event event, const std::string& state) {
  const auto [known, is_first] = states_.try_emplace(event.key, state);
  if (is_first ? event.condition.level == Level::kGood : known->second == state) return;
  known->second = state;
  record(std::move(event));
}

void EventLog::record(Event event) {
  const std::string key = event.key;
  events_.push_front(std::move(event));
  std::size_t of_subject = 0;
  const auto excess = std::ranges::find_if(events_, [&](const Event& one) {
    return one.key == key && ++of_subject > kMaxEventsOfSubject;
  });
  if (excess != events_.end()) events_.erase(excess);
  if (events_.size() > kMaxEvents) events_.pop_back();
}

}  // namespace steward::cli::dashboard
