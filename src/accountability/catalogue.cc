#include "accountability/catalogue.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "accountability/circles.h"
#include "common/text.h"

namespace steward::accountability {
namespace {

// Puts the entries of a draft into a graph, what is needed first.
class Builder {
 public:
  explicit Builder(Draft& draft) : draft_(draft), done_(draft.entries.size(), 0) {
    out_.items.resize(draft.entries.size());
    counts_.resize(draft.clients.size(), 0);
    for (std::size_t i = 0; i < draft.entries.size(); ++i) {
      out_.items[i].name = std::move(draft.entries[i].name);
    }
  }

  Result<Catalogue> run(const ImportProgress& progress) {
    for (std::size_t i = 0; i < draft_.clients.size(); ++i) {
      if (auto client = out_.graph.add_client(); !client) return client.error();
    }
    std::vector<ItemIndex> group;
    Status status;
    std::uint64_t done = 0;
    for_each_circle(draft_.entries, [&](const std::vector<ItemIndex>& circle) {
      if (!status) return;
      status = circle.size() == 1 ? add_single(circle.front()) : add_circle(circle);
      done += circle.size();
      if (progress && done % 4096 < circle.size()) progress(done, draft_.entries.size());
    });
    if (!status) return status.error();
    out_.clients = std::move(draft_.clients);
    draft_.notes.circles = out_.notes.circles;
    out_.notes = draft_.notes;
    out_.origin = draft_.origin;
    if (out_.origin == Origin::kPackages) {
      out_.facts.reserve(draft_.entries.size());
      for (Draft::Entry& entry : draft_.entries) {
        out_.facts.emplace_back(std::move(entry.facts)).needs = std::move(entry.needs);
      }
    }
    return std::move(out_);
  }

 private:
  Result<Node> add_own(ItemIndex index, const Cell& cell) {
    const Draft::Entry& entry = draft_.entries[index];
    const Timestamp time = (Timestamp{entry.release} << kReleaseShift) + counts_[entry.client]++;
    auto node = out_.graph.append(entry.client, time, std::span(cell));
    if (!node) {
      return Error{node.error().code, out_.items[index].name + ": " + node.error().message};
    }
    out_.items[index].own = out_.items[index].whole = *node;
    done_[index] = 1;
    return *node;
  }

  Status add_single(ItemIndex index) {
    auto cell = needs_of({index});
    if (!cell) return cell.error();
    if (Status status = tidy(*cell); !status) return status;
    auto node = add_own(index, *cell);
    return node ? Status() : node.error();
  }

  Status add_circle(std::vector<ItemIndex> circle) {
    ++out_.notes.circles;
    draft_.notes.in_circles += circle.size();
    draft_.notes.largest_circle =
        std::max<std::uint64_t>(draft_.notes.largest_circle, circle.size());
    std::sort(circle.begin(), circle.end());
    auto cell = needs_of(circle);
    if (!cell) return cell.error();
    for (const ItemIndex index : circle) {
      auto node = add_own(index, {});
      if (!node) return node.error();
      cell->push_back(*node);
    }
    if (Status status = tidy(*cell); !status) return status;
    auto whole = out_.graph.append_gate({std::move(*cell)});
    if (!whole) return whole.error();
    for (const ItemIndex index : circle) out_.items[index].whole = *whole;
    return {};
  }

  // What a circle, or a single item, needs of others. `circle` is in order.
  Result<Cell> needs_of(const std::vector<ItemIndex>& circle) {
    const auto is_within = [&circle](ItemIndex item) {
      return std::binary_search(circle.begin(), circle.end(), item);
    };
    Cell cell;
    for (const ItemIndex index : circle) {
      for (const Draft::Need& need : draft_.entries[index].needs) {
        Draft::Need others = need;
        std::erase_if(others, is_within);
        const bool is_met_within = others.size() < need.size();
        if (is_met_within && need.size() > 1 && circle.size() > 1) {
          ++draft_.notes.dropped_alternatives;
        }
        if (others.empty()) continue;
        auto node = node_for(others, is_met_within);
        if (!node) return node.error();
        cell.push_back(*node);
      }
    }
    return cell;
  }

  static void sort_and_dedupe(Cell& cell) {
    std::sort(cell.begin(), cell.end());
    cell.erase(std::unique(cell.begin(), cell.end()), cell.end());
  }

  // In order, each once, and with gates in place of what is more than one node may have.
  Status tidy(Cell& cell) {
    sort_and_dedupe(cell);
    while (cell.size() > kMaxDependencies) {
      const auto begin = cell.end() - static_cast<std::ptrdiff_t>(kMaxDependencies);
      auto gate = out_.graph.append_gate({Cell(begin, cell.end())});
      if (!gate) return gate.error();
      cell.erase(begin, cell.end());
      cell.push_back(*gate);
    }
    return {};
  }

