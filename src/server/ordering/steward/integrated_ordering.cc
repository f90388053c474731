#include "server/ordering/steward/integrated_ordering.h"

#include <algorithm>
#include <utility>

#include "common/overloaded.h"
#include "common/probe.h"
#include "protocol/steward/context.h"
#include "protocol/steward/time_outs.h"
#include "server/ordering/counters.h"
#include "server/ordering/updates.h"
#include "server/step/timer_owners.h"
#include "server/step/unusable_snapshot.h"
#include "wire/limits.h"
#include "wire/status_counters.h"

namespace steward::ordering {
namespace {

// How far above the executed sequence number a server may ask the sites to go. A recovering server
// asks for its whole reach, which is five windows and the slack (promise_guard.cc).
Sequence furthest_awaited(const ClusterConfig& config) {
  return 8 * Sequence{config.ordering.wide_window} + hierarchy::kWindowSlack;
}

EmptyBatches::Options global_empty_batches(const ClusterConfig& config) {
  const Duration t1 = config.timeouts.view_change;
  return {{furthest_awaited(config), t1 / 4}, t1 / 8, t1, true};
}

// Correct servers of this site have signed `certified`, so a server with another digest is wrong.
// It would never fetch their state, because it keeps up with the order whatever its state is. Under
// older rules, the digests of correct servers can differ.
void require_same_state(const step::Checkpoints& own,
                        const wire::hierarchy::SiteCheckpoint& certified, Rules rules) {
  if (!rules.has(Feature::kComparedCheckpoints)) return;
  const auto newest = own.newest();
  if (!newest || newest->first != certified.sequence()) return;
  if (newest->second.view() == certified.digest()) return;
  throw step::UnusableSnapshot{bad_input(
      "this server's state differs from the one that its site has certified. Its cluster file or "
      "its service may differ from its peers'; its log names the settings that differ. Correct "
      "them, and start it with an empty data directory: see "
      "docs/recovery.md#a-server-has-lost-its-disk")};
}

}  // namespace

IntegratedOrdering::IntegratedOrdering(const EpochConfig& epoch, Options options,
                                       const step::layout::Stored& stored,
                                       step::ReplicatedState state, step::Outbox& box)
    : epoch_(epoch),
      renewals_(epoch, state.application, state.order, box),
      state_{state.application, renewals_, state.replies, state.checkpoints, state.transfers},
      box_(box),
      shared_(epoch, stored, options.confirmation, global_empty_batches(epoch.cluster), box),
      guard_(epoch, renewals_, gate_, start_wait_, box),
      messages_(epoch, signing_, signer_, box),
      pool_(epoch, renewals_, window_, transit_, box),
      executor_(epoch, {transit_, flow_, guard_, messages_, pool_, renewals_}, state_, box),
      catch_up_(epoch, renewals_, options.backlog, executor_, box),
      brake_(epoch.cluster, epoch.self.site, box),
      waits_(epoch, renewals_, pool_, window_, box),
      pace_(epoch, waits_, shared_, box),
      renewal_(epoch, std::move(options.share), std::move(options.signer), renewals_, signer_,
               evidence_, box) {
  evidence_.load(stored.evidence);
}

// --- starting

// The snapshots are numbered by the global order.
bool IntegratedOrdering::load(const step::OrderingPages& pages) {
  const step::Checkpoints::Stored stored = state_.checkpoints.stored();
  return stored.executed == stored.sequence && renewals_.load(pages);
}

void IntegratedOrdering::replay() {
  renewal_.start();
  executor_.replay();
}

void IntegratedOrdering::start(const std::optional<wire::StableCheckpoint>& installed) {
  if (installed) executor_.report_installed(*installed);
  start_wait_.start(executor_.core().last_possible_vote());
  executor_.resume();
  follow_gate(gate_.start());
}

// Peers show their stable checkpoint to a server that has executed nothing. Which peer answers
// depends on the attempt, so each is asked with the attempt that makes it the first. Other sites
// are asked too, since this site may need this server to certify a newer checkpoint.
void IntegratedOrdering::ask_for_certificate() {
  const auto [own_site, own_index] = epoch_.self;
  for (const ServerId peer : box_.others()) {
    wire::hierarchy::ServerMessage body;
    body.mutable_standing()->set_attempt(peer.server + epoch_.servers_of(own_site) - own_index);
    box_.send({peer}, wire::KIND_HIERARCHY, body);
  }
  wire::hierarchy::ServerMessage body;
  body.mutable_standing();
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    for (ServerIndex server = 0; site != own_site && server < epoch_.servers_of(site); ++server) {
      box_.send({{site, server}}, wire::KIND_HIERARCHY, body);
    }
  }
}

