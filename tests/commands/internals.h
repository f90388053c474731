// All that the transcript uses of the product beyond its messages and its public interfaces.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "gateway/connection/connection.h"
#include "gateway/testing/idle_host.h"
#include "service/audit/audited_service.h"
#include "service/commands/command_table.h"
#include "service/store/footprint.h"
#include "service/testing/new_store.h"
#include "transcript.h"

namespace steward::transcript {

using Store = kv::KvStore;
using Graph = audit::AuditedService;

inline const Bytes kOperator(32, 'o');

inline std::set<std::string> names_of_commands() {
  std::set<std::string> names;
  for (const kv::CommandSpec& spec : kv::commands()) names.emplace(spec.name);
  return names;
}

inline Store make_store(Rules rules) { return kv::new_store(rules); }

inline std::unique_ptr<Graph> make_graph(Rules rules) {
  auto graph =
      std::make_unique<Graph>(std::make_unique<Store>(kv::HashKey{}), audit::AuditOptions{1000});
  graph->set_roles({.inspectors = {kOperator}});
  follow_rules(*graph, rules);
  return graph;
}

inline std::uint64_t work_of(const Store& store) { return store.last_work(); }
inline std::uint64_t end_of_log(const Store& store) {
  return store.signal(wire::Signal::kMessages);
}

inline std::string in_words(const audit::Touched& touched) {
  std::string text;
  const auto list = [&text](const char* title, const std::vector<audit::RecordId>& records) {
    if (!records.empty()) text += title;
    for (const auto& one : records)
      text += " " + (one.name.empty() ? std::to_string(one.hash) : one.key);
  };
  list(" reads:", touched.reads);
  list(" writes:", touched.writes);
  list(" deletes:", touched.deletes);
  list(" tells:", touched.tells_of);
  list(" any:", touched.reads_any);
  list(" beside:", touched.reads_beside);
  const auto flag = [&text](const char* word, bool holds) { text += holds ? word : ""; };
  flag(" reads-all", touched.reads_all);
  flag(" writes-all", touched.writes_all);
  flag(" makes", touched.makes_or_deletes);
  flag(" may-delete", touched.may_delete_any);
  flag(" scripts", touched.runs_scripts);
  for (const auto& [key, use] : touched.members) {
    text += " members of " + key + ":";
    for (const Bytes& member : use.reads) text += " <" + member;
    for (const Bytes& member : use.writes) text += " >" + member;
    flag(" <*", use.reads_whole);
    flag(" >*", use.writes_whole);
  }
  return text;
}

// What the graph learns before a request runs.
inline std::string footprint_of(const Store& store, const Bytes& client, const Bytes& payload,
                                Rules rules) {
  STEWARD_CHECK(store.rules().is(rules));
  return in_words(store.permitted_footprint(store, {client, {}}, kv::ParsedRequest(payload))) +
         (kv::is_divisible(payload) ? " divisible" : "");
}

// What it learns afterwards.
inline std::string history_of(const Store& store, const Bytes& payload, const Bytes& result) {
  const auto [kept, replies] =
      store.accepted(kv::ParsedRequest(payload), result).value_or(audit::AcceptedPart{"all", ""});
  return kv::title_of(payload, store.rules()) + in_words(store.touched_by_scripts()) + kept +
         replies;
}

// Sends the commands at once to a new connection. Returns its requests, and then its output.
inline std::pair<std::string, Bytes> converse(StateMachine& service, const Case& commands,
                                              bool has_graph, const kv::RuleSet& rules = {}) {
  gateway::Shared shared(gateway::idle_host());
  shared.accountability = has_graph;
  shared.permissions.table = kv::RuleTable(rules);
  gateway::Connection connection(shared, "client", "gateway");
  for (const Words& words : commands) {
    Bytes text = fmt::format("*{}\r\n", words.size());
    for (const Bytes& word : words) text += fmt::format("${}\r\n{}\r\n", word.size(), word);
    connection.receive(text);
  }
  const Bytes client(32, 'g');
  std::string requests;
  while (connection.has_backlog() || connection.pop().is_asleep()) {
    if (connection.push()) continue;
    const auto request = connection.advance();
    if (!request) continue;
    requests +=
        fmt::format("{}{}(weight {}, values {}, reserved {}) ",
                    request->update ? "update" : "query", request->is_transaction ? " atomic" : "",
                    request->load.commands, request->load.values, request->load.reserved);
    if (request->pop) {
      const gateway::OrderedPop& pop = *request->pop;
      requests +=
          fmt::format("pops {} {} ", kv::type_name(pop.type), pop.at_upper_end ? "high" : "low");
    }
    connection.complete(request->update ? service.apply_from({client, {}}, request->payload)
                                        : service.query_from(client, request->payload));
  }
  return {requests, connection.output()};
}

}  // namespace steward::transcript
