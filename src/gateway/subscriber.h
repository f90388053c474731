// The subscriptions of one connection. Adjacent commands of a pipeline form a batch, which shares a
// registration and is answered when the cluster has confirmed all of it. Not thread-safe. Both
// references outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/outbox.h"
#include "gateway/session.h"
#include "service/messages/messages.pb.h"

namespace steward::gateway {

// One of SUBSCRIBE, PSUBSCRIBE, UNSUBSCRIBE and PUNSUBSCRIBE.
struct SubscriptionVerb {
  // `row_name` is from the table of commands. The result is nullopt for all other commands.
  static std::optional<SubscriptionVerb> of(std::string_view row_name);
  kv::Topic topic(const Bytes& argument, const kv::Login& login) const;

  std::string_view name;
  bool joins = false;
  bool of_patterns = false;
};

class Subscriber {
 public:
  using Handle = std::uint64_t;  // as in FanOut

  static constexpr std::size_t kMaxQueuedBytes = 32 << 20;  // as in Redis
  // These count names, with 64 bytes more for each. One connection gets a part of the key's quota.
  static constexpr std::size_t kMaxTopicBytes = 1 << 20;
  static constexpr std::size_t kMaxTopicBytesOfAll = 64 << 20;

  Subscriber(Shared& shared, Session& session) : shared_(shared), session_(session) {}
  ~Subscriber();
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  // A command cannot join the batch if its effect depends on the batch's outcome.
  bool can_take(const SubscriptionVerb& verb, const kv::Command& command) const;
  // With an error, the command only gets that as its reply.
  void take(const SubscriptionVerb& verb, const kv::Command& command,
            std::optional<std::string> error);
  bool awaits_cluster() const { return !batch_.empty(); }
  bool owes_replies() const { return awaits_cluster() || outbox_.has_due(); }
  bool is_active() const { return awaits_cluster() || session_.subscriptions() > 0; }

  // It drops all subscriptions and messages without a word.
  void reset();
  // The connection is to be closed after the queued messages and this error, which may be empty.
  void end(std::string_view error);
  void drop_as_slow();
  bool has_ended() const { return has_ended_; }

  Outbox& outbox() { return outbox_; }
  const Outbox& outbox() const { return outbox_; }
  std::size_t queued_bytes() const { return outbox_.weight() + early_.weight(); }
  std::size_t batch_bytes() const { return batch_bytes_; }

  // FanOut calls these.
  void on_confirmed(Handle handle);
  void on_ended(Handle handle, const std::string& error);
  void on_message(Handle handle, const std::shared_ptr<const Push>& push);

 private:
  using Topics = std::map<Bytes, Handle>;
  struct Step {
    Bytes name;
    Handle handle = 0;  // It is 0 if the step changes nothing.
  };
  struct Change {
    SubscriptionVerb verb;
    std::optional<std::string> error;
    std::vector<Step> steps = {};
  };

  Topics& topics_of(const SubscriptionVerb& verb) {
    return verb.of_patterns ? patterns_ : channels_;
  }
  std::optional<std::string> check_limits(const SubscriptionVerb& verb, const kv::Command& command);
  void join(Change& change, const Bytes& name);
  void leave(Change& change, Bytes name);
  void erase_topic(const SubscriptionVerb& verb, const Bytes& name);
  bool is_joining(Handle handle) const;
  void finish_batch();
  void confirm(const Change& change, Bytes& out);
  void undo(const Change& change, std::set<Handle>& undone);
  void leave_all();

  Shared& shared_;
  Session& session_;
  Topics channels_;  // These two include the batch, whereas the session's counts do not.
  Topics patterns_;
  std::size_t topic_bytes_ = 0;

  std::vector<Change> batch_;
  std::size_t batch_bytes_ = 0;
  std::map<Handle, std::size_t> changing_;  // with their places in the batch
  std::set<Handle> awaited_;

  Outbox outbox_{shared_.subscribers.queued_bytes};
  Outbox early_{shared_.subscribers.queued_bytes};  // These messages wait for the batch's replies.
  std::vector<Handle> early_handles_;
  bool has_ended_ = false;
};

}  // namespace steward::gateway
