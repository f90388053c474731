#include "gateway/connection/blocking_pop.h"

#include <algorithm>
#include <charconv>

#include "gateway/commands/replies.h"
#include "gateway/connection/stream_tails.h"
#include "gateway/subscriptions/fan_out.h"
#include "service/commands/command_table.h"
#include "service/request/blocking.h"
#include "service/request/stream_read.h"
#include "wire/limits.h"

namespace steward::gateway {
namespace {

// A much longer timeout would overflow the clock.
constexpr std::uint64_t kCenturyMs = std::chrono::years(100) / 1ms;
constexpr std::size_t kBytesPerHeldArgument = 96;  // with its place in a queue
// No common library gives up on a blocking pop sooner than this.
constexpr Duration kPromptPop = 1s;

// The pops that count their keys end either with a direction, or with COUNT and a number.
std::uint64_t demand_of(const kv::CommandSpec& spec, const kv::Command& command) {
  std::uint64_t count = 1;
  const Bytes& last = *command.args().rbegin();
  if (spec.keys.count_at > 0) std::from_chars(last.data(), last.data() + last.size(), count);
  return count;
}

}  // namespace

bool is_pop(const kv::CommandSpec& spec) {
  if (spec.type == kv::KeyType::kStream) return false;
  const kv::KeyUse needs = spec.keys.of_first.needs;
  return spec.blocks() || (spec.is_on_collections() && needs.read && needs.write &&
                           !spec.names_members() && !spec.moves());
}

kv::Command BlockingPop::begin_step(const kv::CommandSpec& spec, kv::Command command,
                                    bool is_alone) {
  if (state_ == State::kNone && !begin(spec, command)) return command;
  if (reads_streams()) {
    auto question = ask_for_tails(spec, command);
    state_ = question ? State::kResolving : State::kPopping;
    return question ? *std::move(question) : std::move(command);
  }
  const bool expects_elements = std::exchange(is_busy_, false) || state_ == State::kFound ||
                                (session_.is_blocked && shared_.fan_out->waiters().is_invited(id_));
  auto read = is_alone && !expects_elements ? make_read() : std::nullopt;
  state_ = read ? State::kReading : State::kPopping;
  return read ? *std::move(read) : std::move(command);
}

bool BlockingPop::begin(const kv::CommandSpec& spec, const kv::Command& command) {
  const auto timeout = kv::timeout_of(spec, command);
  if (!timeout.ok()) return false;
  const std::chrono::milliseconds limit(std::min(*timeout, kCenturyMs));
  begun_at_ = shared_.host.now();
  if (limit > 0ms) deadline_ = begun_at_ + limit;
  if (shared_.fan_out) id_ = shared_.fan_out->waiters().next_id();
  spec_ = &spec;
  command_ = command;
  for (const Bytes& argument : command.args()) {
    held_bytes_ += argument.size() + kBytesPerHeldArgument;
  }
  return true;
}

// A command that may be invalid or forbidden is left to the servers, which report that at once.
std::optional<kv::Command> BlockingPop::make_read() const {
  const Permissions& rules = shared_.permissions;
  if (!kv::has_valid_options(*spec_, command_) || !rules.is_current ||
      rules.permit(session_.login).check({*spec_, command_})) {
    return std::nullopt;
  }
  kv::Command read;
  read.add_args("exists");
  for (const Bytes& key : kv::sources_of(*spec_, command_)) read.add_args(key);
  if (!may_run_as_gateway(read)) return std::nullopt;
  return read;
}

bool BlockingPop::may_run_as_gateway(const kv::Command& read) const {
  return !shared_.permissions.table.permit_of_key("").check(kv::check(read));
}

std::vector<kv::Command> BlockingPop::make_counts() const {
  std::vector<kv::Command> counts;
  if (!is_reading() || !session_.is_blocked) return counts;
  for (const Bytes& key : shared_.fan_out->waiters().keys_to_count(id_)) {
    kv::Command count;
    count.add_args(spec_->type == kv::KeyType::kList ? "llen" : "zcard");
    count.add_args(key);
    if (may_run_as_gateway(count)) counts.push_back(std::move(count));
  }
  return counts;
}

void BlockingPop::note_counts(const kv::Request& request, const kv::Response& response) {
  if (!is_reading() || !session_.is_blocked) return;
  KeyWaiters::Lengths lengths;
  for (int i = 0; i < std::min(response.values_size(), request.commands_size() - 1); ++i) {
    const kv::Value& reply = response.values(i);
    if (!reply.has_integer()) continue;
    lengths[request.commands(i).args(1)] = static_cast<std::uint64_t>(reply.integer());
  }
  shared_.fan_out->waiters().note_lengths(id_, lengths);
}

std::optional<OrderedPop> BlockingPop::ordered_pop() const {
  if (state_ != State::kPopping || spec_->moves() || reads_streams()) return std::nullopt;
  // Each element takes at least one byte of the result.
  const auto most = std::min<std::uint64_t>(demand_of(*spec_, command_), limits::kMaxResultBytes);
  return OrderedPop{spec_->type, kv::takes_upper_end(*spec_, command_), std::nullopt, most};
}

bool BlockingPop::falls_asleep(const kv::Value& reply) {
  if (state_ == State::kNone) return false;
  if (state_ == State::kResolving && reply.has_error()) return false;
  const bool may_succeed = state_ == State::kResolving
                               ? fill_in_tails(*spec_, reply, command_)
                               : is_reading() && (reply.has_error() || reply.integer() > 0);
  if (may_succeed) {
    state_ = State::kFound;
    return true;
  }
  if (state_ == State::kPopping && !reply.has_null() && !reply.has_null_array()) {
    is_busy_ = !session_.is_blocked && !reply.has_error();
    return false;
  }
  state_ = State::kAsleep;
  if (session_.is_blocked) {
    shared_.fan_out->waiters().note_empty(id_);
  } else if (shared_.fan_out && !is_overdue()) {
    join_waiters();
  }
  return true;
}

void BlockingPop::join_waiters() {
  KeyWaiters::Wait wait{kv::sources_of(*spec_, command_), spec_->type, session_.login,
                        session_.wake, demand_of(*spec_, command_)};
  if (reads_streams() && spec_->writes()) {
    wait.group = command_.args(kv::StreamRead::parse(*spec_, command_).group_at);
  }
  shared_.fan_out->waiters().add(id_, std::move(wait));
  session_.is_blocked = true;
}

bool BlockingPop::needs_latest_state() const {
  return session_.view == audit::VIEW_LIVE && shared_.reads_linearizably(session_) &&
         !session_.is_blocked;
}

bool BlockingPop::has_waited() const {
  return session_.is_blocked ||
         (state_ != State::kNone && shared_.host.now() - begun_at_ >= kPromptPop);
}

std::optional<kv::Value> BlockingPop::give_up() {
  if (state_ == State::kFound && !shared_.refuses_pops) return std::nullopt;
  kv::Value reply;
  if (shared_.refuses_pops) {
    reply.set_error(error_text(stops(), false));
  } else if (!session_.is_blocked || is_overdue()) {
    reply.mutable_null_array();  // BLMOVE too, although it has a plain null in a transaction.
  } else {
    const std::string& error = shared_.fan_out->waiters().error(id_);
    if (error.empty()) return std::nullopt;
    reply.set_error(error);
  }
  finish();
  return reply;
}

std::optional<kv::Command> BlockingPop::next_attempt() {
  if (state_ == State::kFound || shared_.fan_out->waiters().take_turn(id_)) return command_;
  return std::nullopt;
}

void BlockingPop::stand_aside() {
  if (session_.is_blocked) shared_.fan_out->waiters().stand_aside(id_);
}

void BlockingPop::finish() {
  if (state_ == State::kNone) return;
  if (std::exchange(session_.is_blocked, false)) shared_.fan_out->waiters().remove(id_);
  state_ = State::kNone;
  deadline_.reset();
  command_ = kv::Command();
  held_bytes_ = 0;
}

}  // namespace steward::gateway