  // The node that is tainted when each of the alternatives is. One that `is_met` anyhow never is,
  // but still rests on them: who asks what would be without alternatives has to find that.
  Result<Node> node_for(const Draft::Need& need, bool is_met) {
    Cell nodes;
    if (is_met) {
      auto met = met_gate();
      if (!met) return met.error();
      nodes.push_back(*met);
    }
    for (const ItemIndex index : need) {
      if (index >= done_.size() || done_[index] == 0) {
        return bad_input("a need names an item that does not exist");
      }
      nodes.push_back(out_.items[index].whole);
    }
    sort_and_dedupe(nodes);
    if (nodes.size() == 1) return nodes.front();
    const auto known = gates_.find(nodes);
    if (known != gates_.end()) return known->second;
    const Cell key = nodes;
    while (nodes.size() > kMaxCells) {
      auto gate = any_of(nodes.end() - static_cast<std::ptrdiff_t>(kMaxCells), nodes.end());
      if (!gate) return gate.error();
      nodes.erase(nodes.end() - static_cast<std::ptrdiff_t>(kMaxCells), nodes.end());
      nodes.push_back(*gate);
    }
    auto gate = any_of(nodes.begin(), nodes.end());
    if (gate) gates_.emplace(key, *gate);
    return gate;
  }

  // Rests on nothing.
  Result<Node> met_gate() {
    if (!met_gate_) {
      auto gate = out_.graph.append_gate({});
      if (!gate) return gate.error();
      met_gate_ = *gate;
    }
    return *met_gate_;
  }

  Result<Node> any_of(Cell::const_iterator begin, Cell::const_iterator end) {
    Cells cells;
    for (; begin != end; ++begin) cells.push_back({*begin});
    return out_.graph.append_gate(cells);
  }

  Draft& draft_;
  Catalogue out_;
  std::vector<std::uint8_t> done_;
  std::vector<std::uint32_t> counts_;  // items so far, by client
  std::map<Cell, Node> gates_;         // of alternatives, made once
  std::optional<Node> met_gate_;
};

Status check(const Draft& draft) {
  if (draft.entries.size() > kMaxItems) {
    return Error{ErrorCode::kTooLarge, fmt::format("{} items; at most {} can be imported",
                                                   draft.entries.size(), kMaxItems)};
  }
  std::uint32_t release = 0;
  for (const Draft::Entry& entry : draft.entries) {
    if (entry.client >= draft.clients.size()) return bad_input(entry.name + " has no client");
    if (entry.release < release) {
      return bad_input(entry.name + " is of an older release than what stands before it");
    }
    release = entry.release;
    for (const Draft::Need& need : entry.needs) {
      for (const ItemIndex index : need) {
        if (index >= draft.entries.size()) {
          return bad_input(entry.name + " needs an item that does not exist");
        }
        if (draft.entries[index].release > entry.release) {
          return bad_input(entry.name + " needs " + draft.entries[index].name +
                           ", which is of a later release");
        }
      }
      if (need.empty()) return bad_input(entry.name + " has a need without an alternative");
    }
  }
  return {};
}

}  // namespace

Label Catalogue::label(const Classification& labels, ItemIndex item) const {
  const Item& it = items[item];
  const Label own = labels.label(it.own);
  if (own == Label::kCorrupt || it.own == it.whole) return own;
  return labels.label(it.whole) == Label::kNotAffected ? own : Label::kSuspect;
}

std::string_view Catalogue::client_of(ItemIndex item) const {
  const NodeView view = graph.at(items[item].own);
  if (view.is_gate() || clients[view.client].starts_with("(no ")) return {};
  return clients[view.client];
}

std::string_view Catalogue::package(ItemIndex item) const {
  return std::string_view(items[item].name).substr(0, facts[item].package_bytes);
}

std::string_view Catalogue::version(ItemIndex item) const {
  const std::string_view name = items[item].name;
  return name.substr(std::min(name.size(), package(item).size() + 1), facts[item].version_bytes);
}

std::vector<std::uint32_t> Catalogue::weights() const {
  std::vector<std::uint32_t> out(graph.end(), 0);
  for (const Item& item : items) ++out[item.whole];
  return out;
}

Client Draft::client_named(const std::string& name) {
  const auto [found, is_new] = client_numbers_.emplace(name, static_cast<Client>(clients.size()));
  if (is_new) clients.push_back(name);
  return found->second;
}

ItemIndex Draft::add_package(std::string_view package, std::string_view version,
                             std::string_view suffix, std::string_view client,
                             std::string_view role, std::uint32_t release) {
  // One byte beyond the limit stays, so that the importer sees what is too long, and refuses it.
  package = package.substr(0, kMaxNameBytes + 1);
  version = version.substr(0, kMaxNameBytes + 1);
  origin = Origin::kPackages;
  Entry& entry = entries.emplace_back();
  entry.name = only_characters(
      fmt::format("{}{}{}{}", package, version.empty() ? "" : "=", version, suffix));
  entry.client = client_named(
      clean_name(client.empty() ? fmt::format("(no {}: {})", role, entry.name) : client));
  entry.release = release;
  entry.facts.package_bytes = static_cast<std::uint32_t>(package.size());
  entry.facts.version_bytes = static_cast<std::uint32_t>(version.size());
  return static_cast<ItemIndex>(entries.size() - 1);
}

Result<Catalogue> build_catalogue(Draft draft, const ImportProgress& progress) {
  if (Status status = check(draft); !status) return status.error();
  return Builder(draft).run(progress);
}

std::string clean_name(std::string_view name) {
  return only_characters(name.substr(0, kMaxNameBytes));
}

}  // namespace steward::accountability
