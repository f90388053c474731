#include "net/bodies/body_store.h"

#include <algorithm>

#include "common/check.h"

namespace steward::bodies {

const Name& Body::name() {
  if (!name_) name_ = name_of(bytes_);
  return *name_;
}

void BodyShelf::put(const BodyPtr& body, ServerId account) {
  const BytesView bytes = body->bytes();
  const std::uint64_t stamp = ++last_stamp_;
  const auto [entry, is_new] = entries_.try_emplace(bytes, Entry{body, stamp, {}});
  if (is_new) {
    unnamed_.emplace(std::pair(bytes.size(), stamp), body);
    bytes_ += bytes.size();
  }
  Account& own = accounts_[account];
  const std::uint64_t before = std::exchange(entry->second.stamps[account], stamp);
  if (own.by_stamp.erase(before) == 0) own.bytes += bytes.size();
  own.by_stamp.emplace(stamp, entry->first);
  while (bytes_ > max_bytes_) {
    const auto largest =
        std::ranges::max_element(accounts_, {}, [](const auto& one) { return one.second.bytes; });
    drop_oldest(largest->first, largest->second);
  }
}

void BodyShelf::drop_oldest(ServerId id, Account& account) {
  const BytesView bytes = account.by_stamp.begin()->second;
  account.by_stamp.erase(account.by_stamp.begin());
  account.bytes -= bytes.size();
  Entry& entry = entries_.at(bytes);
  entry.stamps.erase(id);
  if (!entry.stamps.empty()) return;
  if (unnamed_.erase({bytes.size(), entry.first_stamp}) == 0) named_.erase(entry.body->name());
  bytes_ -= bytes.size();
  entries_.erase(entries_.find(bytes));
}

BodyPtr BodyShelf::find(BytesView bytes) const {
  const auto found = entries_.find(bytes);
  return found == entries_.end() ? nullptr : found->second.body;
}

// Offers mostly name recent bodies, so the search begins with the newest.
BodyPtr BodyShelf::find(const Name& name) {
  if (const auto found = named_.find(name); found != named_.end()) return found->second;
  const auto end = unnamed_.upper_bound({name.size, last_stamp_});
  while (end != unnamed_.begin() && std::prev(end)->first.first == name.size) {
    BodyPtr body = std::prev(end)->second;
    unnamed_.erase(std::prev(end));
    named_.emplace(body->name(), body);
    if (body->name() == name) return body;
  }
  return nullptr;
}

void BodyShelf::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [content, entry] : entries_) bytes += content.size();
  STEWARD_CHECK(bytes == bytes_ && bytes_ <= max_bytes_);
  STEWARD_CHECK(named_.size() + unnamed_.size() == entries_.size());
}

BodyPtr BodyStore::add(Duration now, BytesView bytes, ServerId from) {
  BodyPtr body = seen_.find(bytes);
  if (!body) body = offered_.find(bytes);
  if (!body) body = std::make_shared<Body>(bytes, now);
  seen_.put(body, from);
  return body;
}

BodyPtr BodyStore::find(const Name& name) {
  const BodyPtr body = offered_.find(name);
  return body ? body : seen_.find(name);
}

void BodyStore::check_invariants() const {
  seen_.check_invariants();
  offered_.check_invariants();
}

}  // namespace steward::bodies
