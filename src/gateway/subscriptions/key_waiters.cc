#include "gateway/subscriptions/key_waiters.h"

#include <algorithm>

#include "common/probe.h"
#include "service/request/history_stream.h"

namespace steward::gateway {

std::size_t KeyWaiters::QueueName::weight(BytesView login) const {
  return key.size() + (group ? group->size() : 0) + login.size() + 64;
}

std::optional<BytesView> KeyWaiters::QueueName::history() const {
  return type == kv::KeyType::kStream ? kv::prefix_of_history_stream(key) : std::nullopt;
}

// --- waiters

void KeyWaiters::add(Id id, Wait wait) {
  const Bytes login = wait.login.SerializeAsString();
  Waiter& waiter =
      waiters_.emplace(id, Waiter{login, std::move(wait.wake), id, wait.demand}).first->second;
  if (wait.keys.size() > kMaxKeys) {
    waiter.error = "ERR a command can wait for at most 1024 keys: use several connections";
    return;
  }
  if (bytes_ + added_bytes(wait, login) > kMaxBytes) {
    waiter.error = "ERR the clients of this gateway wait for too many keys: use another gateway";
    return;
  }
  for (const Bytes& key : wait.keys) {
    const auto queue = queues_.try_emplace({key, wait.type, wait.group}).first;
    queue->second.serves_all = wait.type == kv::KeyType::kStream && !wait.group;
    const auto [entry, is_new] = queue->second.handles.try_emplace(login);
    if (is_new) {
      entry->second = subscribe(queue, login, 0);
      bytes_ += queue->first.weight(login);
    }
    if (subscriptions_.at(entry->second).waiters++ == 0) used_bytes_ += queue->first.weight(login);
    queue->second.waiters.insert(id);
    waiter.queues.push_back(queue);
  }
  note_empty(id);
}

std::size_t KeyWaiters::added_bytes(const Wait& wait, const Bytes& login) const {
  std::size_t bytes = 0;
  for (const Bytes& key : wait.keys) {
    const QueueName name{key, wait.type, wait.group};
    const auto queue = queues_.find(name);
    if (queue == queues_.end() || !queue->second.handles.contains(login)) {
      bytes += name.weight(login);
    }
  }
  return bytes;
}

void KeyWaiters::note_empty(Id id) {
  Waiter& waiter = waiters_.at(id);
  waiter.is_invited = false;
  for (const auto& queue : waiter.queues) {
    if (queue->second.serves_all) continue;
    if (queue->second.ready_at < waiter.tried_at) queue->second.ready_at = 0;
  }
}

bool KeyWaiters::take_turn(Id id) {
  Waiter& waiter = waiters_.at(id);
  waiter.stands_aside = false;
  const auto is_next = [&](const auto& queue) {
    if (queue->second.serves_all) return queue->second.ready_at > waiter.tried_at;
    return next_in(queue->second) == &waiter;
  };
  if (!waiter.is_invited && std::ranges::none_of(waiter.queues, is_next)) return false;
  waiter.tried_at = ++events_;
  return true;
}

std::vector<Bytes> KeyWaiters::keys_to_count(Id id) const {
  const Waiter& waiter = waiters_.at(id);
  std::vector<Bytes> keys;
  for (const auto& queue : waiter.queues) {
    if (next_in(queue->second) != &waiter || *queue->second.waiters.rbegin() == id) continue;
    keys.push_back(queue->first.key);
    if (keys.size() == kMaxCountedKeys) break;
  }
  return keys;
}

void KeyWaiters::note_lengths(Id id, const Lengths& lengths) {
  const Waiter& reader = waiters_.at(id);
  std::set<Id> served;
  for (const auto& entry : reader.queues) {
    auto& [name, queue] = *entry;
    const auto length = lengths.find(name.key);
    if (length == lengths.end()) continue;
    if (length->second == 0 && queue.ready_at < reader.tried_at) queue.ready_at = 0;
    allot(queue, length->second, served);
  }
  served.erase(id);
  for (const Id other : served) {
    probe<"waiters of a key pop together">();
    Waiter& waiter = waiters_.at(other);
    waiter.is_invited = true;
    waiter.wake();
  }
}

// Adds the first waiters of the queue to `served`. Their pops may be executed in any order, so the
// elements have to cover the whole demand of each.
void KeyWaiters::allot(const Queue& queue, std::uint64_t elements, std::set<Id>& served) const {
  for (const Id id : queue.waiters) {
    const Waiter& waiter = waiters_.at(id);
    if (waiter.stands_aside || served.contains(id)) continue;
    if (waiter.demand > elements) return;
    elements -= waiter.demand;
    served.insert(id);
  }
}

void KeyWaiters::stand_aside(Id id) {
  Waiter& waiter = waiters_.at(id);
  waiter.stands_aside = true;
  waiter.is_invited = false;
  for (const auto& queue : waiter.queues) wake_next(queue->second);
}

void KeyWaiters::remove(Id id) {
  leave_queues(id);
  waiters_.erase(id);
}

void KeyWaiters::leave_queues(Id id) {
  Waiter& waiter = waiters_.at(id);
  for (const auto& queue : std::exchange(waiter.queues, {})) {
    queue->second.waiters.erase(id);
    wake_next(queue->second);
    const Handle handle = queue->second.handles.at(waiter.login);
    Subscription& subscription = subscriptions_.at(handle);
    if (--subscription.waiters > 0) continue;
    subscription.unused_seconds = 0;
    used_bytes_ -= queue->first.weight(waiter.login);
    if (bytes_ - used_bytes_ > kMaxUnusedBytes) drop_unused(handle);
  }
}

// The waiter that has its turn, or null.
const KeyWaiters::Waiter* KeyWaiters::next_in(const Queue& queue) const {
  if (queue.ready_at == 0 || queue.serves_all) return nullptr;
  for (const Id id : queue.waiters) {
    if (const Waiter& waiter = waiters_.at(id); !waiter.stands_aside) return &waiter;
  }
  return nullptr;
}

void KeyWaiters::wake_next(const Queue& queue) const {
  if (const Waiter* next = next_in(queue)) next->wake();
}

// --- subscriptions

KeyWaiters::Handle KeyWaiters::subscribe(Queues::iterator queue, const Bytes& login,
                                         std::size_t waiters) {
  kv::Topic topic;
  const auto prefix = queue->first.history();
  topic.set_kind(prefix ? kv::Topic::HISTORY : kv::Topic::KEY);
  topic.set_name(Bytes(prefix.value_or(queue->first.key)));
  topic.mutable_login()->ParseFromString(login);
  const Handle handle = host_.subscribe(topic);
  subscriptions_.emplace(handle, Subscription{queue, login, waiters});
  return handle;
}

void KeyWaiters::drop_unused(Handle handle) {
  const auto node = subscriptions_.extract(handle);
  if (node.empty()) return;
  const auto queue = node.mapped().queue;
  host_.unsubscribe(handle);
  bytes_ -= queue->first.weight(node.mapped().login);
  queue->second.handles.erase(node.mapped().login);
  if (queue->second.handles.empty()) queues_.erase(queue);
}

void KeyWaiters::pass_seconds(int seconds) {
  for (auto next = subscriptions_.begin(); next != subscriptions_.end();) {
    auto& [handle, subscription] = *next++;
    if (subscription.waiters > 0) continue;
    subscription.unused_seconds += seconds;
    if (subscription.unused_seconds >= kUnusedSeconds) drop_unused(handle);
  }
}

void KeyWaiters::on_notice(const kv::Follower::Notice& notice) {
  using Kind = kv::Follower::Notice::Kind;
  for (const Handle handle : notice.handles) {
    const auto found = subscriptions_.find(handle);
    if (found == subscriptions_.end()) continue;
    auto& [name, queue] = *found->second.queue;
    if (notice.kind == Kind::kEnded) {
      on_ended(handle, notice.error);
    } else if (notice.kind == Kind::kSubscribed || name.history() ||
               notice.message.value() == kv::type_name(name.type)) {
      found->second.is_confirmed = true;
      queue.ready_at = ++events_;
      wake_next(queue);
      if (!queue.serves_all) continue;
      for (const Id id : queue.waiters) waiters_.at(id).wake();
    }
  }
}

// A subscription that has worked is made again. If it was revoked, the servers refuse the new one.
void KeyWaiters::on_ended(Handle handle, const std::string& error) {
  const Subscription ended = subscriptions_.at(handle);
  Queue& queue = ended.queue->second;
  // An adoption may lower the last ID of a stream, and its readers would then skip new entries.
  const bool ends_reads =
      error == kv::kStateReplaced && queue.serves_all && !ended.queue->first.history();
  if (ended.is_confirmed && ended.waiters > 0 && !ends_reads) {
    subscriptions_.erase(handle);
    queue.handles[ended.login] = subscribe(ended.queue, ended.login, ended.waiters);
    return;
  }
  for (const Id id : std::set(queue.waiters)) {
    Waiter& waiter = waiters_.at(id);
    if (waiter.login != ended.login) continue;
    waiter.error = error;
    leave_queues(id);
    waiter.wake();
  }
  drop_unused(handle);
}

}  // namespace steward::gateway
