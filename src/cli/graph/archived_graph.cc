#include "cli/graph/archived_graph.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <sstream>

#include "accountability/archive/rocks_archive.h"
#include "common/newer_format.h"
#include "process/store_kind.h"

namespace steward::cli {

using namespace accountability;

namespace {

// Beside the graph's own records: kArchiveRecord, which says whose it is, and "names" with a
// number, the names of so many nodes. Both are lines of text.
constexpr std::string_view kFormat = "steward-archive-1";
constexpr std::uint32_t kPartNodes = 4096;  // updates may have thousands of dependencies

Bytes names_key(Node first) {
  Bytes key = "names";
  append_u64(key, first / kPartNodes);
  return key;
}

Bytes join(const std::vector<std::string>& lines) {
  Bytes out;
  for (const std::string& line : lines) out += line + "\n";
  return out;
}

std::vector<std::string> split(const Bytes& text) {
  std::vector<std::string> out;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) out.push_back(line);
  return out;
}

Bytes encode(const std::string& cluster, const ExportedUpdates& updates) {
  std::vector<std::string> lines = {std::string(kFormat), cluster};
  if (const auto& [epoch, update] = updates.start(); epoch > 0) {
    lines.push_back(fmt::format("start {} {}", epoch, update));
  }
  for (const auto& one : updates.missing()) {
    lines.push_back(fmt::format("missing {} {} {}", one.node, one.first, one.end));
  }
  for (const auto& [node, more] : updates.amended()) {
    lines.push_back(fmt::format("amended {} {}", node, more));
  }
  for (const std::string& client : updates.clients()) lines.push_back("client " + client);
  return join(lines);
}

// What is written over another archive, which stays as it is.
class Unsaved final : public Archive {
 public:
  explicit Unsaved(std::unique_ptr<Archive> below) : below_(std::move(below)) {}

  Status write(const Records& records) override {
    for (const auto& [key, value] : records) written_[key] = value;
    return {};
  }
  Result<std::optional<Bytes>> read(BytesView key) const override {
    const auto found = written_.find(key);
    return found == written_.end() ? below_->read(key) : std::optional(found->second);
  }

 private:
  const std::unique_ptr<Archive> below_;
  std::map<Bytes, Bytes, std::less<>> written_;
};

Error explained(Error error, const std::string& folder) {
  if (error.code == ErrorCode::kUnavailable) {
    error.message = folder + " is in use by another `steward graph`: try again when that has ended";
  } else if (error.code == ErrorCode::kCorrupt) {
    error.message = folder + ": " + error.message +
                    ". Put back a copy of the folder, or archive into another one";
  }
  return error;
}

}  // namespace

bool ArchivedGraph::is_at(const std::string& folder) {
  std::error_code failed;
  return std::filesystem::exists(std::filesystem::path(folder) / "CURRENT", failed) ||
         std::filesystem::exists(std::filesystem::path(folder) / "STEWARD", failed);
}

Error ArchivedGraph::damaged(const std::string& what) const {
  return explained({ErrorCode::kCorrupt, "the archive is damaged: " + what}, folder_);
}

Result<std::unique_ptr<ArchivedGraph>> ArchivedGraph::open(const std::string& folder, Use use,
                                                           const ImportProgress& progress) {
  auto opened = archive::RocksArchive::open(folder);
  if (!opened) return explained(opened.error(), folder);
  std::unique_ptr<Archive> records = std::move(*opened);
  if (use == Use::kAsk) records = std::make_unique<Unsaved>(std::move(records));
  auto out = std::unique_ptr<ArchivedGraph>(new ArchivedGraph(folder, std::move(records)));
  if (Status status = out->restore(progress); !status) return status.error();
  return out;
}

