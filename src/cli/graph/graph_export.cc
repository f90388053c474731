#include <fmt/core.h>

#include <cstdio>
#include <memory>
#include <nlohmann/json.hpp>

#include "cli/graph/graph.h"
#include "cli/graph/graph_picture.h"
#include "cli/graph/live_graph.h"
#include "cli/graph/xml_text.h"
#include "cli/out_file.h"
#include "process/exit_code.h"

namespace steward::cli {

using namespace accountability;

namespace {

struct GraphExportFlags {
  std::string folder;
  LiveOptions live;
  std::string format;
  std::string out;
  std::vector<std::string> marks;
};

constexpr BytesView kJsonStart = R"({"format": "steward-graph", "nodes": [)";
constexpr BytesView kDotStart = "digraph steward {\n  rankdir=BT; node [shape=box];\n";
constexpr BytesView kGraphmlStart =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
    "<graphml xmlns=\"http://graphml.graphdrawing.org/xmlns\">\n"
    "<key id=\"name\" for=\"node\" attr.name=\"name\" attr.type=\"string\"/>\n"
    "<key id=\"client\" for=\"node\" attr.name=\"client\" attr.type=\"string\"/>\n"
    "<key id=\"label\" for=\"node\" attr.name=\"label\" attr.type=\"string\"/>\n"
    "<key id=\"cell\" for=\"edge\" attr.name=\"cell\" attr.type=\"int\"/>\n"
    "<graph edgedefault=\"directed\">\n";

bool begins_export(BytesView text) {
  return text.starts_with(kJsonStart) || text.starts_with(kDotStart) ||
         text.starts_with(kGraphmlStart);
}

// What is written of each node, the same in all formats.
struct ExportNode {
  NodeView view;
  std::string name;
  std::string client;  // empty for gates
  Label label;
};

class Exporter {
 public:
  Exporter(const Catalogue& catalogue, const Verdicts& verdicts, std::FILE* out)
      : catalogue_(catalogue), verdicts_(verdicts), names_(catalogue), out_(out) {}

  template <class Visit>
  void for_each(Visit visit) const {
    const ImportProgress show = show_graph_progress("writing");
    catalogue_.graph.for_each(0, [&](const NodeView& view) {
      visit(ExportNode{view, names_.describe(view.node),
                       view.is_gate() ? std::string() : catalogue_.clients[view.client],
                       label_of(view.node)});
      if (show && view.node % 1024 == 0) show(view.node, catalogue_.graph.end());
    });
  }

  // An edge from each node to each dependency, with the number of the cell, from 1.
  template <class Visit>
  static void for_each_edge(const NodeView& view, Visit visit) {
    std::size_t number = 1;
    for (const Cell& cell : view.cells()) {
      for (const Node dependency : cell) {
        if (dependency != kUnresolvable) visit(dependency, number);
      }
      ++number;
    }
  }

  void write(const std::string& format) const {
    if (format == "json") json();
    if (format == "dot") dot();
    if (format == "graphml") graphml();
  }

