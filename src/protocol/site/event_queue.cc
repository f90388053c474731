#include "protocol/site/event_queue.h"

#include <algorithm>
#include <utility>

#include "protocol/site/blink/acknowledgement.h"
#include "wire/limits.h"

namespace steward::site {
namespace {

// How far behind what is held back something is looked for: votes beyond a window of usual size.
constexpr std::size_t kLookAhead = 1024;
// The newest acknowledgement of a link waits for at most so many of the link's older messages.
constexpr std::uint32_t kMostDataBeforeAck = 32;

// A map walked once around, starting behind `last`.
template <class Map>
std::vector<typename Map::iterator> round_robin(Map& map, const typename Map::key_type& last) {
  std::vector<typename Map::iterator> order;
  const auto start = map.upper_bound(last);
  for (auto it = start; it != map.end(); ++it) order.push_back(it);
  for (auto it = map.begin(); it != start; ++it) order.push_back(it);
  return order;
}

}  // namespace

// One batch being filled. It is full or it is not, for small events and large ones alike: were only
// the large refused, they could wait for ever.
class EventQueue::Drawer {
 public:
  explicit Drawer(const Limits& limits)
      : max_items_(limits.batch_items), full_bytes_(std::min(limits.batch_bytes, kFullBytes)) {}

  bool full() const { return items.size() >= max_items_ || bytes_ >= full_bytes_; }
  void add(const wire::LmEvent& event) { add_encoded(event.SerializeAsString()); }
  void add_encoded(Bytes event) {
    bytes_ += event.size();
    items.push_back(std::move(event));
  }

  std::vector<Bytes> items;
  UpdateWindow* window = nullptr;
  std::set<const ClientQueue*> without_room;
  bool turn_stays = false;

 private:
  // So that the largest event still fits into a batch that is not full.
  static constexpr std::size_t kFullBytes =
      limits::kMaxBatchBytes - limits::kMaxSiteDataBytes - (64 << 10);
  static_assert(limits::kMaxUpdateBytes <= limits::kMaxSiteDataBytes);

