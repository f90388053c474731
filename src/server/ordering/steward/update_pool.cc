#include "server/ordering/steward/update_pool.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "server/ordering/counters.h"
#include "server/ordering/updates.h"
#include "wire/limits.h"
#include "wire/windows.h"

namespace steward::ordering {
namespace {

// So much is announced at a time, and one update in any case. That is enough to start the others'
// timeouts. A server that knows of more sends it to each new leader, over the same links.
constexpr std::size_t kAnnouncedBytes = 32 << 10;

// The leader site gets the updates of all sites' clients, so each site has a full share.
site::PendingUpdates::Limits pending_limits(const ClusterConfig& config) {
  using Load = site::PendingUpdates::Load;
  const Load client{4096, wire::window_scale(config) * wire::kBaseWindowBytes};
  // A client gets no more than it leaves free.
  const Load each{16384, std::max<std::size_t>(16 << 20, 2 * client.bytes)};
  const std::size_t sites = config.sites.size();
  return {{sites * each.updates, sites * each.bytes}, each, each, client};
}

}  // namespace

UpdatePool::UpdatePool(const EpochConfig& epoch, const step::OrderState& order,
                       site::UpdateWindow& window, Transit& transit, step::Outbox& box)
    : epoch_(epoch),
      order_(order),
      window_(window),
      transit_(transit),
      box_(box),
      pending_(epoch.self.site, pending_limits(epoch.cluster)),
      late_timer_(step::TimerClass::kLate, box),
      gather_timer_(step::TimerClass::kForward, box) {}

void UpdatePool::on_client_update(const verify::CheckedUpdate& update, ServerId leader) {
  add(update, epoch_.self.site, leader);
}

void UpdatePool::on_forwarded(ServerId from, const verify::ForwardedUpdates& in,
                              const hierarchy::Progress& now) {
  const bool is_near = from.site == epoch_.self.site;
  if (in.overdue && is_near && now.leader == epoch_.self) {
    for (const verify::CheckedUpdate& update : in.updates) hurry(update, from.server);
    return;
  }
  // A peer has already told the whole site, and so the representative.
  const bool pass_on = !is_near && now.leader_site == epoch_.self.site;
  for (const verify::CheckedUpdate& update : in.updates) {
    add(update, from.site, pass_on ? std::optional(now.leader) : std::nullopt);
  }
}

// Every server keeps an update until it is executed, because the next leader may need it.
void UpdatePool::add(const verify::CheckedUpdate& update, SiteId from,
                     std::optional<ServerId> pass_to) {
  const site::UpdateKey key = key_of(update);
  if (order_.settled(key)) return box_.count(counters::kUpdateExecuted);
  if (proposed_.contains(key)) return box_.count(counters::kUpdateBeingOrdered);
  transit_.saw(update.encoded.size());
  if (pending_.add(key, update.encoded, from, false) == site::PendingUpdates::Added::kFull) {
    return box_.count(counters::kTooManyWaiting);
  }
  notices_.add(key, from != epoch_.self.site);
  if (!pass_to || *pass_to == epoch_.self) return;
  gathered_.push_back(update.encoded);
  if (!gather_timer_.is_running()) flush(*pass_to);
}

void UpdatePool::hurry(const verify::CheckedUpdate& update, ServerIndex by) {
  const site::UpdateKey key = key_of(update);
  if (order_.settled(key)) return;
  transit_.saw(update.encoded.size());
  if (!pending_.hurry(key, update.encoded, by)) box_.count(counters::kTooManyOverdue);
}

void UpdatePool::on_gather_timer(ServerId leader) {
  gather_timer_.on_fired();
  flush(leader);
}

void UpdatePool::flush(ServerId leader) {
  if (gathered_.empty()) return;
  if (leader != epoch_.self) send_updates({leader}, gathered_, box_);
  gathered_.clear();
  gather_timer_.start(kGatherUpdatesFor);
}

// A new leader may not know what waits here, and what this server has proposed may be lost.
bool UpdatePool::follow_leader(const hierarchy::Progress& now) {
  if (now.view == views_ && now.leader == leader_) return false;
  const bool is_same_leader = now.leader == leader_ && now.view.global == views_.global;
  views_ = now.view;
  leader_ = now.leader;
  for (const auto& [key, update] : std::exchange(proposed_, {})) pending_.put_back(key, update);
  pending_.new_leader();
  window_.new_leader();
  const bool is_far = now.leader.site != epoch_.self.site;
  if (now.leader == epoch_.self || (is_far && is_same_leader)) return true;
  std::vector<Bytes> updates = pending_.waiting();
  // Each site sends only the updates of its own clients across the wide area.
  std::erase_if(updates, [&](const Bytes& update) {
    const auto key = site::update_key(update);
    return is_far && key && notices_.relayed(*key);
  });
  send_updates({now.leader}, updates, box_);
  return true;
}

void UpdatePool::finish_step() {
  if (!pending_.empty()) late_timer_.start(tick());
}

bool UpdatePool::on_late_timer(const hierarchy::Progress& now) {
  late_timer_.on_fired();
  forget_settled();
  window_.pass(tick());
  notices_.tick();
  const auto fair_ticks = static_cast<std::uint32_t>(epoch_.cluster.timeouts.fair / tick());
  const Duration round_trip = 2 * transit_.times().across(transit_.expected_bytes());
  const site::PendingUpdates::Tick waited =
      pending_.tick(order_.executed(), fair_ticks, static_cast<std::uint32_t>(round_trip / tick()));
  announce(waited.to_leader);
  if (now.leader_site != epoch_.self.site || now.leader == epoch_.self) return false;
  send_updates({now.leader}, waited.overdue, box_, true);
  if (!waited.starved) return false;
  probe<"representative suspected of censoring">();
  box_.count(counters::kRepresentativeCensors);
  return true;
}

// Under overload all updates are late, and the copies of all servers would crowd out the Proposals.
// Together they may take a quarter of the slowest link.
bool UpdatePool::fits_links(std::size_t bytes_per_tick) const {
  const std::uint64_t bytes_per_ms = transit_.times().rate() / 8000;
  const std::uint64_t copies = epoch_.servers_of(epoch_.self.site);
  return transit_.times().rate() == 0 ||
         4 * copies * bytes_per_tick <= bytes_per_ms * static_cast<std::uint64_t>(tick() / 1ms);
}

void UpdatePool::announce(const std::vector<Bytes>& late) {
  std::vector<Bytes> near;
  std::vector<Bytes> far;
  std::size_t bytes = 0;
  std::size_t far_bytes = 0;
  for (const Bytes& update : late) {
    if (std::exchange(bytes, bytes + update.size()) > kAnnouncedBytes) break;
    near.push_back(update);
    const bool fits = far.empty() || fits_links(far_bytes + update.size());
    const auto key = site::update_key(update);
    if (!fits || !key || !notices_.take(*key)) continue;
    far.push_back(update);
    far_bytes += update.size();
  }
  send_updates(box_.others(), near, box_);
  const auto [own_site, own_index] = epoch_.self;
  const ServerIndex own_servers = epoch_.servers_of(own_site);
  std::vector<ServerId> counterparts;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site == own_site) continue;
    // Every server of a larger site needs a sender, or its f faults could be all that are told.
    const ServerIndex servers = epoch_.servers_of(site);
    for (ServerIndex server = own_index % servers; server < servers; server += own_servers) {
      counterparts.push_back({site, server});
    }
  }
  send_updates(counterparts, far, box_);
}

