// Cases for sessions, batches of clients, and the updates of operators and servers.

#include <fmt/format.h>

#include <deque>

#include "recordings/recorder/cases.h"
#include "server/state/testing/kv_state.h"
#include "wire/limits.h"
#include "wire/pack.h"
#include "wire/sessions.h"
#include "wire/signing.h"

namespace steward::recordings {
namespace {

wire::Update in_session(const kv::Request& request, std::uint64_t session, std::uint64_t timestamp,
                        char origin = 'a') {
  wire::Update update = update_with(request);
  update.set_session(session);
  update.set_timestamp(timestamp);
  update.set_origin(Bytes(wire::kOriginBytes, origin));
  return update;
}

// It has a repeat, a gap, and a second process that goes on in the session of the first.
void sessions(Log& log) {
  const kv::Request increment = log.request({"INCR n"});
  for (const std::uint64_t timestamp : {1U, 1U, 3U, 2U}) {
    log.add(in_session(increment, 2, timestamp));
  }
  log.end_batch();
  log.order(in_session(increment, 2, 3, 'b'));
  log.run({"GET n"});
}

void many_sessions(Log& log) {
  for (std::uint64_t session = 1; session <= limits::kMaxSessionsPerClient + 1; ++session) {
    log.add(in_session({}, session, 1));
  }
  log.end_batch();
  log.order(in_session(log.request({"INCR n"}), 1, 2));
  log.run({"GET n"}, kOtherGateway);
}

// The results exceed what the client table keeps for one client, and the size of its pages.
void large_results(Log& log) {
  log.run({"SET large " + Bytes(500'000, 'x')}, kOtherGateway);
  for (std::uint64_t session = 1; session <= 17; ++session) {
    log.add(in_session(log.request({"GET large"}), session, 1));
  }
  log.end_batch();
  log.order(in_session(log.request({"INCR n"}), 1, 2));
  log.run({"GET n"}, kOtherGateway);
}

void ordered_read(Log& log) {
  log.run({"SET a 1"});
  wire::Update read = update_with(log.request({"GET a"}));
  read.MergeFromString("\x60\x01");  // This is `is_read`, which release 0.5 does not know.
  log.order(read);
}

// Release 0.5 knows neither `margin_ms` nor `is_barrier`, and executes such a write as any other.
void write_with(Log& log, const Bytes& fields) {
  log.add_clock_report();
  wire::Update write = update_with(log.request({"SET a 1"}));
  write.MergeFromString(fields);
  log.order(write);
  log.run({"GET a"});
}

// The results of two processes exceed what the client table keeps for one.
void results_of_two_processes(Log& log) {
  log.run({"SET large " + Bytes(500'000, 'x')}, kOtherGateway);
  for (std::uint64_t session = 1; session <= 17; ++session) {
    log.add(in_session(log.request({"GET large"}), session, 1, session % 2 == 0 ? 'a' : 'b'));
  }
  log.end_batch();
}

void client_batch(Log& log) {
  const Bytes increment = log.request({"INCR n"}).SerializeAsString();
  wire::Update update;
  update.set_payload(wire::pack_of({increment, increment, "junk"}));
  update.set_packed(true);
  log.order(update);
  log.run({"GET n"});
}

void raise_to(Log& log, Rules version) {
  wire::Update update;
  update.set_raise_rules(version.number());
  log.order(update, kOperator);
}

// It passes every later version that the release knows, with data of all earlier ones.
void raises(Log& log) {
  for (Rules version = log.player().execution().rules(); version.is_known();
       version = Rules(version.number() + 1)) {
    raise_to(log, version);
    log.run({fmt::format("MSET a{0} 1 b{0} 2 c{0} 3", version.number()), "INCR n", "DEL b0 b3 b6",
             "HINCRBY h n 1", "SET lease 1 EX 5"});
  }
  log.run({"SCAN 0 COUNT 100", "GET n"});
}

void updates_of_servers(Log& log) {
  log.add_clock_report();
  log.end_batch();
  log.order(wire::renewal_update({}, 1, "a step"), kServer);
}

// --- changes of the configuration

Bytes change_of_servers() {
  wire::Change change;
  change.set_serial(1);
  wire::KeysOfSite& site = *change.mutable_next()->add_sites();
  for (const char* name : {"server", "second server", "third server"}) {
    site.add_servers(signer_of(name).public_key());
  }
  return change.SerializeAsString();
}

void sign(std::string_view member, const Bytes& statement, wire::KeySignature& out) {
  out.set_key(signer_of(member).public_key());
  out.set_signature(signer_of(member).sign(statement));
}

void order_step(Log& log, const wire::ChangeStep& step, std::string_view sender = kOperator) {
  wire::Update update = update_with(step);
  update.set_reconfigures(true);
  log.order(update, sender);
}

void propose(Log& log, const Bytes& change, std::string_view sender) {
  wire::ChangeStep step;
  step.mutable_propose()->set_change(change);
  sign(sender, wire::change_statement(log.player().keys().cluster_id().view(), change),
       *step.mutable_propose()->add_signatures());
  order_step(log, step, sender);
}

void finish_change(Log& log, bool is_third_absent) {
  wire::ChangeStep step;
  wire::AllReady& ready = *step.mutable_finish();
  if (is_third_absent) ready.mutable_absent()->add_keys(signer_of("third server").public_key());
  const Bytes statement =
      wire::ready_statement(log.player().keys().cluster_id().view(), change_of_servers(), {},
                            is_third_absent ? &ready.absent() : nullptr);
  sign("server", statement, *ready.add_signatures());
  sign("second server", statement, *ready.add_signatures());
  if (!is_third_absent) sign("third server", statement, *ready.add_signatures());
  order_step(log, step);
}

// An update after the end of the epoch is not executed.
void change(Log& log, bool is_third_absent) {
  propose(log, change_of_servers(), kOperator);
  finish_change(log, is_third_absent);
  log.run({"INCR n"});
}

void raise_during_change(Log& log) {
  propose(log, change_of_servers(), kOperator);
  raise_to(log, Rules::newest());
  log.run({"HSET h a 1"});
}

void withdrawal_by_one_operator(Log& log) {
  propose(log, change_of_servers(), kOperator);
  propose(log, change_of_servers(), kSecondOperator);
  wire::Change withdrawal;
  withdrawal.set_serial(2);
  propose(log, withdrawal.SerializeAsString(), kSecondOperator);
  finish_change(log, false);
  log.run({"INCR n"});
}

// --- restores

// In the snapshot, the gateway may use only the keys that begin with "s".
std::deque<wire::RestoreStep> snapshot_for(const Log& log) {
  state::testing::KvState source(7, false, log.player().execution().rules());
  source.set("saved", "1");
  source.order(kv::editing_rule(true, Bytes(kGateway), "~s* +@all").SerializeAsString());
  return source.steps();
}

void restore(Log& log, const std::deque<wire::RestoreStep>& steps) {
  for (const wire::RestoreStep& step : steps) {
    wire::Update update = update_with(step);
    update.set_restores(true);
    log.order(update, kOperator);
  }
  log.run({"GET saved"}, kOtherGateway);
}

void restore_into_new_cluster(Log& log) { restore(log, snapshot_for(log)); }

void restore_into_emptied_store(Log& log) {
  log.run({"SET a 1", "DEL a"});
  restore(log, snapshot_for(log));
}

void restore_over_rule(Log& log, bool chooses_snapshots_rules) {
  log.order(kv::editing_rule(true, Bytes(kOtherGateway), "~s* +@all"), kOperator);
  std::deque<wire::RestoreStep> steps = snapshot_for(log);
  if (chooses_snapshots_rules) {
    steps.back().mutable_end()->set_seen_rules_version(1);
    steps.back().mutable_end()->set_takes_snapshots_rules(true);
  }
  restore(log, steps);
  log.run({"SET other 1"}, kOtherGateway);
  log.run({"MGET saved other"}, kOperator);
}

}  // namespace

std::vector<Case> execution_cases() {
  return {
      {"sessions", sessions},
      {"many sessions", many_sessions},
      {"large results", large_results},
      {"ordered read", ordered_read},
      {"write with a margin", [](Log& log) { write_with(log, "\x70\x01"); }, Rules(9)},
      {"write as a barrier", [](Log& log) { write_with(log, "\x78\x01"); }, Rules(9)},
      {"results of two processes", results_of_two_processes, Rules(9)},
      {"client batch", client_batch},
      {"raises", raises},
      {"raises with a graph", raises, Rules::oldest(), {.has_graph = true, .history = 4}},
      {"updates of servers", updates_of_servers},
      {"change", [](Log& log) { change(log, false); }},
      {"change without a server", [](Log& log) { change(log, true); }},
      {"raise during a change", raise_during_change},
      {"withdrawal", withdrawal_by_one_operator, Rules(7), {.operators_needed = 2}},
      {"restore", restore_into_new_cluster},
      {"restore into an emptied store", restore_into_emptied_store, Rules(7)},
      {"restore over a rule", [](Log& log) { restore_over_rule(log, false); }, Rules(8)},
      {"restore of chosen rules", [](Log& log) { restore_over_rule(log, true); }, Rules(8)},
  };
}

}  // namespace steward::recordings
