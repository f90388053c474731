// The subscriptions of one connection. A command goes to the cluster at once, even if earlier ones
// are unanswered, because a client may rely on it without reading its reply. Replies keep the order
// of the commands, and a message lies between the two confirmations of its subscription.
// Not thread-safe. Both references outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/commands/command_row.h"
#include "gateway/session.h"
#include "gateway/subscriptions/outbox.h"
#include "service/messages/messages.pb.h"
#include "service/messages/wild_parts.h"

namespace steward::gateway {

class Subscriber {
 public:
  using Handle = std::uint64_t;  // as in FanOut

  static constexpr std::size_t kMaxQueuedBytes = 32 << 20;  // as in Redis
  // These count names, with 64 bytes more for each. One connection gets a part of the key's quota.
  static constexpr std::size_t kMaxTopicBytes = 1 << 20;
  static constexpr std::size_t kMaxTopicBytesOfAll = 64 << 20;
  static constexpr std::size_t kMaxPendingBytes = 2 << 20;  // of unanswered commands

  Subscriber(Shared& shared, Session& session) : shared_(shared), session_(session) {}
  ~Subscriber();
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  bool can_take(const SubscriptionVerb& verb, const kv::Command& command) const;
  // With an error, the command only gets that as its reply.
  void take(const SubscriptionVerb& verb, const kv::Command& command,
            std::optional<std::string> error);
  bool awaits_cluster() const { return !pending_.empty(); }
  bool owes_replies() const { return awaits_cluster() || outbox_.has_due(); }
  bool is_subscribed() const { return session_.subscriptions() > 0; }
  bool is_active() const { return awaits_cluster() || is_subscribed(); }

  // It drops all subscriptions and messages without a word.
  void reset();
  // The connection is to be closed after the queued messages. It gets no error, because client
  // libraries fail on a reply that they have not asked for.
  void end();
  // It also counts and logs the reason.
  void disconnect(Refusals& kind, const std::string& reason);
  void drop_as_slow();
  bool has_ended() const { return has_ended_; }

  Outbox& outbox() { return outbox_; }
  const Outbox& outbox() const { return outbox_; }
  std::size_t queued_bytes() const { return outbox_.weight() + early_.weight(); }
  std::size_t pending_bytes() const { return pending_bytes_; }

  // FanOut calls these.
  void on_confirmed(Handle handle);
  void on_ended(Handle handle, const std::string& error);
  void on_message(Handle handle, const std::shared_ptr<const Push>& push);

 private:
  using Topics = std::map<Bytes, Handle>;
  // A topic that is left and joined again gets a new one, which begins where the old one ends.
  struct Subscription {
    Bytes name;
    bool is_pattern = false;
    bool is_registered = false;
    bool is_open = false;  // The client has been told of it.
    bool is_drained = false;
    std::optional<std::string> error = {};  // why it has ended before it was open
    std::size_t joins = 0;                  // unanswered steps that ask for it
    std::size_t early_messages = 0;
  };
  struct Step {
    Bytes name;
    Handle handle = 0;  // A step that leaves may have none, or one that is gone.
  };
  struct Change {
    std::size_t weight() const;

    SubscriptionVerb verb;
    std::optional<std::string> error;
    bool leaves_all = false;
    std::vector<Step> steps = {};
    std::size_t settled_steps = 0;
  };

  Topics& topics_of(const SubscriptionVerb& verb) {
    return verb.of_patterns ? patterns_ : channels_;
  }
  std::optional<std::string> check_limits(const SubscriptionVerb& verb, const kv::Command& command);
  void join(Change& change, const Bytes& name);
  void leave(Change& change, Bytes name);
  void erase_topic(Handle handle);
  void remove(Handle handle);
  Subscription* find(Handle handle);
  void answer_settled();
  bool settle(Change& change);
  void note_refusal(Change& change);
  Bytes answer_join(Change& change);
  Bytes answer_leave(const Change& change);
  void release_early();
  void pop_early();
  void leave_all();

  Shared& shared_;
  Session& session_;
  Topics channels_;  // These two include the pending changes, whereas the session's counts do not.
  Topics patterns_;
  std::size_t topic_bytes_ = 0;
  kv::WildQuota wildcards_;  // of patterns_
  std::map<Handle, Subscription> subscriptions_;

  std::list<Change> pending_;
  std::size_t pending_bytes_ = 0;
  std::size_t pending_pattern_leaves_ = 0;

  Outbox outbox_{shared_.subscribers.queued_bytes};
  Outbox early_{shared_.subscribers.queued_bytes};  // The first of these waits for a confirmation.
  std::list<Handle> early_handles_;
  bool has_ended_ = false;
};

}  // namespace steward::gateway
