#include "server/ordering/composed/site_catch_up.h"

#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/site/site_vote.h"

namespace steward::ordering {
namespace {

constexpr std::uint32_t kPatienceTicks = 16;  // 4 s

}  // namespace

bool SiteCatchUp::admit(const agreement::Commit& commit) {
  if (stalled_.empty() && !lacks_state(*commit.batch)) return true;
  probe<"execution waits for the state of other sites">();
  if (stalled_.empty()) stalled_ticks_ = 0;
  stalled_.push_back(commit);
  return false;
}

std::optional<agreement::Commit> SiteCatchUp::take_ready() {
  while (!stalled_.empty() && stalled_.front().sequence <= machine_.executed()) {
    stalled_.pop_front();
  }
  if (stalled_.empty() || lacks_state(*stalled_.front().batch)) return std::nullopt;
  agreement::Commit next = std::move(stalled_.front());
  stalled_.pop_front();
  return next;
}

bool SiteCatchUp::lacks_state(const wire::Batch& batch) const {
  return machine_.installs(batch) &&
         !transfers_.holds_wide(machine_.wanted_state()->certificate.sequence());
}

void SiteCatchUp::finish_step() {
  const auto& wanted = machine_.wanted_state();
  const auto n = wanted ? std::optional(wanted->certificate.sequence()) : std::nullopt;
  const bool is_held = n && transfers_.holds_wide(*n);
  // At the start, the store may hold a state that the machine no longer wants.
  const bool is_start = !std::exchange(has_started_, true);
  if (n != std::exchange(wanted_, n) || is_start) {
    transfers_.stop_wide();
    if (!is_held) transfers_.drop_wide();
    if (n && !is_held) fetch_wanted_state();
  }
  if (!is_held || transfers_.is_disputed()) return;
  const auto generation = votes_.generation_of(site::timer_of(site::SiteVote::kStateHeld));
  if (!generation || *generation == std::exchange(voted_generation_, *generation)) return;
  transfers_.store_held();
  box_.output().sync = true;
  votes_.on_timer(site::timer_of(site::SiteVote::kStateHeld));
}

// The first source is in the site that showed the certificate, and differs from server to server.
void SiteCatchUp::fetch_wanted_state() {
  const auto& [certificate, site] = *machine_.wanted_state();
  const SiteConfig& there = epoch_.cluster.sites[site];
  transfers_.fetch_wide(certificate,
                        {site, there.first_holder() + epoch_.self.server % there.holders().peers});
}

void SiteCatchUp::on_fetched(const step::Fetched& fetched) {
  if (!machine_.wanted_state()) return;
  if (fetched.gone > 0) votes_.on_timer(site::timer_of(site::SiteVote::kStateGone));
  // A faulty source can prolong the fetch at will, so the wait has a limit of its own.
  const bool is_in_vain =
      !stalled_.empty() && !fetched.certificate &&
      (fetched.gone > 0 || (fetched.is_tick && ++stalled_ticks_ % kPatienceTicks == 0));
  if (is_in_vain) {
    const Sequence interval = epoch_.cluster.ordering.checkpoint_interval;
    wire::Introduction request;
    request.mutable_awaited()->set_sequence((stalled_.front().sequence / interval + 1) * interval);
    box_.send(box_.others(), wire::KIND_INTRODUCTION, request);
  }
  if (fetched.gone > 0) fetch_wanted_state();  // Other servers of this site may have it by now.
}

void SiteCatchUp::add_status(wire::StatusReply& reply) const {
  const site::Backlog& backlog = machine_.wide_agreement().backlog();
  if (!backlog.is_active()) return;
  wire::BacklogStatus& status = *reply.mutable_backlog();
  status.set_executed(backlog.replayed());
  status.set_followed(backlog.followed());
  status.set_bytes(backlog.bytes());
  status.set_is_fetching(machine_.wanted_state().has_value());
}

void SiteCatchUp::check_invariants() const {
  STEWARD_CHECK(stalled_.empty() || stalled_.front().sequence > machine_.executed());
}

}  // namespace steward::ordering
