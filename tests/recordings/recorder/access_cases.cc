// Cases for access rules, allowed scripts and subscriptions.

#include <fmt/format.h>

#include "crypto/sha1.h"
#include "crypto/sha256.h"
#include "recordings/recorder/cases.h"

namespace steward::recordings {
namespace {

void limit_gateway(Log& log, const std::string& words) {
  log.order(kv::editing_rule(true, Bytes(kGateway), words), kOperator);
}

void order_rules(Log& log, const kv::RulesOrder& order) {
  kv::Request request;
  request.set_rules_order(order.SerializeAsString());
  log.order(request, kOperator);
}

void write_outside_rule(Log& log) {
  log.run({"SET a 1", "SET b 1"});
  log.run({"MGET a b"}, kOperator);
}

void rule_of_client(Log& log) {
  limit_gateway(log, "~a* +@all");
  write_outside_rule(log);
}

void imported_rule(Log& log) {
  limit_gateway(log, "~a* +@all +select|0");
  write_outside_rule(log);
}

void replaced_users(Log& log) {
  log.order(kv::editing_rule(false, "alice", "on nopass ~* +@all"), kOperator);
  kv::RulesOrder order;
  order.set_replaces_users(true);
  order_rules(log, order);
  kv::Login login;
  login.set_user("alice");
  kv::Request request = log.request({"SET a 1"});
  request.set_login(login.SerializeAsString());
  log.order(request);
  log.run({"GET a"});
}

void deleted_rule(Log& log) {
  limit_gateway(log, "~a* +@all");
  kv::RulesOrder order;
  kv::RuleEdit& edit = *order.add_edits();
  edit.set_of_client(true);
  edit.set_name(Bytes(kGateway));
  edit.set_removes(true);
  order_rules(log, order);
  write_outside_rule(log);
}

void unprintable_rule(Log& log) { limit_gateway(log, "~caf\xc3\xa9* +@all"); }

// The request is that of a program from before permissions.
void filtered_search(Log& log) {
  limit_gateway(log, "~a* +@all");
  log.run({"MSET a 1 b 1"}, kOperator);
  log.order(kv::request_of_lines({"KEYS *"}));
}

// Checking the long hidden names against this rule takes all the work of one SCAN.
void hidden_names(Log& log) {
  limit_gateway(log, "~a* ~*" + Bytes(120, 'y') + " +@all");
  std::string line = "MSET";
  for (int i = 0; i < 50; ++i) line += fmt::format(" a{0} 1 {0:x>1000} 1", i);
  log.run({line}, kOperator);
  log.run({"SCAN 0 COUNT 100"});
}

void pinned_script(Log& log) {
  const Bytes source = "redis.call('set','a',1)";
  kv::ScriptOrder order;
  order.mutable_allow()->add_digests(crypto::sha1_hex(source) + ":" + crypto::sha256(source).hex());
  kv::Request request;
  request.set_script_order(order.SerializeAsString());
  log.order(request, kOperator);
  log.run({"EVAL " + source + " 0"});
  log.run({"GET a"});
}

void subscription(Log& log) {
  log.order(subscribing(kv::Topic::CHANNEL, {"news"}));
  log.run({"PUBLISH news hello"});
}

// The patterns have one shape, and their wild parts take more than 2 KiB together.
void many_patterns(Log& log) {
  Lines patterns;
  for (int i = 100; i < 200; ++i) patterns.push_back(fmt::format("{}:*:{}", i, Bytes(30, 'x')));
  log.order(subscribing(kv::Topic::PATTERN, patterns));
  log.run({"PUBLISH 199:a:" + Bytes(30, 'x') + " hello"});
}

// A second follower resumes the second watch of the first.
void resumed_watch(Log& log) {
  log.order(subscribing(kv::Topic::PREFIX, {"a", "b"}));
  log.run({"SET b 1"});
  kv::Request request = subscribing(kv::Topic::PREFIX, {"b"});
  auto messages = kv::decoded_as<kv::MessagesRequest>(request.messages());
  messages.mutable_registration()->mutable_follower()->set_id(2);
  messages.mutable_registration()->set_resumes_at(1);
  request.set_messages(messages.SerializeAsString());
  log.order(request);
}

}  // namespace

kv::Request subscribing(kv::Topic::Kind kind, const Lines& names) {
  kv::MessagesRequest messages;
  kv::Registration& registration = *messages.mutable_registration();
  registration.mutable_follower()->set_id(1);
  registration.mutable_follower()->set_revision(1);
  std::uint64_t id = 0;
  for (const Bytes& name : names) {
    kv::Subscription& one = *registration.add_changes();
    one.set_id(++id);
    one.mutable_topic()->set_kind(kind);
    one.mutable_topic()->set_name(name);
    one.set_subscribers(1);
  }
  kv::Request request;
  request.set_messages(messages.SerializeAsString());
  return request;
}

std::vector<Case> access_cases() {
  return {
      {"rule of a client", rule_of_client},
      {"imported rule", imported_rule, Rules(8)},
      {"replaced users", replaced_users, Rules(8)},
      {"deleted rule", deleted_rule, Rules(8)},
      {"unprintable rule", unprintable_rule, Rules(8)},
      {"filtered search", filtered_search, Rules(8)},
      {"hidden names", hidden_names, Rules(8)},
      {"pinned script", pinned_script, Rules(7)},
      {"subscription", subscription},
      {"many patterns", many_patterns, Rules(8)},
      {"resumed watch", resumed_watch, Rules(8)},
  };
}

}  // namespace steward::recordings
