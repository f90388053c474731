// Cases for the Accountability Graph and its history.

#include "common/check.h"
#include "recordings/recorder/cases.h"
#include "service/request/watch.h"

namespace steward::recordings {
namespace {

// It declares the other gateway, or one of its users, malicious from the start.
audit::GraphMark mark_of_other(const Bytes& user = {}) {
  audit::GraphMark mark;
  mark.set_kind(audit::MARK_CLIENT_FROM);
  mark.set_client(signer_of(kOtherGateway).public_key() + user);
  return mark;
}

audit::Request marking(const audit::GraphMark& mark) {
  audit::Request request;
  *request.mutable_order()->mutable_mark() = mark;
  return request;
}

audit::Request asking_for_overview() {
  audit::Request request;
  request.mutable_question()->set_overview(true);
  return request;
}

void export_graph(Log& log) {
  audit::Request request;
  request.mutable_question()->set_export_from(0);
  log.order(request, kOperator);
}

// The gateway writes, and declares that it has read this update.
void write_after_reading(Log& log, const audit::Dependency& read) {
  audit::Request request;
  request.set_service(log.request({"SET derived 1"}).SerializeAsString());
  *request.add_any_of()->add_all_of() = read;
  log.order(request);
}

audit::Dependency corrupt_write(Log& log) {
  const Bytes result = log.order(log.request({"SET a corrupt"}), kOtherGateway);
  return kv::decoded_as<audit::Response>(result).written();
}

void regenerate(Log& log) {
  audit::Request request;
  request.mutable_order()->set_regenerate(audit::VIEW_CLEAN);
  log.order(request, kOperator);
}

// It does what `steward graph adopt` does. If the regeneration is refused, so is the adoption.
void undo_other_gateway(Log& log) {
  log.order(marking(mark_of_other()), kOperator);
  regenerate(log);
  const auto response = kv::decoded_as<audit::Response>(log.player().execution().service().read(
      signer_of(kOperator).public_key(), asking_for_overview().SerializeAsString()));
  audit::Request request;
  audit::Adoption& adoption = *request.mutable_order()->mutable_adopt();
  for (const audit::Regenerated& made : response.answer().overview().regenerated()) {
    STEWARD_CHECK(!made.digest().empty());
    adoption.set_view(made.view());
    adoption.set_upto(made.upto());
    adoption.set_digest(made.digest());
  }
  log.order(request, kOperator);
}

// Without kWholeKeyNames, kWriterBesideValue has an effect only if the empty key exists.
void adoption(Log& log) {
  log.add(kv::request_of_words({{"SET", "", "1"}}));
  log.run({"SET a right", "SET b 1", "DEL b", "HSET h a 1"});
  write_after_reading(log, corrupt_write(log));
  undo_other_gateway(log);
  log.run({"MGET a derived"});
}

// The other gateway pushes its own corrupt write out of the history.
void flooded_history(Log& log) {
  log.run({"SET a right"});
  corrupt_write(log);
  log.run(Lines(20, "INCR n"), kOtherGateway);
  undo_other_gateway(log);
  log.run({"GET a"});
  regenerate(log);
}

void large_history(Log& log) {
  for (int round = 0; round < 4; ++round) {
    log.add(log.request(Lines(20, "SET a " + Bytes(1000, 'x'))));
    log.run({"SET b " + Bytes(40'000, 'x'), "INCR n"});
  }
}

// The command has no effect, but it may count as the last writer of its key.
void ineffective_write(Log& log, const std::string& line) {
  log.run({"SET a text"});
  log.run({line}, kOtherGateway);
  log.run({"GET a"});
}

void exposure(Log& log) {
  write_after_reading(log, corrupt_write(log));
  log.run({"SET later 1"});
  log.order(marking(mark_of_other()), kOperator);
}

// The graph forgets an update that rests on nothing, and one that is marked. Then the mark goes.
void forgotten_mark(Log& log) {
  audit::Dependency unknown;
  unknown.set_update(1000);
  audit::Request request;
  request.set_service(log.request({"SET b 1"}).SerializeAsString());
  *request.add_any_of()->add_all_of() = unknown;
  log.order(request, kSecondOperator);
  const audit::Dependency marked = corrupt_write(log);
  log.order(marking(mark_of_other()), kOperator);
  log.run(Lines(300, "SET c 1"), kOperator);
  request.Clear();
  *request.mutable_order()->mutable_withdraw() = mark_of_other();
  log.order(request, kOperator);
  write_after_reading(log, marked);
  log.order(asking_for_overview(), kOperator);
}

void mark_of_nameless_user(Log& log) {
  log.order(marking(mark_of_other("no name")), kOperator);
  log.order(asking_for_overview(), kOperator);
}

// The marked client first writes between its mark and the next checkpoint.
void mark_before_write(Log& log) {
  log.add(marking(mark_of_other()), kOperator);
  corrupt_write(log);
}

void alternatives(Log& log) {
  log.run({"SET a 1", "SET b 1"});
  log.run({"GETANY a b"});
}

// A watched key counts as read only if keys have names in the graph.
void watched_key(Log& log) {
  corrupt_write(log);
  kv::Request request = log.request({"GET b"});
  request.add_watches(kv::Watch{"a", 1}.encode());
  log.order(request);
}

void titles(Log& log) {
  log.run({"SET caf\xc3\xa9 1", "MSET a 1 b 1"});
  export_graph(log);
}

void notifications_at_adoption(Log& log) {
  log.run({"NOTIFYEVENTS KA"}, kOperator);
  log.order(subscribing(kv::Topic::CHANNEL, {"__keyspace@0__:a"}));
  corrupt_write(log);
  undo_other_gateway(log);
  kv::MessagesRequest messages;
  messages.mutable_range()->mutable_follower()->set_id(1);
  messages.mutable_range()->mutable_follower()->set_revision(1);
  messages.mutable_range()->set_until(100);
  kv::Request request;
  request.set_messages(messages.SerializeAsString());
  log.order(request);
}

// The client believes that the cluster has a graph if it has none, and the other way round.
void request_of_other_form(Log& log) {
  const kv::Request plain = log.request({"SET a 1"});
  audit::Request wrapped;
  wrapped.set_service(plain.SerializeAsString());
  log.order(log.recording().settings.has_graph ? update_with(plain) : update_with(wrapped));
  log.run({"GET a"});
}

}  // namespace

std::vector<Case> graph_cases() {
  constexpr Rules kAny = Rules::oldest();
  constexpr Settings kGraph{.has_graph = true};
  constexpr Settings kShortHistory{.has_graph = true, .history = 8};
  constexpr Settings kSmallGraph{.has_graph = true, .history = 8, .memory_bytes = 16 << 10};
  return {
      {"adoption", adoption, kAny, kGraph},
      {"flooded history", flooded_history, kAny, kShortHistory},
      {"large history", large_history, kAny, kShortHistory},
      {"refused write", [](Log& log) { ineffective_write(log, "INCR a"); }, kAny, kGraph},
      {"declined write", [](Log& log) { ineffective_write(log, "SETNX a 1"); }, kAny, kGraph},
      {"exposure", exposure, kAny, kGraph},
      {"forgotten mark", forgotten_mark, kAny, kSmallGraph},
      {"mark of a nameless user", mark_of_nameless_user, kAny, kGraph},
      {"mark before a write", mark_before_write, kAny, kGraph},
      {"alternatives", alternatives, kAny, kGraph},
      {"watched key", watched_key, kAny, kGraph},
      {"titles", titles, kAny, kGraph},
      {"notifications at an adoption", notifications_at_adoption, Rules(8), kGraph},
      {"plain request with a graph", request_of_other_form, kAny, kGraph},
      {"wrapped request without a graph", request_of_other_form},
  };
}

}  // namespace steward::recordings
