// How a server of Steward is kept from promising anything while it may have forgotten what it
// promised, or before the others have on record that it will: readmission.h.

#include <algorithm>

#include "hierarchy/context.h"
#include "ordering/lives.h"
#include "replica/steward_server.h"
#include "wire/sessions.h"

namespace steward::replica {
namespace {

constexpr std::size_t kMaxHeldBack = 1024;

// The reach is extended when it is less than this many windows away, to so many: seldom, and long
// before anything has to wait for it.
constexpr Sequence kAheadWindows = 1;
constexpr Sequence kExtendWindows = 4;

// So much of the time-out longer waits a server for what another one waits for, before it tells the
// representative, and again before it expects it.
constexpr int kTellAwaitedPart = 8;

}  // namespace

// A server acts in pairs of views in their order, and within its window.
ordering::Readmission::Reach StewardServer::reach() const {
  const hierarchy::Progress now = core_->progress();
  // One that is only waited for binds nothing.
  const View global = now.view.global - (now.global_installed ? 0 : 1);
  return {global << 32 | (now.view.local & 0xffffffff),
          now.aru + config_.ordering.wide_window + hierarchy::kWindowSlack};
}

ordering::Readmission::Standing StewardServer::standing() const {
  const View view = reach().view;
  return {view, view, false, execution_.executed()};
}

bool StewardServer::may_promise() const {
  return voting() && !start_wait_.waits() && readmission_->granted(reach());
}

void StewardServer::on(ServerId from, const verify::Introduced& in) {
  if (in.body.has_awaited()) {
    const Sequence executed = execution_.executed();
    const wire::Awaited& asked = in.body.awaited();
    return awaited_.ask(from, asked.sequence(), executed, executed, asked.heard());
  }
  ordering::Readmission::Actions actions;
  readmission_->receive(from.server, in, standing(), actions);
  apply(std::move(actions));
}

bool StewardServer::heard_in_time(ServerId from, const std::optional<wire::Life>& life) {
  if (!life || from.site != self_.site || from == self_) return true;
  ordering::Readmission::Actions actions;
  const bool current = readmission_->heard(from.server, *life, actions);
  apply(std::move(actions));
  if (!current) count(ordering::counters::kOldIncarnationPromise);
  return current;
}

void StewardServer::apply(ordering::Readmission::Actions actions) {
  if (actions.memory_lost) {
    count(ordering::counters::kStateLost);
    forget_held_promises();
    for (const auto& [id, group] : std::exchange(groups_, {})) signing_.release(id);
    statements_.clear();
    about_views_.clear();
    together_ = {};
  }
  perform(actions, true, *this);
  for (const auto& [to, message] : actions.sends) {
    if (message.has_awaited()) return tell_leader_site(message);
  }
}

void StewardServer::forget_held_promises() {
  held_back_.clear();
  held_signs_.clear();
}

// The sequence that a server waits for is for the leader site to reach: all of it has to know.
void StewardServer::tell_leader_site(const wire::Introduction& message) {
  const SiteId leader = core_->progress().leader_site;
  if (leader == self_.site) return;
  std::vector<ServerId> all;
  for (ServerIndex one = 0; one < config_.sites[leader].servers.size(); ++one) {
    all.push_back({leader, one});
  }
  send(std::move(all), wire::KIND_INTRODUCTION, message);
}

// --- may its site? (start_wait.h)

ordering::StartWait::Here StewardServer::here() const {
  return {CommonServer::here().raised, reach().view >> 32, execution_.executed(),
          core_->progress().leader_site == self_.site};
}

wire::SiteSilence StewardServer::site_silence() const {
  if (!start_wait_.waits() || start_wait_.has_voting_site()) return wire::SITE_VOTES;
  return start_wait_.awaited() ? wire::SITE_LEARNS : wire::SITE_ASKS;
}

void StewardServer::follow_start_wait() {
  const ordering::StartWait::Here now = here();
  // Its peers remember it, so its site is not empty. They may run a release that does not answer.
  if (readmission_->state() == ordering::Readmission::State::kLearning)
    start_wait_.end_unless_binding();
  // What was decided in an earlier view may break a forgotten promise for a later one.
  if (start_wait_.follow(now) && now.view != start_wait_.remembered().view) forget_held_promises();
  if (!start_wait_.waits()) return;
  if (std::exchange(awaited_in_round_, start_wait_.rounds()) == start_wait_.rounds()) return;
  const Sequence awaited = start_wait_.awaited().value_or(0);
  if (awaited <= now.executed) return;
  wire::Introduction out;
  const Sequence furthest = now.executed + kExtendWindows * config_.ordering.wide_window;
  out.mutable_awaited()->set_sequence(std::min(awaited, furthest));
  tell_leader_site(out);
}

void StewardServer::on(step::ConnectionId connection, const wire::Query& in) {
  if (start_wait_.is_outdated(execution_.executed()) && !wire::is_probe(in)) {
    return count(ordering::counters::kReadRefused);
  }
  answers_.read(connection, in);
}

// Asks in time to be allowed more, and says what had to wait for it.
void StewardServer::follow_reach() {
  if (readmission_->state() == ordering::Readmission::State::kLearning) return;
  const ordering::Readmission::Reach now = reach();
  const Sequence window = config_.ordering.wide_window;
  if (!readmission_->asked().covers({now.view, now.sequence + kAheadWindows * window})) {
    ordering::Readmission::Actions actions;
    readmission_->extend({now.view, now.sequence + kExtendWindows * window}, actions);
    apply(std::move(actions));
  }
  if (!may_promise()) return;
  for (step::Outgoing& outgoing : std::exchange(held_back_, {}))
    out_.sends.push_back(std::move(outgoing));
  for (hierarchy::Sign& one : std::exchange(held_signs_, {})) sign(std::move(one));
}

void StewardServer::hold_back() {
  if (may_promise()) return;
  const bool waits = readmission_->state() != ordering::Readmission::State::kLearning;
  std::vector<step::Outgoing> sends;
  for (step::Outgoing& outgoing : std::exchange(out_.sends, {})) {
    const bool own = (outgoing.kind == wire::KIND_HIERARCHY && outgoing.promise) ||
                     outgoing.kind == wire::KIND_SHARE || outgoing.kind == wire::KIND_ACCUSATION;
    if (!own) {
      sends.push_back(std::move(outgoing));
    } else if (waits && held_back_.size() < kMaxHeldBack) {
      held_back_.push_back(std::move(outgoing));
    }
  }
  out_.sends = std::move(sends);
}

step::Output StewardServer::take_output() {
  hold_back();
  ordering::write_lives(*readmission_, out_);
  for (step::Outgoing& outgoing : out_.sends) {
    const bool promises =
        outgoing.kind == wire::KIND_HIERARCHY || outgoing.kind == wire::KIND_SHARE;
    if (outgoing.promise && promises) outgoing.life = readmission_->life();
  }
  return std::exchange(out_, {});
}

// --- sequences that others wait for (awaited.h)

// The leader site brings all there. Its representative has to; the others give it longer.
void StewardServer::follow_awaited() {
  const hierarchy::Progress now = core_->progress();
  const Sequence executed = execution_.executed();
  if (!voting() || !awaited_.highest(executed) || now.leader_site != self_.site) {
    empty_due_ = awaited_told_ = false;
    return;
  }
  if (idle_timer_ && idle_at_ == executed) return;
  empty_due_ = awaited_told_ = false;
  idle_timer_ = true;
  idle_at_ = executed;
  Duration after = awaited_.pace(executed);
  if (now.leader != self_) after += config_.timeouts.view_change / kTellAwaitedPart;
  set_timer(step::timer_id(step::TimerClass::kIdle), after);
}

// The representative may not have been asked, so it is told before it is expected to do anything.
void StewardServer::on_idle_timer() {
  idle_timer_ = false;
  const ServerId leader = core_->progress().leader;
  const Sequence executed = execution_.executed();
  const auto highest = awaited_.highest(executed);
  if (!voting() || executed != idle_at_ || !highest || leader.site != self_.site) return;
  idle_timer_ = true;
  const Duration patience = config_.timeouts.view_change;
  set_timer(step::timer_id(step::TimerClass::kIdle),
            leader == self_ ? patience : patience / kTellAwaitedPart);
  empty_due_ = leader == self_ || awaited_told_;
  if (leader == self_) return;
  awaited_told_ = true;
  wire::Introduction out;
  out.mutable_awaited()->set_sequence(*highest);
  out.mutable_awaited()->set_heard(true);
  send({leader}, wire::KIND_INTRODUCTION, out);
}

}  // namespace steward::replica