Status ArchivedGraph::restore(const ImportProgress& progress) {
  const auto servers = records_->read(process::kServerRecord);
  if (!servers) return explained(servers.error(), folder_);
  if (*servers) return bad_input(folder_ + " holds the data of a server, and is no archive");
  auto graph = DurableGraph::open(*records_, {kPartNodes}, progress);
  if (!graph) return explained(graph.error(), folder_);
  graph_ = std::move(*graph);
  const Node end = graph_->end();
  const auto head = records_->read(process::kArchiveRecord);
  if (!head) return explained(head.error(), folder_);
  if (!*head) return end == 0 ? Status() : damaged("the record that says whose it is is lost");
  if (Status known = check_format_is_not_newer(folder_, **head, kFormat); !known) return known;
  const std::vector<std::string> lines = split(**head);
  if (lines.size() < 2 || lines[0] != kFormat) return damaged("its first record makes no sense");
  cluster_ = lines[1];
  std::vector<std::string> clients;
  std::vector<ExportedUpdates::Missing> missing;
  ExportedUpdates::Amended amended;
  ExportedUpdates::Start start;
  for (std::size_t i = 2; i < lines.size(); ++i) {
    std::istringstream line(lines[i]);
    std::string kind;
    line >> kind >> std::ws;
    if (kind == "client") {
      clients.emplace_back(std::istreambuf_iterator<char>(line), std::istreambuf_iterator<char>());
    } else if (kind == "start") {
      line >> start.epoch >> start.update;
    } else if (Node node = 0, more = 0; kind == "amended") {
      if (line >> node >> more && more < node && node < end) amended.emplace(node, more);
    } else if (ExportedUpdates::Missing one; line >> one.node >> one.first >> one.end) {
      if (one.node < end) missing.push_back(one);
    }
  }
  if (clients.size() < graph_->clients()) return damaged("the names of its clients are lost");
  clients.resize(graph_->clients());
  updates_ = ExportedUpdates(end, std::move(clients), std::move(missing), std::move(amended),
                             end > 0 ? start : ExportedUpdates::Start());
  if (end % kPartNodes == 0) return {};
  auto names = names_from(end / kPartNodes * kPartNodes);
  if (!names) return names.error();
  names_ = std::move(*names);
  return {};
}

// Of the nodes of the part that begins there.
Result<std::vector<std::string>> ArchivedGraph::names_from(Node first) const {
  const auto record = records_->read(names_key(first));
  if (!record) return explained(record.error(), folder_);
  auto names = split(record->value_or(Bytes()));
  const std::size_t wanted = std::min<Node>(kPartNodes, graph_->end() - first);
  if (names.size() < wanted) {
    return damaged(fmt::format("the names of its updates from {} on are lost", first));
  }
  names.resize(wanted);
  return names;
}

Status ArchivedGraph::claim(BytesView cluster_id) {
  const std::string cluster = to_hex(cluster_id);
  if (cluster_ == cluster) return {};
  if (!cluster_.empty()) return bad_input(folder_ + " is the archive of another cluster");
  cluster_ = cluster;
  return records_->write({{Bytes(process::kArchiveRecord), encode(cluster_, updates_)}});
}

Status ArchivedGraph::add(const audit::Answer& answer, const std::vector<std::string>& names) {
  const auto nodes = updates_.take(answer, names);
  if (!nodes) return nodes.error();
  Archive::Records records = {{Bytes(process::kArchiveRecord), encode(cluster_, updates_)}};
  Node end = graph_->end();
  for (const ExportedNode& node : *nodes) {
    names_.push_back(node.item);
    if (++end % kPartNodes != 0) continue;
    records.emplace_back(names_key(end - 1), join(names_));
    names_.clear();
  }
  if (!names_.empty()) records.emplace_back(names_key(end), join(names_));
  if (Status status = records_->write(records); !status) return status;
  for (const ExportedNode& node : *nodes) {
    if (Status status = add_to(*graph_, node); !status) return status;
  }
  return graph_->flush();
}

Status ArchivedGraph::for_each_item(
    const std::function<void(Node, const std::string&)>& visit) const {
  for (Node first = 0; first < graph_->end(); first += kPartNodes) {
    const auto names = names_from(first);
    if (!names) return names.error();
    for (std::size_t i = 0; i < names->size(); ++i) {
      if (!(*names)[i].empty()) visit(first + i, (*names)[i]);
    }
  }
  return {};
}