bool UpdatePool::on_executed(const wire::Batch& batch) {
  bool served = false;
  for (const Bytes& item : batch.items) {
    const auto key = site::update_key(item);
    if (!key) continue;
    // An update that skips a timestamp is ordered and not executed. The leader has done its work.
    if (pending_.knows(*key) && !order_.settled(*key)) served = true;
    notices_.forget(*key);
    pending_.forget(*key);
    proposed_.erase(*key);
    window_.forget(*key);
  }
  return served;
}

void UpdatePool::forget_settled() {
  const auto settled = [this](const site::UpdateKey& key) { return order_.settled(key); };
  pending_.forget_if(settled);
  window_.forget_if(settled);
  notices_.forget_if([this](const site::UpdateKey& key) { return !pending_.knows(key); });
  std::erase_if(proposed_, [&](const auto& entry) { return settled(entry.first); });
}

std::vector<Bytes> UpdatePool::take_batch() {
  const OrderingConfig& ordering = epoch_.cluster.ordering;
  // Only `wide_window` batches are in flight, so they grow with the window.
  const std::size_t scaled = wire::window_scale(epoch_.cluster) * ordering.max_batch_bytes;
  const std::size_t max_bytes =
      std::max<std::size_t>(ordering.max_batch_bytes, std::min(scaled, limits::kMaxWideBatchBytes));
  std::vector<Bytes> items = pending_.take(updates_per_proposal(ordering), max_bytes, &window_);
  for (const Bytes& item : items) {
    if (const auto key = site::update_key(item)) proposed_.emplace(*key, item);
  }
  return items;
}

// It is an estimate, because the limits for whole sites are left out.
bool UpdatePool::has_room(const Bytes& client, std::size_t bytes) const {
  return pending_.bytes_of(client) + bytes <= pending_limits(epoch_.cluster).client->bytes;
}

bool UpdatePool::fills_half_a_batch() const {
  const OrderingConfig& ordering = epoch_.cluster.ordering;
  return pending_.bytes() >= ordering.max_batch_bytes / 2 ||
         pending_.size() >= updates_per_proposal(ordering) / 2;
}

bool UpdatePool::fills_half_a_round(std::size_t batches) const {
  if (pending_.empty()) return false;
  const OrderingConfig& ordering = epoch_.cluster.ordering;
  const std::size_t in_batch = updates_per_proposal(ordering);
  const std::size_t updates = std::min(pending_.size(), batches * in_batch);
  return pending_.bytes() * updates / pending_.size() >= ordering.max_batch_bytes / 2 ||
         updates >= std::max<std::size_t>(in_batch, ordering.max_batch_items) / 2;
}

void UpdatePool::add_status(wire::StatusReply& reply) const {
  const auto due = [this](const site::UpdateKey& key) { return order_.due(key); };
  reply.set_queued_events(pending_.size() + proposed_.size());
  reply.set_updates_wait(pending_.has_update(due));
}

void UpdatePool::check_invariants() const {
  STEWARD_CHECK(pending_.empty() || late_timer_.is_running());
  STEWARD_CHECK(gathered_.empty() || gather_timer_.is_running());
}

}  // namespace steward::ordering
