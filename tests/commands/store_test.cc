// Runs each case of store.txt in every setting that can change what a command does.

#include <algorithm>
#include <array>
#include <map>

#include "internals.h"

namespace steward::transcript {
namespace {

constexpr std::array kVersions = {0U, 6U, 7U, 8U, 9U, 10U};
constexpr UnixMs kNow = 5000;  // By this clock the key "old" is overdue.
constexpr const char* kContents =
    "mset s 10 t text big PAGE ; pexpireat t 9000000000000 ; set old 1 pxat 2000 ; hset h a 1 b x "
    "; "
    "sadd e a b c ; sadd e2 b d ; rpush l a b c a ; rpush l2 x ; zadd z 1 a 2 b 3 c ; "
    "zadd z2 0 b 0 d ; script load \"return redis.call('incr','s')\" ; notifyevents KAn";
constexpr const char* kKeys = "s t big old h e e2 l l2 z z2 new";
const std::map<std::string, std::string> kAccessRules = {
    {"reader", "+@all %R~*"},
    {"writer", "+@all %W~* &*"},
    {"mover", "+@all ~? %W~new %W~?2 &*"},
    {"copier", "+@all %R~? %R~?2 %W~new"},
    {"fast", "+@fast -@write +script|load +config|set ~* &*"},
    {"typed", "+@string +@list +@set +@scripting -@blocking ~*"}};

Bytes client_called(std::string name) { return name.append(32 - name.size(), '_'); }

kv::Request request_of(const Case& commands, UnixMs time = kNow) {
  kv::Request request;
  request.set_client_time_ms(time);
  request.set_heeds_own_time(true);
  request.set_sender(1);
  for (const Words& words : commands)
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
  return request;
}

kv::Request following_everything() {
  kv::MessagesRequest messages;
  kv::Registration& registration = *messages.mutable_registration();
  registration.mutable_follower()->set_id(1);
  registration.mutable_follower()->set_revision(1);
  for (const auto& [kind, name] :
       {std::pair(kv::Topic::PATTERN, "*"), {kv::Topic::PREFIX, ""}, {kv::Topic::KEY, "new"}}) {
    kv::Subscription& one = *registration.add_changes();
    one.set_id(static_cast<std::uint64_t>(kind));
    one.set_subscribers(1);
    one.mutable_topic()->set_kind(kind);
    one.mutable_topic()->set_name(name);
  }
  kv::Request request;
  request.set_messages(messages.SerializeAsString());
  return request;
}

// An older version ignores or refuses what it does not know of these.
std::vector<kv::Request> preparation() {
  kv::RulesOrder order;
  for (const auto& [name, rule] : kAccessRules) {
    kv::RuleEdit& edit = *order.add_edits();
    edit.set_of_client(true);
    edit.set_name(client_called(name));
    const Words words = parse_case(rule).front();
    edit.mutable_words()->Add(words.begin(), words.end());
  }
  kv::Request rules;
  rules.set_rules_order(order.SerializeAsString());
  return {kv::allowing_all_scripts(), request_of(parse_case(kContents), 1000), rules,
          following_everything()};
}

template <class Message>
Message decoded(const Bytes& bytes) {
  Message message;
  EXPECT_TRUE(message.ParseFromString(bytes));
  return message;
}

// The pages that have changed since the last call, and the digests of all records.
Bytes state_of(StateMachine& service, Rules rules) {
  Bytes state;
  for (const auto& [key, page] : service.collect())
    state += std::to_string(key) + page.value_or("-");
  if (rules.has(Feature::kRecords)) {
    for (const Records* records : service.records_of_state()) state += records->digest();
  }
  return crypto::sha256(state).hex();
}

std::string events_in(const Store& store, std::uint64_t from) {
  kv::MessagesRequest messages;
  kv::FollowerName& name = *messages.mutable_range()->mutable_follower();
  name.set_id(1);
  name.set_revision(1);
  messages.mutable_range()->set_from(from);
  messages.mutable_range()->set_until(end_of_log(store));
  kv::Request request;
  request.set_messages(messages.SerializeAsString());
  const auto response =
      decoded<kv::Response>(store.query_from(kOperator, request.SerializeAsString()));
  const kv::LogPage page = decoded<kv::MessagesResponse>(response.messages()).page();
  EXPECT_FALSE(page.is_lost());
  std::string text;
  for (const kv::Delivery& one : page.deliveries()) {
    const Bytes& channel = one.message().name();
    if (!channel.starts_with("__keyspace@")) continue;
    text += " " + one.message().value() + channel.substr(channel.find(':'));
  }
  return text;
}

Case in_scripts(Case commands) {
  for (Words& words : commands)
    words.insert(words.begin(), {"eval", "return redis.pcall(unpack(ARGV))", "0"});
  return commands;
}

// The first command gets other keys, one argument more, and each smaller number of arguments.
std::vector<Case> variations_of(const Case& commands) {
  static const Words keys = parse_case(kKeys).front();
  std::vector<Case> all = {commands};
  all.back().front().emplace_back("1");
  for (std::size_t i = 1; i < commands.front().size(); ++i) {
    all.emplace_back(commands).front().resize(i);
    if (std::ranges::count(keys, commands.front()[i]) == 0) continue;
    for (const char* key : {"t", "l", "new", "old"}) all.emplace_back(commands).front()[i] = key;
  }
  return all;
}

class Version {
 public:
  explicit Version(std::uint32_t number) : rules_(number), prepared_(make_store(rules_)) {
    for (const kv::Request& request : preparation_) {
      prepared_.apply_from({kOperator, {}, true}, request.SerializeAsString());
    }
    state_of(prepared_, rules_);
  }

