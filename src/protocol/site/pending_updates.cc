#include "protocol/site/pending_updates.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/probe.h"
#include "wire/bulk.h"

namespace steward::site {
namespace {

// Told to others and not executed yet. Others take more, since they learn later what is executed.
constexpr PendingUpdates::Load kMostTold{64, 1 << 20};

constexpr PendingUpdates::Load kOldestOfClient{64, 1 << 20};
constexpr SiteId kHurried =
    ~SiteId{0};  // where those count as coming from: they take nobody's room

constexpr std::size_t kMaxToLeader = 64;  // at one tick
constexpr std::uint32_t kTicksBetween = 4;
constexpr std::uint32_t kFirstDue = 2;  // tick

bool has_room(const PendingUpdates::Load& load, std::size_t bytes,
              const PendingUpdates::Load& most) {
  return load.updates == 0 || (load.updates < most.updates && load.bytes + bytes <= most.bytes);
}

std::uint32_t next_age(std::uint32_t age, bool others_served, bool postpones_repeat) {
  if (others_served || age < kTicksBetween) return age + 1;
  if (!postpones_repeat) return 1;
  probe<"repeat of a late update postponed">();
  return kFirstDue + 1;
}

}  // namespace

bool PendingUpdates::fits(const Waiting& one) const {
  const Load hurried = by_site_.contains(kHurried) ? by_site_.at(kHurried) : Load();
  if (!has_room({waiting_.size() - hurried.updates, bytes_ - hurried.bytes}, one.update.size(),
                limits_.all))
    return false;
  const auto site = by_site_.find(one.from);
  Load load = site == by_site_.end() ? Load{} : site->second;
  const auto line = by_client_.find(one.key.client);
  if (limits_.client && line != by_client_.end()) {
    const Load has{line->second.places.size(), line->second.bytes};
    if (!has_room(has, one.update.size(), *limits_.client)) return false;
    load = {load.updates + has.updates, load.bytes + has.bytes};
  }
  return has_room(load, one.update.size(), one.from == self_ ? limits_.own : limits_.other);
}

std::size_t PendingUpdates::bytes_of(const Bytes& client) const {
  const auto line = by_client_.find(client);
  std::size_t bytes = line == by_client_.end() ? 0 : line->second.bytes;
  for (auto one = large_proposed_.lower_bound({client, 0, 0});
       one != large_proposed_.end() && one->first.client == client; ++one) {
    bytes += one->second;
  }
  return bytes;
}

void PendingUpdates::insert(Place place, const UpdateKey& key, Waiting one) {
  bytes_ += one.update.size();
  Load& load = by_site_[one.from];
  ++load.updates;
  load.bytes += one.update.size();
  known_[key] = place;
  Line& line = by_client_[key.client];
  line.places.insert(place);
  line.bytes += one.update.size();
  if (one.hurried_by) {
    ++line.hurried[*one.hurried_by].updates;
    line.hurried[*one.hurried_by].bytes += one.update.size();
  }
  one.key = key;
  waiting_.emplace(place, std::move(one));
}

PendingUpdates::Waiting PendingUpdates::remove(std::map<Place, Waiting>::iterator at) {
  Waiting one = std::move(at->second);
  const std::size_t size = one.update.size();
  Line& line = by_client_.at(one.key.client);
  line.places.erase(at->first);
  line.bytes -= size;
  waiting_.erase(at);
  bytes_ -= size;
  const auto take_off = [size](Load& load) {
    --load.updates;
    load.bytes -= size;
  };
  const auto site = by_site_.find(one.from);
  take_off(site->second);
  if (site->second.updates == 0) by_site_.erase(site);
  if (one.told) take_off(told_);
  if (one.hurried_by) take_off(line.hurried.at(*one.hurried_by));
  return one;
}

void PendingUpdates::make_late(std::map<Place, Waiting>::iterator at, std::uint64_t number) {
  Waiting one = remove(at);
  one.told = false;
  const UpdateKey key = one.key;
  insert({false, number}, key, std::move(one));
}

PendingUpdates::Added PendingUpdates::add(const UpdateKey& key, Bytes update, SiteId from,
                                          bool late) {
  const auto known = known_.find(key);
  if (known != known_.end()) {
    if (!late || !known->second || !known->second->first) return Added::kKnown;
    make_late(waiting_.find(*known->second), next_++);
    return Added::kKnown;
  }
  Waiting one{std::move(update), from, false, 0, 0, key};
  if (!fits(one)) return Added::kFull;
  insert({!late, next_++}, key, std::move(one));
  return Added::kNew;
}

bool PendingUpdates::hurry(const UpdateKey& key, Bytes update, ServerIndex by) {
  const auto known = known_.find(key);
  if (known != known_.end() && (!known->second || !known->second->first)) return true;
  if (!has_room(by_client_[key.client].hurried[by], update.size(), kOldestOfClient)) return false;
  forget(key);
  insert({false, next_++}, key, {.update = std::move(update), .from = kHurried, .hurried_by = by});
  return true;
}

void PendingUpdates::put_back(const UpdateKey& key, const Bytes& update) {
  const auto known = known_.find(key);
  if (known == known_.end() || known->second) return;
  large_proposed_.erase(key);
  known_.erase(known);
  (void)add(key, update, self_, false);
}

void PendingUpdates::forget(const UpdateKey& key) {
  const auto known = known_.find(key);
  if (known == known_.end()) return;
  if (known->second) (void)remove(waiting_.find(*known->second));
  large_proposed_.erase(key);
  known_.erase(known);
}

void PendingUpdates::forget_if(const std::function<bool(const UpdateKey&)>& settled) {
  std::vector<UpdateKey> gone;
  for (const auto& [key, place] : known_) {
    if (settled(key)) gone.push_back(key);
  }
  for (const UpdateKey& key : gone) forget(key);
}

bool PendingUpdates::has_update(const std::function<bool(const UpdateKey&)>& what) const {
  return std::any_of(known_.begin(), known_.end(),
                     [&what](const auto& entry) { return what(entry.first); });
}

std::vector<Bytes> PendingUpdates::take(std::size_t max_items, std::size_t max_bytes,
                                        UpdateWindow* window) {
  std::vector<Bytes> items;
  std::size_t bytes = 0;
  bool full = false;
  const auto draw = [&](std::map<Place, Waiting>::iterator next) {
    const std::size_t size = next->second.update.size();
    full = full || items.size() >= max_items || (!items.empty() && bytes + size > max_bytes);
    if (full || (window != nullptr && !window->take(next->second.key, size))) return false;
    bytes += size;
    if (size > UpdateWindow::kOwnBytes) large_proposed_[next->second.key] = size;
    known_[next->second.key] = std::nullopt;
    items.push_back(remove(next).update);
    return true;
  };
  while (!waiting_.empty() && draw(waiting_.begin())) {
  }
  if (full || waiting_.empty()) return items;
  for (const Place& place : heads_of_lines()) draw(waiting_.find(place));
  return items;
}

std::vector<Bytes> PendingUpdates::take_in_turns(std::size_t max_items, std::size_t max_bytes) {
  if (waiting_.empty()) return {};
  const std::uint64_t first_taken = waiting_.begin()->first.second;
  std::vector<Bytes> items = take(max_items, max_bytes);
  Load next_batch;
  for (auto oldest = waiting_.lower_bound({true, 0}); oldest != waiting_.end();) {
    const std::uint64_t number = oldest->first.second;
    const std::size_t size = oldest->second.update.size();
    if (number > first_taken || !has_room(next_batch, size, {max_items, max_bytes})) break;
    probe<"overtaken update gets the next turn">();
    next_batch = {next_batch.updates + 1, next_batch.bytes + size};
    make_late(oldest++, number);
  }
  return items;
}

// Those that may overtake an update that has no room.
std::set<PendingUpdates::Place> PendingUpdates::heads_of_lines() const {
  std::set<Place> heads;
  for (const auto& [client, line] : by_client_) {
    std::size_t most = UpdateWindow::kLookAhead;
    for (const auto& [server, hurried] : line.hurried) most += hurried.updates;
    std::copy_n(line.places.begin(), std::min(line.places.size(), most),
                std::inserter(heads, heads.end()));
  }
  return heads;
}

std::vector<Bytes> PendingUpdates::to_tell() {
  std::vector<Bytes> out;
  for (auto& [place, one] : waiting_) {
    if (told_.updates >= kMostTold.updates) break;
    if (one.told || one.from != self_) continue;
    if (!has_room(told_, one.update.size(), kMostTold)) break;
    one.told = true;
    ++told_.updates;
    told_.bytes += one.update.size();
    out.push_back(one.update);
  }
  return out;
}

std::vector<Bytes> PendingUpdates::told() const {
  std::vector<Bytes> out;
  for (const auto& [place, one] : waiting_) {
    if (one.told) out.push_back(one.update);
  }
  return out;
}

void PendingUpdates::tell_again() {
  for (auto& [place, one] : waiting_) one.told = false;
  told_ = {};
}

std::vector<Bytes> PendingUpdates::tick_oldest() {
  std::vector<Bytes> overdue;
  for (const auto& [client, line] : by_client_) {
    Load oldest;
    for (const Place& place : line.places) {
      Waiting& one = waiting_.at(place);
      if (!has_room(oldest, one.update.size(), kOldestOfClient)) break;
      oldest = {oldest.updates + 1, oldest.bytes + one.update.size()};
      if (++one.among_oldest % kFirstDue == 0) overdue.push_back(one.update);
    }
  }
  return overdue;
}

PendingUpdates::Tick PendingUpdates::tick(Sequence committed, std::uint32_t patience,
                                          std::uint32_t for_bulk, bool is_link_busy) {
  Tick tick;
  if (limits_.client) tick.overdue = tick_oldest();
  // The leader site must get a postponed repeat before it is blamed for that update.
  const bool postpones = is_link_busy && patience > kTicksBetween + kFirstDue;
  for (auto& [place, one] : waiting_) {
    if (one.update.size() >= wire::kBulkBytes && one.travelled++ < for_bulk) continue;
    // Where nothing is executed at all, the leader site serves nobody else either.
    const bool others_served = one.age > 0 && committed > std::exchange(one.since, committed);
    if (one.age == 0) one.since = committed;
    one.age = next_age(one.age, others_served, postpones && place != waiting_.begin()->first);
    const bool owed = !limits_.client || one.among_oldest >= patience;
    tick.starved = tick.starved || (owed && others_served && one.age >= patience);
    const bool due = one.age % kTicksBetween == kFirstDue && tick.to_leader.size() < kMaxToLeader;
    if (due) tick.to_leader.push_back(one.update);
  }
  if (tick.starved) new_leader();
  return tick;
}

// What has not been passed on yet goes on waiting for that: leaders may change at each tick, just
// because too few know of the work.
void PendingUpdates::new_leader() {
  for (auto& [place, one] : waiting_) one.age = one.age < kFirstDue ? one.age : 0;
}

const Bytes* PendingUpdates::find(const UpdateKey& key) const {
  const auto known = known_.find(key);
  return known == known_.end() || !known->second ? nullptr : &waiting_.at(*known->second).update;
}

std::vector<Bytes> PendingUpdates::waiting() const {
  std::vector<Bytes> out;
  for (const auto& [place, one] : waiting_) out.push_back(one.update);
  return out;
}

void PendingUpdates::collect(wire::MachinePage& page) const {
  page.set_next_pending(next_);
  for (const auto& [place, one] : waiting_) {
    wire::PendingUpdate* out = page.add_pending();
    out->set_late(!place.first);
    out->set_number(place.second);
    out->set_update(one.update);
    out->set_from(one.from);
    out->set_told(one.told);
    out->set_age(one.age);
    out->set_since(one.since);
  }
  for (const auto& [key, place] : known_) {
    if (!place) page.add_proposed(encode_update_key(key));
  }
}

bool PendingUpdates::load(const wire::MachinePage& page) {
  *this = PendingUpdates(self_, limits_);
  next_ = page.next_pending();
  for (const wire::PendingUpdate& in : page.pending()) {
    const auto key = update_key(in.update());
    if (!key) return false;
    insert({!in.late(), in.number()}, *key,
           Waiting{in.update(), in.from(), in.told(), in.age(), in.since()});
    if (!in.told()) continue;
    ++told_.updates;
    told_.bytes += in.update().size();
  }
  for (const Bytes& encoded : page.proposed()) {
    const auto key = decode_update_key(encoded);
    if (!key) return false;
    known_[*key] = std::nullopt;
  }
  return true;
}

}  // namespace steward::site
