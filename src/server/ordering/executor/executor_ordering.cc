#include "server/ordering/executor/executor_ordering.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "server/step/timer_owners.h"

namespace steward::delivery {
namespace {

wire::StableCheckpoint as_certificate(const wire::StateAt& checkpoint) {
  wire::StableCheckpoint certificate;
  certificate.set_sequence(checkpoint.sequence());
  certificate.set_digest(checkpoint.digest());
  return certificate;
}

wire::TrustedSiteMessage batch_request(Sequence first, Sequence last) {
  wire::TrustedSiteMessage message;
  message.mutable_batch_request()->set_first(first);
  message.mutable_batch_request()->set_last(last);
  return message;
}

std::vector<ServerId> other_members(const ordering::EpochConfig& epoch) {
  std::vector<ServerId> members;
  for (ServerIndex member = 0; member < epoch.site().members(); ++member) {
    if (member != epoch.self.server) members.push_back({epoch.self.site, member});
  }
  return members;
}

}  // namespace

ExecutorOrdering::ExecutorOrdering(const ordering::EpochConfig& epoch, step::ReplicatedState state,
                                   const step::SessionExport& sessions, step::Outbox& box)
    : epoch_(epoch),
      interval_(epoch.cluster.ordering.wide_checkpoint_interval),
      state_(state),
      box_(box),
      log_(interval_, box),
      supplier_(epoch.cluster, log_, box),
      catch_up_(epoch.site(), epoch.self.server),
      sessions_(sessions),
      reads_(epoch.site().servers.size()),
      timer_(step::TimerClass::kPosition, box),
      has_state_(!state.application.initial_state()) {}

// --- starting

// An executor stores no snapshot while it has no state.
bool ExecutorOrdering::load(const step::OrderingPages& pages) {
  has_state_ = true;
  return pages.empty();
}

void ExecutorOrdering::start(const std::optional<wire::StableCheckpoint>& installed) {
  if (installed && installed->sequence() == executed()) note_checkpoint(installed->digest());
  reads_.start(executed());
  on_tick();
}

void ExecutorOrdering::ask_for_certificate() {
  box_.send(other_members(epoch_), wire::KIND_TRUSTED_SITE, batch_request(0, 0));
}

std::optional<wire::StableCheckpoint> ExecutorOrdering::certificate_in(
    const verify::Inbound& message) const {
  const auto* in = std::get_if<verify::Delivered>(&message);
  if (in == nullptr || !in->body.has_confirmed()) return std::nullopt;
  return as_certificate(in->body.confirmed());
}

// --- inputs

// A client has sent its update to the trusted nodes as well, and the executor answers in its turn.
bool ExecutorOrdering::submit(const verify::CheckedUpdate& update) {
  if (!update.reports_clock) return true;
  wire::TrustedSiteMessage message = report();
  message.mutable_report()->set_clock_report(update.encoded);
  send_report(box_.others(), message);
  return true;
}

void ExecutorOrdering::receive(ServerId from, const verify::Inbound& message) {
  if (const auto* in = std::get_if<verify::Delivered>(&message)) return on_delivered(from, *in);
  if (const auto* in = std::get_if<verify::Reported>(&message)) {
    return catch_up_.on_announced(from.server, in->body.executed());
  }
  // The verifier admits nothing else to an executor.
  const auto& in = std::get<wire::TrustedSiteMessage>(message);
  if (in.has_position()) on_position(from, in.position());
  if (in.has_batch_request()) supplier_.on_request(from.server, in.batch_request());
  if (in.has_pages_request()) {
    wire::TrustedSiteMessage answer;
    *answer.mutable_pages_answer() = sessions_.answer(in.pages_request());
    box_.send({from}, wire::KIND_TRUSTED_SITE, answer);
  }
}

void ExecutorOrdering::on_delivered(ServerId from, const verify::Delivered& in) {
  log_.add(in);
  if (!in.batch) return fetch(in.body.confirmed());
  if (from.server == catch_up_.source() && in.body.sequence() > executed() + 1) {
    catch_up_.on_announced(from.server, in.body.sequence());
  }
}

void ExecutorOrdering::on_position(ServerId from, const wire::NodePosition& in) {
  catch_up_.on_announced(from.server, in.delivered());
  reads_.on_position(from.server, in);
  stable_ = std::max<Sequence>(stable_, in.stable());
  if (in.reads() == wire::READS_ALLOWED && in.delivered() <= executed()) has_caught_up_ = true;
  if (!in.has_wanted() && !in.wants_receipt()) return;
  wire::TrustedSiteMessage answer = report();
  if (in.wants_receipt()) answer.mutable_report()->set_receipt(log_.receipt());
  if (in.has_wanted()) {
    const Sequence wanted = in.wanted().sequence();
    // The trusted nodes have given the older checkpoint up, and need f+1 executors at one.
    if (wanted > target_) state_.transfers.stop_wide();
    fetch(in.wanted());
    wire::SessionsOffer& offer = *answer.mutable_report()->mutable_sessions();
    offer = sessions_.offer(wanted);
    offer.set_moved_on(executed() >= wanted + interval_ ||
                       std::max<Sequence>(wanted, 1) <= unavailable_);
  }
  send_report({from}, answer);
}

void ExecutorOrdering::on_timer(step::TimerName timer) {
  const auto own = step::timer_of<step::ExecutorTimer>(timer.timer_class);
  STEWARD_CHECK(own.has_value());
  switch (*own) {
    case step::ExecutorTimer::kSupply:
      return supplier_.on_timer();
    case step::ExecutorTimer::kPosition:
      return on_tick();
  }
}

void ExecutorOrdering::on_tick() {
  if (const auto request = catch_up_.on_tick(executed())) {
    const Sequence last = std::min(request->last, log_.first_waiting().value_or(request->last));
    box_.send({box_.in_site(request->member)}, wire::KIND_TRUSTED_SITE,
              batch_request(executed() + 1, last));
  }
  // Only a snapshot that was fetched before the start comes without its receipt. The others
  // forget the initial state once they have confirmed a checkpoint.
  if (!has_receipt() || !has_state_) ask_for_certificate();
  send_report(other_members(epoch_), report());
  reported_ = executed();
  is_idle_ =
      std::exchange(ticked_at_, executed()) == executed() && !catch_up_.is_behind(executed());
  const TimeoutConfig& timeouts = epoch_.cluster.timeouts;
  timer_.restart(is_idle_ ? timeouts.idle_status_interval : timeouts.status_interval);
}

// --- state transfer

void ExecutorOrdering::fetch(const wire::StateAt& checkpoint) {
  const Sequence sequence = checkpoint.sequence();
  if (sequence <= executed() || state_.transfers.holds_wide(sequence)) return;
  target_ = std::max(target_, sequence);
  state_.transfers.fetch_wide(as_certificate(checkpoint), epoch_.self);
}

void ExecutorOrdering::on_fetched(const step::Fetched& fetched) {
  unavailable_ = std::max(unavailable_, fetched.gone);
  if (!fetched.certificate) return;
  if (!fetched.wide) return state_.transfers.discard();
  if (fetched.certificate->sequence() == 0) return;  // It is the initial state.
  held_.set_sequence(fetched.certificate->sequence());
  held_.set_digest(fetched.certificate->digest());
}

// A state of other sites waits for the trusted nodes, which may have noticed a fork.
void ExecutorOrdering::follow_fetch() {
  if (held_.sequence() > executed() && held_.sequence() <= log_.confirmed()) {
    probe<"executor installs a checkpoint">();
    install(held_.sequence());
    state_.checkpoints.store_installed(held_.sequence(), {});
    note_checkpoint(held_.digest());
  }
  if (held_.sequence() > 0 && held_.sequence() <= executed()) {
    held_.Clear();
    state_.transfers.drop_wide();
  }
  if (target_ > 0 && target_ <= executed()) {
    target_ = 0;
    state_.transfers.stop_wide();
  }
}

void ExecutorOrdering::install(Sequence checkpoint) {
  state_.application.install(checkpoint);
  has_state_ = true;
}

// --- executing and reporting

void ExecutorOrdering::execute_waiting(bool replaying) {
  if (!has_state_ && state_.transfers.holds_wide(0)) install(0);
  if (!has_state_) return;
  while (const wire::BatchPtr batch = log_.take_next(executed())) {
    const Sequence sequence = executed() + 1;
    state_.application.execute(sequence, batch);
    if (sequence % interval_ != 0) continue;
    const crypto::Digest digest = state_.application.checkpoint();
    state_.checkpoints.keep_wide();
    state_.checkpoints.take(sequence, {}, replaying);
    note_checkpoint(digest.str());
  }
}

// The state that has just been stored is this checkpoint. The one before it stays on disk, too.
void ExecutorOrdering::note_checkpoint(const Bytes& digest) {
  state_.checkpoints.store_wide(true);
  wire::StateAt checkpoint;
  checkpoint.set_sequence(executed());
  checkpoint.set_digest(digest);
  log_.on_checkpoint(checkpoint);
  sessions_.forget_before(executed() - interval_);
  has_new_checkpoint_ = true;
}

// Under wide Paxos the confirmed checkpoint is stable, and it is one of the last two.
std::optional<Sequence> ExecutorOrdering::oldest_needed_wide_checkpoint() const {
  if (epoch_.cluster.wide != WideProtocol::kPbft) return std::nullopt;
  return stable_;
}

void ExecutorOrdering::finish_step() {
  // 1. Batches may make a transfer needless, and an installed checkpoint may let others follow.
  execute_waiting(false);
  follow_fetch();
  execute_waiting(false);
  (void)state_.replies.send_replies();

  // 2. The trusted nodes wait for checkpoints, and pace the order by the executors' progress.
  if (std::exchange(has_new_checkpoint_, false) || executed() >= reported_ + kBatchesInReport) {
    reported_ = executed();
    send_report(box_.others(), report());
  }
  if (is_idle_ && (executed() > ticked_at_ || catch_up_.is_behind(executed()))) {
    is_idle_ = false;
    catch_up_.start_interval();
    timer_.restart(epoch_.cluster.timeouts.status_interval);
  }
}

wire::TrustedSiteMessage ExecutorOrdering::report() const {
  wire::TrustedSiteMessage message;
  wire::ExecutorReport& report = *message.mutable_report();
  report.set_executed(executed());
  report.set_source(catch_up_.source());
  *report.mutable_checkpoints() = log_.checkpoints();
  report.set_wants_checkpoint(state_.checkpoints.wants_checkpoint(false));
  return message;
}

// A report promises that its checkpoints are durable.
void ExecutorOrdering::send_report(std::vector<ServerId> to,
                                   const wire::TrustedSiteMessage& message) {
  box_.send(std::move(to), wire::KIND_TRUSTED_SITE, message);
  box_.output().sends.back().promise = true;
}

void ExecutorOrdering::add_status(wire::StatusReply& reply) const {
  reply.set_local_leader(catch_up_.source());
}

void ExecutorOrdering::check_invariants() const {
  if (!has_state_) return;
  log_.check_invariants();
  STEWARD_CHECK(log_.last() == executed());
  STEWARD_CHECK(held_.sequence() == 0 || state_.transfers.holds_wide(held_.sequence()));
}

}  // namespace steward::delivery
