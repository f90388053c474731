#include "server/ordering/composed/composed_ordering.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/overloaded.h"
#include "common/probe.h"
#include "protocol/agreement/progress_watch.h"
#include "protocol/site/leaf_header.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/site_vote.h"
#include "server/ordering/composed/timeout_extension.h"
#include "server/ordering/counters.h"
#include "server/ordering/updates.h"
#include "server/step/timer_owners.h"
#include "wire/status_counters.h"
#include "wire/windows.h"

namespace steward::ordering {
namespace {

// Each pause ends well before an empty batch would count as late.
EmptyBatches::Options local_empty_batches(const ClusterConfig& config) {
  const Duration pause = config.timeouts.view_change / 16;
  return {{Readmission::kIntervals * config.ordering.checkpoint_interval, pause}, pause, pause};
}

VotingGate::Standing standing_of(const agreement::Progress& now) {
  return {now.view, now.installed, now.changing, now.stable};
}

EmptyBatches::Position position_of(const agreement::Progress& now, const EpochConfig& epoch,
                                   bool voting) {
  return {voting, {epoch.self.site, now.leader}, now.committed};
}

bool may_vote_for(site::LmTimerId timer, const SiteRecovery& recovery, SiteSender& sender) {
  if (timer == site::kSilentSitesTimer) return recovery.may_give_up_on_sites();
  return !waits_for_links(timer, sender);
}

// A conflicting vote is answered to the server with this one's index in the site that cast it.
void watch_wide_proposals(const wire::SiteData& data, const EpochConfig& epoch,
                          const agreement::Progress& wide, ProposalWatch& watch) {
  const ServerId from{data.site(), epoch.self.server % epoch.servers_of(data.site())};
  for (const wire::Leaf& leaf : data.leaves()) {
    wire::AgreementMessage body;
    if (leaf.type() != wire::LEAF_MESSAGE || !body.ParseFromString(leaf.body())) continue;
    const auto proof = [&] { return site::leaf_header(data, leaf); };
    watch.heard(from, body, proof, wide);
  }
}

}  // namespace

ComposedOrdering::ComposedOrdering(const EpochConfig& epoch, Options options,
                                   const step::layout::Stored& stored, step::ReplicatedState state,
                                   step::Outbox& box)
    : epoch_(epoch),
      state_(state),
      box_(box),
      shared_(epoch, stored, options.confirmation, local_empty_batches(epoch.cluster), box),
      machine_(epoch.cluster, epoch.domain, epoch.self.site, epoch.site_key(), state.application),
      queue_(make_event_queue(epoch)),
      agreement_(epoch, box),
      votes_(epoch, machine_, box),
      sender_(epoch, machine_, signing_, signer_, box),
      renewal_(std::move(options.share), machine_, state.order, queue_, signer_, evidence_, box),
      recovery_(epoch, machine_, state.order, queue_, start_wait_, sender_, box),
      catch_up_(epoch, machine_, state.transfers, votes_, box),
      executor_(
          epoch,
          {agreement_, machine_, queue_, flow_, votes_, sender_, renewal_, recovery_, catch_up_},
          state, box),
      router_(epoch, machine_, state.order, queue_, transit_, box),
      early_votes_(epoch.cluster.timeouts.view_change, epoch.cluster.quorums(), machine_, queue_),
      spare_(epoch.cluster, machine_, queue_, box),
      brake_(window_, box, fastest_link_bytes_per_s(epoch.cluster, epoch.self.site)),
      proposer_(epoch, queue_, window_, flow_, shared_.spacing, spare_, box),
      shown_(queue_, box),
      monitor_(epoch, queue_, transit_, shown_, box),
      local_proposals_(false, epoch.site().servers.size(), evidence_, box),
      wide_proposals_(true, epoch.cluster.sites.size(), evidence_, box),
      leader_pace_(epoch, queue_, shared_, shown_, box),
      arrivals_(machine_, shared_.beats, box),
      link_pace_(epoch, machine_, shared_, votes_, box),
      leader_site_pace_(epoch, machine_, state.order, shared_, router_, box) {
  evidence_.load(stored.evidence);
}

// --- starting

Status ComposedOrdering::open_core(const std::vector<agreement::Record>& log) {
  return agreement_.open(log, gate_);
}

bool ComposedOrdering::load(const step::OrderingPages& pages) {
  return machine_.load(pages) && machine_.executed() == state_.checkpoints.stored().sequence;
}

void ComposedOrdering::start(const std::optional<wire::StableCheckpoint>& installed) {
  has_started_ = true;
  if (installed) executor_.report_installed(*installed);
  start_wait_.start({});
  executor_.resume();
  recovery_.start();
  follow_gate(gate_.start());
}

void ComposedOrdering::ask_for_certificate() {
  agreement_.ask_for_certificate(state_.checkpoints.stored().sequence);
}

std::optional<wire::StableCheckpoint> ComposedOrdering::certificate_in(
    const verify::Inbound& message) const {
  const auto* in = std::get_if<verify::LocalAgreement>(&message);
  if (in == nullptr || !(*in->message)->body.has_stable_checkpoint()) return std::nullopt;
  return (*in->message)->body.stable_checkpoint();
}

// --- inputs

bool ComposedOrdering::submit(const verify::CheckedUpdate& update) {
  const ServerIndex leader = agreement_.progress().leader;
  router_.on_client_update(update, leader);
  // The sites replace a leader site only while they all know of an update that waits.
  if (last_leaders_.skips_site() && machine_.wide().committed == 0 &&
      router_.where(key_of(update)) == UpdateRouter::Place::kForwarded) {
    router_.declare_late(update, leader);
  }
  return holds(key_of(update));
}

void ComposedOrdering::on_message(ServerId from, const verify::Inbound& message) {
  const Overloaded take{[&](const verify::LocalAgreement& in) { on_agreement(from, in); },
                        [&](const verify::SiteDataReceived& in) { on_site_data(from, in); },
                        [&](const verify::Introduced& in) { on_introduction(from, in); },
                        [&](const verify::ForwardedUpdates& in) { on_forwarded(from, in); },
                        [&](const wire::LinkNames& in) { on_link_names(from, in); },
                        [&](const verify::ExpiredTimer& in) { on_vote(from, in); },
                        [&](const verify::TimeoutShown& in) {
                          for (const auto& [voter, vote] : in.votes)
                            on_vote(box_.in_site(voter), vote);
                        },
                        [&](const wire::PaceMessage& in) { on_pace_message(from, in); },
                        [&](const verify::ShareReceived& in) { signer_.on_share(from, in); },
                        [&](const wire::ShareRequest& in) { signer_.on_request(from, in); },
                        [&](const verify::RefreshReceived& in) { renewal_.on_message(from, in); },
                        [&](const verify::Accusation& in) { evidence_.on(from, in); },
                        [&](const verify::ProposalsShown& in) {
                          (in.one.of_site ? wide_proposals_ : local_proposals_).on(in);
                        },
                        [&](const auto& /*other*/) { box_.count(counters::kOtherComposition); }};
  std::visit(take, message);
}

void ComposedOrdering::on_forwarded(ServerId from, const verify::ForwardedUpdates& in) {
  if (in.holdings && from.site == epoch_.self.site) return shown_.on_holdings(from, *in.holdings);
  router_.on_forwarded(from, in, agreement_.progress().leader);
}

void ComposedOrdering::on_link_names(ServerId from, const wire::LinkNames& in) {
  const bool is_near = from.site == epoch_.self.site;
  if (in.has_report()) {
    return is_near ? shown_.on_report(from, in.report()) : sender_.on_report(from, in.report());
  }
  const std::uint64_t next_in = machine_.links().at(in.inquiry().site()).next_in();
  shown_.on_inquiry(from, in.inquiry(), next_in);
  if (!is_near && in.inquiry().acknowledged() < next_in - 1) sender_.repeat_ack(from);
}

void ComposedOrdering::on_vote(ServerId from, const verify::ExpiredTimer& in) {
  if (auto timeout = votes_.on_vote(from, in)) queue_.add_timeout(std::move(*timeout));
}

// A server that lags may lack messages that its site has long had. The links to a site that catches
// up are full, and a new pair would only repeat what is in them.
void ComposedOrdering::on_pace_message(ServerId from, const wire::PaceMessage& in) {
  shared_.on_pace_message(from, in);
  if (shared_.conditions.take_change() || in.has_convicted()) {
    router_.avoid(shared_.avoided_servers());
  }
  if (in.has_link_answer()) link_pace_.on_answer(from, in.link_answer());
  const bool can_judge = is_current() && !machine_.wide_agreement().backlog().is_active();
  if (in.has_link_question() && can_judge) arrivals_.answer(from, in.link_question());
}

void ComposedOrdering::on_peer_loss(ServerId peer, bool is_lost) {
  shared_.conditions.on_loss(peer, Conditions::Loss::kClosed, is_lost);
  if (shared_.conditions.take_change()) router_.avoid(shared_.avoided_servers());
  if (is_lost || peer.site != epoch_.self.site || !has_started_) return;
  // A leader that returns would keep its clients' updates until it has heard of its successor.
  probe<"returning server is told the view">();
  executor_.step(agreement::LinkSkipped{peer.server});
}

void ComposedOrdering::on_agreement(ServerId from, const verify::LocalAgreement& in) {
  bool is_current = false;
  follow_gate(gate_.on_promise(from, in.life, is_current));
  if (!is_current) return box_.count(counters::kOldIncarnationVote);
  const agreement::Message& message = **in.message;
  // The verifier has emptied a redundant vote instead of checking it.
  if (message.body.message_case() == wire::AgreementMessage::MESSAGE_NOT_SET) return;
  if (message.batch && from.server == agreement_.progress().leader) {
    for (const Bytes& event : message.batch->items) transit_.saw_event(event.size());
  }
  if (!message.births.empty()) {
    follow_gate(gate_.on_births(message.births, standing_of(agreement_.progress())));
  }
  const agreement::Progress now = agreement_.progress();
  if (epoch_.site().protocol == LocalProtocol::kPbft) {
    const auto proof = [&] { return message.header; };
    local_proposals_.heard(from, message.body, proof, now);
    if (message.body.has_checkpoint() && from != epoch_.self && message.from == from.server) {
      agreement_.checkpoint_votes().note(from.server, message.body.checkpoint());
    }
  }
  if (!recovery_.delays(from, in, now)) executor_.step(agreement::Received{in.message});
}

// A peer can fetch only the stable checkpoint. Under PBFT each later one may still become stable.
// Under Paxos it is the newest one, but an installed wide state replaces it as the snapshot.
std::optional<Sequence> ComposedOrdering::oldest_needed_checkpoint() const {
  if (epoch_.site().servers.size() == 1) return std::nullopt;
  const Sequence stable = agreement_.progress().stable;
  if (epoch_.site().protocol != LocalProtocol::kPbft) return stable;
  return agreement_.checkpoint_votes().all_have_reached(stable) ? stable + 1 : stable;
}

// Under wide Paxos each checkpoint is stable at once.
std::optional<Sequence> ComposedOrdering::oldest_needed_wide_checkpoint() const {
  if (epoch_.cluster.wide != WideProtocol::kPbft) return std::nullopt;
  return machine_.wide().stable;
}

void ComposedOrdering::on_site_data(ServerId from, const verify::SiteDataReceived& in) {
  const wire::SiteData& data = *in.data;
  // The receiving end of a virtual link passes everything on to its site.
  if (from.site != epoch_.self.site) box_.send(box_.others(), wire::KIND_SITE_DATA, data);
  arrivals_.on_site_data(data);
  if (!recovery_.on_site_data(from, data)) return box_.count(counters::kSiteNotStarted);
  const std::uint64_t last = site::link_range(data).second;
  if (last != 0 && last < machine_.links().at(data.site()).next_in()) {
    if (from.site == data.site()) sender_.repeat_ack(from);
    return box_.count(counters::kRepeatedSiteData);
  }
  watch_wide_proposals(data, epoch_, machine_.wide(), wide_proposals_);
  queue_.add_site_data(in.data);
}

void ComposedOrdering::on_introduction(ServerId from, const verify::Introduced& in) {
  if (recovery_.on_message(from, in.body)) return;
  const agreement::Progress now = agreement_.progress();
  if (in.body.has_awaited()) {
    return empty_batches_.ask(from, in.body.awaited().sequence(), now.stable, now.committed);
  }
  follow_gate(gate_.receive(from, in, standing_of(now)));
}

void ComposedOrdering::on_timer(step::TimerName timer) {
  using Own = step::ComposedTimer;
  const Duration extension = extension_of(timer, epoch_.cluster, transit_, sender_, votes_);
  if (starts_again(timer, sender_, votes_)) {
    return box_.set_timer(timer.id(), epoch_.cluster.timeouts.link);
  }
  if (transit_.draws_out(timer.id(), extension + spare_.extension_of(timer))) return;
  const agreement::Progress now = agreement_.progress();
  const auto [type, number] = timer;
  const auto own = step::timer_of<Own>(type);
  if (!own) return shared_.on_timer(timer);
  switch (*own) {
    case Own::kCore:
      return executor_.step(agreement::TimerFired{static_cast<agreement::TimerId>(number)});
    case Own::kLogicalMachine:
      return votes_.on_timer(number, may_vote_for(number, recovery_, sender_));
    case Own::kRetransmit:
    case Own::kAckRepeat:
      return sender_.on_timer(timer);
    case Own::kDoubt:
    case Own::kGreeting:
      return recovery_.on_timer(type);
    case Own::kRefresh:
      return renewal_.on_timer();
    case Own::kForward:
      return router_.on_gather_timer(now.leader);
    case Own::kLate:
      return router_.on_late_timer(now.leader, sender_.extra_delay());
    case Own::kWatch:
      return on_watch_timer();
    case Own::kIdle:
      return empty_batches_.on_timer(position_of(now, epoch_, voting()));
    case Own::kIntroduce:
      return follow_gate(gate_.on_timer());
    case Own::kBrake:
      return brake_.on_timer();
    case Own::kSpareEvents:
      return spare_.on_timer();
    case Own::kLeaderPace:
      return leader_pace_.on_timer();
    case Own::kLinkPace:
      return link_pace_.on_timer();
    case Own::kLinkArrivals:
      return arrivals_.on_timer();
    case Own::kLeaderSitePace:
      return leader_site_pace_.on_timer(
          {is_current() && voting(), now.leader, sender_.extra_delay()});
  }
}

// The queue is cleaned first, so that the leader is not blamed for what need not be ordered.
void ComposedOrdering::on_watch_timer() {
  router_.forget_settled();
  shown_.forget_ordered();
  renewal_.forget_useless();
  early_votes_.on_waited(monitor_.tick());
  flow_.on_waited(monitor_.tick());
  window_.forget_if([this](const site::UpdateKey& key) {
    return router_.where(key) < UpdateRouter::Place::kQueued;
  });
  const agreement::Progress now = agreement_.progress();
  // Pace judges nobody during the restart handshake, which the leader can prolong.
  const bool judges = recovery_.is_unsure() && !catch_up_.lags();
  if (monitor_.on_timer(now, sender_.extra_delay(), judges)) starved_in_ = now.view;
}

void ComposedOrdering::on_signing_result(const site::SigningResult& result) {
  shared_.beats.on_signing_result(result);
  const auto* share = std::get_if<site::ShareMade>(&result);
  if (share != nullptr) leader_pace_.on_share_made(share->id.number);
  if (!signer_.on_result(result).empty()) sender_.flush_all();
  renewal_.on_result(result);
}

std::uint64_t ComposedOrdering::renew_keys(const Bytes& command) {
  renewal_.on_command(command);
  return machine_.key_refresh().key()->epoch();
}

void ComposedOrdering::declare_gone(const wire::GoneRequest& statement) {
  follow_gate(gate_.declare_gone(statement));
}

void ComposedOrdering::follow_gate(const VotingGate::Actions& actions) {
  for (const auto& [peer, birth] : actions.reborn) {
    executor_.step(agreement::PeerReborn{peer, birth});
  }
  if (actions.memory_lost) {
    gate_.drop_withheld();
    executor_.step(agreement::MemoryLost{gate_.memory_since()});
  }
  if (actions.admitted) {
    executor_.step(agreement::StartVoting{});
    gate_.release_withheld();
  }
  gate_.perform(actions);
}

// --- the end of a step

void ComposedOrdering::finish_step() {
  evidence_.show_stored();  // only in the first step
  shared_.convicts.follow();

  // 1. Everything below depends on whether this server, and then its site, may vote.
  follow_gate(gate_.observe(standing_of(agreement_.progress())));
  for (const auto& [peer, proposal] : recovery_.follow_handshake(voting())) {
    on_agreement(box_.in_site(peer), proposal);
  }
  recovery_.follow_other_sites();

  // 2. A slow leader can change the view. Waiting updates then move to their new leaders.
  follow_last_leaders();
  follow_lead();
  const std::vector<site::LmOutputs> ordered = executor_.take_outputs();
  judge_speed(ordered);
  skip_convicted_leader();
  follow_view();
  router_.follow_leader_site(agreement_.progress().leader);

  // 3. A wish for a checkpoint makes empty batches due.
  ask_for_checkpoints();
  empty_batches_.finish_step(position_of(agreement_.progress(), epoch_, voting()));
  catch_up_.finish_step();

  // 4. Executed updates free their room in the window before the next batch is formed.
  for (const site::UpdateKey& key : state_.replies.send_replies()) {
    router_.on_answered(key);
    window_.forget(key);
  }
  // The machine drops updates if too many wait for a proposal, so the window opens beyond its base
  // only by what has been proposed. A new leader's window has not counted what waits already.
  const bool has_room = machine_.pending_updates().bytes() < wire::kBaseWindowBytes;
  const std::size_t proposed = machine_.wide_agreement().core().bytes_in_flight();
  window_.limit_to(wire::kBaseWindowBytes + (has_room ? proposed : 0));
  for (const site::LmOutputs& outputs : ordered) brake_.on_ordered(outputs.update_bytes);
  brake_.finish_step(is_needed_to_brake());
  propose();

  // 5. The timers run for whatever is still unfinished.
  expect_work();
  monitor_.finish_step(window_.holds_back());
  signer_.finish_step();
  gate_.finish_step();
}

// A skipped leader's timeout expires at once. Between sites that takes an ordered event, and one
// for each view is enough.
void ComposedOrdering::follow_last_leaders() {
  constexpr agreement::TimerId kProgress = agreement::ProgressWatch::kTimer;
  const agreement::Progress now = agreement_.progress();
  const agreement::Progress wide = machine_.wide();
  last_leaders_.follow({now.view, now.changing, now.committed},
                       {wide.view, wide.changing, wide.committed});
  if (!voting()) return;
  if (last_leaders_.skips_server()) {
    executor_.step(agreement::SuspectLeader{now.view, /*skips=*/true});
  }
  // A site ignores that timeout while it asks the others whether it has lost state.
  if (recovery_.is_unsure() || machine_.memory().asks() || machine_.memory().learns()) return;
  const std::pair view(wide.view, wide.changing);
  const site::LmTimerId timer = site::kWideTimer | kProgress;
  if (!last_leaders_.skips_site() || skipped_in_ == view || !votes_.generation_of(timer)) return;
  skipped_in_ = view;
  votes_.on_timer(timer);
}

// LeaderPace, LinkPace and LeaderSitePace complain of the holders that are not wanted.
void ComposedOrdering::follow_lead() {
  const bool keeps_up = is_current() && !machine_.wide_agreement().is_held();
  shared_.lead.follow({agreement_.progress().installed, machine_.wide().installed,
                       machine_.wide().committed, voting(), keeps_up,
                       !machine_.pending_updates().empty()});
  for (const SiteId site : shared_.detours.take_opened()) sender_.on_detour(site);
}

// LeaderPace complains of a convict whose view is installed.
void ComposedOrdering::skip_convicted_leader() {
  const agreement::Progress now = agreement_.progress();
  if (!now.changing || !voting() || !shared_.convicts.skips(now.view, now.leader)) return;
  executor_.step(agreement::SuspectLeader{now.view, /*skips=*/true});
  if (agreement_.progress().suspects || agreement_.progress().view > now.view)
    probe<"view of a convict skipped">();
}

// The link to a site that fetches the state has to carry the order as well.
bool ComposedOrdering::is_needed_to_brake() const {
  return machine_.leader_site() == epoch_.self.site &&
         std::ranges::any_of(machine_.links(), [this](const auto& entry) {
           const auto& [site, link] = entry;
           return link.queued_bytes() > window_.most_shared_bytes() &&
                  state_.transfers.is_fetched_by(site);
         });
}

void ComposedOrdering::judge_speed(const std::vector<site::LmOutputs>& ordered) {
  if (box_.now() == Duration(0)) return;  // The first step has no time.
  const LeaderPace::Position now{agreement_.progress(), voting(), is_current(),
                                 machine_.leader_site() == epoch_.self.site,
                                 machine_.first_needed_batch()};
  for (const site::LmOutputs& outputs : ordered) leader_pace_.on_ordered(outputs, now);
  if (leader_pace_.is_pressing()) {
    router_.forget_settled();
    renewal_.forget_useless();
  }
  // A complaint lapses unless it is repeated, and the others may find the leader unfair much later.
  if (recovery_.is_unsure() && starved_in_ == now.local.installed) shared_.impatience.complain();
  if (leader_pace_.finish_step(now)) executor_.step(agreement::SuspectLeader{now.local.view});
  arrivals_.follow_machine();
  const Sequence executed = state_.order.executed();
  if (std::exchange(executed_, executed) < executed) arrivals_.on_executed();
  link_pace_.finish_step(is_current() && voting());
  leader_site_pace_.finish_step();
}

void ComposedOrdering::follow_view() {
  const agreement::Progress now = agreement_.progress();
  if (now.changing) return;
  if (now.view == view_) return router_.take_back(agreement_.take_released());
  view_ = now.view;
  proposer_.on_new_view();
  router_.take_back(agreement_.take_released());
  for (const auto& [site, link] : machine_.links()) {
    forget_executed_site_data(site, machine_, queue_);
  }
  router_.forget_settled();
  monitor_.on_new_view(now.leader);
}

// Empty batches bring the site, or all sites, to the next checkpoint.
void ComposedOrdering::ask_for_checkpoints() {
  if (!voting() || recovery_.is_unsure() || catch_up_.lags()) return;
  if (state_.checkpoints.wants_checkpoint(false)) {
    const agreement::Progress now = agreement_.progress();
    const Sequence interval = epoch_.cluster.ordering.checkpoint_interval;
    const Sequence next = (now.committed / interval + 1) * interval;
    empty_batches_.ask(epoch_.self, next, now.stable, now.committed);
  }
  if (!state_.checkpoints.wants_checkpoint(true)) return;
  wire::TimerExpired vote;
  vote.set_timer(site::timer_of(site::SiteVote::kCheckpoint));
  vote.set_generation(machine_.wide().committed + 1);
  if (machine_.armed(vote.timer(), vote.generation()) &&
      state_.checkpoints.should_request(vote.generation())) {
    vote_for_expiry(vote, box_);
  }
}

void ComposedOrdering::propose() {
  if (const auto change = agreement_.reservation_need().follow(state_.application.rules())) {
    executor_.step(*change);
  }
  const agreement::Progress wide = machine_.wide();
  shared_.spacing.follow({wide.leader == epoch_.self.site && !wide.changing,
                          machine_.wide_agreement().core().highest_proposed(), wide.committed});
  while (agreement_.can_propose()) {
    const wire::BatchPtr batch = proposer_.next_batch(
        {agreement_.progress().committed, machine_.leader_site() == epoch_.self.site,
         recovery_.is_unsure(), empty_batches_.is_due()});
    if (!batch) return;
    executor_.step(agreement::Propose{batch});
    if (batch->items.empty()) return empty_batches_.on_proposed();
  }
}

// Tells the core whether the leader has work to do. A server that lags cannot know that.
void ComposedOrdering::expect_work() {
  queue_.forget_timeouts_unless([this](std::uint64_t timer, std::uint64_t generation) {
    return machine_.armed(timer, generation);
  });
  const bool has_work = queue_.has_work() || empty_batches_.is_due() || recovery_.answer_waits();
  const bool expected = has_work && !catch_up_.lags();
  if (expected == std::exchange(work_expected_, expected)) return;
  executor_.step(agreement::WorkExpected{expected});
  follow_view();
}

void ComposedOrdering::seal_output() { shared_.seal_output(voting(), box_.output()); }

// --- questions

// Another site could commit first. A server that may not vote may have forgotten what it prepared.
std::optional<Sequence> ComposedOrdering::read_horizon() const {
  if (epoch_.cluster.sites.size() > 1 || !voting()) return std::nullopt;
  return agreement_.highest_prepared();
}

Ordering::Memory ComposedOrdering::memory() const {
  return recovery_.is_contradicted() ? Memory::kSiteHasLostState : shared_.memory();
}

void ComposedOrdering::add_status(wire::StatusReply& reply) const {
  reply.set_wide_view(machine_.wide().view);
  reply.set_wide_changing(machine_.wide().changing);
  reply.set_leader_site(machine_.leader_site());
  flow_.add_status(reply);
  evidence_.add_status(reply);
  gate_.add_status(reply);
  agreement_.add_status(reply);
  sender_.add_status(reply);
  renewal_.add_status(reply);
  recovery_.add_status(reply);
  catch_up_.add_status(reply);
  router_.add_status(reply);
  wire::PaceStatus& pace = *reply.mutable_pace();
  shared_.add_status(pace);
  leader_pace_.add_status(pace);
  link_pace_.add_status(pace);
  leader_site_pace_.add_status(pace);
}

void ComposedOrdering::add_core_counters(wire::StatusReply& reply) const {
  wire::add_counters(reply, "local.", agreement_.rejections());
  wire::add_counters(reply, "machine.", machine_.rejections());
  wire::add_counters(reply, "wide.", machine_.wide_agreement().core().rejections());
}

void ComposedOrdering::check_invariants() const {
  shared_.check_invariants();
  machine_.check_invariants();
  agreement_.check_invariants();
  votes_.check_invariants();
  sender_.check_invariants();
  renewal_.check_invariants();
  recovery_.check_invariants();
  catch_up_.check_invariants();
  executor_.check_invariants();
  router_.check_invariants();
  early_votes_.check_invariants();
  monitor_.check_invariants();
}

}  // namespace steward::ordering
