// What the tests of permissions and messages share: one store, its operator, and followers.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "service/exchange/follower.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"

namespace steward::kv {

using Lines = std::vector<std::string>;

// Words are separated by blanks, and "_" within a script stands for one.
inline Request request_of_lines(const Lines& lines) {
  Request request;
  request.set_client_time_ms(1000);
  for (const std::string& line : lines) {
    Command& command = *request.add_commands();
    std::istringstream in(line);
    for (std::string word; in >> word;) command.add_args(word);
    if (command.args(0) == "EVAL") std::ranges::replace(*command.mutable_args(1), '_', ' ');
  }
  return request;
}

inline Request editing_rule(bool of_client, const Bytes& name, const std::string& words) {
  RulesOrder order;
  RuleEdit& edit = *order.add_edits();
  edit.set_of_client(of_client);
  edit.set_name(name);
  *edit.mutable_words() = request_of_lines({words}).commands(0).args();
  Request request;
  request.set_rules_order(order.SerializeAsString());
  return request;
}

// Of an error it returns only the code.
inline std::string in_brief(const Value& value) {
  if (value.has_error()) return value.error().substr(0, value.error().find(' '));
  if (value.has_integer()) return std::to_string(value.integer());
  std::string text = value.has_null() ? "nil" : value.simple() + value.bulk();
  for (const Value& one : value.array().values()) text += (text.empty() ? "" : " ") + in_brief(one);
  return text;
}

// A follower whose requests a test carries.
struct TestFollower {
  Follower::Handle subscribe(Topic::Kind kind, const Bytes& name) {
    Topic topic;
    topic.set_kind(kind);
    topic.set_name(name);
    return core.subscribe(topic);
  }

  // Answers its requests until it waits. The answer to an update stays in `held` if that is given.
  void run(StateMachine& service, Bytes* held = nullptr) {
    using Kind = Follower::Request::Kind;
    for (bool has_moved = true; std::exchange(has_moved, false);) {
      std::ranges::move(core.take_requests(), std::back_inserter(waiting));
      const std::uint64_t end = built_in_of(service).signal(wire::Signal::kMessages);
      for (const Follower::Request& one : std::exchange(waiting, {})) {
        if (one.at_least > end || (held != nullptr && one.pause > 0ms)) {
          waiting.push_back(one);
          continue;
        }
        has_moved = true;
        Bytes result = wire::encode_signal(end);
        if (one.kind == Kind::kQuery) result = service.query_from(client, one.payload);
        if (one.kind == Kind::kUpdate) result = service.apply_from({client, {}}, one.payload);
        if (one.kind == Kind::kUpdate && held != nullptr) {
          *held = result;
        } else {
          core.on_result(one.kind, result, 0);
        }
      }
    }
    for (const Follower::Notice& notice : core.take_notices()) note(notice);
  }

  void note(const Follower::Notice& notice) {
    const Message& message = notice.message;
    std::string text = notice.error.substr(0, notice.error.find(' '));
    if (notice.kind == Follower::Notice::Kind::kMessage) {
      last = message;
      text = message.has_value() ? message.name() + "=" + message.value()
                                 : Message::Kind_Name(message.kind()) + " " + message.name();
    }
    for (const Follower::Handle handle : notice.handles) {
      if (!text.empty()) seen[handle].push_back(text);
    }
  }

  Bytes client = "gateway";
  Follower core{7};
  std::vector<Follower::Request> waiting = {};
  std::map<Follower::Handle, Lines> seen = {};  // messages, and the codes of errors
  Message last = {};
};

class GuardedStoreTest : public testing::Test {
 protected:
  GuardedStoreTest() { send("operator", allowing_all_scripts()); }

  Response send(const Bytes& client, const Request& request) {
    const Author author{client, {}, client == "operator"};
    return decoded_as<Response>(store_.apply_from(author, request.SerializeAsString()));
  }
  std::string run(const Bytes& client, const std::string& line) {
    return in_brief(send(client, request_of_lines({line})).values(0));
  }
  void set_rule(bool of_client, const Bytes& name, const std::string& words) {
    EXPECT_TRUE(send("operator", editing_rule(of_client, name, words)).has_rules()) << words;
  }
  void restart() {
    saved_.save(store_);
    store_ = new_store();
    ASSERT_TRUE(saved_.load_into(store_));
    EXPECT_TRUE(store_.collect().empty());
  }
  void restore(const SavedState& snapshot, RulesOf kept = RulesOf::kCluster) {
    const Bytes lasting = store_.lasting_state();
    ASSERT_TRUE(snapshot.load_into(store_));
    store_.continue_after_restore(lasting, kept);
  }

  KvStore store_ = new_store();
  SavedState saved_;
};

}  // namespace steward::kv
