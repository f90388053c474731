#include "sim/checks/collection_check.h"

#include <algorithm>

#include "common/probe.h"
#include "service/request/reply.h"
#include "sim/checks/history_check.h"
#include "sim/workloads/collection_commands.h"

namespace steward::sim {
namespace {

// Other workloads spend the work of the same client key, and the order that allows scripts can
// fail. Such a command must leave no trace.
bool is_put_off(BytesView error, const kv::KvStore& store) {
  return error.starts_with("ERR too much work in one pipeline") ||
         error.starts_with("ERR this script is not allowed") ||
         (error == kv::kStillMoving && store.unmoved_bytes() > 0);
}

bool is_about_collections(const kv::Request& request) {
  if (request.commands().empty() || request.commands(0).args_size() < 2) return false;
  if (reads_history_stream(request)) return false;
  // A gateway looks before it pops.
  const Bytes& name = request.commands(0).args(0);
  if (name == "exists" || name == "llen" || name == "zcard") return false;
  if (name.starts_with("XREAD") || name == "XGROUP") return true;
  const Bytes& word = request.commands(0).args(1);
  return word.starts_with('#') || word == kBulkScript;
}

std::string abridged(const std::vector<Bytes>& words) {
  std::string text;
  for (const Bytes& word : words) text += (text.empty() ? "" : " ") + word.substr(0, 16);
  return "'" + text.substr(0, 100) + "'";
}

}  // namespace

FlatReply flatten(const kv::Value& reply) {
  if (reply.has_error()) return {reply.error().substr(0, reply.error().find(' '))};
  if (reply.has_integer()) return {std::to_string(reply.integer())};
  if (reply.has_simple() || reply.has_bulk() || reply.has_real()) {
    return {reply.simple() + reply.bulk() + reply.real()};
  }
  std::vector<FlatReply> parts;
  for (const kv::Values* list :
       {&reply.array(), &reply.set(), &reply.pairs(), &reply.listed_map()}) {
    for (const kv::Value& one : list->values()) parts.push_back(flatten(one));
  }
  for (int i = 1; i < reply.map().values_size(); i += 2) {
    parts.push_back({reply.map().values(i - 1).bulk(), reply.map().values(i).bulk()});
  }
  if (reply.has_set() || reply.has_map()) std::ranges::sort(parts);
  FlatReply flat;
  for (const FlatReply& part : parts) flat.insert(flat.end(), part.begin(), part.end());
  return flat;
}

void CollectionCheck::follow(kv::KvStore& store) {
  log_end_ = store.signal(wire::Signal::kMessages);
  const bool is_empty = keys_.empty() && request_time_ != 0 && !store.has_deadlines();
  if (is_empty && store.keys().nodes().records().size() > 0)
    violation("records outlive all collections");
  const auto is_over = [now = store.time()](const auto& one) {
    return one.second.deadline.value_or(now) < now;
  };
  if (std::erase_if(keys_, is_over) == 0) return;
  probe<"collection expires">();
  answer_queries();
}

void CollectionCheck::executed(BytesView payload, const Bytes& result, const kv::KvStore& store) {
  steps_.clear();
  log_end_ = store.signal(wire::Signal::kMessages);
  kv::Request request;
  kv::Response response;
  if (!request.ParseFromString(Bytes(payload)) || !is_about_collections(request)) return;
  const bool is_parsed = response.ParseFromString(result);
  // Only a gateway reserves room, and it repeats a request that was stopped.
  const bool is_stopped = request.reserved_bytes() > 0 && response.stop() != kv::STOP_NONE;
  if (!is_parsed || (response.values().empty() && !is_stopped)) {
    return violation("a request gets no reply");
  }
  request_time_ = std::max(store.time(), request.client_time_ms());
  for (const kv::Command& command : request.commands()) steps_.push_back(step_of(command));
  for (int i = 0; i < response.values_size(); ++i) {
    const kv::Value& reply = response.values(i);
    if (!is_put_off(reply.error(), store)) check(steps_.at(static_cast<std::size_t>(i)), reply);
  }
  if (!response.values().empty()) follow_job(request, response.values(0));
  for (Step& step : steps_) step.exists_after = exists(step.command[1]);
  answer_queries();
}

// A full store would refuse a script or a transaction with such a removal. No run fills the store,
// so this checks the cause.
void CollectionCheck::check_growth(const kv::KvStore& store, std::uint64_t used_before) const {
  if (steps_.size() != 1 || !store.rules().has(Feature::kUnchargedRebuilds)) return;
  const CommandWords& command = steps_.front().command;
  const bool removes = command[0].starts_with("ZREM") || command[0] == "ZPOPMIN";
  if (removes && store.memory().used > used_before && store.keys().nodes().has_garbage()) {
    violation(abridged(command) + " makes the store larger, although it could free garbage");
  }
}

// A gateway sends pops and returns by themselves. A move leaves its job in a list.
void CollectionCheck::follow_job(const kv::Request& request, const kv::Value& reply) {
  const CommandWords& command = steps_.front().command;
  if (request.returns_elements() && !reply.has_error()) jobs_.returned(command.back());
  if (command[0] == "BLPOP" && reply.has_null_array()) ++empty_pops_[command[1]];
  if (command[0].starts_with('B') && reply.has_array()) {
    jobs_.popped(flatten(reply).at(1), request);
  }
}

CollectionCheck::Step CollectionCheck::step_of(const kv::Command& command) const {
  Step step{with_key_first({command.args().begin(), command.args().end()}),
            command.args(0) == "EVAL"};
  if (step.is_script) step.command = command_of_bulk_script(step.command);
  // These are a gateway's returns. All jobs differ, so NX makes no difference.
  if (command.args(0) == "lpush") step.command[0] = "LPUSH";
  if (command.args(0) == "zadd") {
    step.command = {"ZADD", command.args(1), command.args(3), command.args(4)};
  }
  if (const auto found = keys_.find(step.command[1]); found != keys_.end()) {
    step.type_before = found->second.type;
    step.had_deadline = found->second.deadline.has_value();
  }
  return step;
}

void CollectionCheck::check(Step& step, const kv::Value& reply) {
  probe<"reply about a collection checked">();
  const CommandWords& command = step.command;
  const FlatReply told = flatten(reply);
  const bool is_blind =
      command[0] == "DEL" || command[0].ends_with("PUSH") || !members_named_by(command).empty();
  const bool has_effect = exists(command[1]) && (!reply.has_integer() || reply.integer() > 0);
  step.has_written = may_write(command[0]) && !reply.has_error() && (is_blind || has_effect);
  const std::uint64_t changes = changes_of_stream(command[1]);
  const FlatReply expected = perform(command, told);
  if (command[0].starts_with('X')) step.has_written = changes_of_stream(command[1]) != changes;
  if (told == expected) return;
  violation(abridged(command) + " returns " + (reply.has_error() ? reply.error() : abridged(told)) +
            " and not " + abridged(expected));
}

FlatReply CollectionCheck::perform(const CommandWords& command, const FlatReply& told) {
  const Bytes& name = command[0];
  const Bytes& key = command[1];
  if (name == "DEL" || name == "PEXPIRE" || name == "RENAME" || name == "COPY") {
    return perform_on_key(command);
  }
  if (exists(key) && keys_.at(key).type != type_needed_by(name)) return {"WRONGTYPE"};
  if (name.ends_with("LMOVE")) return move_element(key, command[2]);
  FlatReply reply = keys_[key].perform(command, told, request_time_);
  if (!keys_.at(key).exists()) keys_.erase(key);
  return reply;
}

FlatReply CollectionCheck::perform_on_key(const CommandWords& command) {
  const Bytes& name = command[0];
  const Bytes& key = command[1];
  if (!exists(key)) return {name == "RENAME" ? "ERR" : "0"};
  if (name == "PEXPIRE") keys_.at(key).deadline = request_time_ + std::stoul(command[2]);
  if (name == "RENAME" || name == "COPY") keys_[command[2]] = keys_.at(key);
  if (name == "RENAME" || name == "DEL") keys_.erase(key);
  return {name == "RENAME" ? "OK" : "1"};
}

FlatReply CollectionCheck::move_element(const Bytes& from, const Bytes& to) {
  if (!exists(from)) return {};
  if (exists(to) && keys_.at(to).type != 'L') return {"WRONGTYPE"};
  FlatReply element = perform({"LPOP", from, "1"});
  perform({"RPUSH", to, element[0]});
  return element;
}

std::shared_ptr<const CollectionCheck::Query> CollectionCheck::begin_query(CommandWords command) {
  auto query = std::make_shared<Query>(Query{std::move(command)});
  queries_.push_back(query);
  answer_queries();
  return query;
}

bool CollectionCheck::has_news_for(const CommandWords& read_of_stream) const {
  const CommandWords read = with_key_first(read_of_stream);
  return exists(read[1]) && keys_.at(read[1]).stream.has_news_for(read);
}

std::uint64_t CollectionCheck::changes_of_stream(const Bytes& key) const {
  return exists(key) ? keys_.at(key).stream.changes() : 0;
}

void CollectionCheck::answer_queries() {
  std::erase_if(queries_, [](const auto& one) { return one.expired(); });
  for (const auto& one : queries_) {
    const std::shared_ptr<Query> query = one.lock();
    query->replies.insert(perform(query->command));
  }
}

}  // namespace steward::sim
