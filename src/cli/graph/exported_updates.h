// What a cluster exports of its graph, as nodes of one of our own: in memory, or in an archive.
//
// A cluster numbers its updates without end, and forgets the oldest. What is forgotten before it
// was asked for becomes one gate, in place of all of it, and an item with a name,
// "missing=FIRST-LAST", so that people can count it as bad: what rested on any of it rests on that.
// A graph that was started in a running cluster begins with the item of unknown_past.h.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "accountability/catalogue.h"
#include "service/audit/audit.pb.h"

namespace steward::cli {

struct ExportedNode {
  accountability::Client client = accountability::kGate;
  accountability::Timestamp time = 0;  // the update's number
  accountability::Cells cells;
  std::string item;  // its name; empty for gates
};

class ExportedUpdates {
 public:
  struct Missing {
    accountability::Node node = 0;   // stands for
    accountability::Node first = 0;  // this update
    accountability::Node end = 0;    // and all before this one
  };

  // Both are 0 for a graph that is as old as its cluster. Otherwise node 0 stands for the time
  // before, and node 1 for `update`.
  struct Start {
    std::uint32_t epoch = 0;
    accountability::Node update = 0;
  };

  // Nodes, each with one that an adoption has made it rest on after it was taken.
  using Amended = std::set<std::pair<accountability::Node, accountability::Node>>;

  ExportedUpdates() = default;
  // Goes on where another one had got to.
  ExportedUpdates(accountability::Node nodes, std::vector<std::string> clients,
                  std::vector<Missing> missing, Amended amended, Start start);

  // The next nodes, of an answer to export_from = next(). `names` are those of its clients. An
  // error is final.
  Result<std::vector<ExportedNode>> take(const audit::Answer& answer,
                                         const std::vector<std::string>& names);

  accountability::Node next() const;  // update
  const std::vector<std::string>& clients() const { return clients_; }
  const std::vector<Missing>& missing() const { return missing_; }
  const Start& start() const { return start_; }
  // It fails if the updates so far are those of another graph than the one of `overview`.
  Status check_same_graph(const audit::Overview& overview) const;
  const Amended& amended() const { return amended_; }
  // Of these, what the graph lacks.
  std::map<accountability::Node, accountability::Cell> amendments_for(
      const accountability::Graph& graph) const;

 private:
  Result<accountability::Cells> cells_of(const audit::UpdateInfo& update) const;
  accountability::Node node_of(accountability::Node update) const;
  accountability::Client client_named(const std::string& name);

  accountability::Node nodes_ = 0;
  std::vector<std::string> clients_;
  std::map<std::string, accountability::Client> numbers_;
  std::vector<Missing> missing_;  // in order
  Amended amended_;
  Start start_;
};

// `graph` is a Graph or a DurableGraph.
template <class AnyGraph>
Status add_to(AnyGraph& graph, const ExportedNode& node) {
  if (node.client == accountability::kGate) {
    const auto gate = graph.append_gate(node.cells);
    return gate ? Status() : gate.error();
  }
  while (graph.clients() <= node.client) {
    if (const auto client = graph.add_client(); !client) return client.error();
  }
  const auto update = graph.append(node.client, node.time, node.cells);
  return update ? Status() : update.error();
}

// All but the names of clients.
Status add_to(accountability::Catalogue& catalogue, ExportedNode node);

}  // namespace steward::cli
