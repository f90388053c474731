#include "server/ordering/composed/update_forwarder.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "server/ordering/counters.h"
#include "server/ordering/updates.h"
#include "wire/body_size.h"
#include "wire/windows.h"

namespace steward::ordering {
namespace {

constexpr int kTicksInT0 = 4;
// An update is dropped after this multiple of the time after which it is late.
constexpr int kForgetAfter = 8;
// The wait of an update that is out of turn has not begun.
constexpr Duration kNotBegun = Duration::max();

constexpr std::size_t kBytesAroundKeptUpdate = 1 << 10;
// A client's copies follow its inquiry within a round trip. Beyond so many names, the lowest is
// forgotten, because sessions and timestamps only grow.
constexpr std::size_t kMostExpected = 1024;
// On a link that is stated to be this fast, the leader's window lets every proposal travel whole.
constexpr std::uint64_t kQuickRate = 10'000'000;

std::size_t room_of(const verify::CheckedUpdate& update) {
  return update.encoded.size() + kBytesAroundKeptUpdate;
}

}  // namespace

std::optional<verify::CheckedUpdate> queued_update(const Bytes& encoded) {
  const auto key = site::update_key(encoded);
  if (!key) return std::nullopt;
  return verify::CheckedUpdate{key->client, key->session, key->timestamp, encoded};
}

UpdateForwarder::UpdateForwarder(const EpochConfig& epoch, const step::OrderState& order,
                                 const Transit& transit, step::Outbox& box)
    : epoch_(epoch),
      order_(order),
      transit_(transit),
      box_(box),
      inquiries_(epoch, box),
      gather_timer_(step::TimerClass::kForward, box),
      late_timer_(step::TimerClass::kLate, box) {}

void UpdateForwarder::forward(const verify::CheckedUpdate& update, Leaders leaders) {
  if (leaders.site != epoch_.self.site) {
    if (knows(key_of(update))) return box_.count(counters::kForwardInFlight);
    if (!keep(update)) return box_.count(counters::kTooManyForwarded);
    if (expected_[update.client].erase(key_of(update)) > 0) doubted_.push_back(key_of(update));
  }
  gathered_.push_back(update.encoded);
  ++in_period_;
  // In a cluster of one site, a client can have its answer and ask again within one period.
  const bool is_sparse =
      epoch_.cluster.sites.size() == 1 && !was_busy_ && in_period_ <= kMostAtOnce;
  if (is_sparse && gather_timer_.is_running()) probe<"update forwarded without gathering">();
  if (is_sparse || !gather_timer_.is_running()) flush(leaders);
}

std::vector<Bytes> UpdateForwarder::on_gather_timer(Leaders leaders) {
  gather_timer_.on_fired();
  was_busy_ = std::exchange(in_period_, 0) > kMostAtOnce;
  if (ServerId{leaders.site, leaders.local} == epoch_.self) return std::exchange(gathered_, {});
  flush(leaders);
  return {};
}

void UpdateForwarder::flush(Leaders leaders) {
  if (gathered_.empty()) return;
  std::map<ServerIndex, std::vector<Bytes>> by_receiver;
  if (leaders.site == epoch_.self.site) {
    by_receiver[leaders.local] = std::exchange(gathered_, {});
  }
  for (Bytes& update : std::exchange(gathered_, {})) {
    const auto key = shifts_.empty() ? std::nullopt : site::update_key(update);
    const ServerIndex receiver = epoch_.self.server + (key ? shift_of(key->client) : 0);
    by_receiver[first_heard(leaders.site, receiver)].push_back(std::move(update));
  }
  for (const auto& [server, some] : by_receiver) send_updates({{leaders.site, server}}, some, box_);
  gather_timer_.start(kGatherUpdatesFor);
  if (doubted_.empty() || leaders.site == epoch_.self.site) return;
  inquiries_.ask(leaders.site, std::exchange(doubted_, {}));
}

void UpdateForwarder::expect_copy(const site::UpdateKey& key) {
  std::set<site::UpdateKey>& expected = expected_[key.client];
  if (expected.size() == kMostExpected) expected.erase(expected.begin());
  expected.insert(key);
}

// The leader would drop what a convict passes on.
ServerIndex UpdateForwarder::first_heard(SiteId site, ServerIndex from) const {
  const ServerIndex servers = epoch_.servers_of(site);
  STEWARD_CHECK(servers > 0);
  for (ServerIndex i = 0; i < servers; ++i) {
    if (!avoided_.contains({site, (from + i) % servers})) return (from + i) % servers;
    probe<"update is forwarded past a convict">();
  }
  return from % servers;
}

std::uint32_t UpdateForwarder::shift_of(const Bytes& client) const {
  const auto found = shifts_.find(client);
  return found == shifts_.end() ? 0 : found->second;
}

// The update is late, so the server that got it may be down.
void UpdateForwarder::avoid_receiver_of(const Kept& one) {
  if (one.shift == shift_of(one.update.client)) ++shifts_[one.update.client];
}

bool UpdateForwarder::has_room(const Bytes& client, std::size_t bytes) const {
  const auto found = bytes_by_client_.find(client);
  const std::size_t of_client = found == bytes_by_client_.end() ? 0 : found->second;
  const std::size_t most = wire::window_scale(epoch_.cluster) * kMaxBytesOfClient;
  return of_client + bytes + kBytesAroundKeptUpdate <= std::min(most, kMaxBytes - bytes_);
}

bool UpdateForwarder::keep(const verify::CheckedUpdate& update) {
  if (!has_room(update.client, update.encoded.size())) return false;
  Kept one{update, shift_of(update.client), box_.now()};
  one.out_of_turn = !order_.due(key_of(update));
  if (!kept_.emplace(key_of(update), std::move(one)).second) return true;
  bytes_by_client_[update.client] += room_of(update);
  bytes_ += room_of(update);
  late_timer_.start(epoch_.cluster.timeouts.client_retry / kTicksInT0);
  return true;
}

void UpdateForwarder::forget(const site::UpdateKey& key) {
  const auto known = kept_.find(key);
  if (known == kept_.end()) return;
  const std::size_t room = room_of(known->second.update);
  bytes_ -= room;
  bytes_by_client_[key.client] -= room;
  kept_.erase(known);
}

// A large update crosses to the leader site, waits there for its turn, and crosses back.
Duration UpdateForwarder::late_after(const Kept& one, Duration extra_delay) const {
  const Duration crossing = transit_.times().across(transit_.expected_bytes());
  const Duration soon = epoch_.cluster.timeouts.client_retry + crossing + extra_delay;
  if (one.update.encoded.size() < wire::kBulkBytes) return soon;
  return soon + wire::longest_hold(epoch_.cluster) + crossing;
}

std::vector<verify::CheckedUpdate> UpdateForwarder::on_late_timer(Leaders leaders,
                                                                  Duration extra_delay) {
  late_timer_.on_fired();
  const Duration tick = epoch_.cluster.timeouts.client_retry / kTicksInT0;
  if (std::exchange(executed_, order_.executed()) != order_.executed()) stalled_for_ = Duration(0);
  stalled_for_ += tick;
  std::vector<site::UpdateKey> ended;
  for (auto& [key, one] : kept_) {
    one.age += tick;
    // If it was ordered before its turn, no site holds it any more, and it starts no timer.
    const bool is_due = order_.due(key);
    if (std::exchange(one.out_of_turn, !is_due) && is_due) {
      one.late = false;
      one.confirmed = Duration(0);
    }
    const Duration longest = std::max(kForgetAfter * late_after(one, extra_delay), one.confirmed);
    if (order_.settled(key) || one.age > longest) ended.push_back(key);
  }
  std::vector<verify::CheckedUpdate> late;
  if (leaders.site != epoch_.self.site) late = mark_late(extra_delay);
  for (const site::UpdateKey& key : ended) forget(key);
  if (leaders.site != epoch_.self.site && trusts_leader_site()) inquire(leaders.site);
  if (!kept_.empty()) late_timer_.start(tick);
  return late;
}

// After T0, the client gives the update to another server, which forwards it by another route. A
// leader site that may lie gets no such time, and its claims do not count.
Duration UpdateForwarder::time_for_second_holder() const {
  return trusts_leader_site() ? epoch_.cluster.timeouts.client_retry : Duration(0);
}

// The first inquiry leaves a tick before the update can be late. Each later one doubles its age.
void UpdateForwarder::inquire(SiteId leader_site) {
  const Duration period = epoch_.cluster.timeouts.client_retry;
  const Duration first = period + time_for_second_holder() - period / kTicksInT0;
  std::vector<site::UpdateKey> keys;
  for (auto& [key, one] : kept_) {
    if (one.late || one.age < std::max(first, 2 * one.asked)) continue;
    one.asked = one.age;
    keys.push_back(key);
  }
  inquiries_.ask(leader_site, keys);
}

// A confirmation lasts until the answers to the next inquiry are overdue.
void UpdateForwarder::on_holdings(ServerId from, const wire::Holdings& holdings) {
  for (const auto& [key, verdict] : inquiries_.on_answer(from, holdings)) {
    const auto found = kept_.find(key);
    if (found == kept_.end()) continue;
    Kept& one = found->second;
    if (!verdict.is_held) {
      probe<"leader site lacks a forwarded update">();
      one.confirmed = Duration(0);
      if (!verdict.askers.empty()) send_updates(verdict.askers, {one.update.encoded}, box_);
    } else if (trusts_leader_site()) {
      probe<"leader site confirms that it holds a forwarded update">();
      one.confirmed = 2 * one.asked + epoch_.cluster.timeouts.client_retry;
      if (!std::exchange(one.is_previewed, true)) send_preview(one.update, from.site);
    }
  }
}

// The leader site's links are probably full, and its proposal need not carry a body that the
// receiver already has.
void UpdateForwarder::send_preview(const verify::CheckedUpdate& update, SiteId leader_site) {
  if (update.encoded.size() < wire::kLeastBodyBytes) return;
  std::vector<ServerId> receivers;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site == leader_site || site == epoch_.self.site) continue;
    if (epoch_.cluster.topology.between(leader_site, site).rate_bits_per_s >= kQuickRate) continue;
    probe<"waiting update goes to a third site ahead of its proposal">();
    receivers.push_back({site, first_heard(site, epoch_.self.server)});
  }
  if (receivers.empty()) return;
  wire::Forward message;
  message.add_previews(update.encoded);
  box_.send(receivers, wire::KIND_FORWARD, message);
}

