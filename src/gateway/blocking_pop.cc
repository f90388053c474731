#include "gateway/blocking_pop.h"

#include <algorithm>

#include "gateway/fan_out.h"
#include "service/collections/blocking.h"
#include "service/kv/command_table.h"

namespace steward::gateway {
namespace {

// A much longer timeout would overflow the clock.
constexpr std::uint64_t kCenturyMs = std::chrono::years(100) / 1ms;
constexpr std::size_t kBytesPerHeldArgument = 96;  // with its place in a queue

}  // namespace

void BlockingPop::begin_attempt(const kv::CommandSpec& spec, const kv::Command& command) {
  if (state_ == State::kNone) {
    const auto timeout = kv::timeout_of(spec, command);
    if (!timeout.ok()) return;
    const std::chrono::milliseconds limit(std::min(*timeout, kCenturyMs));
    if (limit > 0ms) deadline_ = Clock::now() + limit;
    if (shared_.fan_out) id_ = shared_.fan_out->waiters().next_id();
  }
  state_ = State::kTrying;
}

bool BlockingPop::falls_asleep(const kv::Command& command, const kv::Value& reply) {
  const bool is_empty = reply.has_null() || reply.has_null_array();
  if (state_ != State::kTrying || !is_empty) return false;
  state_ = State::kAsleep;
  if (session_.is_blocked) {
    shared_.fan_out->waiters().note_empty(id_);
  } else if (shared_.fan_out && !is_overdue()) {
    join_waiters(command);
  }
  return true;
}

void BlockingPop::join_waiters(const kv::Command& command) {
  const kv::CommandSpec& spec = *kv::find_command(command.args(0));
  KeyWaiters::Wait wait{{}, spec.type, session_.login, session_.wake};
  if (spec.moves()) {
    wait.keys.insert(command.args(1));
  } else {
    kv::for_each_key(spec, command, [&wait](const Bytes& key) { wait.keys.insert(key); });
  }
  shared_.fan_out->waiters().add(id_, std::move(wait));
  session_.is_blocked = true;
  command_ = command;
  for (const Bytes& argument : command.args()) {
    held_bytes_ += argument.size() + kBytesPerHeldArgument;
  }
}

std::optional<kv::Value> BlockingPop::give_up() {
  kv::Value reply;
  if (!session_.is_blocked || is_overdue()) {
    reply.mutable_null_array();  // BLMOVE too, although it has a plain null in a transaction.
  } else {
    const std::string& error = refusal_.empty() ? shared_.fan_out->waiters().error(id_) : refusal_;
    if (error.empty()) return std::nullopt;
    reply.set_error(error);
  }
  finish();
  return reply;
}

std::optional<kv::Command> BlockingPop::next_attempt() {
  return shared_.fan_out->waiters().take_turn(id_) ? command_ : std::nullopt;
}

void BlockingPop::stand_aside() {
  if (session_.is_blocked) shared_.fan_out->waiters().stand_aside(id_);
}

void BlockingPop::finish() {
  if (std::exchange(session_.is_blocked, false)) shared_.fan_out->waiters().remove(id_);
  state_ = State::kNone;
  deadline_.reset();
  command_.reset();
  held_bytes_ = 0;
}

}  // namespace steward::gateway
