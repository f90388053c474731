#include "server/ordering/steward/representative_pace.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "wire/bulk.h"

namespace steward::ordering {
namespace {

constexpr Duration kLookAtRepresentativeEvery = 20ms;
// This is enough while nothing can change quickly. Complaints to other sites repeat at this rate.
constexpr Duration kLookAtRepresentativeRarely = 250ms;
constexpr Duration kComplaintOfRepresentativeLasts = 4 * kLookAtRepresentativeRarely;
constexpr Duration kReplacementCountsFor = std::chrono::minutes(10);

// The larger budget lets a leader that is slow for everybody go before the other representatives.
Debt debt_of_representative(const EpochConfig& epoch, SiteId site, bool site_leads) {
  const TimeoutConfig& timeouts = epoch.cluster.timeouts;
  const Duration budget = site_leads ? timeouts.view_change : timeouts.view_change * 5 / 4;
  return Debt({budget, timeouts.view_change_cap, epoch.servers_of(site)});
}

}  // namespace

RepresentativePace::RepresentativePace(const EpochConfig& epoch, UpdateWaits& waits,
                                       SharedParts& shared, step::Outbox& box)
    : epoch_(epoch),
      waits_(waits),
      shared_(shared),
      box_(box),
      timer_(step::TimerClass::kLeaderPace, box),
      as_leader_{debt_of_representative(epoch, epoch.self.site, true)},
      as_follower_{debt_of_representative(epoch, epoch.self.site, false)} {
  for (SiteId site = 0; site < epoch.cluster.sites.size(); ++site) {
    if (site == epoch.self.site) continue;
    others_.emplace(site, OtherSite{{debt_of_representative(epoch, site, false)}});
  }
}

// Lateness that recurs within an allowance counts as unbroken. A few clients spend most of each
// wait within the allowance, so a representative that is always a little late would otherwise stay
// long.
void RepresentativePace::Account::pass(Duration time, bool is_overdue, Duration allowance,
                                       Duration for_offers) {
  if (!is_overdue) {
    if (punctual) *punctual += time;
    offers.repay(time, debt);
    return debt.pass(time, Duration(0));
  }
  if (punctual && *punctual <= allowance + time) time += *punctual;
  punctual = Duration(0);
  // On short links the budget has room for the offers, and credit would only help an attacker.
  const Duration late = time - offers.forgive(time, for_offers - debt.budget() / 2);
  if (late < time) probe<"a representative is forgiven the round trips of offers">();
  debt.pass(late, late);
  charged += late;
}

void RepresentativePace::Account::on_replaced(bool for_slowness) {
  debt.on_replaced(for_slowness);
  offers = {};
}

// --- inputs

void RepresentativePace::on_client_update(const verify::CheckedUpdate& update) {
  const Debt& debt = (leads() ? as_leader_ : as_follower_).debt;
  waits_.on_client_update(update, debt.amount() > debt.budget() / 16);
}

void RepresentativePace::on_site_message(const hierarchy::SiteWord& message,
                                         const hierarchy::Progress& now) {
  const wire::hierarchy::SiteMessage& body = message.body;
  if (body.has_local_view_proof()) {
    return on_site_view(message.site, body.local_view_proof().local_view());
  }
  delivered_proposal_ = std::max(delivered_proposal_, body.proposal().sequence());
  delivered_accept_ = std::max(delivered_accept_, body.accept().sequence());
  const bool is_own = message.site == epoch_.self.site;
  if (!leads() || !(is_own ? body.has_proposal() : body.has_accept())) return;
  const View view = is_own ? body.proposal().global_view() : body.accept().global_view();
  const Sequence n = is_own ? body.proposal().sequence() : body.accept().sequence();
  const Sequence furthest = now.aru + 2 * Sequence{epoch_.cluster.ordering.wide_window};
  if (view != views_.global || n <= now.aru || n > furthest) return;
  Round& round = rounds_[n];
  if (!is_own) round.accepted.insert(message.site);
  if (!is_own || round.proposed_at) return;
  round.proposed_at = box_.now();
  round.bytes = message.batch ? message.batch->encoded.size() : 0;
  std::size_t under_way = 0;
  for (const auto& [number, one] : rounds_) under_way += number > now.aru ? one.bytes : 0;
  round.travel = 2 * shared_.transit.times().across(under_way);
}

// A site that was cut off has replaced its representatives for that reason.
void RepresentativePace::on_site_view(SiteId site, View view) {
  const auto found = others_.find(site);
  if (found == others_.end() || view <= found->second.view) return;
  OtherSite& other = found->second;
  other.view = view;
  other.account.on_replaced(other.account.debt.is_impatient());
  if (shared_.lead.was_moved(site, view - 1)) return;
  const Duration now = box_.now();
  if (now - other.answers_since.value_or(now) < epoch_.cluster.timeouts.view_change) return;
  if (now - std::exchange(other.replaced_at, now) > kReplacementCountsFor) other.replacements = 0;
  ++other.replacements;
}

void RepresentativePace::on_standing(ServerId from, Sequence aru) {
  if (from.site == epoch_.self.site) peer_arus_[from.server] = aru;
}

void RepresentativePace::on_message(ServerId from, const wire::PaceMessage& message,
                                    const hierarchy::Progress& now) {
  if (!message.has_impatient()) return shared_.on_pace_message(from, message);
  if (from.site == epoch_.self.site) {
    shared_.on_pace_message(from, message);
    if (shared_.impatience.agrees()) complaints_end_ = box_.now() + kComplaintOfRepresentativeLasts;
    return;
  }
  if (from.site != now.leader_site || message.impatient().view() != now.view.local) return;
  heard_from_leader_site_[from.server] = box_.now();
  std::erase_if(heard_from_leader_site_, [this](const auto& entry) {
    return box_.now() - entry.second >= kComplaintOfRepresentativeLasts;
  });
  const std::uint32_t needed = epoch_.cluster.sites[from.site].quorums().one_correct();
  if (heard_from_leader_site_.size() < needed) return;
  probe<"leader site complains of another site's representative">();
  complain();
}

// A server cannot see a large batch coming. Only new updates count, so padding buys no time.
void RepresentativePace::on_executed(const BatchExecutor::NewUpdates& executed) {
  if (executed.batches == 0) return;
  shared_.beats.on_ordered(executed.updates);
  waits_.on_batches(executed.batches);
  load_.updates += executed.updates;
  load_.bytes += executed.bytes;
  traffic_.bytes += executed.bytes;
  const Duration travel = 2 * shared_.transit.times().across(executed.bytes);
  const auto refund = [travel](Account& account) {
    account.debt.refund(std::min(std::exchange(account.charged, Duration(0)), travel));
  };
  refund(as_leader_);
  refund(as_follower_);
  for (auto& [site, other] : others_) refund(other.account);
}

// --- judging

bool RepresentativePace::judges(const Position& now) const {
  const Sequence far_ahead = now.core.aru + epoch_.cluster.ordering.wide_window;
  const auto is_ahead = [far_ahead](const auto& entry) { return entry.second > far_ahead; };
  const bool lags = std::cmp_greater_equal(std::ranges::count_if(peer_arus_, is_ahead),
                                           epoch_.site().quorums().one_correct());
  return now.votes && now.core.global_installed && (!leads() || now.core.constrained) && !lags &&
         !now.awaits_state && !shared_.beats.is_stalled() && !shared_.flow.is_log_full();
}

// Among up to three sites, a site needs no Accept but its own.
std::optional<Duration> RepresentativePace::update_allowance() const {
  const SiteEchoes& echoes = shared_.site_echoes;
  const auto with_majority = echoes.with_quorum(kUpdateAllowance);
  if (leads() || !with_majority) return with_majority;
  const auto with_leader = echoes.with_site(leader_.site, kUpdateAllowance);
  if (!with_leader || epoch_.cluster.sites.size() <= 3) return with_leader;
  Duration farthest{0};
  for (const auto& [site, other] : others_) {
    farthest = std::max(farthest, echoes.with_site(site, {1, 0}).value_or(Duration(0)));
  }
  return *with_leader + farthest;
}

// Only the leader knows how it spaces its proposals, but they take less than an update's allowance.
Duration RepresentativePace::excused_pause(Duration allowance) const {
  const Duration unexcused = kUpdateAllowance.beats / 4 * shared_.beats.length_with_signing();
  return std::max(shared_.spacing.pause_for(allowance) - unexcused, Duration(0));
}

// The round trip to this server's own site is zero, and so is the result.
Duration RepresentativePace::time_for_offers_with(SiteId site) const {
  const auto round_trip = shared_.site_echoes.with_site(site, {1, 0});
  return time_for_offers(traffic_.most_bytes, round_trip.value_or(Duration(0)));
}

void RepresentativePace::follow_load(Duration allowance) {
  if (box_.now() - traffic_.since > allowance) traffic_ = {box_.now(), 0, traffic_.most_bytes};
  traffic_.most_bytes = std::max(traffic_.most_bytes, traffic_.bytes);
  const OrderingConfig& ordering = epoch_.cluster.ordering;
  std::uint64_t bytes = ordering.max_batch_bytes / 2;
  if (const std::uint64_t rate = shared_.transit.times().rate(); rate != 0) {
    bytes = std::min(bytes, rate / 8 * static_cast<std::uint64_t>(allowance / 2 / 1ms) / 1000);
  }
  // A leader with small batches has many of them in flight.
  constexpr std::uint64_t kUpdatesOfUsualBatch = 1024;
  const std::uint64_t batch = updates_per_proposal(ordering);
  const std::uint64_t updates =
      std::max(batch, std::min(batch * ordering.wide_window / 2, kUpdatesOfUsualBatch));
  if (load_.updates < updates && load_.bytes <= bytes) return;
  load_ = {};
  excused_at_ = box_.now();
}

// One look charges one period, so a server that was paused blames nobody for that.
void RepresentativePace::on_timer(const Position& now) {
  timer_.on_fired();
  waits_.forget_ordered();
  rounds_.erase(rounds_.begin(), rounds_.upper_bound(now.core.aru));
  shared_.site_echoes.keep_fresh();
  if (shared_.beats.is_stalled()) shared_.beats.echo();
  const auto allowance = update_allowance();
  if (!allowance || !judges(now)) {
    excused_at_ = box_.now();
    undelivered_.reset();
    for (auto& [site, other] : others_) other.answers_since.reset();
    return;
  }
  if (box_.now() > look_is_due_ + kOwnStall) excused_at_ = box_.now();
  follow_load(*allowance);
  judge_own_site(*allowance + excused_pause(*allowance), period_);
  if (!leads()) return;
  for (auto& [site, other] : others_) judge_other_site(site, other, period_);
  if (!has_rotated_in_vain(now.core)) return;
  probe<"leader site suspects its representative after another site's rotation">();
  complain();
}

bool RepresentativePace::lacks_accept(std::optional<SiteId> site, Duration allowance) const {
  const Transit& transit = shared_.transit;
  const Duration before = box_.now() - allowance - transit.times().across(transit.expected_bytes());
  return std::ranges::any_of(rounds_, [&](const auto& entry) {
    const Round& round = entry.second;
    // A site is not to blame while the Proposal may still be on this site's link.
    const Duration travel = site ? round.travel : Duration(0);
    return round.accepted.size() < epoch_.cluster.sites.size() / 2 &&
           round.proposed_at.value_or(before) + travel < before &&
           !(site && round.accepted.contains(*site));
  });
}

// The leader site's own Proposal does not cross the wide area. A message that never comes is
// charged for one allowance.
bool RepresentativePace::lacks_delivery(Duration before, Duration allowance) {
  if (leads()) before += allowance - kAcceptAllowance.beats * shared_.beats.length_with_signing();
  if (!undelivered_ || undelivered_->since >= before) return false;
  probe<"representative has not delivered an ordered batch">();
  if (undelivered_->since < before - allowance) undelivered_.reset();
  return true;
}

// A large update crosses the wide area to the leader, and again in its Proposal.
void RepresentativePace::judge_own_site(Duration allowance, Duration passed) {
  const SiteEchoes& echoes = shared_.site_echoes;
  const Transit& transit = shared_.transit;
  const Duration before =
      box_.now() - allowance - 2 * transit.times().across(transit.expected_bytes());
  const Duration round_trip = echoes.with_quorum({1, 0}).value_or(Duration(0));
  const bool is_undelivered = lacks_delivery(before, allowance);
  const bool is_late = excused_at_ < before &&
                       (waits_.show_overdue({before, before - round_trip / 2}) || is_undelivered);
  if (is_late) shared_.beats.echo();
  const bool waits_for_others =
      lacks_accept(std::nullopt, echoes.with_quorum(kAcceptAllowance).value_or(allowance));
  Account& account = leads() ? as_leader_ : as_follower_;
  // Both the update and its Proposal may be offered, and each of their senders has its own window.
  const Duration for_offers = 2 * time_for_offers_with(leader_.site);
  if (!waits_for_others) account.pass(passed, is_late, allowance, for_offers);
  if (account.debt.is_impatient()) complain();
}

void RepresentativePace::judge_other_site(SiteId site, OtherSite& other, Duration passed) {
  const Duration now = box_.now();
  const auto allowance = shared_.site_echoes.with_site(site, kAcceptAllowance);
  if (!allowance) {
    other.answers_since.reset();
    other.replacements = 0;
    return;
  }
  if (!other.answers_since) other.answers_since = now;
  const Duration since = std::max(excused_at_, *other.answers_since);
  const bool is_late = now - since > *allowance && lacks_accept(site, *allowance);
  other.account.pass(passed, is_late, *allowance, time_for_offers_with(site));
  if (!other.account.debt.is_impatient()) return;
  if (now - other.complained_at < kLookAtRepresentativeRarely) return;
  other.complained_at = now;
  std::vector<ServerId> to;
  to.reserve(epoch_.servers_of(site));
  for (ServerIndex server = 0; server < epoch_.servers_of(site); ++server) {
    to.push_back({site, server});
  }
  wire::PaceMessage message;
  message.mutable_impatient()->set_view(other.view);
  box_.send(std::move(to), wire::KIND_PACE, message);
}

// While a term has ordered nothing, T2 has to give the other sites their time.
bool RepresentativePace::has_rotated_in_vain(const hierarchy::Progress& now) const {
  return now.aru > aru_before_term_ && std::ranges::any_of(others_, [this](const auto& entry) {
           const auto& [site, other] = entry;
           return other.replacements >= epoch_.cluster.sites[site].quorums().one_correct() &&
                  box_.now() - other.replaced_at <= kReplacementCountsFor;
         });
}

void RepresentativePace::complain() {
  shared_.impatience.complain();
  complaints_end_ = box_.now() + kComplaintOfRepresentativeLasts;
}

// --- the end of a step

void RepresentativePace::follow_views(const Position& now) {
  const hierarchy::ViewPair old = std::exchange(views_, now.core.view);
  const bool is_same_leader = std::exchange(leader_, now.core.leader) == leader_;
  const bool has_agreed = old.local != views_.local && shared_.impatience.agrees();
  shared_.impatience.follow(views_.local, now.votes);
  if (old == views_ && is_same_leader) return;
  const auto server = static_cast<ServerIndex>(old.local % epoch_.servers_of(epoch_.self.site));
  const bool is_convict = box_.ignores(box_.in_site(server));
  const bool was_slow =
      has_agreed && !is_convict && !shared_.lead.was_moved(epoch_.self.site, old.local);
  if (has_agreed && is_convict) probe<"convicted representative replaced">();
  if (was_slow) {
    probe<"slow representative replaced">();
    shared_.slow_holders.count(wire::ROLE_LEADER, epoch_.self.site, server);
  }
  as_leader_.on_replaced(was_slow && leads());
  as_follower_.on_replaced(was_slow && !leads());
  for (auto& [site, other] : others_) {
    other.account.on_replaced(false);
    other.answers_since.reset();
    other.replacements = 0;
  }
  excused_at_ = box_.now();
  traffic_ = {};
  aru_before_term_ = now.core.aru;
  if (old.global != views_.global) rounds_.clear();
  undelivered_.reset();
  heard_from_leader_site_.clear();
}

// Reconciliation hides a representative that delivers nothing, at the cost of some delay. In the
// leader site, late Accepts may be the fault of others.
void RepresentativePace::follow_deliveries(Sequence aru) {
  const Sequence delivered =
      leads() ? delivered_proposal_ : std::min(delivered_proposal_, delivered_accept_);
  if (undelivered_ && undelivered_->sequence <= delivered) undelivered_.reset();
  const bool has_advanced = std::exchange(aru_, aru).value_or(aru) < aru;
  if (has_advanced && delivered < aru && !undelivered_) undelivered_ = {aru, box_.now()};
}

// The request for the next view lapses with the complaints, so no server keeps it up alone. It
// also ends with its view, even if the site has already agreed on the next representative.
bool RepresentativePace::finish_step(const Position& now) {
  const bool is_same_view = views_.local == now.core.view.local;
  follow_views(now);
  follow_deliveries(now.core.aru);
  const Duration budget = (leads() ? as_leader_ : as_follower_).debt.budget();
  if (box_.ignores(box_.in_site(now.core.representative)) || shared_.lead.wants_other_server() ||
      shared_.lead.is_leader_silent_for(budget)) {
    complain();
  }
  const bool has_complaints = box_.now() < complaints_end_;
  const bool is_timing = !waits_.empty() || !rounds_.empty() || undelivered_;
  if (!timer_.is_running() && is_timing) {
    const bool is_calm = shared_.impatience.agrees() || !judges(now) || !update_allowance();
    period_ = is_calm ? kLookAtRepresentativeRarely : kLookAtRepresentativeEvery;
    timer_.start(period_);
    look_is_due_ = box_.now() + period_;
  }
  return is_same_view && now.votes && has_complaints && shared_.impatience.should_leave();
}

void RepresentativePace::add_status(wire::PaceStatus& status) const {
  add_debt(wire::ROLE_LEADER, epoch_.self.site, (leads() ? as_leader_ : as_follower_).debt, status);
}

}  // namespace steward::ordering
