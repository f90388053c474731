#include "cli/graph/exported_updates.h"

#include <fmt/format.h>

#include <algorithm>

#include "accountability/unknown_past.h"
#include "common/readable.h"

namespace steward::cli {

using namespace accountability;

ExportedUpdates::ExportedUpdates(Node nodes, std::vector<std::string> clients,
                                 std::vector<Missing> missing, Amended amended, Start start)
    : nodes_(nodes),
      clients_(std::move(clients)),
      missing_(std::move(missing)),
      amended_(std::move(amended)),
      start_(start) {
  for (Client i = 0; i < clients_.size(); ++i) numbers_.emplace(clients_[i], i);
}

Node ExportedUpdates::next() const {
  if (missing_.empty()) return start_.epoch > 0 ? start_.update + nodes_ - 1 : nodes_;
  return missing_.back().end + (nodes_ - missing_.back().node - 1);
}

Node ExportedUpdates::node_of(Node update) const {
  const auto after =
      std::upper_bound(missing_.begin(), missing_.end(), update,
                       [](Node number, const Missing& one) { return number < one.first; });
  if (after == missing_.begin() && start_.epoch == 0) return update;
  if (after == missing_.begin()) return update < start_.update ? 0 : update - start_.update + 1;
  const Missing& last = *std::prev(after);
  return update < last.end ? last.node : last.node + 1 + (update - last.end);
}

Client ExportedUpdates::client_named(const std::string& name) {
  const auto [found, is_new] = numbers_.emplace(name, static_cast<Client>(clients_.size()));
  if (is_new) clients_.push_back(name);
  return found->second;
}

Result<Cells> ExportedUpdates::cells_of(const audit::UpdateInfo& update) const {
  Cells cells;
  for (const audit::ExportedCell& exported : update.cells()) {
    Cell& cell = cells.emplace_back();
    for (const Node one : exported.all_of()) {
      if (one != kUnresolvable && one >= update.update()) {
        return bad_input("the answer has an update that rests on a later one");
      }
      cell.push_back(one == kUnresolvable ? one : node_of(one));
    }
  }
  return cells;
}

Status ExportedUpdates::check_same_graph(const audit::Overview& overview) const {
  // A restored graph names an epoch of another cluster, so two graphs can have the same epoch.
  const bool is_same = overview.start_epoch() == start_.epoch && overview.start() == start_.update;
  if (nodes_ == 0 || is_same) return {};
  return bad_input(fmt::format(
      "the cluster's graph was started anew in epoch {}, and the updates so far are those of "
      "another one: begin again, and give an archive another folder",
      overview.start_epoch()));
}

Result<std::vector<ExportedNode>> ExportedUpdates::take(const audit::Answer& answer,
                                                        const std::vector<std::string>& names) {
  if (Status same = check_same_graph(answer.overview()); !same) return same.error();
  std::vector<ExportedNode> out;
  if (nodes_ == 0 && answer.overview().start_epoch() > 0) {
    start_ = {answer.overview().start_epoch(), answer.overview().start()};
    ++nodes_;
    out.push_back({kGate, 0, {}, name_of_unknown_past(start_.epoch)});
  }
  for (const audit::UpdateInfo& info : answer.updates()) {
    if (info.update() < next()) return bad_input("the answer has an update twice");
    if (info.update() > next()) {
      const Missing missing{nodes_, next(), info.update()};
      ++nodes_;
      out.push_back({kGate, 0, {}, fmt::format("missing={}-{}", missing.first, missing.end - 1)});
      missing_.push_back(missing);
    }
    auto cells = cells_of(info);
    if (!cells) return cells.error();
    ++nodes_;
    if (info.gate()) {
      out.push_back({kGate, 0, std::move(*cells), ""});
      continue;
    }
    if (info.client() >= names.size()) {
      return bad_input("the answer names a client that it does not have");
    }
    const std::string title = info.title().empty() ? "update" : escape_unreadable(info.title());
    out.push_back({client_named(names[info.client()]), info.update(), std::move(*cells),
                   clean_name(fmt::format("{}={}", title, info.update()))});
  }
  for (int i = 0; i < std::min(answer.amended_size(), answer.amended_by_size()); ++i) {
    const Node node = node_of(answer.amended(i));
    const Node more = node_of(answer.amended_by(i));
    if (more < node && node < nodes_) amended_.emplace(node, more);
  }
  return out;
}

std::map<Node, Cell> ExportedUpdates::amendments_for(const Graph& graph) const {
  std::map<Node, Cell> out;
  for (const auto& [node, more] : amended_) {
    const auto has = [more = more](Node dependency) { return dependency == more; };
    if (!graph.at(node).rests_on(has)) out[node].push_back(more);
  }
  return out;
}

Status add_to(Catalogue& catalogue, ExportedNode node) {
  if (Status status = add_to(catalogue.graph, node); !status) return status;
  const Node last = catalogue.graph.end() - 1;
  if (!node.item.empty()) catalogue.items.push_back({std::move(node.item), last, last});
  return {};
}

}  // namespace steward::cli