std::vector<verify::CheckedUpdate> UpdateForwarder::mark_late(Duration extra_delay) {
  std::size_t already_late = 0;
  std::set<Bytes> late_clients;
  bool is_work_expected = false;
  for (const auto& [key, one] : kept_) {
    if (!one.late) continue;
    ++already_late;
    late_clients.insert(key.client);
    is_work_expected |= is_awaited(key, one);
  }
  std::vector<verify::CheckedUpdate> late;
  for (auto& [key, one] : kept_) {
    const Duration limit = late_after(one, extra_delay);
    const bool is_early = one.age < limit;
    // Load makes every update old, so age does not count while the leader site holds the update.
    const bool is_held = one.age < one.confirmed;
    const bool is_overdue = one.age >= limit + time_for_second_holder() && !is_held;
    const bool must_wait = !is_overdue && (is_work_expected || !reveals_stall(key, one));
    if (one.age - one.sent >= limit && !is_held && !order_.settled(key)) avoid_receiver_of(one);
    if (must_wait || order_.settled(key)) continue;
    const bool is_first_of_client = late_clients.insert(key.client).second;
    const bool has_place = already_late + late.size() < kMaxLate || is_first_of_client ||
                           (!is_work_expected && is_awaited(key, one));
    if (one.late || !has_place) continue;
    if (is_early) probe<"update is late before the delay of slow links has passed">();
    one.late = true;
    is_work_expected |= is_awaited(key, one);
    late.push_back(one.update);
  }
  return late;
}