std::optional<wire::StableCheckpoint> IntegratedOrdering::certificate_in(
    const verify::Inbound& message) const {
  const auto* in = std::get_if<verify::SiteWordReceived>(&message);
  if (in == nullptr || !(*in->word)->body.has_site_checkpoint()) return std::nullopt;
  return certificate_of(**in->word);
}

// --- inputs

bool IntegratedOrdering::submit(const verify::CheckedUpdate& update) {
  pool_.on_client_update(update, progress().leader);
  pace_.on_client_update(update);
  return pool_.knows(key_of(update));
}

void IntegratedOrdering::on_message(ServerId from, const verify::Inbound& message) {
  brake_.on_heard(from.site);
  const Overloaded take{
      [&](const verify::HierarchyMessage& in) { on_server_message(from, in); },
      [&](const verify::SiteWordReceived& in) { on_site_message(from, in); },
      [&](const verify::Introduced& in) { on_introduction(from, in); },
      [&](const verify::ForwardedUpdates& in) { on_forwarded(from, in); },
      [&](const wire::PaceMessage& in) { pace_.on_message(from, in, progress()); },
      [&](const verify::ShareReceived& in) {
        if (is_current(from, in.life)) signer_.on_share(from, in);
      },
      [&](const wire::ShareRequest& in) { messages_.on_share_request(from, in, progress().aru); },
      [&](const verify::RefreshReceived& in) { renewal_.on_message(from, in); },
      [&](const verify::Accusation& in) { evidence_.on(from, in); },
      [&](const auto& /*other*/) { box_.count(counters::kOtherComposition); }};
  std::visit(take, message);
}

// The leader is sent what its followers time, and need not time that again.
void IntegratedOrdering::on_forwarded(ServerId from, const verify::ForwardedUpdates& in) {
  const hierarchy::Progress now = progress();
  waits_.forget_ordered_among(in);
  pool_.on_forwarded(from, in, now);
  const bool is_shown = in.overdue && from.site == epoch_.self.site && now.leader != epoch_.self;
  if (is_shown) waits_.on_shown(from.server, in, now.leader);
}

void IntegratedOrdering::on_server_message(ServerId from, const verify::HierarchyMessage& in) {
  if (!is_current(from, in.life)) return;
  const wire::hierarchy::ServerMessage& body = (*in.message)->body;
  if (body.has_sign_together()) return messages_.on_named(from.server, body.sign_together());
  if (body.has_standing()) pace_.on_standing(from, body.standing().aru());
  if (body.has_ordered()) catch_up_.on_ordered(**in.message);
  executor_.step(hierarchy::Received{in.message});
}

// The stable checkpoint takes the place of the batches before it, so this server must be able to
// give its state. A faulty server can hold a certificate back until that state is discarded.
void IntegratedOrdering::on_site_message(ServerId from, const verify::SiteWordReceived& in) {
  const hierarchy::SiteWord& message = **in.word;
  if (message.site == epoch_.self.site) messages_.on_own_site_message(message);
  if (message.body.has_accept()) brake_.on_accept(message.site, message.body.accept().sequence());
  const Sequence checkpoint = message.body.site_checkpoint().sequence();
  const bool is_reached = message.body.has_site_checkpoint() && checkpoint <= progress().aru;
  if (is_reached && !state_.checkpoints.can_give(checkpoint)) return;
  if (is_reached && message.site == epoch_.self.site && checkpoint > progress().stable) {
    require_same_state(state_.checkpoints, message.body.site_checkpoint(), state_.order.rules());
  }
  if (checkpoint > progress().aru && catch_up_.suffices()) return;
  catch_up_.on_site_message(from, *in.word);
  executor_.step(hierarchy::Heard{from, in.word});
  pace_.on_site_message(message, progress());
}

bool IntegratedOrdering::is_current(ServerId from, const std::optional<wire::Life>& life) {
  bool current = false;
  follow_gate(gate_.on_promise(from, life, current));
  if (!current) box_.count(counters::kOldIncarnationPromise);
  return current;
}

