#include "sim/checks/convict_check.h"

#include <algorithm>
#include <string>

#include "protocol/site/machine_timers.h"

namespace steward::sim {
namespace {

// A status is costly, so it is read often only while there is a convict.
constexpr std::uint64_t kStepsBetweenLooks = 256;
constexpr std::uint64_t kStepsBetweenCloseLooks = 16;

bool has_effect(const step::Output& output) {
  return !output.sends.empty() || !output.to_clients.empty() || !output.timers.empty() ||
         !output.jobs.empty() || !output.write.puts.empty() || !output.executed.empty();
}

}  // namespace

ConvictCheck::ConvictCheck(const replica::Server::Options& options, Checker& checker)
    : config_(options.config),
      self_(options.self),
      hears_convicted_(options.hears_convicted),
      checker_(checker) {}

void ConvictCheck::violation(const std::string& what) {
  checker_.violation("convicts: server " + to_string(self_) + " " + what);
}

void ConvictCheck::before_step(const replica::Input& input, bool is_unmarked) {
  const auto* in = std::get_if<replica::FromServer>(&input);
  sender_ = in != nullptr ? std::optional(in->from) : std::nullopt;
  const auto* pace = in != nullptr ? std::get_if<wire::PaceMessage>(&*in->message) : nullptr;
  if (pace == nullptr || !pace->has_convicted()) return;
  // A server that has not started, or has yet to mark its store in an upgrade, drops the list.
  const auto& servers = pace->convicted().servers();
  const std::uint32_t faults = config_.sites[in->from.site].faults;
  lists_[in->from].clear();
  if (std::cmp_greater(servers.size(), faults)) return;
  std::set<ServerIndex>& named = ever_named_[in->from];
  named.insert(servers.begin(), servers.end());
  if (takes_lists_ && !is_unmarked && named.size() <= faults)
    lists_[in->from] = {servers.begin(), servers.end()};
}

void ConvictCheck::after_step(const step::Output& output, replica::Server& server) {
  for (const step::Outgoing& sent : output.sends) note_sent(sent);
  const auto is_from_convict = [this] {
    return sender_ && sender_->site == self_.site && ignored_.contains(sender_->server);
  };
  const bool is_close = !ignored_.empty() || !lists_.empty() || was_wrong_;
  const bool is_suspicious = is_from_convict() && has_effect(output);
  if (is_suspicious || steps_++ % (is_close ? kStepsBetweenCloseLooks : kStepsBetweenLooks) == 0) {
    look(server);
  }
  if (is_suspicious && is_from_convict()) {
    violation("acts on a message of " + to_string(sender_.value_or(self_)));
  }
}

void ConvictCheck::note_sent(const step::Outgoing& sent) {
  has_promised_ = has_promised_ || (sent.promise && sent.kind == wire::KIND_HIERARCHY);
  if (sent.kind == wire::KIND_PACE && !sent.to.empty() && sent.to.front().site == self_.site) {
    wire::PaceMessage pace;
    if (!pace.ParseFromString(sent.body) || !pace.has_impatient()) return;
    complained_of_.insert(pace.impatient().view());
  } else if (sent.kind == wire::KIND_TIMER_EXPIRED) {
    wire::TimerExpired vote;
    if (!vote.ParseFromString(sent.body) || site::timer_kind(vote.timer()) != site::kLinkTimer) {
      return;
    }
    links_[static_cast<SiteId>(vote.timer())].voted_after = looks_;
  }
}

void ConvictCheck::look(replica::Server& server) {
  const wire::StatusReply status = server.status();
  takes_lists_ = !server.waits_for_repair();
  check_ignored(status);
  const bool votes = takes_lists_ && server.voting() && !status.fork().stopped();
  check_leader(status, votes);
  for (const wire::LinkStatus& link : status.links()) check_link(link, votes);
  ++looks_;
}

void ConvictCheck::check_ignored(const wire::StatusReply& status) {
  std::set<ServerIndex> convicted;
  ignored_.clear();
  for (const wire::Evidence& evidence : status.evidence()) {
    const bool is_proof =
        !evidence.header().empty() || evidence.offence() == wire::OFFENCE_WRONG_DEAL;
    if (is_proof && !evidence.has_site()) convicted.insert(evidence.server());
    if (evidence.ignored()) ignored_.insert(evidence.server());
  }
  if (!takes_lists_ || hears_convicted_ || convicted.size() > config_.sites[self_.site].faults) {
    convicted.clear();
  }
  convicted.erase(self_.server);
  const bool is_wrong = ignored_ != convicted;
  if (std::exchange(was_wrong_, is_wrong) && is_wrong) {
    violation("does not ignore exactly the servers that it holds proof against");
  }
}

// Under the Steward protocol, only a promise shows that a server may vote in its present view.
void ConvictCheck::check_leader(const wire::StatusReply& status, bool votes) {
  const bool is_steward = config_.wide == WideProtocol::kSteward;
  const bool convict_leads =
      votes && ignored_.contains(status.local_leader()) && (is_steward || !status.local_changing());
  const auto view = convict_leads ? std::optional(status.local_view()) : std::nullopt;
  const bool could_complain = std::exchange(has_promised_, false) || !is_steward;
  if (std::exchange(convict_leads_, view) == view && view && could_complain &&
      !complained_of_.contains(*view)) {
    violation("does not complain of the convict that leads view " + std::to_string(*view));
  }
}

bool ConvictCheck::is_named_by_correct_server(ServerId server) const {
  const auto names = [server](const auto& entry) {
    return entry.first.site == server.site && entry.second.contains(server.server);
  };
  return std::cmp_greater(std::ranges::count_if(lists_, names), config_.sites[server.site].faults);
}

void ConvictCheck::check_link(const wire::LinkStatus& status, bool votes) {
  Link& link = links_[status.site()];
  const std::pair pair(status.forwarder(), status.peer());
  if (std::exchange(link.pair, pair) != pair) {
    link.pair_since = looks_;
    link.was_due = false;
  }
  const bool has_convict = ignored_.contains(status.forwarder()) ||
                           is_named_by_correct_server({status.site(), status.peer()});
  const bool is_due = votes && has_convict && status.acked() + 1 < status.next_out();
  const bool has_voted = link.voted_after && *link.voted_after >= link.pair_since;
  if (std::exchange(link.was_due, is_due) && is_due && !has_voted) {
    violation("does not vote against the convict on the link to site " +
              std::to_string(status.site()));
  }
}

}  // namespace steward::sim
