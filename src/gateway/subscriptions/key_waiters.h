// Decides when the blocked pops of a gateway try again
// (docs/protocols/collections.md#blocking-pops).
//
// Each key has a queue. A message or a new subscription marks the key as ready, and only an empty
// answer to an attempt that began later removes the mark. While it is there, the first waiter has
// its turn. A waiter that leaves for any reason therefore passes its turn on. The first waiter
// also counts the elements, and invites as many of the next waiters as those can serve. Invitations
// only save time, and no waiter depends on getting one.
//
// The consumers of one group of a stream have a queue of their own. The other readers of a stream
// take nothing from each other, so each has its turn once after each mark.
//
// It does no I/O and reads no clock. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "service/exchange/follower.h"
#include "service/request/key_type.h"

namespace steward::gateway {

class KeyWaiters {
 public:
  using Handle = kv::Follower::Handle;
  using Id = std::uint64_t;

  // No callback may call a method of this class.
  struct Host {
    std::function<Handle(const kv::Topic&)> subscribe;
    std::function<void(Handle)> unsubscribe;
  };
  struct Wait {
    std::set<Bytes> keys;
    kv::KeyType type = kv::KeyType::kList;
    kv::Login login;
    std::function<void()> wake;  // The waiter then has to look at error() and take_turn().
    std::uint64_t demand = 1;    // the most elements that its pop takes
    std::optional<Bytes> group = {};
  };
  using Lengths = std::map<Bytes, std::uint64_t>;  // by key

  static constexpr std::size_t kMaxKeys = 1024;       // of one waiter
  static constexpr std::size_t kMaxCountedKeys = 16;  // in one attempt
  // These count keys, groups and logins, with 64 bytes more for each. Channels share the servers'
  // quota.
  static constexpr std::size_t kMaxBytes = 3 << 20;
  static constexpr std::size_t kMaxUnusedBytes = 256 << 10;
  // A subscription outlasts its waiters, because a worker soon waits for the same key again.
  static constexpr int kUnusedSeconds = 10;

  explicit KeyWaiters(Host host) : host_(std::move(host)) {}
  KeyWaiters(const KeyWaiters&) = delete;
  KeyWaiters& operator=(const KeyWaiters&) = delete;

  // Call it before the first attempt. It stores nothing.
  Id next_id() { return ++events_; }
  // These two follow an empty answer, to the first attempt and to a later one. Afterwards, the
  // waiter has to act as if it had been woken.
  void add(Id id, Wait wait);
  void note_empty(Id id);
  // If it returns true, the waiter has to make an attempt.
  bool take_turn(Id id);
  // Whether an element was counted for this attempt, which therefore needs no read.
  bool is_invited(Id id) const { return waiters_.at(id).is_invited; }
  // Returns the ready keys at which others wait behind this waiter. Its attempt should read their
  // lengths, and pass those that it learns to note_lengths().
  std::vector<Bytes> keys_to_count(Id id) const;
  void note_lengths(Id id, const Lengths& lengths);
  // Others may overtake the waiter until it calls take_turn().
  void stand_aside(Id id);
  // Why the waiter cannot wait any longer. It is empty if it can.
  const std::string& error(Id id) const { return waiters_.at(id).error; }
  void remove(Id id);

  // It ignores the handles of others.
  void on_notice(const kv::Follower::Notice& notice);
  // Ends the subscriptions that have now been unused for kUnusedSeconds.
  void pass_seconds(int seconds);

  std::size_t size() const { return waiters_.size(); }

 private:
  struct QueueName {
    Bytes key;
    kv::KeyType type;
    std::optional<Bytes> group;

    std::size_t weight(BytesView login) const;
    std::optional<BytesView> history() const;  // the prefix whose history the stream is
    auto operator<=>(const QueueName&) const = default;
  };
  struct Queue {
    bool serves_all = false;
    std::set<Id> waiters;
    std::map<Bytes, Handle> handles;  // by login, because the servers check each user
    std::uint64_t ready_at = 0;       // the event that has marked the key, or 0
  };
  using Queues = std::map<QueueName, Queue>;
  struct Subscription {
    Queues::iterator queue;
    Bytes login;
    std::size_t waiters = 0;
    bool is_confirmed = false;
    int unused_seconds = 0;
  };
  struct Waiter {
    Bytes login;
    std::function<void()> wake;
    std::uint64_t tried_at = 0;  // the event at which its last attempt began
    std::uint64_t demand = 1;
    std::vector<Queues::iterator> queues = {};
    bool stands_aside = false;
    bool is_invited = false;
    std::string error = {};
  };

  std::size_t added_bytes(const Wait& wait, const Bytes& login) const;
  Handle subscribe(Queues::iterator queue, const Bytes& login, std::size_t waiters);
  void drop_unused(Handle handle);
  void on_ended(Handle handle, const std::string& error);
  void leave_queues(Id id);
  void allot(const Queue& queue, std::uint64_t elements, std::set<Id>& served) const;
  const Waiter* next_in(const Queue& queue) const;
  void wake_next(const Queue& queue) const;

  const Host host_;
  Queues queues_;  // Each has a subscription.
  std::map<Handle, Subscription> subscriptions_;
  std::map<Id, Waiter> waiters_;
  std::uint64_t events_ = 0;
  std::size_t bytes_ = 0;
  std::size_t used_bytes_ = 0;  // of the subscriptions that have waiters
};

}  // namespace steward::gateway