void IntegratedOrdering::on_introduction(ServerId from, const verify::Introduced& in) {
  if (guard_.on_message(from, in.body, progress(), executor_.core().last_votes())) return;
  if (in.body.has_awaited()) {
    const Sequence executed = state_.order.executed();
    const wire::Awaited& asked = in.body.awaited();
    return empty_batches_.ask(from, asked.sequence(), executed, executed, asked.heard());
  }
  follow_gate(gate_.receive(from, in, guard_.standing(progress())));
}

void IntegratedOrdering::on_timer(step::TimerName timer) {
  using Own = step::IntegratedTimer;
  const auto own = step::timer_of<Own>(timer.timer_class);
  if (!own) return shared_.on_timer(timer);
  switch (*own) {
    case Own::kCore:
      return on_core_timer(timer);
    case Own::kLate:
      if (pool_.on_late_timer(progress())) executor_.step(hierarchy::SuspectRepresentative{});
      return;
    case Own::kCatchUp:
      return catch_up_.on_timer(timer.number);
    case Own::kProposalBrake:
      return brake_.on_timer();
    case Own::kForward:
      return pool_.on_gather_timer(progress().leader);
    case Own::kIdle:
      return empty_batches_.on_timer(position());
    case Own::kIntroduce:
      return follow_gate(gate_.on_timer());
    case Own::kLeaderPace:
      return pace_.on_timer(pace_position());
    case Own::kRefresh:
      return renewal_.on_share_timer();
    case Own::kGlobalRenewal:
      return renewal_.on_timer(timer.number);
  }
}

void IntegratedOrdering::on_core_timer(step::TimerName timer) {
  const bool judges_leader = timer.number != hierarchy::TimeOuts::kTick;
  const Duration t1 = epoch_.cluster.timeouts.view_change;
  const Duration more =
      std::max({transit_.times().across(transit_.expected_bytes()), transit_.time_for_queues(t1),
                catch_up_.is_served_during_fetch() ? t1 : Duration(0)});
  if (transit_.draws_out(timer.id(), judges_leader ? more : 0s)) return;
  if (judges_leader && skips_leaders()) {  // Too few others skip the same leaders.
    last_leaders_.stop_skipping();
    expect_work();
  }
  executor_.step(hierarchy::TimerFired{static_cast<hierarchy::TimerId>(timer.number)});
}

void IntegratedOrdering::on_signing_result(const site::SigningResult& result) {
  shared_.beats.on_signing_result(result);
  for (const site::StatementId& group : signer_.on_result(result)) messages_.on_signed(group);
  renewal_.on_result(result);
}

std::uint64_t IntegratedOrdering::renew_keys(const Bytes& command) {
  renewal_.on_command(command);
  return renewals_.own().key()->epoch();
}

void IntegratedOrdering::declare_gone(const wire::GoneRequest& statement) {
  follow_gate(gate_.declare_gone(statement));
}

void IntegratedOrdering::follow_gate(const VotingGate::Actions& actions) {
  if (actions.memory_lost) {
    gate_.drop_withheld();
    messages_.forget_all();
  }
  gate_.perform(actions);
  for (const auto& [to, message] : actions.sends) {
    if (message.has_awaited()) return guard_.tell_leader_site(message, progress().leader_site);
  }
}

// --- the end of a step

void IntegratedOrdering::finish_step() {
  evidence_.show_stored();  // only in the first step
  shared_.convicts.follow();
  catch_up_.finish_step();

  // 1. Everything below depends on whether this server, and then its site, may vote.
  follow_gate(gate_.observe(guard_.standing(progress())));
  if (guard_.follow_start_wait(progress())) {
    gate_.drop_withheld();
    messages_.drop_delayed();
  }

  // 2. Slowness or the end of a term can change the views. Waiting updates then move to their new
  // leader.
  follow_last_leaders();
  follow_lead();
  follow_term();
  if (pool_.follow_leader(progress())) messages_.on_new_views();

  // 3. The renewal may have a step, a wish for a checkpoint makes empty batches due, and the leader
  // proposes what is due.
  const auto& own_step = renewal_.finish_step();
  if (own_step && !pool_.knows(key_of(*own_step))) (void)submit(*own_step);
  ask_for_checkpoint();
  empty_batches_.finish_step(position());
  propose();
  expect_work();
  pool_.finish_step();
  state_.replies.send_replies();

  // 4. The core has taken its last step, so this server knows how far it has to be allowed to go.
  if (const auto reach = guard_.next_reach(progress())) follow_gate(gate_.extend(*reach));
  if (guard_.promises(progress()) == Promises::kAllowed) {
    gate_.release_withheld();
    messages_.sign_delayed();
  }

  // 5. All that this step has decided can share one signature.
  messages_.finish_step(progress());
  signer_.finish_step();
  gate_.finish_step();
}