  const std::size_t max_items_;
  const std::size_t full_bytes_;
  std::size_t bytes_ = 0;
};

// Whoever comes next finds as much room as the greediest has: many that fill their queues do not
// keep out who asks for little. In each of its sessions a correct client waits for one answer.
bool EventQueue::fits(const ClientQueue& client, std::size_t size) const {
  const std::size_t free = limits_.total_bytes - std::min(bytes_, limits_.total_bytes);
  return client.waiting.size() < limits::kMaxSessionsPerClient &&
         client.bytes + size <= std::min(limits_.client_bytes, free);
}

bool EventQueue::add_update(const UpdateKey& key, Bytes signed_update) {
  if (known_updates_.contains(key)) return false;
  ClientQueue& client = clients_[key.client];
  const std::size_t size = signed_update.size();
  if (!fits(client, size)) return false;
  known_updates_.insert(key);
  client.bytes += size;
  bytes_ += size;
  if (client.stamp == 0) client.stamp = ++last_stamp_;
  client.waiting.push_back({key, std::move(signed_update), clock_()});
  appoint_oldest(client);
  return true;
}

void EventQueue::hurry_update(const UpdateKey& key, std::optional<Bytes> version, ServerIndex by) {
  ClientQueue& client = clients_[key.client];
  const auto first_undemanded = [&client] {
    return std::ranges::find_if(client.waiting, [](const auto& one) { return !one.demanded_by; });
  };
  const auto here = find(client, key);
  if (here != client.waiting.end() && here->demanded_by) return;
  const auto is_of_sender = [by](const QueuedUpdate& one) { return one.demanded_by == by; };
  const auto demanded = std::count_if(client.waiting.begin(), first_undemanded(), is_of_sender);
  if (static_cast<std::size_t>(demanded) >= kOldest) {
    if (version) add_update(key, std::move(*version));
    return;
  }
  if (here != client.waiting.end()) {
    Bytes waiting = take_out(client, here);
    if (!version) version = std::move(waiting);
    known_updates_.erase(key);
  }
  if (!version || known_updates_.contains(key)) return;  // drawn already
  while (!client.waiting.empty() && !fits(client, version->size())) {
    if (client.waiting.back().demanded_by.value_or(by) != by) return;
    known_updates_.erase(client.waiting.back().key);
    take_out(client, std::prev(client.waiting.end()));
  }
  if (!add_update(key, std::move(*version))) return;
  const auto place = first_undemanded();
  client.waiting.back().demanded_by = by;
  std::rotate(place, std::prev(client.waiting.end()), client.waiting.end());
}

EventQueue::WaitingUpdate EventQueue::find(ClientQueue& client, const UpdateKey& key) {
  return std::find_if(client.waiting.begin(), client.waiting.end(),
                      [&key](const auto& entry) { return entry.key == key; });
}

Bytes EventQueue::take_out(ClientQueue& client, WaitingUpdate update) {
  const auto place = static_cast<std::size_t>(update - client.waiting.begin());
  if (place < client.oldest) --client.oldest;
  Bytes encoded = std::move(update->encoded);
  client.waiting.erase(update);
  client.bytes -= encoded.size();
  bytes_ -= encoded.size();
  return encoded;
}

void EventQueue::appoint_oldest(ClientQueue& client) {
  if (client.oldest == 0) client.oldest = std::min(client.waiting.size(), kOldest);
}

bool EventQueue::add_site_data(std::shared_ptr<const wire::SiteData> data) {
  const std::size_t size = data->ByteSizeLong();
  if (size > limits::kMaxSiteDataBytes) return false;
  LinkQueue& link = links_[data->site()];
  const auto [first, last] = link_range(*data);
  const bool acknowledges = keep_acknowledgement(link, *data);
  // A Byzantine sender can give the leader a spare version of what the followers find urgent.
  const bool is_refused =
      first == 0 ? !acknowledges && link.ack_only : link.waiting.contains(first);
  if (is_refused && !is_spare_(*data)) link.refused_urgent = true;
  if (first == 0) return acknowledges;
  if (last < link.next || link.waiting.contains(first)) return false;
  const bool full = link.waiting.size() >= limits_.link_entries ||
                    link.bytes + size > limits_.link_bytes || bytes_ + size > limits_.total_bytes;
  // A full queue still takes the message that everything behind it waits for, once.
  const bool awaited = first <= link.next && !has_next(link);
  if (full && !awaited) return false;
  if (awaited) link.stamp = ++last_stamp_;
  link.bytes += size;
  bytes_ += size;
  // The data behind a gap has not been waiting for the leader.
  const Duration now = clock_();
  auto entry = link.waiting.emplace(first, QueuedData{std::move(data), now}).first;
  for (; entry != link.waiting.end(); ++entry) entry->second.since = now;
  return true;
}

bool EventQueue::keep_acknowledgement(LinkQueue& link, const wire::SiteData& data) {
  const std::uint64_t number = blink::acknowledgement_for(self_, data).number;
  if (number <= std::max(link.newest_ack, link.drawn_ack)) return false;
  auto alone = std::make_shared<wire::SiteData>();
  alone->set_site(data.site());
  alone->set_batch(data.batch());
  alone->set_leaf_count(data.leaf_count());
  alone->set_root(data.root());
  alone->set_signature(data.signature());
  for (const wire::Leaf& leaf : data.leaves()) {
    if (leaf.type() == wire::LEAF_ACK) *alone->add_leaves() = leaf;
  }
  link.newest_ack = number;
  if (!std::exchange(link.ack_only, std::move(alone))) stamp_acknowledgement(link);
  return true;
}

// A leader does not serve this queue by ordering acknowledgements that were already old.
void EventQueue::stamp_acknowledgement(LinkQueue& link) {
  link.ack_stamp = ++last_stamp_;
  link.ack_since = clock_();
  link.stamped_ack = link.newest_ack;
}

bool EventQueue::add_timeout(wire::LmTimeout timeout) {
  const std::pair key{timeout.timer(), timeout.generation()};
  if (drawn_timeouts_.contains(key)) return false;
  if (timeouts_.contains(key)) return false;
  timeouts_[key] = {std::move(timeout), ++last_stamp_, clock_()};
  return true;
}

bool EventQueue::add_renewal(const RenewalSlot& slot, Bytes event) {
  if (drawn_renewals_.contains(slot) || renewals_.contains(slot)) return false;
  renewals_[slot] = {std::move(event), ++last_stamp_, clock_()};
  return true;
}

void EventQueue::forget_renewal(const RenewalSlot& slot) {
  renewals_.erase(slot);
  drawn_renewals_.erase(slot);
}

void EventQueue::forget_renewals_unless(const std::function<bool(const Bytes&)>& fits) {
  std::erase_if(renewals_, [&](const auto& entry) { return !fits(entry.second.event); });
  std::erase_if(drawn_renewals_, [&](const auto& entry) { return !fits(entry.second); });
}

bool EventQueue::empty() const {
  if (!timeouts_.empty() || !renewals_.empty()) return false;
  for (const auto& [key, client] : clients_) {
    if (!client.waiting.empty()) return false;
  }
  for (const auto& [site, link] : links_) {
    if (link.ack_only) return false;
    if (has_next(link)) return false;
  }
  return true;
}

bool EventQueue::has_update(const std::function<bool(const UpdateKey&)>& what) const {
  return std::any_of(known_updates_.begin(), known_updates_.end(), what);
}

bool EventQueue::has_work() const {
  const auto waits = [](const auto& entry) { return !entry.second.waiting.empty(); };
  return !timeouts_.empty() || !renewals_.empty() ||
         std::any_of(clients_.begin(), clients_.end(), waits) ||
         std::any_of(links_.begin(), links_.end(),
                     [this](const auto& entry) { return has_urgent_data(entry.second); });
}

bool EventQueue::has_urgent_event() const {
  const auto is_urgent = [this](const auto& entry) {
    const LinkQueue& link = entry.second;
    return link.refused_urgent || has_urgent_data(link) ||
           (link.ack_only && !is_spare_(*link.ack_only));
  };
  return !timeouts_.empty() || !renewals_.empty() || std::ranges::any_of(links_, is_urgent);
}

// Demanded updates stand first in their queue.
bool EventQueue::has_demanded_update() const {
  return std::ranges::any_of(clients_, [](const auto& entry) {
    return !entry.second.waiting.empty() && entry.second.waiting.front().demanded_by;
  });
}

bool EventQueue::has_site_data() const {
  return std::ranges::any_of(links_, [this](const auto& entry) {
    return entry.second.ack_only || may_draw(entry.second);
  });
}

std::size_t EventQueue::waiting_updates() const {
  std::size_t count = 0;
  for (const auto& [key, client] : clients_) count += client.waiting.size();
  return count;
}

std::vector<EventQueue::Waiting> EventQueue::waiting(std::size_t max_updates) const {
  std::vector<Waiting> out;
  const auto add = [&out](std::uint64_t stamp, Duration since) -> Waiting& {
    Waiting& one = out.emplace_back();
    one.stamp = stamp;
    one.since = since;
    return one;
  };
  for (const auto& [name, client] : clients_) {
    const bool dropped = client.waiting.empty();
    Waiting& one = add(client.stamp, dropped ? Duration(0) : client.waiting.front().since);
    one.client = name;
    one.dropped = dropped;
    one.first_bytes = dropped ? 0 : client.waiting.front().encoded.size();
    one.updates = updates_until(name, Duration::max(), max_updates);
  }
  for (const auto& [site, link] : links_) {
    if (has_next(link)) {
      const QueuedData* urgent = first_urgent(link);
      const QueuedData& timed = urgent != nullptr ? *urgent : link.waiting.begin()->second;
      Waiting& one = add(link.stamp, timed.since);
      one.data = timed.data;
      one.held_back = !may_draw(link);
      one.is_spare = urgent == nullptr;
      for (auto entry = link.waiting.begin(); &entry->second != &timed; ++entry) {
        one.spare_before.push_back(entry->second.data);
      }
    }
    if (!link.ack_only) continue;
    Waiting& one = add(link.ack_stamp, link.ack_since);
    one.data = link.ack_only;
    one.is_spare = is_spare_(*link.ack_only);
  }
  for (const auto& [key, waiting] : timeouts_) {
    add(waiting.stamp, waiting.since).timeout = waiting.timeout.SerializeAsString();
  }
  for (const auto& [slot, waiting] : renewals_) {
    add(waiting.stamp, waiting.since).renewal = waiting.event;
  }
  return out;
}

std::vector<Bytes> EventQueue::updates_until(const Bytes& client, Duration until,
                                             std::size_t most) const {
  std::vector<Bytes> updates;
  for (const QueuedUpdate& one : clients_.at(client).waiting) {
    if (updates.size() == most || one.since > until) break;
    updates.push_back(one.encoded);
  }
  return updates;
}

std::vector<std::shared_ptr<const wire::SiteData>> EventQueue::data_until(SiteId site,
                                                                          Duration until,
                                                                          std::size_t most) const {
  std::vector<std::shared_ptr<const wire::SiteData>> all;
  const LinkQueue& link = links_.at(site);
  std::uint64_t next = link.next;
  for (const auto& [first, one] : link.waiting) {
    if (all.size() == most || first > next || one.since > until) break;
    next = std::max(next, link_range(*one.data).second + 1);
    all.push_back(one.data);
  }
  return all;
}

const Bytes* EventQueue::waiting_update(const UpdateKey& key) const {
  const auto client = clients_.find(key.client);
  if (client == clients_.end()) return nullptr;
  const auto found = std::ranges::find(client->second.waiting, key, &QueuedUpdate::key);
  return found == client->second.waiting.end() ? nullptr : &found->encoded;
}

std::uint64_t EventQueue::first_missing(SiteId from) const {
  if (!links_.contains(from)) return 1;
  std::uint64_t next = links_.at(from).next;
  for (const auto& [first, one] : links_.at(from).waiting) {
    if (first <= next) next = std::max(next, link_range(*one.data).second + 1);
  }
  return next;
}

bool EventQueue::has_next(const LinkQueue& link) {
  return !link.waiting.empty() && link.waiting.begin()->first <= link.next;
}

bool EventQueue::is_ready(const LinkQueue& link) const {
  return !ready_ || ready_(*link.waiting.begin()->second.data);
}

bool EventQueue::may_draw(const LinkQueue& link) const {
  if (!has_next(link)) return false;
  return link_range(*link.waiting.begin()->second.data).second <= link.let_through ||
         is_ready(link);
}

// The sender's window is half of `link_entries`, and spare messages may take a quarter of that.
const EventQueue::QueuedData* EventQueue::first_urgent(const LinkQueue& link) const {
  std::uint64_t next = link.next;
  for (const auto& [first, one] : link.waiting) {
    if (first > next) break;
    next = std::max(next, link_range(*one.data).second + 1);
    if (next - link.next > limits_.link_entries / 8 || !is_spare_(*one.data)) return &one;
  }
  return nullptr;
}

void EventQueue::let_through(const std::function<bool(const wire::SiteData&)>& may) {
  for (auto& [site, link] : links_) {
    if (!has_next(link) || may_draw(link)) continue;
    const wire::SiteData& next = *link.waiting.begin()->second.data;
    if (may(next)) link.let_through = link_range(next).second;
  }
}

void EventQueue::let_through_to(const std::function<bool(const wire::SiteData&)>& awaited) {
  for (auto& [site, link] : links_) {
    if (!has_next(link) || may_draw(link)) continue;
    std::uint64_t next = link.next;
    std::size_t left = kLookAhead;
    for (const auto& [first, one] : link.waiting) {
      if (first > next || left-- == 0) break;
      next = std::max(next, link_range(*one.data).second + 1);
      if (!awaited(*one.data)) continue;
      link.let_through = next - 1;
      break;
    }
  }
}

std::size_t EventQueue::size() const {
  std::size_t count = timeouts_.size() + renewals_.size() + waiting_updates();
  for (const auto& [site, link] : links_) count += link.waiting.size() + (link.ack_only ? 1 : 0);
  return count;
}

std::vector<Bytes> EventQueue::take(UpdateWindow* window) {
  Drawer drawer(limits_);
  drawer.window = window;
  draw_timeouts(drawer);
  draw_renewals(drawer);
  if (std::exchange(clients_first_, !clients_first_)) draw_clients(drawer);
  for (bool any = true; any;) {
    any = draw_links(drawer);
    any = draw_clients(drawer) || any;
  }
  std::erase_if(clients_, [](const auto& entry) { return entry.second.waiting.empty(); });
  return std::move(drawer.items);
}

std::vector<Bytes> EventQueue::take_without_updates() {
  Drawer drawer(limits_);
  draw_timeouts(drawer);
  draw_renewals(drawer);
  for (bool any = true; any;) any = draw_links(drawer);
  return std::move(drawer.items);
}

std::vector<Bytes> EventQueue::take_timeouts(std::uint64_t timer) {
  Drawer drawer(limits_);
  draw_timeouts(drawer, timer);
  return std::move(drawer.items);
}

bool EventQueue::draw_links(Drawer& drawer) {
  bool any = false;
  for (const auto& it : round_robin(links_, last_link_)) {
    if (!draw_link(it->second, drawer)) continue;
    last_link_ = it->first;
    any = true;
  }
  return any;
}

bool EventQueue::draw_clients(Drawer& drawer) {
  bool any = false;
  for (const auto& it : round_robin(clients_, last_client_)) {
    if (!draw_client(it->second, drawer)) continue;
    if (!drawer.turn_stays) last_client_ = it->first;
    any = true;
  }
  return any;
}

void EventQueue::draw_renewals(Drawer& drawer) {
  while (!renewals_.empty() && !drawer.full()) {
    auto next = renewals_.extract(renewals_.begin());
    // An event's slot depends on the state in which it arrives, so it may wait in two of them.
    const Bytes& event = next.mapped().event;
    if (std::ranges::count(drawer.items, event) == 0) drawer.add_encoded(event);
    drawn_renewals_.emplace(next.key(), std::move(next.mapped().event));
  }
}

void EventQueue::draw_timeouts(Drawer& drawer, std::optional<std::uint64_t> only) {
  for (auto& [key, waiting] : timeouts_) {
    if (only && key.first != *only) continue;
    wire::LmEvent event;
    *event.mutable_timeout() = std::move(waiting.timeout);
    drawer.add(event);
    drawn_timeouts_.insert(key);
  }
  std::erase_if(timeouts_,
                [this](const auto& entry) { return drawn_timeouts_.contains(entry.first); });
}

bool EventQueue::draw_link(LinkQueue& link, Drawer& drawer) {
  link.refused_urgent = false;
  while (!link.waiting.empty() &&
         link_range(*link.waiting.begin()->second.data).second < link.next) {
    drop_site_data(link, link.waiting.begin());
  }
  if (drawer.full()) return false;
  std::shared_ptr<const wire::SiteData> data;
  const bool is_turn_of_ack = link.ack_only && link.data_before_ack >= kMostDataBeforeAck;
  if (!is_turn_of_ack && may_draw(link)) {
    data = link.waiting.begin()->second.data;
    link.next = link_range(*data).second + 1;
    drop_site_data(link, link.waiting.begin());
  } else if (link.ack_only) {
    data = std::exchange(link.ack_only, nullptr);
  }
  if (!data) return false;
  link.drawn_ack = std::max(link.drawn_ack, blink::acknowledgement_for(self_, *data).number);
  if (link.ack_only && link.newest_ack <= link.drawn_ack) link.ack_only = nullptr;
  link.data_before_ack = link.ack_only ? link.data_before_ack + 1 : 0;
  wire::LmEvent event;
  *event.mutable_site_data() = *data;
  drawer.add(event);
  return true;
}

// The small updates of a gateway overtake its large ones. Who finds the window full keeps its turn.
EventQueue::WaitingUpdate EventQueue::first_with_room(ClientQueue& client, Drawer& drawer) {
  if (drawer.without_room.contains(&client)) return client.waiting.end();
  auto next = client.waiting.begin();
  for (std::size_t i = 0; i < UpdateWindow::kLookAhead && next != client.waiting.end();
       ++i, ++next) {
    if (drawer.window->take(next->key, next->encoded.size())) return next;
    if (!drawer.window->rests(next->key.client)) drawer.turn_stays = true;
  }
  drawer.without_room.insert(&client);
  return client.waiting.end();
}

bool EventQueue::draw_client(ClientQueue& client, Drawer& drawer) {
  if (client.waiting.empty() || drawer.full()) return false;
  const auto next = drawer.window ? first_with_room(client, drawer) : client.waiting.begin();
  if (next == client.waiting.end()) return false;
  wire::LmEvent event;
  event.set_client_update(take_out(client, next));
  appoint_oldest(client);
  drawer.add(event);
  return true;
}

void EventQueue::drop_site_data(LinkQueue& link,
                                std::map<std::uint64_t, QueuedData>::iterator entry) {
  const std::size_t size = entry->second.data->ByteSizeLong();
  link.bytes -= size;
  bytes_ -= size;
  link.waiting.erase(entry);
}

void EventQueue::forget_update(const UpdateKey& key) {
  known_updates_.erase(key);
  const auto entry = clients_.find(key.client);
  if (entry == clients_.end()) return;
  ClientQueue& client = entry->second;
  const auto here = find(client, key);
  if (here != client.waiting.end()) take_out(client, here);
  if (client.oldest > 0) return;
  client.stamp = ++last_stamp_;
  appoint_oldest(client);
  if (client.waiting.empty()) clients_.erase(entry);
}

void EventQueue::drop_update(const UpdateKey& key) {
  if (known_updates_.erase(key) == 0) return;
  const auto entry = clients_.find(key.client);
  if (entry == clients_.end()) return;
  ClientQueue& client = entry->second;
  const auto here = find(client, key);
  if (here != client.waiting.end()) take_out(client, here);
  appoint_oldest(client);
}

void EventQueue::forget_timeout(std::uint64_t timer, std::uint64_t generation) {
  timeouts_.erase({timer, generation});
  drawn_timeouts_.erase({timer, generation});
}

void EventQueue::forget_timeouts_unless(
    const std::function<bool(std::uint64_t, std::uint64_t)>& armed) {
  std::erase_if(timeouts_,
                [&](const auto& entry) { return !armed(entry.first.first, entry.first.second); });
}

void EventQueue::forget_updates_if(const std::function<bool(const UpdateKey&)>& settled) {
  std::vector<UpdateKey> gone;
  for (const auto& [name, client] : clients_) {
    for (const QueuedUpdate& one : client.waiting) {
      if (settled(one.key)) gone.push_back(one.key);
    }
  }
  for (const UpdateKey& key : gone) drop_update(key);
}

void EventQueue::forget_site_data(SiteId site, std::uint64_t next_in, std::uint64_t ack_number) {
  LinkQueue& link = links_[site];
  const bool had_next = has_next(link);
  if (next_in > link.next) link.stamp = ++last_stamp_;
  if (ack_number > link.drawn_ack && ack_number >= link.stamped_ack) stamp_acknowledgement(link);
  link.next = std::max(link.next, next_in);
  link.drawn_ack = std::max(link.drawn_ack, ack_number);
  if (link.ack_only && link.newest_ack <= link.drawn_ack) link.ack_only = nullptr;
  while (!link.waiting.empty() &&
         link_range(*link.waiting.begin()->second.data).second < link.next) {
    drop_site_data(link, link.waiting.begin());
  }
  if (had_next || !has_next(link)) return;
  for (auto& [first, one] : link.waiting) one.since = clock_();  // The batch has closed a gap.
}

void EventQueue::forget_drawn() {
  drawn_timeouts_.clear();
  drawn_renewals_.clear();
  known_updates_.clear();
  for (const auto& [name, client] : clients_) {
    for (const QueuedUpdate& one : client.waiting) known_updates_.insert(one.key);
  }
  for (auto& [site, link] : links_) {
    link.next = 1;
    link.drawn_ack = 0;
    if (!link.ack_only) link.newest_ack = 0;
  }
}

}  // namespace steward::site
