// How a server is kept from voting while it may have forgotten what it voted for: readmission.h.

#include "common/check.h"
#include "ordering/lives.h"
#include "ordering/promises.h"
#include "replica/composed_server.h"

namespace steward::replica {
namespace {

// Held back while the server asks, which is one round trip in the site unless too few answer.
constexpr std::size_t kMaxHeldBack = 1024;
// Others are told of an awaited sequence after this part of a leader's time-out, and again.
constexpr int kTellAwaitedPart = 16;

bool speaks_for_server(wire::Kind kind) {
  return kind == wire::KIND_TIMER_EXPIRED || kind == wire::KIND_SHARE ||
         kind == wire::KIND_REFRESH || kind == wire::KIND_ACCUSATION;
}

bool is_local_protocol(wire::Kind kind) {
  return kind == wire::KIND_AGREEMENT || kind == wire::KIND_VIEW_CHANGE;
}

}  // namespace

ordering::Readmission::Standing ComposedServer::standing() const {
  const agreement::Progress now = core_->progress();
  return {now.view, now.installed, now.changing, now.stable};
}

void ComposedServer::on(ServerId from, const verify::Introduced& in) {
  if (in.body.has_doubt()) return on_doubt(from, in.body.doubt());
  if (in.body.has_sure()) return on_sure(from, in.body.sure());
  if (in.body.has_awaited()) {
    const agreement::Progress now = core_->progress();
    return awaited_.ask(from, in.body.awaited().sequence(), now.stable, now.committed);
  }
  ordering::Readmission::Actions actions;
  readmission_->receive(from.server, in, standing(), actions);
  apply(std::move(actions));
}

bool ComposedServer::heard_in_time(ServerId from, const verify::LocalAgreement& in) {
  if (!in.life || from == self_) return true;
  ordering::Readmission::Actions actions;
  const bool current = readmission_->heard(from.server, *in.life, actions);
  apply(std::move(actions));
  if (!current) count(ordering::counters::kOldIncarnationVote);
  return current;
}

void ComposedServer::look_for_own_birth(
    const std::map<agreement::PeerId, agreement::Birth>& births) {
  const auto own = births.find(self_.server);
  if (own == births.end()) return;
  ordering::Readmission::Actions actions;
  readmission_->shown(own->second, standing(), actions);
  apply(std::move(actions));
}

void ComposedServer::apply(ordering::Readmission::Actions actions) {
  for (const auto& [peer, birth] : actions.reborn) step_core(agreement::PeerReborn{peer, birth});
  if (actions.memory_lost) {
    count(ordering::counters::kStateLost);
    held_back_.clear();
    step_core(agreement::MemoryLost{readmission_->life().since()});
  }
  if (actions.admitted) {
    step_core(agreement::StartVoting{});
    for (step::Outgoing& outgoing : std::exchange(held_back_, {})) {
      out_.sends.push_back(std::move(outgoing));
    }
  }
  perform(actions, signs_, *this);
}

step::Output ComposedServer::take_output() {
  hold_back();
  stamp();
  return std::exchange(out_, {});
}

// What the server says for itself waits until it may vote; if it forgot, it says nothing.
void ComposedServer::hold_back() {
  if (voting()) return;
  std::vector<step::Outgoing> sends;
  for (step::Outgoing& outgoing : std::exchange(out_.sends, {})) {
    STEWARD_CHECK(!is_local_protocol(outgoing.kind) || !outgoing.promise);
    if (!speaks_for_server(outgoing.kind)) {
      sends.push_back(std::move(outgoing));
    } else if (readmission_->state() == ordering::Readmission::State::kAsking &&
               held_back_.size() < kMaxHeldBack) {
      held_back_.push_back(std::move(outgoing));
    }
  }
  out_.sends = std::move(sends);
}

// --- sequences that others wait for (awaited.h)

// The time without a batch. A follower gives the leader longer.
void ComposedServer::follow_awaited() {
  const agreement::Progress now = core_->progress();
  if (!voting() || !awaited_.highest(now.committed)) {
    empty_due_ = false;
    return;
  }
  if (idle_timer_ && idle_at_ == now.committed) return;
  empty_due_ = false;
  idle_timer_ = true;
  idle_at_ = now.committed;
  Duration after = awaited_.pace(now.committed);
  if (now.leader != self_.server) after += config_.timeouts.view_change / kTellAwaitedPart;
  set_timer(step::timer_id(step::TimerClass::kIdle), after);
}

// Whoever was asked tells the others: the leader may not have been, nor those who would replace it.
void ComposedServer::on_idle_timer() {
  idle_timer_ = false;
  const agreement::Progress now = core_->progress();
  const auto highest = awaited_.highest(now.committed);
  if (!voting() || !highest || now.committed != idle_at_) return;
  empty_due_ = true;
  idle_timer_ = true;
  set_timer(step::timer_id(step::TimerClass::kIdle),
            config_.timeouts.view_change / kTellAwaitedPart);
  if (now.leader == self_.server) return;
  wire::Introduction out;
  out.mutable_awaited()->set_sequence(*highest);
  send(others(), wire::KIND_INTRODUCTION, out);
}

// --- what leaves

// What is promised says which durable step it rests on.
void ComposedServer::stamp() {
  ordering::write_lives(*readmission_, out_);
  for (step::Outgoing& outgoing : out_.sends) {
    STEWARD_CHECK(ordering::binding(outgoing.kind) != ordering::Binding::kAlways ||
                  outgoing.promise);
    if (outgoing.promise && is_local_protocol(outgoing.kind)) outgoing.life = readmission_->life();
  }
}

}  // namespace steward::replica