// Only the items that may be meant are held.
Result<std::vector<Mark>> ArchivedGraph::find_marks(const std::vector<std::string>& texts) const {
  Catalogue meant;
  meant.clients = updates_.clients();
  meant.origin = Origin::kCluster;
  const Status read = for_each_item([&](Node node, const std::string& name) {
    for (const std::string& text : texts) {
      const bool has_kind = text.starts_with("corrupt:") || text.starts_with("cleared:");
      if (!name.starts_with(has_kind ? text.substr(text.find(':') + 1) : text)) continue;
      meant.items.push_back({name, node, node});
      break;
    }
  });
  if (!read) return read.error();
  return ItemNames(meant).find_marks(texts);
}

// The second degree as in classification.h, in one more pass.
Result<std::vector<bool>> ArchivedGraph::find_exposed(const std::set<Mark>& marks) {
  std::vector<bool> exposed(graph_->end());
  std::vector<std::optional<Timestamp>> seen_at(graph_->clients());  // by their last updates
  const auto has_affected = [&](const Cell& cell) {
    return std::ranges::any_of(cell, [&](Node one) {
      return one == kUnresolvable || exposed[one] || is_tainted(graph_->label(one));
    });
  };
  for (Node node = 0; node < graph_->end(); ++node) {
    const auto one = graph_->at(node);
    if (!one) return one.error();
    bool has_seen = !one->cells.empty() && std::ranges::all_of(one->cells, has_affected);
    if (one->client != kGate && is_one_user(updates_.clients()[one->client])) {
      std::optional<Timestamp>& last = seen_at[one->client];
      has_seen |= last && marks.upper_bound(restarted(one->client, *last)) ==
                              marks.upper_bound(restarted(one->client, one->time));
      last = has_seen ? std::optional(one->time) : std::nullopt;
    }
    exposed[node] = has_seen && !is_tainted(graph_->label(node)) && !marks.contains(cleared(node));
  }
  return exposed;
}

Result<WhatIf> ArchivedGraph::what_if(const std::vector<std::string>& marks, std::size_t most) {
  const auto found = find_marks(marks);
  if (!found) return found.error();
  if (!updates_.amended().empty()) {
    const auto all = catalogue();
    if (!all) return all.error();
    const auto verdicts = Verdicts::of(*all, *found);
    if (!verdicts) return verdicts.error();
    return items_by_label(*all, *verdicts, most);
  }
  for (const Mark& mark : *found) {
    if (mark.kind == MarkKind::kRestarted) continue;
    if (Status status = graph_->mark(mark); !status) return explained(status.error(), folder_);
  }
  const auto exposed = find_exposed({found->begin(), found->end()});
  if (!exposed) return exposed.error();
  WhatIf out;
  out.exposed = WhatIf::Items();
  const Status listed = for_each_item([&](Node node, const std::string& name) {
    const Label label = (*exposed)[node] ? Label::kExposed : graph_->label(node);
    const bool is_unknown = node == 0 && start_epoch() > 0 && !is_affected(label);
    out.add(name, is_unknown ? Label::kUnknown : label, most);
  });
  if (!listed) return listed.error();
  return out;
}

Result<Catalogue> ArchivedGraph::catalogue(const ImportProgress& progress) {
  Catalogue out;
  out.clients = updates_.clients();
  out.origin = Origin::kCluster;
  std::vector<std::string> names;
  for (Node node = 0; node < graph_->end(); ++node) {
    if (node % kPartNodes == 0) {
      auto part = names_from(node);
      if (!part) return part.error();
      names = std::move(*part);
      if (progress) progress(node, graph_->end());
    }
    auto stored = graph_->at(node);
    if (!stored) return stored.error();
    ExportedNode one{stored->client, stored->time, std::move(stored->cells),
                     std::move(names[node % kPartNodes])};
    if (Status status = add_to(out, std::move(one)); !status) return status.error();
  }
  out.graph.amend(updates_.amendments_for(out.graph));
  return out;
}

}  // namespace steward::cli