// A skipped leader's timeout expires at once. The timeouts run because `expect_work` counts the
// skipping as work, and a server takes its wish for the next view back when that ends.
void IntegratedOrdering::follow_last_leaders() {
  const hierarchy::Progress now = progress();
  last_leaders_.follow({now.view.local, false, now.aru},
                       {now.view.global, !now.global_installed, now.aru});
  if (!skips_leaders()) return;
  expect_work();
  if (last_leaders_.skips_server() && !now.waits_for_local) {
    executor_.step(hierarchy::TimerFired{hierarchy::TimeOuts::kLocal});
  }
  if (last_leaders_.skips_site() && !now.waits_for_global) {
    executor_.step(hierarchy::TimerFired{hierarchy::TimeOuts::kGlobal});
  }
}

// T3 gives the leader site the time to replace its representatives, which a silent one does not
// use.
void IntegratedOrdering::follow_lead() {
  const hierarchy::Progress now = progress();
  const bool votes = guard_.promises(now) == Promises::kAllowed;
  Lead& lead = shared_.lead;
  lead.follow(
      {now.view.local, now.view.global, now.aru, votes, !catch_up_.is_active(), work_expected_});
  const auto unwanted = lead.wants_other_site() ? std::optional(now.view.global) : std::nullopt;
  if (std::exchange(unwanted_view_, unwanted) != unwanted) {
    executor_.step(hierarchy::SiteTermOver{unwanted.has_value()});
  }
  const Duration silence = lead.silence_of_leader_site();
  if (silence == Duration(0) || now.waits_for_global) return;
  if (silence <
      wide_view_change(epoch_.cluster) + transit_.times().across(transit_.expected_bytes()))
    return;
  probe<"silent leader site is given up early">();
  executor_.step(hierarchy::TimerFired{hierarchy::TimeOuts::kGlobal});
}

bool IntegratedOrdering::skips_leaders() const {
  return (last_leaders_.skips_server() || last_leaders_.skips_site()) &&
         guard_.promises(progress()) == Promises::kAllowed;
}

RepresentativePace::Position IntegratedOrdering::pace_position() const {
  const hierarchy::Progress now = progress();
  return {now, guard_.promises(now) == Promises::kAllowed, catch_up_.is_served_during_fetch()};
}

// A term has no fixed length, and ends when the site finds its representative slow.
void IntegratedOrdering::follow_term() {
  pace_.on_executed(executor_.take_new_updates());
  const bool is_over = pace_.finish_step(pace_position());
  if (is_over != std::exchange(is_term_over_, is_over)) {
    executor_.step(hierarchy::TermOver{is_over});
  }
}

// All sites hold the same snapshots, so the leader site need not be told.
void IntegratedOrdering::ask_for_checkpoint() {
  if (!state_.checkpoints.wants_checkpoint(false)) return;
  const Sequence executed = state_.order.executed();
  const Sequence interval = epoch_.cluster.ordering.checkpoint_interval;
  const Sequence next = (executed / interval + 1) * interval;
  const Sequence furthest = executed + furthest_awaited(epoch_.cluster);
  empty_batches_.ask(epoch_.self, std::min(next, furthest), executed, executed);
}

// Only the leader site can order an empty batch.
EmptyBatches::Position IntegratedOrdering::position() const {
  const hierarchy::Progress now = progress();
  return {voting() && now.leader_site == epoch_.self.site, now.leader, state_.order.executed()};
}

