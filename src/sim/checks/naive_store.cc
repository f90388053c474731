#include "sim/checks/naive_store.h"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "common/check.h"
#include "common/probe.h"

namespace steward::sim {
namespace {

constexpr std::uint64_t kHeaviestLogEntry = 256;

CommandWords words_in(const kv::Command& command) {
  return {command.args().begin(), command.args().end()};
}

// These are the commands of a script, or else the command itself.
std::vector<CommandWords> steps_in(const kv::Command& command) {
  if (!command.args(0).starts_with("EVAL")) return {words_in(command)};
  std::vector<CommandWords> steps;
  for (int i = 3; i < command.args_size() && command.args(i) != "EXCEED"; ++i) {
    std::istringstream line(command.args(i));
    steps.emplace_back(std::istream_iterator<Bytes>(line), std::istream_iterator<Bytes>());
  }
  return steps;
}

bool is_inspection(const CommandWords& step) { return step[0] == "TOUCH" || step[0] == "MEMORY"; }

bool is_guarded_search(const kv::Request& request) {
  if (request.commands_size() != 1) return false;
  const auto& words = request.commands(0).args();
  return words.size() > 3 && words[0] == "SCAN" && words[3].starts_with('@');
}

// The users of a gateway send it without a login, but the rule of the key applies.
bool is_single_publish(const kv::Request& request) {
  return request.commands_size() == 1 && request.commands(0).args_size() == 3 &&
         request.commands(0).args(0) == "PUBLISH";
}

template <class Message>
Message decoded_as(const Bytes& encoded) {
  Message message;
  const bool is_parsed = message.ParseFromString(encoded);
  STEWARD_CHECK(is_parsed);
  return message;
}

}  // namespace

bool is_refusal_by_rule(BytesView error) {
  return error.starts_with("NOPERM this user") || error.starts_with("NOPERM this client's key");
}

Asker NaiveStore::asker_of(BytesView client, const Bytes& login) const {
  const auto index = std::ranges::find(keys_.clients, client) - keys_.clients.begin();
  return {keys_.client_name(static_cast<std::size_t>(index)), decoded_as<kv::Login>(login)};
}

void NaiveStore::executed(BytesView client, BytesView payload, const Bytes& result, UnixMs now,
                          Rules version) {
  kv::Request request;
  if (!request.ParseFromString(Bytes(payload))) return;
  const auto response = decoded_as<kv::Response>(result);
  const Asker asker = asker_of(client, request.login());
  if (response.has_rules())
    follow_rules(decoded_as<kv::RulesOrder>(request.rules_order()), version);
  check_listed_script(request, response);
  if (response.has_messages()) {
    const auto order = decoded_as<kv::MessagesRequest>(request.messages());
    if (order.log_bytes() != 0) log_bytes_ = order.log_bytes();
    check_registration(asker, order.registration(),
                       decoded_as<kv::MessagesResponse>(response.messages()).registered());
  }
  if (is_guarded_search(request) && !response.values().empty()) {
    return check_old_search(asker, request.commands(0).args(3), response.values(0));
  }
  if (request.login().empty() && !is_single_publish(request)) {
    if (!response.refusals().empty()) violation("permissions: an unconfined request is refused");
    return;
  }
  if (response.discarded()) return check_discarded(asker, request, response.values(0).error());
  now_ = now;
  client_time_ = request.client_time_ms();
  for (int i = 0; i < response.values_size(); ++i) {
    check_command(asker, request.commands(i), response.values(i));
    if (request.atomic() && is_refusal_by_rule(response.values(i).error())) {
      violation("permissions: a refusal has not undone its transaction");
    }
  }
}

void NaiveStore::follow_rules(const kv::RulesOrder& order, Rules version) {
  for (const kv::RuleEdit& edit : order.edits()) {
    if (edit.removes() && edit.of_client() && version.has(Feature::kExplicitRules) &&
        versions_.back().limits_key(edit.name())) {
      violation("permissions: deleting its rule grants everything to " + edit.name());
    }
  }
  versions_.push_back(versions_.back());
  versions_.back().follow(order);
}

// A restore gives any rules a new version, even if it keeps them. Every key that has a rule before
// a restore is limited by it.
void NaiveStore::restored(bool takes_snapshots_rules, Rules version) {
  if (versions_.back().empty()) return;
  versions_.push_back(versions_.back());
  if (!takes_snapshots_rules) return;
  if (!version.has(Feature::kExplicitRules)) versions_.back() = NaiveRules();
  versions_.back().drop_users();
}

void NaiveStore::check_listed_script(const kv::Request& request, const kv::Response& response) {
  has_listed_scripts_ |= !response.scripts().digests().empty();
  if (!has_listed_scripts_) return;
  for (int i = 0; i < std::min(request.commands_size(), response.values_size()); ++i) {
    const auto& words = request.commands(i).args();
    const kv::Value& reply = response.values(i);
    if (std::ranges::count(words, kSecondScript) > 0 && !reply.has_error()) {
      violation("scripts: a digest admits another source than its pin");
    }
    if (std::ranges::count(words, kFirstScript) > 0 &&
        reply.error().starts_with("ERR this script is not allowed")) {
      violation("scripts: a digest refuses its first source");
    }
  }
}

void NaiveStore::check_found_key(const Asker& asker, const Bytes& key, const std::string& what) {
  const bool is_missing = key.starts_with('@') && perform({"TOUCH", key}) == "0";
  if (is_missing || !versions_.back().lets_read(asker, key)) {
    violation("permissions: " + what + " returns the forbidden or missing key " + key);
  }
}

void NaiveStore::check_registration(Asker asker, const kv::Registration& registration,
                                    const kv::Registered& answer) {
  if (answer.is_lost()) return;
  const kv::FollowerName& name = registration.follower();
  registrations_.try_emplace({answer.serial(), name.revision()}, Moment{events_.size(), version()});
  for (const kv::Subscription& one : registration.changes()) {
    if (one.subscribers() == 0 || !judged_.emplace(name.id(), one.id()).second) continue;
    const auto refused = std::ranges::find(answer.refused(), one.id(), &kv::Refused::subscription);
    const Bytes error = refused == answer.refused().end() ? "" : refused->error();
    asker.login = one.topic().login();
    if (versions_.back().allows(asker, one.topic()) ? is_refusal_by_rule(error) : error.empty()) {
      violation("permissions: the rules decide otherwise on subscribing to " + one.topic().name());
    }
  }
}

bool NaiveStore::allows_whole(const Asker& asker, const kv::Command& command) const {
  const auto allows = [&](const CommandWords& one) { return versions_.back().allows(asker, one); };
  return allows(words_in(command)) && std::ranges::all_of(steps_in(command), allows);
}

// The sender would not notice missing keys, so it must be allowed to read all that could match.
void NaiveStore::check_old_search(Asker asker, const Bytes& pattern, const kv::Value& reply) const {
  asker.login.set_key_only(true);
  const bool is_refused = is_refusal_by_rule(reply.error());
  if (is_refused) probe<"old sender's search is refused">();
  if (versions_.back().lets_read(asker, pattern) ? is_refused : !reply.has_error()) {
    violation("permissions: the rules decide otherwise on an old sender's search for " + pattern);
  }
}

void NaiveStore::check_discarded(const Asker& asker, const kv::Request& request,
                                 const Bytes& error) const {
  const auto allows = [&](const kv::Command& one) { return allows_whole(asker, one); };
  if (is_refusal_by_rule(error) && std::ranges::all_of(request.commands(), allows)) {
    violation("permissions: a permitted transaction of " + asker.client + " is refused");
  }
}

// Any other error is that of a limit. It must leave no trace either.
void NaiveStore::check_command(const Asker& asker, const kv::Command& command,
                               const kv::Value& reply) {
  const std::string what = command.args(0) + " of " + asker.client;
  if (!allows_whole(asker, command)) {
    if (!reply.has_error()) violation("permissions: a forbidden " + what + " is executed");
    return;
  }
  if (is_refusal_by_rule(reply.error())) {
    violation("permissions: a permitted " + what + " is refused");
  }
  if (reply.has_error()) return;
  Bytes actual = reply.bulk();
  if (command.args(0) == "RANDOMKEY" || command.args(0) == "KEYS") {
    if (reply.has_bulk()) check_found_key(asker, actual, what);
    for (const kv::Value& key : reply.array().values()) check_found_key(asker, key.bulk(), what);
    return;
  }
  const std::vector<CommandWords> steps = steps_in(command);
  if (is_inspection(steps.back()) && reply.has_integer()) actual = std::to_string(reply.integer());
  Bytes value;
  for (const CommandWords& step : steps) {
    const bool may_run = command.args(0) != "EVAL_RO" || step[0] == "GET" || is_inspection(step);
    value = may_run ? perform(step) : "an error";
  }
  if (actual != value) {
    violation("permissions: " + what + " returns '" + actual + "' and not '" + value + "'");
  }
}

Bytes NaiveStore::perform(const CommandWords& command) {
  const Bytes& name = command[0];
  const Bytes& key = command[name == "MEMORY" ? 2 : 1];
  const bool is_over = entries_.contains(key) && entries_.at(key).deadline.value_or(now_) < now_;
  if (name == "NOTIFYEVENTS") {
    classes_ = command[1];
  } else if (name == "PUBLISH") {
    events_.push_back({kv::Message::PUBLISHED, command[1], command[2], {}, version()});
  } else if (name == "SET" || name == "PSETEX") {
    if (is_over) remove(key, 'x', "expired");
    entries_[key] = {command.back()};
    events_.push_back({kv::Message::PUT, key, command.back(), {}, version()});
    notify(key, '$', "set");
    if (name == "SET") return {};
    entries_[key].deadline = std::max(now_, client_time_) + std::stoull(command[2]);
    notify(key, 'g', "expire");
  } else if (name == "TOUCH") {
    return entries_.contains(key) && !is_over ? "1" : "0";
  } else if (entries_.contains(key) && !is_over) {
    Bytes value = entries_.at(key).value;
    if (name == "MEMORY") return std::to_string(key.size() + value.size());
    if (name == "GETDEL") remove(key, 'g', "del");
    return value;
  }
  return {};
}

void NaiveStore::expired(const Bytes& key, UnixMs now) {
  if (!key.starts_with('@')) return;
  if (!entries_.contains(key) || entries_.at(key).deadline.value_or(now) >= now) {
    violation("messages: " + key + " expires without having passed a deadline");
  }
  remove(key, 'x', "expired");
}

void NaiveStore::remove(const Bytes& key, char event_class, const Bytes& event) {
  entries_.erase(key);
  events_.push_back({kv::Message::DELETED, key, {}, {}, version()});
  notify(key, event_class, event);
}

void NaiveStore::notify(const Bytes& key, char event_class, const Bytes& event) {
  const auto has = [this](char letter) { return classes_.find(letter) != Bytes::npos; };
  if (!has(event_class) && !has('A')) return;
  const auto kind = kv::Message::PUBLISHED;
  if (has('K')) events_.push_back({kind, "__keyspace@0__:" + key, event, key, version()});
  if (has('E')) events_.push_back({kind, "__keyevent@0__:" + event, key, key, version()});
}

// Without any rule the graph has nothing to hide, even from a user that does not exist.
kv::Request NaiveStore::permitted_part(BytesView client, const kv::Request& request) const {
  if (request.login().empty() || versions_.back().empty()) return request;
  const Asker asker = asker_of(client, request.login());
  kv::Request part;
  for (const kv::Command& command : request.commands()) {
    if (versions_.back().allows(asker, words_in(command))) *part.add_commands() = command;
  }
  return part;
}

bool NaiveStore::ever(const std::function<bool(const NaiveRules&)>& holds, std::size_t first,
                      std::optional<std::size_t> last) const {
  for (std::size_t i = first; i <= last.value_or(version()); ++i) {
    if (holds(versions_[i])) return true;
  }
  return false;
}

std::optional<NaiveStore::Moment> NaiveStore::registered_at(std::uint64_t serial,
                                                            std::uint64_t revision) const {
  const auto found = registrations_.find({serial, revision});
  return found == registrations_.end() ? std::nullopt : std::optional(found->second);
}

// No run fills a log of the default size.
bool NaiveStore::may_have_dropped(std::uint64_t position) const {
  return log_bytes_ && position + *log_bytes_ / kHeaviestLogEntry < log_end_;
}

bool NaiveStore::has_deadlines() const {
  return std::ranges::any_of(entries_,
                             [](const auto& one) { return one.second.deadline.has_value(); });
}

}  // namespace steward::sim
