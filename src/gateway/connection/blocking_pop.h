// The blocking pop of one connection, from its first attempt to its reply. An attempt reads whether
// a key exists, and has the pop ordered only if one does. Each of these steps is the last command
// of a round. Between them the pop is asleep, and only then can it time out or be cancelled.
// A blocking read of streams counts as a pop whose attempt is the read itself
// (docs/protocols/streams.md#blocking-reads). Not thread-safe. Both references outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "gateway/connection/popped_elements.h"
#include "gateway/session.h"
#include "service/request/command_spec.h"

namespace steward::gateway {

// Whether the command waits for elements, or removes some and leaves them only in its reply. A
// stream keeps the entries that it delivers.
bool is_pop(const kv::CommandSpec& spec);

class BlockingPop {
 public:
  BlockingPop(Shared& shared, Session& session) : shared_(shared), session_(session) {}
  ~BlockingPop() { finish(); }
  BlockingPop(const BlockingPop&) = delete;
  BlockingPop& operator=(const BlockingPop&) = delete;

  // Returns the command to send, which is either the given one or a read. The command waits. If the
  // timeout is invalid, nothing begins, and the servers report the error.
  kv::Command begin_step(const kv::CommandSpec& spec, kv::Command command, bool is_alone);
  bool is_reading() const { return state_ == State::kReading; }
  // Returns the commands that go before that read, and count the elements for other waiters.
  std::vector<kv::Command> make_counts() const;
  // Takes each response of the round, whose values answer the first commands of the request.
  void note_counts(const kv::Request& request, const kv::Response& response);
  // Whether the read has to be linearizable.
  bool needs_latest_state() const;
  // It is nullopt unless the round can take elements that would have to be returned.
  std::optional<OrderedPop> ordered_pop() const;
  // Takes the last reply of a round. If it returns true, the reply is withheld.
  bool falls_asleep(const kv::Value& reply);
  // Any other outcome of a step ends the pop, so one that may have succeeded is never repeated.
  void end_round() {
    if (!is_asleep()) finish();
  }
  void finish();

  bool is_asleep() const { return state_ == State::kAsleep || state_ == State::kFound; }
  // Whether it has waited for an element, or for so long that its client may have given up.
  bool has_waited() const;
  // Ask these two, in this order, in each turn while it is asleep. The first ends the pop and
  // returns its reply if it cannot wait any longer. The second returns the command to try again.
  std::optional<kv::Value> give_up();
  std::optional<kv::Command> next_attempt();
  // The connection needs a turn at this time.
  std::optional<Instant> deadline() const { return deadline_; }
  // The client does not read its replies, which must not delay the other waiters.
  void stand_aside();

  std::size_t held_bytes() const { return held_bytes_; }

 private:
  enum class State : std::uint8_t { kNone, kResolving, kReading, kFound, kPopping, kAsleep };

  bool is_overdue() const { return deadline_ && shared_.host.now() >= *deadline_; }
  bool begin(const kv::CommandSpec& spec, const kv::Command& command);
  bool reads_streams() const { return spec_->type == kv::KeyType::kStream; }
  std::optional<kv::Command> make_read() const;
  bool may_run_as_gateway(const kv::Command& read) const;
  void join_waiters();

  Shared& shared_;
  Session& session_;
  State state_ = State::kNone;
  std::uint64_t id_ = 0;  // among the KeyWaiters
  Instant begun_at_;
  std::optional<Instant> deadline_;
  const kv::CommandSpec* spec_ = nullptr;
  kv::Command command_;
  bool is_busy_ = false;  // The last pop did not have to wait, so the next one skips the read.
  std::size_t held_bytes_ = 0;
};

}  // namespace steward::gateway
