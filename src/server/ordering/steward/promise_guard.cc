#include "server/ordering/steward/promise_guard.h"

#include <utility>
#include <vector>

#include "protocol/steward/context.h"

namespace steward::ordering {
namespace {

// When less than one window of the reach is left, it is extended to so many.
constexpr Sequence kExtendWindows = 4;

}  // namespace

// A server acts in pairs of views in their order, and within its window. A global view for which it
// only waits binds nothing.
Readmission::Reach PromiseGuard::reach(const hierarchy::Progress& now) const {
  const View global = now.view.global - (now.global_installed ? 0 : 1);
  return {global << 32 | (now.view.local & 0xffffffff),
          now.aru + epoch_.cluster.ordering.wide_window + hierarchy::kWindowSlack};
}

Promises PromiseGuard::promises(const hierarchy::Progress& now) const {
  if (gate_.voting() && !start_wait_.waits() && gate_.is_granted(reach(now))) {
    return Promises::kAllowed;
  }
  return gate_.is_recovering() ? Promises::kDropped : Promises::kDelayed;
}

VotingGate::Standing PromiseGuard::standing(const hierarchy::Progress& now) const {
  const View view = reach(now).view;
  return {view, view, false, order_.executed()};
}

std::optional<Readmission::Reach> PromiseGuard::next_reach(const hierarchy::Progress& now) const {
  const auto [view, sequence] = reach(now);
  const Sequence window = epoch_.cluster.ordering.wide_window;
  if (gate_.is_recovering() || gate_.has_asked_for({view, sequence + window})) return std::nullopt;
  return Readmission::Reach{view, sequence + kExtendWindows * window};
}

StartWait::Here PromiseGuard::here(const hierarchy::Progress& now) const {
  return {reach(now).view >> 32, order_.executed()};
}

bool PromiseGuard::on_message(ServerId from, const wire::Introduction& in,
                              const hierarchy::Progress& now,
                              const hierarchy::LastVotes& last_votes) {
  // A server that has lost state has forgotten the votes of other sites too.
  if (in.has_start_question() && !gate_.has_lost_state()) {
    start_wait_.on_question(from, in.start_question(), here(now), last_votes.of(from.site));
  } else if (in.has_start_answer()) {
    start_wait_.on_answer(from, in.start_answer());
  }
  return in.has_start_question() || in.has_start_answer();
}

bool PromiseGuard::follow_start_wait(const hierarchy::Progress& now) {
  const StartWait::Here position = here(now);
  // What was decided in an earlier view may break a forgotten promise for a later one.
  return start_wait_.follow(position) && position.view != start_wait_.remembered().view;
}

void PromiseGuard::tell_leader_site(const wire::Introduction& awaited, SiteId leader_site) {
  if (leader_site == epoch_.self.site) return;
  std::vector<ServerId> all;
  all.reserve(epoch_.servers_of(leader_site));
  for (ServerIndex server = 0; server < epoch_.servers_of(leader_site); ++server) {
    all.push_back({leader_site, server});
  }
  box_.send(std::move(all), wire::KIND_INTRODUCTION, awaited);
}

void PromiseGuard::add_status(wire::StatusReply& reply) const {
  reply.set_site_silence(wire::SITE_VOTES);
  if (start_wait_.waits() && !start_wait_.has_voting_site()) {
    // A server that has lost its own disk is contradicted even in an intact site.
    const bool is_contradicted = gate_.voting() && start_wait_.is_contradicted();
    reply.set_site_silence(is_contradicted ? wire::SITE_LEARNS : wire::SITE_ASKS);
  }
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site != epoch_.self.site && start_wait_.insists_on(site) && start_wait_.is_silent(site)) {
      reply.mutable_wait()->add_sites(site);
    }
  }
}

}  // namespace steward::ordering
