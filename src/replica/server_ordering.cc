// How a server orders the events of its site, executes them and lets the site speak as one.

#include "common/check.h"
#include "common/probe.h"
#include "ordering/promises.h"
#include "replica/composed_server.h"
#include "site/machine_timers.h"

namespace steward::replica {
namespace {

// A timer proof is repeated until the time-out has been ordered.
constexpr Duration kRepeatExpiry = 500ms;
// While batches are in flight, the next one waits until it is this full: half a batch.
constexpr std::size_t kFullEnough = 2;
// Followers see that updates wait, and not why. A leader that holds them back shows by an empty
// batch that it is there, after this part of their time-out.
constexpr int kSignOfLifePart = 8;

bool is_of_state(site::LmTimerId timer) {
  return timer == site::kStateTimer || timer == site::kStateGoneTimer;
}

bool is_signed(const wire::AgreementMessage& body) {
  return body.has_pre_prepare() || body.has_prepare() || body.has_commit() ||
         body.has_checkpoint() || body.has_view_change() || body.has_new_view();
}

wire::Kind kind_of(const wire::AgreementMessage& body) {
  const bool views = body.has_view_change() || body.has_new_view() || body.has_evidence();
  return views ? wire::KIND_VIEW_CHANGE : wire::KIND_AGREEMENT;
}

}  // namespace

// --- the local protocol

void ComposedServer::on(ServerId from, const verify::LocalAgreement& in) {
  if (!heard_in_time(from, in)) return;
  if ((*in.message)->body.message_case() == wire::AgreementMessage::MESSAGE_NOT_SET)
    return;  // spare
  if (const wire::BatchPtr& batch = (*in.message)->batch;
      batch && from.server == core_->progress().leader) {
    for (const Bytes& event : batch->items) transit_.saw(event.size());
  }
  look_for_own_birth((*in.message)->births);
  if (signs_) {
    const agreement::Message& message = **in.message;
    proposals_.heard(
        from, message.body, [&] { return message.header; }, core_->progress());
  }
  if (waits_for_start(from, in)) return;
  step_core(agreement::Received{in.message});
}

void ComposedServer::step_core(agreement::Event event) {
  agreement::Actions actions;
  core_->step(std::move(event), actions);
  apply(std::move(actions));
  report_checkpoints();
}

// The core hears of a checkpoint only when all the batches of its last step have been executed.
void ComposedServer::report_checkpoints() {
  while (!checkpoints_.empty()) {
    agreement::Actions actions;
    core_->step(checkpoints_.front(), actions);
    checkpoints_.pop_front();
    apply(std::move(actions));
  }
}

void ComposedServer::apply(agreement::Actions actions) {
  for (const agreement::Append& append : actions.appends) {
    step::layout::put_record(append.record, out_.write);
    if (!append.lazy) out_.sync = true;
  }
  if (actions.truncate) step::layout::truncate_records(*actions.truncate, out_.write);
  for (agreement::Send& send : actions.sends) send_agreement(std::move(send));
  for (const agreement::TimerChange& change : actions.timers) {
    out_.timers.push_back({step::timer_id(step::TimerClass::kCore, change.timer), change.after});
  }
  for (const agreement::Commit& one : actions.commits) commit(one);
  if (actions.fetch && actions.fetch->certificate.sequence() > machine_.executed()) {
    snapshots_.fetch(actions.fetch->certificate, actions.fetch->from);
  }
}

void ComposedServer::send_agreement(agreement::Send send) {
  if (send.body.has_committed() && transit_.is_on_its_way(*send.batch, self_.site)) {
    return count(ordering::counters::kBatchInFlight);
  }
  step::Outgoing outgoing;
  if (send.to) {
    outgoing.to_self = *send.to == self_.server;
    if (!outgoing.to_self) outgoing.to.push_back(in_site(*send.to));
  } else {
    outgoing.to_self = true;
    outgoing.to = others();
  }
  outgoing.promise = send.promise;
  STEWARD_CHECK(!ordering::binds(send.body) || send.promise);
  outgoing.sign = signs_ && is_signed(send.body);
  outgoing.kind = kind_of(send.body);
  outgoing.body = send.body.SerializeAsString();
  outgoing.attachment = std::move(send.batch);
  out_.sends.push_back(std::move(outgoing));
}

void ComposedServer::propose() {
  while (core_->can_propose() && !queue_.empty()) {
    const bool gathers = config_.ordering.optimised && proposed_ > core_->progress().committed;
    if (gathers && queue_.bytes() < config_.ordering.max_batch_bytes / kFullEnough) return;
    std::vector<Bytes> items = queue_.take_timeouts(site::kStartTimer);
    if (items.empty() && !doubts()) items = queue_.take(window());
    if (items.empty()) break;
    proposed_ = std::max(proposed_, core_->progress().committed) + 1;
    out_.marks.push_back({step::Mark::Kind::kOrderingStarted, proposed_});
    step_core(agreement::Propose{wire::make_batch(std::move(items))});
  }
  // An empty batch does nothing at all but to bring the site on, and is no matter of latencies.
  const bool silent =
      window_.holds_back() && quiet_ >= config_.timeouts.view_change / kSignOfLifePart;
  const bool due = empty_due_ || ((silent || log_is_full()) && !doubts());
  if (!due || !core_->can_propose() || proposed_ > core_->progress().committed) return;
  empty_due_ = false;
  proposed_ = core_->progress().committed + 1;
  step_core(agreement::Propose{wire::make_batch({})});
}

void ComposedServer::commit(const agreement::Commit& commit) {
  if (commit.sequence <= machine_.executed()) return;  // the snapshot already holds it
  if (stalled_.empty() && !lacks_state(*commit.batch)) return execute(commit);
  probe<"execution waits for the state of other sites">();
  stalled_.push_back(commit);
}

void ComposedServer::execute(const agreement::Commit& commit) {
  if (!replaying_) out_.marks.push_back({step::Mark::Kind::kOrdered, commit.sequence});
  logged(commit.sequence, *commit.batch);
  quiet_ = Duration(0);
  site::LmOutputs outputs;
  machine_.execute(commit.sequence, *commit.batch, outputs);
  out_.ordered.push_back({commit.sequence, commit.batch, std::move(outputs.taken)});
  if (auto taken = execution_.take_checkpoint(); taken && config_.sites.size() > 1) {
    snapshots_.keep_wide(taken->first, std::move(taken->second));
  }
  for (const auto& [n, digest] : execution_.take_digests()) forks_.on_checkpoint(n, digest);
  for (const auto& [client, epoch] : outputs.renewals) {
    out_.orders.push_back("order of " + to_hex(client) + " at event " +
                          std::to_string(commit.sequence) +
                          " of this site: renew the key shares of epoch " + std::to_string(epoch));
  }
  if (outputs.installed) store_installed(commit.sequence);
  apply(outputs);
  for (state::Execution::Done& done : execution_.take_executed()) {
    out_.executed.push_back({done.sequence, std::move(done.batch)});
  }
  if (commit.sequence % config_.ordering.checkpoint_interval == 0) {
    take_checkpoint(commit.sequence);
  }
}

// The pages go to the store in the same write as the marker; what the core then promises about
// this checkpoint leaves after that write.
void ComposedServer::take_checkpoint(Sequence local) {
  PageChanges changes;
  machine_.collect(changes);
  snapshots_.pages().apply(changes, 0);
  execution_.flush();
  const crypto::Digest digest = snapshots_.pages().root();
  snapshots_.keep(local, digest, replaying_);
  store_wide_state();
  checkpoints_.push_back({local, digest});
}

// --- the logical machine

void ComposedServer::apply(const site::LmOutputs& outputs) {
  for (const site::UpdateKey& key : outputs.updates) queue_.forget_update(key);
  for (const site::UpdateKey& key : outputs.repeated) queue_.drop_update(key);
  for (const auto& [timer, generation] : outputs.timeouts) {
    queue_.forget_timeout(timer, generation);
  }
  for (const SiteId site : outputs.heard_from) {
    const site::blink::Link& link = machine_.links().at(site);
    queue_.forget_site_data(site, link.next_in(), link.last_ack_number());
  }
  for (const site::RenewalSlot& slot : outputs.filled) queue_.forget_renewal(slot);
  for (const SiteId site : outputs.not_taken) {
    queue_.rewind(site, machine_.links().at(site).next_in());
  }
  if (replaying_) return;
  if (outputs.started.contains({self_.server, nonce_})) {
    start_.sure = true;
    start_wait_.note_own_start(machine_.memory().starts());
  }
  if (outputs.renews || !outputs.timeouts.empty()) follow_refresh();
  for (const site::LmTimerArm& arm : outputs.timers) arm_lm_timer(arm);
  if (outputs.signing) start_signing(*outputs.signing);
  for (const SiteId site : outputs.changed_links) pump(site);
  const auto& ack = machine_.latest_ack();
  signing_.release_below(machine_.first_needed_batch(), ack ? ack->batch : 0);
}

void ComposedServer::arm_lm_timer(const site::LmTimerArm& arm) {
  const step::TimerId timer = step::timer_id(step::TimerClass::kLogicalMachine, arm.timer);
  if (arm.after) {
    lm_timers_[arm.timer] = arm.generation;
    // Of a state server_state.cc says when; what was said of the one before must not be repeated.
    out_.timers.push_back({timer, is_of_state(arm.timer) ? std::nullopt : arm.after});
    return;
  }
  const auto it = lm_timers_.find(arm.timer);
  if (it == lm_timers_.end() || it->second != arm.generation) return;
  lm_timers_.erase(it);
  expiries_.erase(arm.timer);
  out_.timers.push_back({timer, std::nullopt});
}

// Inside a logical machine time passes when enough servers say so (SPEC 2.2).
void ComposedServer::on_lm_timer(site::LmTimerId timer) {
  const auto it = lm_timers_.find(timer);
  if (it == lm_timers_.end()) return;
  if (!machine_.armed(timer, it->second)) {
    lm_timers_.erase(it);
    expiries_.erase(timer);
    return;
  }
  wire::TimerExpired expired;
  expired.set_timer(timer);
  expired.set_generation(it->second);
  const bool held_back =
      timer == site::kPatienceTimer ? !may_give_up_on_sites() : holds_back_expiry(timer);
  if (!held_back) say_expired(expired);
  set_timer(step::timer_id(step::TimerClass::kLogicalMachine, timer), kRepeatExpiry);
}

void ComposedServer::say_expired(const wire::TimerExpired& expired) {
  step::Outgoing outgoing;
  outgoing.to = others();
  outgoing.to_self = true;
  outgoing.sign = true;
  outgoing.promise = is_of_state(expired.timer());  // that it is durable here
  outgoing.kind = wire::KIND_TIMER_EXPIRED;
  outgoing.body = expired.SerializeAsString();
  out_.sends.push_back(std::move(outgoing));
}

void ComposedServer::on(ServerId from, const verify::ExpiredTimer& in) {
  // Only the newest word of each server on each timer counts, and only on timers that exist.
  if (!machine_.has_timer(in.timer)) return count(ordering::counters::kUnknownTimer);
  auto& expiries = expiries_[in.timer];
  Expiry& expiry = expiries[from.server];
  if (in.generation > expiry.generation) expiry = {in.generation, 0, {}};
  if (in.generation == expiry.generation) {
    ++expiry.times;
    expiry.proof = in.proof;
  }
  if (!machine_.armed(in.timer, in.generation)) return;
  wire::LmTimeout timeout;
  timeout.set_timer(in.timer);
  timeout.set_generation(in.generation);
  for (const auto& [server, other] : expiries) {
    if (other.generation == in.generation) timeout.add_proofs(other.proof);
  }
  std::uint32_t needed =
      is_of_state(in.timer) ? site_.quorums().quorum() : site_.quorums().one_correct();
  if (machine_.lacks_forwarder(timeout)) {
    // A forwarder that is up has said so when we say it for the second time.
    if (expiries[self_.server].times < 2) return;
    needed = site_.quorums().quorum();
  }
  if (static_cast<std::uint32_t>(timeout.proofs_size()) < needed) return;
  queue_.add_timeout(std::move(timeout));
}

// --- the site's signature and the links

void ComposedServer::start_signing(const site::LmOutputs::Signing& signing) {
  site::ThresholdSign::Statement statement;
  statement.bytes =
      wire::site_statement(domain_, self_.site, signing.batch, signing.leaf_count, signing.root);
  statement.root = signing.root;
  statement.leaf_count = signing.leaf_count;
  out_.marks.push_back({step::Mark::Kind::kSigningStarted, signing.batch});
  site::SigningActions actions;
  signing_.start(signing.batch, std::move(statement), actions);
  apply(std::move(actions));
}

void ComposedServer::apply(site::SigningActions actions) {
  evidence_.perform(actions);
  if (actions.signed_statements.empty()) return;
  for (const site::StatementId& id : actions.signed_statements) {
    out_.marks.push_back({step::Mark::Kind::kSigned, id.number});
  }
  for (const auto& [site, link] : machine_.links()) pump(site);
}

void ComposedServer::on(ServerId from, const verify::ShareReceived& in) {
  site::SigningActions actions;
  signing_.on_share(from.server, in.share, in.header, actions);
  apply(std::move(actions));
}

void ComposedServer::on(ServerId from, const wire::ShareRequest& in) {
  site::SigningActions actions;
  signing_.on_request(from.server, in, actions);
  apply(std::move(actions));
}

void ComposedServer::repeat_ack(ServerId to) {
  site::blink::ForwarderActions actions;
  forwarder_.repeat_ack(to, machine_, signing_, actions);
  apply(std::move(actions));
}

void ComposedServer::pump(SiteId site) {
  site::blink::ForwarderActions actions;
  forwarder_.pump(site, machine_, signing_, actions);
  apply(std::move(actions));
}

void ComposedServer::apply(site::blink::ForwarderActions actions) {
  for (const auto& one : actions.sends) send({one.to}, wire::KIND_SITE_DATA, one.data);
  for (const auto& timer : actions.retransmit_timers) {
    out_.timers.push_back({step::timer_id(step::TimerClass::kRetransmit, timer.link), timer.after});
  }
  for (const auto& [to, after] : actions.ack_timers) {
    set_timer(
        step::timer_id(step::TimerClass::kAckRepeat, std::uint64_t{to.site} << 32 | to.server),
        after);
  }
  site::SigningActions signing;
  for (const site::BatchNumber batch : actions.wanted) signing_.want(batch, signing);
  apply(std::move(signing));
}

void ComposedServer::on(ServerId from, const verify::SiteDataReceived& in) {
  // The peer of a virtual link spreads what it receives in its site.
  if (from.site != self_.site) send(others(), wire::KIND_SITE_DATA, *in.data);
  if (!hear_greeting(from, *in.data)) return count(ordering::counters::kSiteNotStarted);
  const SiteId site = in.data->site();
  const site::blink::Link& link = machine_.links().at(site);
  const auto [first, last] = site::link_range(*in.data);
  if (last != 0 && last < link.next_in()) {
    count(ordering::counters::kRepeatedSiteData);
    if (from.site == site) repeat_ack(from);
    return;
  }
  watch_proposals(*in.data);
  queue_.add_site_data(in.data);
}

}  // namespace steward::replica
