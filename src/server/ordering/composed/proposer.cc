#include "server/ordering/composed/proposer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/site/site_vote.h"
#include "wire/windows.h"

namespace steward::ordering {
namespace {

// Followers see that updates wait, but not why. A leader whose window holds them back shows that it
// is alive by an empty batch, after this part of their timeout.
constexpr int kSignOfLifePart = 8;

}  // namespace

// Each site stores and forwards a whole batch. If a batch takes long on a link, the clients that it
// answers form the next one, and the link stands idle while the sites verify it. A batch therefore
// holds about as many small updates as a link carries in 50 ms.
std::size_t local_batch_items(const ClusterConfig& config) {
  constexpr std::uint64_t kBitsPerSecondForEachItem = 80'000;
  constexpr std::uint64_t kLeastItems = 128;
  if (!config.ordering.optimised) return 1;
  const std::uint64_t rate = config.topology.wide.rate_bits_per_s;
  if (config.sites.size() == 1 || rate == 0) return config.ordering.max_batch_items;
  return std::min<std::uint64_t>(config.ordering.max_batch_items,
                                 std::max(rate / kBitsPerSecondForEachItem, kLeastItems));
}

site::EventQueue make_event_queue(const EpochConfig& epoch) {
  const ClusterConfig& config = epoch.cluster;
  site::EventQueue::Limits limits;
  limits.batch_items = local_batch_items(config);
  limits.batch_bytes = config.ordering.max_batch_bytes;
  limits.link_entries = 2 * std::size_t{config.ordering.link_window};
  limits.client_bytes *= wire::window_scale(config);
  limits.link_bytes = wire::link_buffer_bytes(config);
  limits.total_bytes += (config.sites.size() - 1) * limits.link_bytes;
  return site::EventQueue(limits, epoch.self.site);
}

wire::BatchPtr Proposer::next_batch(const Position& now) {
  if (queue_.empty()) return empty_batch(now);
  // While batches are in flight, the next one waits until it is half full.
  const bool gathers = epoch_.cluster.ordering.optimised && proposed_ > now.committed;
  if (gathers && !is_half_full()) return nullptr;
  std::vector<Bytes> items = queue_.take_timeouts(site::timer_of(site::SiteVote::kStart));
  if (items.empty() && !now.only_start) items = take_due_events(now);
  if (items.empty()) return empty_batch(now);
  spare_.on_batch();
  proposed_ = std::max(proposed_, now.committed) + 1;
  box_.output().marks.push_back({step::Mark::Kind::kOrderingStarted, proposed_});
  return wire::make_batch(std::move(items));
}

bool Proposer::is_half_full() const {
  return queue_.bytes() >= epoch_.cluster.ordering.max_batch_bytes / 2;
}

// Spare events join any batch. Paused updates do not, because each commit would then cause a
// proposal, and proposals that have once come in a burst would stay in one.
std::vector<Bytes> Proposer::take_due_events(const Position& now) {
  // Other sites order only updates that are already late, so they need no window.
  site::UpdateWindow* window = now.site_leads ? &window_ : nullptr;
  if (now.empty_is_due || flow_.is_log_full()) return queue_.take(window);
  if (queue_.waiting_updates() > 0 && !pauses_updates()) return queue_.take(window);
  if (!queue_.has_urgent_event() && queue_.has_site_data() && spare_.postpones()) return {};
  return queue_.waiting_updates() > 0 ? queue_.take_without_updates() : queue_.take(window);
}

bool Proposer::pauses_updates() {
  const std::size_t full = std::min<std::size_t>(local_batch_items(epoch_.cluster),
                                                 updates_per_proposal(epoch_.cluster.ordering));
  if (is_half_full() || queue_.waiting_updates() >= full) return false;
  return !queue_.has_demanded_update() && spacing_.postpones();
}

wire::BatchPtr Proposer::empty_batch(const Position& now) {
  const Duration longest_silence = epoch_.cluster.timeouts.view_change / kSignOfLifePart;
  const bool is_silent = window_.holds_back() && flow_.waited_since_batch() >= longest_silence;
  const bool is_due = now.empty_is_due || ((is_silent || flow_.is_log_full()) && !now.only_start);
  if (!is_due || proposed_ > now.committed) return nullptr;
  proposed_ = now.committed + 1;
  return wire::make_batch({});
}

void Proposer::on_new_view() {
  proposed_ = 0;
  queue_.forget_drawn();
  window_.new_leader();
}

}  // namespace steward::ordering