 private:
  void json() const {
    fmt::print(out_, "{}", kJsonStart);
    bool is_first = true;
    for_each([&](const ExportNode& node) {
      nlohmann::json value = {{"node", node.view.node},
                              {"name", node.name},
                              {"label", to_string(node.label)},
                              {"cells", nlohmann::json::array()}};
      if (!node.client.empty()) value["client"] = node.client;
      for (const Cell& cell : node.view.cells()) {
        nlohmann::json all = nlohmann::json::array();
        for (const Node dependency : cell) {
          all.push_back(dependency == kUnresolvable ? nlohmann::json()
                                                    : nlohmann::json(dependency));
        }
        value["cells"].push_back(std::move(all));
      }
      fmt::print(out_, "{}\n{}", is_first ? "" : ",",
                 value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
      is_first = false;
    });
    fmt::print(out_, "\n]}}\n");
  }

  void dot() const {
    fmt::print(out_, "{}", kDotStart);
    for_each([this](const ExportNode& node) {
      fmt::print(out_, "  n{} [label=\"{}\", style=filled, fillcolor=\"{}\"{}];\n", node.view.node,
                 quoted(node.name), colour_of(node.label),
                 node.view.is_gate() ? ", shape=ellipse" : "");
      for_each_edge(node.view, [this, &node](Node to, std::size_t cell) {
        fmt::print(out_, "  n{} -> n{} [label=\"{}\"];\n", node.view.node, to, cell);
      });
    });
    fmt::print(out_, "}}\n");
  }

  void graphml() const {
    fmt::print(out_, "{}", kGraphmlStart);
    for_each([this](const ExportNode& node) {
      fmt::print(out_,
                 "<node id=\"n{}\"><data key=\"name\">{}</data><data key=\"client\">{}</data>"
                 "<data key=\"label\">{}</data></node>\n",
                 node.view.node, xml_text(node.name), xml_text(node.client), to_string(node.label));
      for_each_edge(node.view, [this, &node](Node to, std::size_t cell) {
        fmt::print(out_,
                   "<edge source=\"n{}\" target=\"n{}\"><data key=\"cell\">{}</data></edge>\n",
                   node.view.node, to, cell);
      });
    });
    fmt::print(out_, "</graph>\n</graphml>\n");
  }

  static std::string quoted(const std::string& text) {
    std::string out;
    for (const char c : text) {
      if (c == '"' || c == '\\') out += '\\';
      out += c;
    }
    return out;
  }

  // Where nothing is bad, nothing is in doubt.
  Label label_of(Node node) const {
    const auto item = names_.item_of(node);
    const Label label = item ? verdicts_.of_item(*item) : verdicts_.of_node(node);
    const bool is_doubt = label == Label::kUnknown && catalogue_.origin != Origin::kCluster;
    return is_doubt && !verdicts_.has_marks() ? Label::kNotAffected : label;
  }

  const Catalogue& catalogue_;
  const Verdicts& verdicts_;
  ItemNames names_;
  std::FILE* out_;
};

int run(const GraphExportFlags& flags) {
  if (flags.format == "folder" && flags.out.empty()) {
    return process::report(bad_input("--format folder needs --out FOLDER"));
  }
  const auto catalogue =
      flags.folder.empty() ? fetch_catalogue(flags.live) : load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  if (flags.format == "folder") {
    const Status saved =
        save_catalogue(to_image(*catalogue, show_graph_progress("writing")), flags.out);
    return saved ? process::kExitOk : process::report(saved.error());
  }
  const ItemNames names(*catalogue);
  const auto marks = names.find_marks(flags.marks);
  if (!marks) return process::report(marks.error());
  const auto verdicts = Verdicts::of(*catalogue, *marks);
  if (!verdicts) return process::report(verdicts.error());
  if (flags.out.empty()) {
    Exporter(*catalogue, *verdicts, stdout).write(flags.format);
    return process::kExitOk;
  }
  const Status written = write_file(flags.out, begins_export, [&](std::FILE* file) {
    Exporter(*catalogue, *verdicts, file).write(flags.format);
  });
  return written ? process::kExitOk : process::report(written.error());
}

}  // namespace

void add_graph_export(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphExportFlags>();
  const process::Verb verb = graph.add_subcommand(
      "export",
      "Export the graph for other tools.\n"
      "An edge leads from an item to its dependency and carries the number of its cell\n"
      "(one set of dependencies among alternatives). Nodes without a client are gates,\n"
      "which express nested alternatives. Without --graph, the command exports the\n"
      "graph of the running cluster given by --cluster.");
  add_graph_source_options(verb, flags->live, flags->folder);
  verb.add_option("--format", flags->format,
                  "Output format. 'folder' writes a graph folder for use with --graph")
      .one_of({"graphml", "dot", "json", "folder"})
      .required();
  verb.add_option("--out", flags->out, "File or folder to write (default: standard output)");
  verb.add_option("--if", flags->marks,
                  "Label the nodes according to these marks, written as for what-if");
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
