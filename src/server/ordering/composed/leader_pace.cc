#include "server/ordering/composed/leader_pace.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "server/ordering/composed/proposer.h"
#include "server/ordering/counters.h"
#include "wire/bulk.h"

namespace steward::ordering {
namespace {

using WaitingQueue = site::EventQueue::Waiting;

// Echoes in the first beats would slow down machines that are short of processors.
constexpr Duration kEchoAfter = 8 * kBeat;
constexpr Duration kShowAfter = 7 * kBeat;
constexpr Duration kShowUnderSaturationAfter = 64 * kBeat;
// A leader can keep a batch from a follower whose share is needed. Others then lack the signature.
constexpr std::int64_t kBeatsForShares = 8;
// So much of the pause between two proposals fits into the allowance.
constexpr Duration kUnexcusedPause = 6 * kBeat;
constexpr Duration kLookEvery = 3 * kBeat;
// This real time is enough while nothing can change quickly.
constexpr Duration kLookRarelyEvery = 100ms;

// Under a throttle, a heavy client keeps about a third of the time, in pauses of up to one budget.
constexpr double kRepaymentUnderThrottle = 3;

Debt::Terms leader_terms(const EpochConfig& epoch) {
  const TimeoutConfig& timeouts = epoch.cluster.timeouts;
  return {timeouts.view_change, timeouts.view_change_cap, epoch.servers_of(epoch.self.site)};
}

Debt::Terms under_throttle(const Debt::Terms& usual) {
  return {2 * usual.budget, 2 * usual.largest_budget, usual.holders, kRepaymentUnderThrottle};
}

// Each server may demand that many updates of one client, and the leader takes one in each turn.
std::uint64_t turns_for_a_head(const EpochConfig& epoch) {
  return site::EventQueue::kOldest * epoch.site().servers.size();
}

// An acknowledgement that travels alone has a queue of its own.
bool is_link(const WaitingQueue& queue) {
  return queue.data && site::link_range(*queue.data).first != 0;
}

// The name of a client's queue or a link's data outlives its stamps.
Bytes name_of(const WaitingQueue& queue) {
  if (!queue.client.empty()) return queue.client;
  return is_link(queue) ? "link " + std::to_string(queue.data->site())
                        : std::to_string(queue.stamp);
}

std::size_t bytes_of_head(const WaitingQueue& queue) {
  return queue.data ? queue.data->ByteSizeLong() : queue.first_bytes;
}

void show_timeout(const WaitingQueue& queue, step::Outbox& box) {
  if (queue.timeout.empty()) return;
  wire::PaceMessage message;
  message.set_timeout(queue.timeout);
  box.send(box.others(), wire::KIND_PACE, message);
}

bool is_large_update(const Bytes& update) { return update.size() >= wire::kBulkBytes; }

bool has_spare_votes(const WaitingQueue& queue) { return queue.is_spare && is_link(queue); }

}  // namespace

LeaderPace::LeaderPace(const EpochConfig& epoch, site::EventQueue& queue, SharedParts& shared,
                       ShownEvents& shown, step::Outbox& box)
    : epoch_(epoch),
      queue_(queue),
      shared_(shared),
      shown_(shown),
      box_(box),
      timer_(step::TimerClass::kLeaderPace, box),
      overtaking_(local_batch_items(epoch.cluster), epoch.cluster.ordering.max_batch_bytes / 2,
                  turns_for_a_head(epoch)),
      usual_{Debt(leader_terms(epoch))},
      throttled_{Debt(under_throttle(leader_terms(epoch)))} {
  queue.mark_arrivals_with([this] { return beats_.now(); });
}

// Only new events count, so padding a batch buys no time.
void LeaderPace::on_ordered(const site::LmOutputs& outputs, const Position& now) {
  const std::size_t events = outputs.updates.size() + outputs.taken.size();
  const std::size_t bytes = std::accumulate(outputs.update_bytes.begin(),
                                            outputs.update_bytes.end(), outputs.taken_bytes);
  // The events of another site are batches themselves.
  const OrderingConfig& ordering = epoch_.cluster.ordering;
  const std::size_t bytes_of_event = ordering.max_batch_bytes / ordering.max_batch_items + 1;
  beats_.on_ordered(events + outputs.taken_bytes / bytes_of_event);
  charge();
  // A follower cannot see a large batch coming.
  for (Account* account : {&usual_, &throttled_}) {
    const Duration charged = std::exchange(account->charged, Duration(0));
    account->debt.refund(std::min(charged, wire::BulkTimes::within(bytes)));
  }
  if (overtaking_.on_ordered(events, bytes, outputs.updates)) saturated_at_ = beats_.now();
  ordered_at_ = beats_.now();
  needs_look_ = true;
  if (!now.site_leads || now.local.leader == epoch_.self.server) return;
  for (std::size_t i = 0; i < outputs.updates.size(); ++i) {
    shared_.window.count(outputs.updates[i], outputs.update_bytes[i]);
  }
}

void LeaderPace::on_share_made(site::BatchNumber batch) {
  unsigned_.try_emplace(batch, beats_.now());
}

// Only a forwarder asks for shares again. Those that another server has lost, as in a restart,
// never come, so the wait for each batch costs at most a quarter of the first budget.
void LeaderPace::follow_shares(const Position& now) {
  const Duration longest = beats_.from_real(kBeatsForShares * beats_.length_with_signing() +
                                            epoch_.cluster.timeouts.view_change / 4);
  while (!unsigned_.empty()) {
    const auto [batch, since] = *unsigned_.begin();
    const bool is_lacking = batch >= now.first_needed && !shared_.signing.can_combine(batch);
    if (is_lacking && beats_.now() - since < longest) return;
    unsigned_.erase(batch);
    if (beats_.now() - since > kLookEvery) needs_look_ = true;
  }
}

void LeaderPace::on_timer() {
  timer_.on_fired();
  beats_.stop_at(std::nullopt);
  needs_look_ = true;
}

bool LeaderPace::is_pressing() const {
  const Duration first = std::min(usual_.deadline.value_or(Duration::max()),
                                  throttled_.deadline.value_or(Duration::max()));
  return needs_look_ && !beats_.is_stalled() && first - beats_.now() <= kAllowance - kShowAfter;
}

bool LeaderPace::judges(const Position& now) const {
  return now.votes && now.is_current && !now.local.changing &&
         now.local.leader != epoch_.self.server;
}

bool LeaderPace::finish_step(const Position& now) {
  follow_view(now);
  follow_shares(now);
  if (!judges(now)) {
    usual_.deadline = throttled_.deadline = std::nullopt;
    judged_since_ = beats_.now();
    watched_.clear();
  } else if (std::exchange(needs_look_, false)) {
    look(now);
  }
  if (judges(now) && !timer_.is_running() && (!queue_.empty() || !unsigned_.empty())) {
    const bool is_calm = beats_.is_stalled() || usual_.debt.is_impatient();
    const Duration period =
        is_calm ? kLookRarelyEvery : std::min(beats_.to_real(kLookEvery), kLookRarelyEvery);
    timer_.start(period);
    beats_.stop_at(box_.now() + period);
  }
  const bool is_unwanted = box_.ignores(box_.in_site(now.local.leader)) ||
                           shared_.lead.wants_other_server() ||
                           shared_.lead.is_leader_silent_for(usual_.debt.budget());
  if (!now.local.changing && is_unwanted) shared_.impatience.complain();
  // The others may have missed that this server agrees, and it would then stay alone.
  if (now.local.changing && shared_.impatience.agrees()) shared_.impatience.complain();
  return now.votes && !now.local.changing && shared_.impatience.should_leave();
}

void LeaderPace::follow_view(const Position& now) {
  const View old = std::exchange(view_, now.local.installed);
  if (old != view_) {
    const auto leader = static_cast<ServerIndex>(old % epoch_.servers_of(epoch_.self.site));
    const bool is_convict = box_.ignores(box_.in_site(leader));
    if (is_convict && shared_.impatience.agrees()) probe<"convicted local leader replaced">();
    const bool was_slow = shared_.impatience.agrees() && !is_convict &&
                          !shared_.lead.was_moved(epoch_.self.site, old);
    // A Byzantine server and one that has left the view are enough to make all agree.
    const auto is_high = [](const Debt& debt) { return debt.amount() > debt.budget() / 2; };
    if (was_slow && (is_high(usual_.debt) || is_high(throttled_.debt))) {
      probe<"slow local leader replaced">();
      shared_.slow_holders.count(wire::ROLE_LEADER, epoch_.self.site, leader);
    }
    for (Account* account : {&usual_, &throttled_}) {
      account->debt.on_replaced(was_slow);
      account->deadline.reset();
    }
    judged_since_ = beats_.now();
    watched_.clear();
  }
  shared_.impatience.follow(view_, now.votes);
  shared_.impatience.await(now.local.view);
}

void LeaderPace::charge() {
  const Duration now = beats_.now();
  const Duration last = std::exchange(charged_until_, now);
  const Duration real = box_.now() - std::exchange(charged_until_real_, box_.now());
  if (!watched_.empty()) unwatched_ += std::min(real, beats_.to_real(now - last));
  for (Account* account : {&usual_, &throttled_}) {
    const Duration late_since = std::clamp(account->deadline.value_or(now), last, now);
    const Duration overdue = std::min(real, beats_.to_real(now - late_since));
    account->debt.pass(real, overdue);
    account->charged += overdue;
  }
}

bool LeaderPace::expect_by(Account& account, Duration since, Duration allowance) {
  account.deadline = std::min(account.deadline.value_or(Duration::max()), since + allowance);
  return beats_.now() - since >= kEchoAfter;
}

Duration LeaderPace::travel_time(const WaitingQueue& queue) const {
  const bool is_large = bytes_of_head(queue) >= wire::kBulkBytes;
  const std::size_t expected = std::max(bytes_of_head(queue), shared_.transit.expected_bytes());
  return beats_.from_real(wire::BulkTimes::within(is_large ? expected : 0));
}

void LeaderPace::look(const Position& now) {
  charge();
  beats_.keep_fresh();
  usual_.deadline = throttled_.deadline = std::nullopt;
  std::map<Bytes, Watched> before = std::exchange(watched_, {});
  bool needs_echo = false;
  Duration oldest = Duration::max();
  for (const WaitingQueue& queue : queue_.waiting(0)) {
    const Bytes name = name_of(queue);
    Watched& watched = watched_[name] = before[name];
    const auto since = watch(queue, watched, now);
    if (watched.was_held) oldest = std::min(oldest, queue.since);
    if (!since) continue;
    const bool is_large = bytes_of_head(queue) >= wire::kBulkBytes;
    const Duration travel = travel_time(queue);
    Account& account =
        now.site_leads && shared_.window.may_rest(queue.client) ? throttled_ : usual_;
    // A leader that first learns of a spare event when it is shown then postpones it as usual.
    const Duration second_wait = queue.is_spare ? postponement(queue) : Duration(0);
    needs_echo |= expect_by(account, *since, kAllowance + 2 * travel + second_wait);
    if (!is_large) {
      plan_showing(watched, *since, account.debt);
    } else if (beats_.now() - *since >= kShowAfter + travel) {
      show_large(queue, watched.head, now.local.leader);
    }
  }
  if (!unsigned_.empty()) {
    needs_echo |= expect_by(usual_, std::max(unsigned_.begin()->second, judged_since_),
                            beats_.from_real(kBeatsForShares * beats_.length_with_signing()));
  }
  // A leader whose log is full owes empty batches, or it could hold updates back at its leisure.
  // It owes none while nothing is held back, because its own file may allow a longer log.
  if (shared_.flow.is_log_full() && oldest != Duration::max()) {
    needs_echo |= expect_by(usual_, std::max({ordered_at_, judged_since_, oldest}), kAllowance);
  }
  unwatched_ = Duration(0);
  if (needs_echo) beats_.echo();
  show();
  if (usual_.debt.is_impatient() || throttled_.debt.is_impatient()) shared_.impatience.complain();
}

std::optional<Duration> LeaderPace::watch(const WaitingQueue& queue, Watched& watched,
                                          const Position& now) {
  Head& head = watched.head;
  if (head.stamp != queue.stamp || queue.held_back) {
    const Duration began = beats_.now() + postponement(queue);
    head = {.stamp = queue.stamp, .began = began, .committed = now.local.committed};
  } else if (!queue.dropped) {
    head.real_wait += unwatched_;
  }
  if (queue.dropped) return std::nullopt;
  // A correct leader holds nothing back for so long, whatever its reason.
  if (head.real_wait >= epoch_.cluster.timeouts.fair && now.local.committed > head.committed) {
    probe<"local leader starves a queue">();
    box_.count(counters::kLeaderCensors);
    head.real_wait = Duration(0);
    usual_.debt.exhaust();
  }
  const site::UpdateWindow& window = shared_.window;
  const bool is_trusted = !epoch_.site().quorums().byzantine;
  const bool lacks_room = now.site_leads && !queue.client.empty() &&
                          (window.may_lack_room(queue.client, queue.first_bytes) ||
                           (is_trusted && window.may_rest(queue.client)));
  const bool is_held = queue.held_back || lacks_room;
  if (std::exchange(watched.was_held, is_held) || is_held) watched.released = beats_.now();
  if (is_held) {
    head.shown.reset();
    return std::nullopt;
  }
  if (queue.is_spare) watched.spare_at = beats_.now();
  const Duration arrived = queue.is_spare ? queue.since : std::max(queue.since, watched.spare_at);
  const Duration since = std::max({arrived, watched.released, judged_since_}) + postponement(queue);
  return is_overtaken(head) ? since : std::max(since, saturated_at_);
}

// Returns how much later the wait of this queue begins, because a correct leader may postpone it.
Duration LeaderPace::postponement(const WaitingQueue& queue) const {
  if (queue.is_spare) return beats_.from_real(spare_event_wait(epoch_.cluster.timeouts));
  if (queue.client.empty()) return Duration(0);
  return std::max(beats_.from_real(shared_.spacing.pause()) - kUnexcusedPause, Duration(0));
}

// A leader may have formed a window of batches before it was shown the head.
bool LeaderPace::is_overtaken(Head& head) const {
  if (!head.shown) return false;
  if (overtaking_.batches() <= head.batches_when_shown + epoch_.cluster.ordering.local_window + 1) {
    head.first_turn = overtaking_.turns();
  }
  if (overtaking_.turns() <= head.first_turn + turns_for_a_head(epoch_)) return false;
  probe<"saturation does not excuse an unfair leader">();
  return true;
}

// The pauses between repeats double. Showing more than the head is costly, so only a leader that is
// already in debt causes that.
void LeaderPace::plan_showing(Watched& watched, Duration since, const Debt& debt) {
  Head& head = watched.head;
  const Duration now = beats_.now();
  const bool is_late = now - since >= kShowAfter;
  if (is_late && debt.amount() > debt.budget() / 16 && now - watched.shown_all >= kShowAfter &&
      !debt.is_impatient()) {
    watched.shown_all = now;
    to_show_[head.stamp] = true;
  }
  if (!is_late && now - head.began < kShowUnderSaturationAfter) return;
  if (head.shown && now - *head.shown < std::max(*head.shown - head.began, kAllowance)) return;
  if (!head.shown) {
    head.batches_when_shown = overtaking_.batches();
    head.first_turn = overtaking_.turns();
  }
  head.shown = now;
  to_show_.try_emplace(head.stamp, false);
}

// A Byzantine peer may have kept the event from the leader. Copies are costly, so only the leader
// gets one, and LeaderMonitor repeats it.
void LeaderPace::show_large(WaitingQueue queue, Head& head, ServerIndex leader) {
  if (head.shown_large && queue.since <= *head.shown_large) return;
  head.shown_large = beats_.now();
  if (!queue.client.empty()) {
    queue.updates = queue_.updates_until(queue.client, Duration::max(), site::EventQueue::kOldest);
  }
  shown_.show(queue, {box_.in_site(leader)}, true);
}

// All followers together show no more than one batch, apart from spare votes, which are small.
void LeaderPace::show() {
  if (to_show_.empty()) return;
  const std::size_t share =
      local_batch_items(epoch_.cluster) / epoch_.site().servers.size() / to_show_.size();
  for (WaitingQueue& queue : queue_.waiting(site::EventQueue::kOldest)) {
    const auto planned = to_show_.find(queue.stamp);
    if (planned == to_show_.end()) continue;
    std::erase_if(queue.updates, is_large_update);
    shown_.show(queue, box_.others(), true);
    show_timeout(queue, box_);
    if (planned->second || has_spare_votes(queue)) show_later_events(queue, share);
  }
  to_show_.clear();
}

void LeaderPace::show_later_events(const WaitingQueue& queue, std::size_t share) {
  const Duration until = beats_.now() - kShowAfter;
  if (!queue.client.empty()) {
    std::vector<Bytes> updates = queue_.updates_until(queue.client, until, share);
    std::erase_if(updates, is_large_update);
    if (updates.size() > queue.updates.size()) shown_.show_updates(updates, box_.others());
  } else if (queue.data) {
    // The leader postpones spare votes when it is shown them, so they have to share one wait.
    const std::size_t most =
        has_spare_votes(queue) ? epoch_.cluster.ordering.link_window / 4 : share;
    for (const auto& data : queue_.data_until(queue.data->site(), until, most)) {
      if (data != queue.data) shown_.show_data(*data, box_.others());
    }
  }
}

void LeaderPace::add_status(wire::PaceStatus& status) const {
  add_debt(wire::ROLE_LEADER, epoch_.self.site, usual_.debt, status);
}

}  // namespace steward::ordering