// Outages also raise the delay of links, and must not postpone the replacement of a silent leader
// site. One late update starts the timers of all sites, and adds little to their load.
bool UpdateForwarder::reveals_stall(const site::UpdateKey& key, const Kept& one) const {
  return std::min(one.age, stalled_for_) >= late_after(one, Duration(0)) && is_awaited(key, one);
}

bool UpdateForwarder::is_awaited(const site::UpdateKey& key, const Kept& one) const {
  return order_.due(key) && !order_.has_reply(key, one.update.origin);
}

bool UpdateForwarder::can_be_timed(const site::UpdateKey& key, const Kept& one) const {
  return one.update.encoded.size() < wire::kBulkBytes && !order_.has_reply(key, one.update.origin);
}

bool UpdateForwarder::reroute_overdue(Duration before, Leaders leaders, const Filter& is_timed) {
  bool is_overdue = false;
  std::size_t rerouted = 0;
  for (const auto& [key, one] : kept_) rerouted += one.rerouted ? 1 : 0;
  for (auto& [key, one] : kept_) {
    // The leader site may have ordered it in vain, and then owes nothing until it gets a new copy.
    if (!order_.due(key)) {
      one.since = kNotBegun;
    } else if (one.since == kNotBegun && can_be_timed(key, one)) {
      one.since = box_.now();
      gathered_.push_back(one.update.encoded);
    }
    if (one.since >= before || !is_timed(key) || !can_be_timed(key, one)) continue;
    is_overdue = true;
    if (rerouted >= kMaxLate || std::exchange(one.rerouted, true)) continue;
    ++rerouted;
    avoid_receiver_of(one);
    one.shift = shift_of(key.client);
    one.sent = one.age;
    gathered_.push_back(one.update.encoded);
  }
  if (!gather_timer_.is_running()) flush(leaders);
  return is_overdue;
}