  std::string show(const Case& commands) const {
    Store store = prepared_;
    const Bytes payload = request_of(commands).SerializeAsString();
    const auto response = decoded<kv::Response>(store.apply(payload));
    std::string text;
    for (const kv::Value& value : response.values())
      gateway::write_value(value, gateway::Protocol::kResp3, text);
    text += "| work " + std::to_string(work_of(store));
    text += " |" + events_in(store, end_of_log(prepared_));
    text += " |" + footprint_of(prepared_, {}, payload, rules_);
    std::string sent = converse(store = prepared_, commands, false).first + "| allowed:";
    for (const auto& [name, rule] : kAccessRules) {
      const Bytes result = prepared_.query_from(client_called(name), payload);
      if (decoded<kv::Response>(result).refusals().empty()) sent += " " + name;
    }
    return recorded_line(text) + recorded_line(sent);
  }

  std::string digest(const Case& commands) const {
    const kv::Request request = request_of(commands);
    std::string text = run(request) + run(request_of(in_scripts(commands)));
    for (const Case& other : variations_of(commands)) text += run(request_of(other));
    text += run_limited(commands, false) + run_limited(commands, true) + run_with_graph(commands);
    Store store = prepared_;
    text += store.query(request.SerializeAsString());
    text += store.apply_read_only({}, request.SerializeAsString());
    if (rules_.has(Feature::kPermissions)) text += run_under_rules(commands);
    return fmt::format("v{} {} ", rules_.number(), digest_of(text));
  }

 private:
  std::string run(const kv::Request& request, const Bytes& client = {},
                  bool is_full = false) const {
    Store store = prepared_;
    if (is_full) store.set_memory_limit(1);
    const Bytes payload = request.SerializeAsString();
    const std::string footprint = footprint_of(store, client, payload, rules_);
    const Bytes result = store.apply_from({client, {}}, payload);
    const std::string history = history_of(store, payload, result);
    return fmt::format("{} -> {} work {} {}{} {} {}\n", printable(payload), result, work_of(store),
                       store.took_long(), footprint, history, state_of(store, rules_));
  }

  // The writes around the case show whether a limit ends or undoes the request.
  std::string run_limited(Case commands, bool is_atomic) const {
    commands.insert(commands.begin(), {"set", "s", "11"});
    commands.push_back({"incr", "s"});
    kv::Request request = request_of(commands);
    request.set_atomic(is_atomic);
    std::string text = run(request) + run(request, {}, true);
    for (const std::uint32_t bytes : {140U, 400U}) {
      request.set_reserved_bytes(bytes);
      text += run(request);
    }
    return text;
  }

  std::string run_under_rules(const Case& commands) const {
    kv::Request of_old_sender = request_of(commands);
    of_old_sender.set_heeds_own_time(false);
    of_old_sender.set_atomic(true);
    std::string text = run(of_old_sender, client_called("mover")) +
                       run(request_of(in_scripts(commands)), client_called("mover"));
    for (const auto& [name, rule] : kAccessRules)
      text += run(request_of(commands), client_called(name));
    return text;
  }

  // The case follows a corrupt update, and is executed again without it.
  std::string run_with_graph(const Case& commands) const {
    const auto graph = make_graph(rules_);
    std::string text;
    audit::Request outer;
    const auto send = [&](const Bytes& client) {
      const Bytes payload = outer.SerializeAsString();
      const Bytes result = graph->apply_from({client, payload, client == kOperator}, payload);
      text += result;
      return decoded<audit::Response>(result);
    };
    const auto execute = [&](const Bytes& client, const kv::Request& request) {
      outer.set_service(request.SerializeAsString());
      return send(client).written().update();
    };
    for (const kv::Request& request : preparation_) execute(kOperator, request);
    const auto corrupt =
        execute(client_called("eve"), request_of(parse_case("set s 7 ; hset h a 7 ; zadd z 7 a")));
    execute(client_called("ann"), request_of(commands));
    execute(client_called("mover"), request_of(commands));
    outer.mutable_order()->mutable_mark()->set_update(corrupt);
    EXPECT_EQ(send(kOperator).error(), "");
    outer.mutable_order()->set_regenerate(audit::VIEW_CLEAN_AND_SUSPECT);
    send(kOperator);
    outer.mutable_question()->set_overview(true);
    const Bytes overview = graph->query_from(kOperator, outer.SerializeAsString());
    EXPECT_NE(decoded<audit::Response>(overview).answer().overview().regenerated().at(0).digest(),
              "");
    return text + overview + state_of(*graph, rules_);
  }

  Rules rules_;
  std::vector<kv::Request> preparation_ = preparation();
  Store prepared_;
};

TEST(Transcript, EveryCommandOfTheStoreIsAsRecorded) {
  const std::vector<Version> versions(kVersions.begin(), kVersions.end());
  std::set<std::string> without_case = names_of_commands();
  compare("store.txt", [&](const Case& commands) {
    without_case.erase(commands.front().front());
    std::string digests;
    for (const Version& version : versions) digests += version.digest(commands);
    return versions.back().show(commands) + recorded_line(digests);
  });
  EXPECT_EQ(without_case, std::set<std::string>());
}

}  // namespace
}  // namespace steward::transcript
