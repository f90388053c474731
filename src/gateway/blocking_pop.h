// The blocking pop of one connection, from its first attempt to its reply. Each attempt is the last
// command of a round. Between attempts the pop is asleep, and only then can it time out or be
// cancelled. Not thread-safe. Both references outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "gateway/session.h"
#include "service/kv/command_spec.h"

namespace steward::gateway {

class BlockingPop {
 public:
  BlockingPop(Shared& shared, Session& session) : shared_(shared), session_(session) {}
  ~BlockingPop() { finish(); }
  BlockingPop(const BlockingPop&) = delete;
  BlockingPop& operator=(const BlockingPop&) = delete;

  // `spec` blocks. If the timeout is invalid it does nothing, and the servers report the error.
  void begin_attempt(const kv::CommandSpec& spec, const kv::Command& command);
  // Takes the last command of a round and its reply. If it returns true, the reply is withheld.
  bool falls_asleep(const kv::Command& command, const kv::Value& reply);
  // Any other outcome of an attempt ends the pop, so one that may have succeeded is never repeated.
  void end_round() {
    if (state_ == State::kTrying) finish();
  }
  void finish();

  bool is_asleep() const { return state_ == State::kAsleep; }
  // Ask these two, in this order, in each turn while it is asleep. The first ends the pop and
  // returns its reply if it cannot wait any longer. The second returns the command to try again.
  std::optional<kv::Value> give_up();
  std::optional<kv::Command> next_attempt();
  // The connection needs a turn at this time.
  std::optional<Clock::time_point> deadline() const { return deadline_; }
  // From now on, pops give up with this error.
  void refuse_to_wait(std::string error) { refusal_ = std::move(error); }
  // The client does not read its replies, which must not delay the other waiters.
  void stand_aside();

  std::size_t held_bytes() const { return held_bytes_; }

 private:
  enum class State : std::uint8_t { kNone, kTrying, kAsleep };

  bool is_overdue() const { return deadline_ && Clock::now() >= *deadline_; }
  void join_waiters(const kv::Command& command);

  Shared& shared_;
  Session& session_;
  State state_ = State::kNone;
  std::uint64_t id_ = 0;  // among the KeyWaiters
  std::optional<Clock::time_point> deadline_;
  std::optional<kv::Command> command_;  // while the session is blocked
  std::size_t held_bytes_ = 0;
  std::string refusal_;
};

}  // namespace steward::gateway
