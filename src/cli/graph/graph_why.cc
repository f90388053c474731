// `steward graph why` and `path`: how one item comes to rest on another.

#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>

#include "accountability/explanation.h"
#include "accountability/risk.h"
#include "cli/graph/graph.h"
#include "cli/graph/graph_listing.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

struct GraphWhyFlags : ListingFlags {
  std::string folder;
  std::string target;
  std::vector<std::string> names;
};

// Of an item that is unknown, the proof takes for bad what is incomplete.
const char* reason_of(Cause cause, Label label) {
  switch (cause) {
    case Cause::kNone:
      return "is not affected";
    case Cause::kMarked:
      return label == Label::kUnknown ? "is not known in full" : "is marked as bad";
    case Cause::kClient:
      return "is corrupt: its client is malicious";
    case Cause::kDependencies:
      return "rests on";
    case Cause::kSeen:
      return "is by somebody who had seen taint, by";
    case Cause::kForgotten:
      return "is beyond what is known";
  }
  return "";
}

// The whole proof, an item or gate a line.
void print_proof(const Proof& proof, const Verdicts& verdicts, const ItemNames& names) {
  for (const Step& step : proof.steps) {
    const std::size_t count = step.witnesses.size();
    const std::string because =
        count > 1 ? fmt::format("has {} alternatives, and all are tainted:", count)
                  : std::string(reason_of(step.cause, verdicts.of_node(step.node)));
    fmt::print("  {} {}", names.describe(step.node), because);
    for (std::size_t i = 0; i < count; ++i) {
      fmt::print("{}{}", i == 0 ? " " : "; ", names.describe(step.witnesses[i]));
    }
    fmt::print("\n");
  }
  if (proof.cut_short) fmt::print("  … and more\n");
}

// Of several with one name, the one of which most is to be said.
ItemIndex worst_of(const std::vector<ItemIndex>& items, const Verdicts& verdicts) {
  return std::ranges::max(items, {}, [&](ItemIndex item) {
    const Label label = verdicts.of_item(item);
    return is_affected(label) ? 2 : label == Label::kUnknown ? 1 : 0;
  });
}

int why_tainted(const Catalogue& catalogue, const ItemNames& names, const Verdicts& verdicts,
                const Bad& bad, ItemIndex item, const GraphWhyFlags& flags) {
  const Label label = verdicts.of_item(item);
  const Classification& labels = label == Label::kUnknown ? verdicts.at_worst() : verdicts.labels();
  const Item& it = catalogue.items[item];
  const Node node = labels.label(it.own) == Label::kCorrupt ? it.own : it.whole;
  const std::vector<Node> path = taint_path(labels, node);
  const Proof proof =
      explain(labels, node, flags.all ? 1'000'000 : std::max<std::size_t>(flags.top, 1));
  const std::vector<std::string> essential = items_by_label(catalogue, verdicts, 0).essential;
  if (flags.json) {
    nlohmann::json answer = {{"item", it.name}, {"label", to_string(label)}};
    answer["path"] = nlohmann::json::array();
    for (const Node step : path) answer["path"].push_back(names.describe(step));
    for (const Step& step : proof.steps) {
      nlohmann::json witnesses = nlohmann::json::array();
      for (const Node witness : step.witnesses) witnesses.push_back(names.describe(witness));
      answer["proof"].push_back({{"node", names.describe(step.node)},
                                 {"because", reason_of(step.cause, verdicts.of_node(step.node))},
                                 {"witnesses", witnesses}});
    }
    if (catalogue.origin == Origin::kPackages) answer["essential"] = essential;
    add_near_matches(catalogue, verdicts, bad, answer);
    fmt::print("{}\n", answer.dump(2));
    return process::kExitOk;
  }
  fmt::print("{} is {}\n", it.name, to_string(label));
  if (!is_affected(label)) print_essential(essential);
  if (label == Label::kNotAffected) return process::kExitOk;
  fmt::print("the shortest way{}:\n",
             label == Label::kUnknown ? " to what the files do not know" : "");
  for (const Node step : path) fmt::print("  {}\n", names.describe(step));
  fmt::print("all of the reason:\n");
  print_proof(proof, verdicts, names);
  if (label == Label::kUnknown) print_near_matches(catalogue, verdicts, bad, flags.most());
  return process::kExitOk;
}