std::optional<verify::CheckedUpdate> UpdateForwarder::mark_newest_late(const Filter& is_timed) {
  Kept* newest = nullptr;
  for (auto& [key, one] : kept_) {
    const bool is_newer = newest == nullptr || one.since > newest->since;
    if ((!is_newer && !one.late) || !is_timed(key) || !can_be_timed(key, one)) continue;
    if (one.late) return std::nullopt;
    newest = &one;
  }
  if (newest == nullptr) return std::nullopt;
  newest->late = true;
  return newest->update;
}

std::vector<verify::CheckedUpdate> UpdateForwarder::take_all() {
  std::vector<verify::CheckedUpdate> updates;
  for (auto& [key, one] : std::exchange(kept_, {})) updates.push_back(std::move(one.update));
  bytes_ = 0;
  bytes_by_client_.clear();
  doubted_.clear();
  inquiries_.forget();
  return updates;
}

void UpdateForwarder::resend(std::vector<Bytes> handed_over, Leaders leaders,
                             const std::function<bool(const site::UpdateKey&)>& is_ordered_here) {
  for (Bytes& update : handed_over) gathered_.push_back(std::move(update));
  inquiries_.forget();
  for (auto& [key, one] : kept_) {
    one.age = one.sent = one.asked = one.confirmed = Duration(0);
    one.rerouted = false;
    one.late = is_ordered_here(key);
    if (one.late) continue;  // The logical machine has told all sites of it.
    one.shift = shift_of(key.client);
    gathered_.push_back(one.update.encoded);
  }
  if (!gather_timer_.is_running()) flush(leaders);
}

// Late updates do not count here, because the site's queues hold them until they are ordered. One
// that was ordered before its turn counts again when its turn comes, because it then stops being
// late.
bool UpdateForwarder::has_awaited_update() const {
  return std::ranges::any_of(kept_, [this](const auto& entry) {
    const auto& [key, one] = entry;
    return !one.late && is_awaited(key, one);
  });
}

void UpdateForwarder::check_invariants() const {
  STEWARD_CHECK(bytes_ <= kMaxBytes && kept_.empty() == (bytes_ == 0));
  STEWARD_CHECK(kept_.empty() || late_timer_.is_running());
  STEWARD_CHECK(gathered_.empty() || gather_timer_.is_running());
}

}  // namespace steward::ordering