// While the site agrees on one round, the next one waits until it is half full.
void IntegratedOrdering::propose() {
  if (const auto change = executor_.reservation_need().follow(state_.order.rules())) {
    executor_.step(*change);
  }
  follow_proposals(0);
  while (pool_.has_pending()) {
    const std::size_t room = room_in_round();
    if (room == 0) break;
    if (progress().is_opening) {
      probe<"leader site opens an epoch with an empty batch">();
      return executor_.step(hierarchy::Propose{{wire::make_batch({})}});
    }
    const bool is_half_full = epoch_.cluster.ordering.optimised ? pool_.fills_half_a_round(room)
                                                                : pool_.fills_half_a_batch();
    if ((!is_half_full && progress().busy) || is_braked()) return;
    if (!pool_.fills_half_a_batch() && shared_.spacing.postpones()) return;
    std::vector<wire::BatchPtr> batches = take_round(room);
    if (batches.empty()) break;
    follow_proposals(batches.size());
    executor_.step(hierarchy::Propose{std::move(batches)});
  }
  if (!flow_.is_log_full() && (!empty_batches_.is_due() || pool_.has_proposed())) return;
  while (const std::size_t room = room_in_round()) {
    empty_batches_.on_proposed();
    executor_.step(hierarchy::Propose{std::vector(room, wire::make_batch({}))});
  }
}

// Empty and bound batches are not counted, which can only shorten the pauses.
void IntegratedOrdering::follow_proposals(std::size_t new_batches) {
  const hierarchy::Progress now = progress();
  const bool leads = now.leader == epoch_.self && now.constrained;
  proposed_ = leads ? std::max(proposed_, now.aru) + new_batches : 0;
  shared_.spacing.follow({leads, proposed_, now.aru});
}

std::size_t IntegratedOrdering::room_in_round() const {
  return std::min(executor_.core().room(),
                  epoch_.cluster.ordering.optimised ? limits::kMaxRoundBatches : 1);
}

bool IntegratedOrdering::is_braked() { return !brake_.allows_proposal(state_.order.executed()); }

// A round ends at about the size of a local batch, so full batches do not wait for each other.
std::vector<wire::BatchPtr> IntegratedOrdering::take_round(std::size_t room) {
  const OrderingConfig& ordering = epoch_.cluster.ordering;
  std::vector<wire::BatchPtr> batches;
  std::size_t updates = 0;
  std::size_t bytes = 0;
  while (batches.size() < room && updates < ordering.max_batch_items &&
         bytes <= ordering.max_batch_bytes / 2) {
    if (!batches.empty() && (!pool_.has_pending() || is_braked())) break;
    std::vector<Bytes> items = pool_.take_batch();
    if (items.empty()) break;
    updates += items.size();
    batches.push_back(wire::make_batch(std::move(items)));
    bytes += batches.back()->encoded.size();
    brake_.on_proposed(batches.back()->encoded.size());
  }
  return batches;
}

void IntegratedOrdering::expect_work() {
  const bool expected =
      pool_.has_pending() || pool_.has_proposed() || empty_batches_.is_due() || skips_leaders();
  if (expected != std::exchange(work_expected_, expected)) {
    executor_.step(hierarchy::WorkExpected{expected});
  }
}

void IntegratedOrdering::seal_output() {
  shared_.seal_output(guard_.promises(progress()) == Promises::kAllowed, box_.output());
  if (progress().leader == epoch_.self) brake_.on_sent(box_.output().sends);
}

// --- questions

void IntegratedOrdering::add_status(wire::StatusReply& reply) const {
  const hierarchy::Progress now = progress();
  reply.set_local_view(now.view.local);
  reply.set_local_leader(now.representative);
  reply.set_local_changing(now.waits_for_local);
  reply.set_local_committed(now.aru);
  reply.set_local_stable(now.stable);
  reply.set_wide_view(now.view.global);
  reply.set_wide_changing(now.waits_for_global || !now.global_installed);
  reply.set_leader_site(now.leader_site);
  renewal_.add_status(reply);
  flow_.add_status(reply);
  evidence_.add_status(reply);
  gate_.add_status(reply);
  guard_.add_status(reply);
  pool_.add_status(reply);
  catch_up_.add_status(reply);
  shared_.add_status(*reply.mutable_pace());
  pace_.add_status(*reply.mutable_pace());
}

void IntegratedOrdering::add_core_counters(wire::StatusReply& reply) const {
  wire::add_counters(reply, "hierarchy.", executor_.core().rejections());
  wire::add_counters(reply, "machine.", renewals_.rejections());
}

void IntegratedOrdering::check_invariants() const {
  shared_.check_invariants();
  messages_.check_invariants();
  pool_.check_invariants();
  executor_.check_invariants();
  renewals_.check_invariants();
  renewal_.check_invariants();
}

}  // namespace steward::ordering
