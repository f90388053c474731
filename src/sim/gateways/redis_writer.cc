#include "sim/gateways/redis_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <ranges>
#include <utility>

#include "common/probe.h"
#include "service/store/kv_store.h"

namespace steward::sim {
namespace {

constexpr const char* kLeftCounter = "shared left";
constexpr const char* kRightCounter = "shared right";
constexpr const char* kRaisingScript =
    "return {redis.call('INCR',KEYS[1]),redis.call('INCR',KEYS[2])}";
// A reply of this size outgrows the first reservation of a connection.
constexpr std::size_t kLongTextBytes = 1000;
constexpr int kBeatsBetweenLastWrites = 5;

// It is negative for a reply that is no count.
std::int64_t count_in_reply(const kv::Value& reply) {
  if (reply.has_integer() || reply.has_null()) return reply.integer();
  std::int64_t count = -1;
  std::from_chars(reply.bulk().data(), reply.bulk().data() + reply.bulk().size(), count);
  return count;
}

}  // namespace

RedisWriter::RedisWriter(GatewayProcess& gateway, const std::string& label, Random draws,
                         SharedCounts& counts)
    : RedisUser(gateway, label, draws), counts_(counts) {
  gateway.env().events.after(0ms, [this] { note_version(); });
}

void RedisWriter::note_version() {
  if (cluster_has(Feature::kConditionalWrites)) {
    has_watch_from_ = process().env().checker.agreed();
  } else {
    process().env().events.after(kBeat, [this] { note_version(); });
  }
}

// After the load it still connects for the write that is owed, but it no longer times out.
bool RedisWriter::is_active() const {
  return process().clients().are_asking() || (process().owes_write() && !is_connected());
}

// --- commands

// Many libraries repeat a pipeline whose connection has failed, whatever became of it.
void RedisWriter::on_connected() {
  queued_.reset();
  const bool has_watched = std::exchange(watched_count_, std::nullopt).has_value();
  if (pipeline_.empty() || has_watched || random().below(2) == 0) return pipeline_.clear();
  probe<"Redis user repeats a pipeline">();
  submit(pipeline_);
}

// An update takes longer to simulate with more sites, so their writers act on fewer beats.
void RedisWriter::on_beat() {
  if (is_active()) process().set_owes_write(true);
  if (!unanswered().empty() || is_half_closed()) return;
  if (!is_active()) return process().owes_write() ? write_after_load() : disconnect();
  if (now() / kBeat % (2 + std::ssize(process().env().config.sites)) != 0) return;
  if (cluster_has(Feature::kScripts) && !std::exchange(has_allowed_scripts_, true)) allow_scripts();
  // Writes of unknown outcome could explain a wrong reply, so it soon moves to new keys.
  const bool is_unsure = own_.unconfirmed_raises > 0 || !own_.unconfirmed_texts.empty();
  if (is_unsure && random().below(4) == 0) own_ = {own_.generation + 1};
  if (cluster_has(Feature::kConditionalWrites) && random().below(4) == 0) {
    return submit({{"WATCH", kLeftCounter}, {"GET", kLeftCounter}});
  }
  submit(draw_pipeline());
  if (random().below(16) == 0) half_close();
}

// Even a healed cluster may need longer than the short deadline that the gateway has drawn.
void RedisWriter::write_after_load() {
  if (now() / kBeat % kBeatsBetweenLastWrites != 0) return;
  process().backend().use_default_deadline();
  text_after_load_ = fmt::format("{} ends with {}", name(), ++nonce_);
  submit({{"SET", own_key("text"), text_after_load_}});
}

void RedisWriter::allow_scripts() {
  kv::ScriptOrder order;
  order.mutable_allow()->set_all(true);
  kv::Request request;
  request.set_script_order(order.SerializeAsString());
  // Before cluster version 8, a cluster with a graph understands only wrapped requests.
  audit::Request wrapped;
  wrapped.set_service(request.SerializeAsString());
  const bool has_graph = process().clients().config().accountability.enabled;
  process().clients().submit(has_graph ? wrapped.SerializeAsString() : wrapped.service(),
                             [](const Result<Bytes>& /*result*/) {});
}

Bytes RedisWriter::own_key(const char* kind) const {
  return fmt::format("{} {} of {}", kind, own_.generation, name());
}

CommandWords RedisWriter::draw_command() {
  Bytes text = fmt::format("{} says {}", name(), ++nonce_);
  const std::uint64_t choice = random().below(10);
  if (choice == 0 && nonce_ % 4 == 0) return {"WAIT", "1", "0"};
  if (choice == 0) return {"ECHO", text};
  if (choice < 3) return {"INCR", own_key("count")};
  if (choice < 8) return {"GET", own_key(choice < 5 ? "count" : "text")};
  if (random().below(6) == 0) text.resize(kLongTextBytes, '.');
  return {"SET", own_key("text"), text};
}

// The shared counters are first and last, so that any split of the transaction separates them.
std::vector<CommandWords> RedisWriter::draw_transaction(bool raises) {
  const Bytes verb = raises ? "INCR" : "GET";
  return {{"MULTI"}, {verb, kLeftCounter}, draw_command(), {verb, kRightCounter}, {"EXEC"}};
}

std::vector<CommandWords> RedisWriter::draw_pipeline() {
  std::vector<CommandWords> pipeline;
  for (std::uint64_t left = 1 + random().below(5); left > 0; --left) {
    const std::uint64_t choice = random().below(16);
    if (choice < 3) {
      std::ranges::move(draw_transaction(choice > 0), std::back_inserter(pipeline));
    } else if (choice == 3 && has_allowed_scripts_) {
      pipeline.push_back({"EVAL", kRaisingScript, "2", kLeftCounter, kRightCounter});
    } else {
      pipeline.push_back(draw_command());
    }
  }
  return pipeline;
}

void RedisWriter::submit(std::vector<CommandWords> pipeline) {
  pipeline_ = std::move(pipeline);
  least_state_ = process().newest_seen();
  least_shared_ = counts_.highest[process().clients().beside(0).site];
  if (process().reads_linearizably()) {
    least_shared_ = std::ranges::max(counts_.highest | std::views::values);
  }
  for (const CommandWords& command : pipeline_) {
    if (command[0] == "SET") own_.unconfirmed_texts.insert(command[2]);
    if (command[0] == "INCR" && command[1] == own_key("count")) ++own_.unconfirmed_raises;
  }
  send(pipeline_);
}

// --- replies

void RedisWriter::on_reply(const CommandWords& command, const kv::Value& reply) {
  if (unanswered().empty()) pipeline_.clear();
  if (command[0] == "EXEC") return on_exec(std::exchange(queued_, std::nullopt).value(), reply);
  if (queued_) {
    queued_->push_back(command);
    if (reply.simple() != "QUEUED") complain("cannot queue a command: " + reply.error());
  } else if (command[0] == "MULTI") {
    queued_.emplace();
    if (reply.simple() != "OK") complain("cannot begin a transaction: " + reply.error());
  } else if (command[1] == kLeftCounter) {
    on_watched(command, reply);
  } else {
    check(command, reply);
  }
}

void RedisWriter::on_watched(const CommandWords& command, const kv::Value& reply) {
  if (reply.has_error()) {
    // WATCH is a read, which servers may answer before they have executed a raise of the version.
    const bool may_be_unknown =
        command[0] == "WATCH" && (!has_watch_from_ || least_state_ < *has_watch_from_);
    if (!may_be_unknown || !reply.error().starts_with("ERR unknown command")) {
      on_error(command, reply.error());
    }
    return disconnect();
  }
  if (command[0] == "WATCH") return;
  watched_count_ = count_in_reply(reply);
  if (watched_count_ < least_shared_) complain("reads an older state than a user has been shown");
  submit(draw_transaction(true));
}

void RedisWriter::on_exec(const std::vector<CommandWords>& queued, const kv::Value& reply) {
  const auto watched = std::exchange(watched_count_, std::nullopt);
  if (reply.has_error()) return on_error(queued[1], reply.error());
  if (reply.has_null() && watched) {
    probe<"transaction of a Redis user meets a conflict">();
    return withdraw(queued[1]);
  }
  const kv::Values& replies = reply.array();
  if (replies.values_size() != std::ssize(queued)) return complain("gets a wrong reply to EXEC");
  check(queued[1], replies.values(1));
  check_shared(replies, queued[0][0] == "INCR");
  if (watched && count_in_reply(replies.values(0)) != *watched + 1) {
    complain("has a transaction executed although its watched key has changed");
  }
}

// The order that allows scripts can fail, or can be overtaken.
void RedisWriter::on_error(const CommandWords& command, const Bytes& error) {
  if (error.starts_with("UNKNOWN "))
    return probe<"Redis user is told that an outcome is unknown">();
  if (!says_nothing_was_done(error) && !error.starts_with("ERR this script is not allowed")) {
    complain("is refused a " + command[0] + ": " + error);
  }
  withdraw(command);
}

// From now on, this command explains no value that the writer has not seen yet.
void RedisWriter::withdraw(const CommandWords& command) {
  if (command[0] == "INCR") --own_.unconfirmed_raises;
  if (command[0] == "SET") own_.unconfirmed_texts.extract(command[2]);
}

void RedisWriter::check(const CommandWords& command, const kv::Value& reply) {
  if (reply.has_error()) return on_error(command, reply.error());
  if (command[0] == "EVAL") return check_shared(reply.array(), true);
  bool is_right = false;
  if (command[0] == "ECHO") {
    is_right = reply.bulk() == command[1];
  } else if (command[0] == "WAIT") {
    is_right = reply.has_integer();
  } else if (command[0] == "SET") {
    is_right = reply.simple() == "OK" && !own_.unconfirmed_texts.extract(command[2]).empty();
    own_.text = command[2];
    if (own_.text == text_after_load_) process().set_owes_write(false);
  } else if (command[0] == "INCR") {
    is_right = reply.integer() > own_.count && explains_count(reply.integer());
  } else if (reply.has_bulk() || reply.has_null()) {
    is_right = command[1] == own_key("text") ? explains_text(reply.bulk())
                                             : explains_count(count_in_reply(reply));
  }
  if (!is_right) complain("gets a reply to " + command[0] + " that its own writes do not explain");
}

// A write explains one change only. If a read overtakes it, its own reply then has no explanation.
bool RedisWriter::explains_text(const Bytes& text) {
  return std::exchange(own_.text, text) == text || !own_.unconfirmed_texts.extract(text).empty();
}

bool RedisWriter::explains_count(std::int64_t count) {
  const std::int64_t raises = count - std::exchange(own_.count, count);
  own_.unconfirmed_raises -= raises;
  return raises >= 0 && own_.unconfirmed_raises >= 0;
}

void RedisWriter::check_shared(const kv::Values& replies, bool raises) {
  if (replies.values_size() < 2) return complain("gets a wrong reply to a script");
  const std::int64_t count = count_in_reply(replies.values(0));
  if (count != count_in_reply(*replies.values().rbegin())) complain("sees a part of a transaction");
  if (count < least_shared_) complain("reads an older state than a user has been shown");
  if (raises && !counts_.raised_to.insert(count).second) complain("gets the count of another user");
  least_shared_ = count;
  std::int64_t& highest = counts_.highest[process().clients().beside(0).site];
  highest = std::max(highest, count);
}

}  // namespace steward::sim
