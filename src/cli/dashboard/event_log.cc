#include "cli/dashboard/event_log.h"

#include <fmt/core.h>

#include <algorithm>

namespace steward::cli::dashboard {

void EventLog::add(std::int64_t unix_ms, const ClusterConfig& config, const ClusterView& view) {
  for (SiteId site = 0; site < view.sites.size(); ++site) {
    const SiteView& one = view.sites[site];
    const std::string& name = config.sites[site].name;
    for (const ServerView& server : one.servers) {
      note(unix_ms, fmt::format("Server {} in {}", to_string(server.id), name), server.condition);
    }
    if (one.leader && one.leader->in_office) {
      note(unix_ms, "The leader of " + name,
           {Level::kGood, "is now server " + to_string(ServerId{site, one.leader->index})});
    }
    note(unix_ms, "Site " + name, one.condition);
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
}

void EventLog::note(std::int64_t unix_ms, const std::string& subject, const Condition& condition) {
  const auto [known, is_first] = conditions_.try_emplace(subject, condition);
  if (is_first ? condition.level == Level::kGood : known->second == condition) return;
  known->second = condition;
  events_.push_front({unix_ms, subject, condition});
  std::size_t of_subject = 0;
  const auto excess = std::ranges::find_if(events_, [&](const Event& event) {
    return event.subject == subject && ++of_subject > kMaxEventsOfSubject;
  });
  if (excess != events_.end()) events_.erase(excess);
  if (events_.size() > kMaxEvents) events_.pop_back();
}

}  // namespace steward::cli::dashboard
