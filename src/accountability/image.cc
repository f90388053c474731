#include "accountability/image.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "accountability/encoding.h"
#include "common/newer_format.h"

namespace steward::accountability {
namespace {

constexpr std::string_view kMagic = "steward-graph-1\n";
constexpr std::string_view kMagicWithOrigin = "steward-graph-2\n";
constexpr std::size_t kHeaderBytes = kMagic.size() + 16;
// Without a node: a cluster knows clients whose updates it has forgotten.
constexpr std::uint64_t kMaxIdleClients = 1 << 22;

Error damaged(const std::string& what) { return {ErrorCode::kCorrupt, what + ": import again"}; }

Result<Cells> read_cells(NumberReader& reader, Node node) {
  Cells cells;
  const std::uint64_t count = reader.next();
  if (count > kMaxCells) return damaged("a node has too many cells");
  for (std::uint64_t i = 0; i < count && !reader.failed(); ++i) {
    const std::uint64_t size = reader.next();
    if (size > kMaxDependencies) return damaged("a node has too many dependencies");
    Cell& cell = cells.emplace_back();
    for (std::uint64_t j = 0; j < size && !reader.failed(); ++j) {
      const std::uint64_t distance = reader.next();
      if (distance > node) return damaged("a node depends on what is before the first");
      cell.push_back(distance == 0 ? kUnresolvable : node - distance);
    }
  }
  if (reader.failed()) return damaged("it is cut off");
  return cells;
}

Status read_node(NumberReader& reader, std::vector<Timestamp>& times, Graph& graph) {
  const std::uint64_t client = reader.next();
  if (client > graph.clients()) return damaged("a node has an unknown client");
  Timestamp time = 0;
  if (client > 0) time = times[client - 1] += reader.next();
  auto cells = read_cells(reader, graph.end());
  if (!cells) return cells.error();
  const auto node = client == 0 ? graph.append_gate(*cells)
                                : graph.append(static_cast<Client>(client - 1), time, *cells);
  return node ? Status() : damaged(node.error().message);
}

// Calls `visit(std::string_view)` for each line; stops at false.
template <class Visit>
bool for_each_line(std::string_view text, Visit visit) {
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    if (end == std::string_view::npos || !visit(text.substr(0, end))) return false;
    text.remove_prefix(end + 1);
  }
  return true;
}

// These lines stand behind the aliases. They have no name, so that no release takes one for an
// alias.
constexpr std::string_view kFileLine = "\tfile ";
constexpr std::string_view kCaveatLine = "\tcaveat ";
constexpr std::string_view kPartLine = "\tpart ";

std::string with_remarks(const Facts& facts) {
  std::string lines = facts.aliases;
  if (!facts.file.empty()) lines += fmt::format("{}{}\n", kFileLine, facts.file);
  if (!facts.caveat.empty()) lines += fmt::format("{}{}\n", kCaveatLine, facts.caveat);
  for (const ItemIndex part : facts.parts) lines += fmt::format("{}{}\n", kPartLine, part);
  return lines;
}

// The inverse of with_remarks. What is shown of the aliases is cleaned then.
bool read_lines(std::string_view lines, std::uint64_t items, Facts& facts) {
  return for_each_line(lines, [&](std::string_view line) {
    if (line.starts_with(kFileLine)) {
      facts.file = clean_name(line.substr(kFileLine.size()));
    } else if (line.starts_with(kCaveatLine)) {
      facts.caveat = clean_name(line.substr(kCaveatLine.size()));
    } else if (line.starts_with(kPartLine)) {
      ItemIndex& part = facts.parts.emplace_back();
      const auto read =
          std::from_chars(line.data() + kPartLine.size(), line.data() + line.size(), part);
      return read.ec == std::errc() && part < items;
    } else {
      (facts.aliases += line) += '\n';
    }
    return true;
  });
}

void append_facts(Bytes& out, const Facts& facts) {
  append_number(out, facts.package_bytes);
  append_number(out, facts.version_bytes);
  append_number(out, (facts.is_product ? 1U : 0U) | (facts.is_incomplete ? 2U : 0U) |
                         (facts.is_essential ? 4U : 0U));
  for (const std::string& text : {facts.ecosystem, with_remarks(facts)}) {
    append_number(out, text.size());
    out += text;
  }
  append_number(out, facts.needs.size());
  for (const Need& need : facts.needs) {
    append_number(out, need.size());
    for (const ItemIndex item : need) append_number(out, item);
  }
}

Status read_facts(NumberReader& reader, std::uint64_t items, Facts& facts) {
  for (std::uint32_t* size : {&facts.package_bytes, &facts.version_bytes}) {
    *size = static_cast<std::uint32_t>(reader.next());
  }
  const std::uint64_t flags = reader.next();
  facts.is_product = (flags & 1) != 0;
  facts.is_incomplete = (flags & 2) != 0;
  facts.is_essential = (flags & 4) != 0;
  facts.ecosystem = clean_name(reader.text(reader.next()));
  if (!read_lines(reader.text(reader.next()), items, facts)) {
    return damaged("the names or parts of an item make no sense");
  }
  for (std::uint64_t needs = reader.next(); needs > 0 && !reader.failed(); --needs) {
    Need& need = facts.needs.emplace_back();
    for (std::uint64_t size = reader.next(); size > 0 && !reader.failed(); --size) {
      const std::uint64_t item = reader.next();
      if (item >= items) return damaged("an item needs one that is not there");
      need.push_back(static_cast<ItemIndex>(item));
    }
  }
  return reader.failed() ? damaged("it is cut off") : Status();
}

Status read_origin(NumberReader& reader, Catalogue& out) {
  const std::uint64_t origin = reader.next();
  const std::uint64_t items = reader.next();
  if (origin > static_cast<std::uint64_t>(Origin::kPackages) || items > out.graph.end()) {
    return damaged("its counts are absurd");
  }
  out.origin = static_cast<Origin>(origin);
  out.facts.resize(items);
  for (Facts& facts : out.facts) {
    if (Status status = read_facts(reader, items, facts); !status) return status;
  }
  return reader.failed() ? damaged("it is cut off") : Status();
}

// `named` clients are listed elsewhere: a count that is a lie takes no memory.
Status read_graph(BytesView bytes, std::size_t named, const ImportProgress& progress,
                  Catalogue& out) {
  const bool has_origin = bytes.starts_with(kMagicWithOrigin);
  if (bytes.size() < kHeaderBytes + kChecksumBytes || !begins_graph(bytes)) {
    return damaged("it is not a graph of this program");
  }
  const BytesView body = bytes.substr(0, bytes.size() - kChecksumBytes);
  if (checksum(body) != read_u64(bytes, body.size())) return damaged("its checksum is wrong");
  if (Status known = check_format_is_not_newer("the graph", body, kMagicWithOrigin); !known)
    return known;
  if (!has_origin && !bytes.starts_with(kMagic)) return damaged("no release has its format");
  const std::uint64_t clients = read_u64(bytes, kMagic.size());
  const std::uint64_t nodes = read_u64(bytes, kMagic.size() + 8);
  if (nodes > body.size()) return damaged("its counts are absurd");
  if (clients != named) return damaged("its clients are not those of its graph");
  if (clients > nodes + kMaxIdleClients) return damaged("its counts are absurd");
  Graph& graph = out.graph;
  for (std::uint64_t i = 0; i < clients; ++i) {
    if (auto client = graph.add_client(); !client) return client.error();
  }
  std::vector<Timestamp> times(clients, 0);
  NumberReader reader(body.substr(kHeaderBytes));
  for (std::uint64_t i = 0; i < nodes; ++i) {
    if (Status status = read_node(reader, times, graph); !status) return status.error();
    if (progress && i % 65'536 == 0) progress(i, nodes);
  }
  if (Status status = has_origin ? read_origin(reader, out) : Status(); !status) return status;
  return reader.at_end() ? Status() : damaged("it has more than its nodes");
}

bool read_node_number(std::string_view& line, const Graph& graph, Node& out) {
  const auto [end, failed] = std::from_chars(line.data(), line.data() + line.size(), out);
  if (failed != std::errc() || end == line.data() + line.size() || *end != '\t') return false;
  line.remove_prefix(static_cast<std::size_t>(end - line.data()) + 1);
  return out < graph.end();
}

}  // namespace

CatalogueImage to_image(const Catalogue& catalogue, const ImportProgress& progress) {
  const Graph& graph = catalogue.graph;
  STEWARD_CHECK(graph.horizon() == 0);
  CatalogueImage out;
  out.graph = catalogue.origin == Origin::kLog ? kMagic : kMagicWithOrigin;
  append_u64(out.graph, graph.clients());
  append_u64(out.graph, graph.end());
  std::vector<Timestamp> times(graph.clients(), 0);
  graph.for_each(0, [&](const NodeView& view) {
    append_number(out.graph, view.is_gate() ? 0 : std::uint64_t{view.client} + 1);
    if (!view.is_gate()) {
      const Timestamp time = graph.time_of(view.node);
      append_number(out.graph, time - times[view.client]);
      times[view.client] = time;
    }
    const Cells cells = view.cells();
    append_number(out.graph, cells.size());
    for (const Cell& cell : cells) {
      append_number(out.graph, cell.size());
      for (const Node node : cell) {
        append_number(out.graph, node == kUnresolvable ? 0 : view.node - node);
      }
    }
    if (progress && view.node % 65'536 == 0) progress(view.node, graph.end());
  });
  if (catalogue.origin != Origin::kLog) {
    append_number(out.graph, static_cast<std::uint64_t>(catalogue.origin));
    append_number(out.graph, catalogue.facts.size());
    for (const Facts& facts : catalogue.facts) append_facts(out.graph, facts);
  }
  append_u64(out.graph, checksum(out.graph));
  for (const Item& item : catalogue.items) {
    out.items += fmt::format("{}\t{}\t{}\n", item.own, item.whole, item.name);
  }
  for (const std::string& client : catalogue.clients) out.clients += client + "\n";
  return out;
}

bool begins_graph(BytesView bytes) {
  return bytes.starts_with(kMagic.substr(0, kMagic.rfind('-') + 1));
}

Result<Catalogue> from_image(const CatalogueImage& image, const ImportProgress& progress) {
  Catalogue out;
  if (!image.clients.empty() && !image.clients.ends_with('\n')) {
    return damaged("its list of clients is cut off");
  }
  const auto named = static_cast<std::size_t>(std::ranges::count(image.clients, '\n'));
  if (Status status = read_graph(image.graph, named, progress, out); !status) return status.error();
  for_each_line(image.clients, [&out](std::string_view line) {
    out.clients.push_back(clean_name(line));
    return true;
  });
  const bool items_fit = for_each_line(image.items, [&out](std::string_view line) {
    Item item;
    // Each has a node of its own.
    if (out.items.size() == out.graph.end() || !read_node_number(line, out.graph, item.own) ||
        !read_node_number(line, out.graph, item.whole)) {
      return false;
    }
    item.name = clean_name(line);
    out.items.push_back(std::move(item));
    return true;
  });
  const std::size_t with_facts = out.origin == Origin::kPackages ? out.items.size() : 0;
  if (!items_fit || out.facts.size() != with_facts) {
    return damaged("its items are not those of its graph");
  }
  return out;
}

}  // namespace steward::accountability
