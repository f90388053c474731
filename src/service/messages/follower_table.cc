#include "service/messages/follower_table.h"

#include <algorithm>

#include "common/probe.h"
#include "service/messages/topic_limits.h"

namespace steward::kv {
namespace {

std::size_t weight_of(const Topic& topic) { return 64 + topic.ByteSizeLong(); }

}  // namespace

std::optional<FollowerTable::Slot> FollowerTable::find(BytesView client, std::uint64_t id) const {
  const auto usage = usage_.find(client);
  if (usage == usage_.end()) return std::nullopt;
  const auto found = usage->second.followers.lower_bound({id, 0});
  if (found == usage->second.followers.end() || found->first != id) return std::nullopt;
  return found->second;
}

bool FollowerTable::has_watched(BytesView client, BytesView prefix, std::uint64_t position,
                                Rules rules, std::uint64_t& work) const {
  constexpr std::uint64_t kPricePerSubscription = 128;
  const auto usage = usage_.find(client);
  if (usage == usage_.end()) return false;
  for (const auto& [id, slot] : usage->second.followers) {
    for (const auto& [number, one] : at(slot).subscriptions) {
      work += kPricePerSubscription;
      if (one.topic().kind() == Topic::PREFIX && prefix.starts_with(one.topic().name()) &&
          !one.is_revoked() && one.since() <= position) {
        return true;
      }
      if (!rules.has(Feature::kSharedWatches)) break;  // Each watch has a follower of its own.
    }
  }
  return false;
}

std::optional<FollowerTable::Slot> FollowerTable::open(const FollowerPage& head) {
  const Usage& usage = usage_[head.client()];
  const bool is_full = usage.followers.size() >= kMaxFollowers || entries_.size() >= kSlots / 2;
  if (is_full && !displace_one(usage)) return std::nullopt;
  auto slot = static_cast<Slot>(head.name().serial() % kSlots);
  while (entries_.contains(slot)) slot = (slot + 1) % kSlots;
  insert(slot, head);
  return slot;
}

bool FollowerTable::make_room(Slot live, const Topic& topic, Rules rules) {
  const Usage& usage = usage_.at(at(live).head.client());
  const auto has_lapsed = [this](Slot slot) { return at(slot).head.has_lapsed_at(); };
  const auto has_too_many_wildcards = [&] {
    return rules.has(Feature::kFairPatternQuota)
               ? usage.shapes.bytes_with(topic) > WildQuota::kBytesOfKey
               : usage.wild_bytes + wild_weight_of(topic) > kMaxWildBytes;
  };
  while (has_too_many_wildcards()) {
    const auto lapsed = std::ranges::find_if(usage.with_wild_parts, has_lapsed);
    if (lapsed == usage.with_wild_parts.end()) return false;
    remove(*lapsed);
  }
  while (usage.bytes + weight_of(topic) > kMaxBytes) {
    if (!displace_one(usage)) return false;
  }
  return true;
}

bool FollowerTable::displace_one(const Usage& usage) {
  if (usage.lapsed.empty()) return false;
  remove(usage.lapsed.begin()->second);
  return true;
}

void FollowerTable::insert(Slot slot, const FollowerPage& head) {
  entries_.try_emplace(slot);
  usage_[head.client()].followers.emplace(head.name().id(), slot);
  set_head(slot, head);
}

void FollowerTable::set_head(Slot slot, const FollowerPage& head) {
  Entry& entry = entries_.at(slot);
  Usage& usage = usage_.at(head.client());
  const bool counts_otherwise = entry.head.has_lapsed_at() != head.has_lapsed_at();
  lapsed_ -= usage.lapsed.erase({entry.head.lapsed_at(), slot});
  entry.head = head;
  if (head.has_lapsed_at() && usage.lapsed.emplace(head.lapsed_at(), slot).second) ++lapsed_;
  changed_.insert(slot);
  if (!counts_otherwise) return;
  for (const auto& [id, subscription] : entry.subscriptions) {
    remove_from_index(slot, subscription);
    add_to_index(slot, subscription);
  }
}

void FollowerTable::put(Slot slot, const Subscription& subscription) {
  auto& own = entries_.at(slot).subscriptions;
  if (const auto old = own.extract(subscription.id())) remove_from_index(slot, old.mapped());
  if (is_wanted(subscription)) add_to_index(slot, own[subscription.id()] = subscription);
  changed_.insert(slot);
}

void FollowerTable::remove(Slot slot) {
  const Entry& entry = at(slot);
  for (const auto& [id, subscription] : entry.subscriptions) remove_from_index(slot, subscription);
  Usage& usage = usage_.at(entry.head.client());
  usage.followers.erase({entry.head.name().id(), slot});
  lapsed_ -= usage.lapsed.erase({entry.head.lapsed_at(), slot});
  entries_.erase(slot);
  changed_.insert(slot);
}

void FollowerTable::remove_lapsed_before(std::uint64_t position) {
  if (lapsed_ == 0) return;
  for (const auto& [client, usage] : usage_) {
    while (!usage.lapsed.empty() && usage.lapsed.begin()->first < position) {
      probe<"lapsed follower removed">();
      remove(usage.lapsed.begin()->second);
    }
  }
}

void FollowerTable::add_to_index(Slot slot, const Subscription& subscription) {
  Entry& entry = entries_.at(slot);
  Usage& usage = usage_.at(entry.head.client());
  usage.bytes += weight_of(subscription.topic());
  usage.shapes.add(subscription.topic());
  usage.wild_bytes += wild_weight_of(subscription.topic());
  entry.wild_bytes += wild_weight_of(subscription.topic());
  if (entry.wild_bytes > 0) usage.with_wild_parts.insert(slot);
  if (subscription.is_revoked()) {
    entry.revoked.insert(subscription.id());
  } else {
    index_.add(subscription.topic(), {slot, subscription.id()},
               entry.head.has_lapsed_at() ? 0 : subscription.subscribers());
  }
}

void FollowerTable::remove_from_index(Slot slot, const Subscription& subscription) {
  Entry& entry = entries_.at(slot);
  Usage& usage = usage_.at(entry.head.client());
  usage.bytes -= weight_of(subscription.topic());
  usage.shapes.remove(subscription.topic());
  usage.wild_bytes -= wild_weight_of(subscription.topic());
  entry.wild_bytes -= wild_weight_of(subscription.topic());
  if (entry.wild_bytes == 0) usage.with_wild_parts.erase(slot);
  entry.revoked.erase(subscription.id());
  index_.remove(subscription.topic(), {slot, subscription.id()});
}

PageChanges FollowerTable::collect() {
  PageChanges changes;
  for (const Slot slot : std::exchange(changed_, {})) {
    std::optional<Bytes>& encoded = changes[slot];
    if (!entries_.contains(slot)) continue;
    FollowerPage page = at(slot).head;
    for (const auto& [id, one] : at(slot).subscriptions) *page.add_subscriptions() = one;
    encoded = page.SerializeAsString();
  }
  return changes;
}

bool FollowerTable::load(Slot slot, std::optional<BytesView> page) {
  if (entries_.contains(slot)) remove(slot);
  if (page) {
    FollowerPage head;
    if (!head.ParseFromString(Bytes(*page))) return false;
    google::protobuf::RepeatedPtrField<Subscription> subscriptions;
    subscriptions.Swap(head.mutable_subscriptions());
    insert(slot, head);
    for (const Subscription& one : subscriptions) {
      if (!Topic::Kind_IsValid(one.topic().kind())) return false;
      put(slot, one);
    }
  }
  changed_.erase(slot);
  return true;
}

void FollowerTable::mark_all_changed() {
  for (const auto& [slot, entry] : entries_) changed_.insert(slot);
}

}  // namespace steward::kv