// Without marks: what it stands and falls with.
int why_at_all(const Catalogue& catalogue, const ItemNames& names, ItemIndex item,
               const GraphWhyFlags& flags) {
  const Item& it = catalogue.items[item];
  std::vector<Node> candidates;
  for (const Item& other : catalogue.items) {
    if (other.own != it.own) candidates.push_back(other.own);
  }
  std::vector<ItemIndex> found;
  std::vector<ItemIndex> incomplete;
  for (const Node node : single_points_of_failure(catalogue.graph, it.whole, candidates)) {
    found.push_back(*names.item_of(node));
  }
  if (!catalogue.facts.empty()) {
    const auto is_incomplete = [&](ItemIndex one) { return catalogue.facts[one].is_incomplete; };
    if (is_incomplete(item)) incomplete.push_back(item);
    std::ranges::copy_if(found, std::back_inserter(incomplete), is_incomplete);
  }
  if (flags.json) {
    nlohmann::json answer = {
        {"item", it.name},
        {"single_points_of_failure", named(catalogue, found, flags.most()).names}};
    if (!catalogue.facts.empty())
      answer["incomplete"] = named(catalogue, incomplete, flags.most()).names;
    fmt::print("{}\n", answer.dump(2));
    return process::kExitOk;
  }
  fmt::print("{} is tainted when any one of these {} is:\n", it.name, found.size());
  print_items(named(catalogue, found, flags.most()));
  if (incomplete.empty()) return process::kExitOk;
  fmt::print("what else is unknown: the files do not know all that these rest on:\n");
  print_items(named(catalogue, incomplete, flags.most()));
  return process::kExitOk;
}

int why(const GraphWhyFlags& flags) {
  const auto catalogue = load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  const ItemNames names(*catalogue);
  const auto items = names.find(flags.target);
  if (!items) return process::report(items.error());
  if (flags.names.empty()) return why_at_all(*catalogue, names, items->front(), flags);
  const auto bad = find_bad(names, {flags.names, {}});
  if (!bad) return process::report(bad.error());
  const auto verdicts = Verdicts::of(*catalogue, bad->marks);
  if (!verdicts) return process::report(verdicts.error());
  return why_tainted(*catalogue, names, *verdicts, *bad, worst_of(*items, *verdicts), flags);
}

// Within a circle each rests on each.
std::vector<Node> path_between(const Catalogue& catalogue, const std::vector<ItemIndex>& from,
                               const std::vector<ItemIndex>& to) {
  std::vector<Node> origins;
  for (const ItemIndex item : to) origins.push_back(catalogue.items[item].whole);
  std::vector<Node> shortest;
  for (const ItemIndex item : from) {
    std::vector<Node> steps =
        dependency_path(catalogue.graph, catalogue.items[item].whole, origins);
    if (!steps.empty() && (shortest.empty() || steps.size() < shortest.size()))
      shortest = std::move(steps);
  }
  return shortest;
}

int path(const GraphWhyFlags& flags) {
  const auto catalogue = load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  const ItemNames names(*catalogue);
  const auto from = names.find(flags.target);
  if (!from) return process::report(from.error());
  const auto to = names.find(flags.names.front());
  if (!to) return process::report(to.error());
  std::vector<std::string> steps;
  for (const Node step : path_between(*catalogue, *from, *to))
    steps.push_back(names.describe(step));
  if (flags.json) fmt::print("{}\n", nlohmann::json(steps).dump(2));
  if (!steps.empty()) {
    if (!flags.json) fmt::print("{}\n", fmt::join(steps, "\n"));
    return process::kExitOk;
  }
  std::vector<Mark> marks = names.marks_if_there(flags.names.front());
  std::erase_if(marks, [](const Mark& mark) { return mark.kind != MarkKind::kDoubtful; });
  for (const ItemIndex item : *to) marks.push_back(honest_bad(catalogue->items[item].own));
  const Verdicts verdicts = Verdicts::of(*catalogue, marks).value();
  const ItemIndex item = worst_of(*from, verdicts);
  const Label label = verdicts.of_item(item);
  const std::string& a = catalogue->items[item].name;
  const std::string& b = catalogue->items[to->front()].name;
  if (label == Label::kNotAffected) {
    if (!flags.json) fmt::print("{} does not rest on {}\n", a, b);
    return process::kExitOk;
  }
  const std::string said = fmt::format(
      "no chain is known from {} to {}; were that bad, it would be {}: see `steward graph why`\n",
      a, b, to_string(label));
  flags.json ? process::remark("{}", said) : fmt::print("{}", said);
  return process::kExitOk;
}

}  // namespace

void add_graph_why(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphWhyFlags>();
  const process::Verb verb = graph.add_subcommand(
      "why",
      "Explain why the given marks taint ITEM.\n"
      "The output shows the shortest dependency path and each alternative that is also\n"
      "tainted. Without marks, it lists every item that would taint ITEM on its own.");
  add_graph_folder_option(verb, flags->folder);
  add_listing_options(verb, *flags);
  verb.add_option("ITEM", flags->target, "The item to explain").required();
  verb.add_option("X", flags->names, kMarkHelp);
  verb.callback([flags, &exit_code] { exit_code = why(*flags); });
}

void add_graph_path(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphWhyFlags>();
  const process::Verb verb =
      graph.add_subcommand("path",
                           "Show the shortest dependency path from A to B.\n"
                           "Alternative dependencies count as ordinary ones.");
  add_graph_folder_option(verb, flags->folder);
  verb.add_option("A", flags->target, "The dependent item").required();
  verb.add_option("B", flags->names, "The item that A may depend on").required().expected(1);
  verb.add_flag("--json", flags->json, "Print the result as JSON");
  verb.callback([flags, &exit_code] { exit_code = path(*flags); });
}

}  // namespace steward::cli
