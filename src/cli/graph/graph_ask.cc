// `steward graph blast` and `what-if`: what is affected.

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>

#include "accountability/risk.h"
#include "cli/graph/archived_graph.h"
#include "cli/graph/graph.h"
#include "cli/graph/graph_listing.h"
#include "common/text.h"
#include "process/exit_code.h"

namespace steward::cli {

using namespace accountability;

namespace {

struct GraphAskFlags : ListingFlags {
  std::string folder;
  BadFlags bad;
};

struct Blast {
  std::size_t corrupt = 0;
  std::vector<ItemIndex> tainted;
  std::vector<ItemIndex> saved;  // by an alternative
};

Blast blast_of(const Catalogue& catalogue, const Verdicts& verdicts) {
  Seed seed;
  for (const Item& item : catalogue.items) {
    if (verdicts.labels().label(item.own) == Label::kCorrupt) seed.push_back(item.own);
  }
  const std::vector<Node> without = tainted_by(catalogue.graph, seed, {true, {}});
  Blast out{seed.size(), {}, {}};
  for (ItemIndex i = 0; i < catalogue.items.size(); ++i) {
    const Label label = verdicts.of_item(i);
    if (is_tainted(label)) out.tainted.push_back(i);
    if (label == Label::kNotAffected &&
        std::ranges::binary_search(without, catalogue.items[i].whole)) {
      out.saved.push_back(i);
    }
  }
  return out;
}

int blast(const GraphAskFlags& flags) {
  const auto catalogue = load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  const ItemNames names(*catalogue);
  nlohmann::json answers = nlohmann::json::array();
  for (const std::string& name : flags.bad.names) {
    const auto bad = find_bad(names, {{name}, {}});
    if (!bad) return process::report(bad.error());
    const MarkKind kind = bad->marks.front().kind;
    if (kind == MarkKind::kCleared || kind == MarkKind::kRestarted) {
      return process::report(
          bad_input("what is cleared taints nothing; see `steward graph what-if`"));
    }
    const auto verdicts = Verdicts::of(*catalogue, bad->marks);
    if (!verdicts) return process::report(verdicts.error());
    const Blast found = blast_of(*catalogue, *verdicts);
    const WhatIf::Items tainted = named(*catalogue, found.tainted, flags.most());
    const WhatIf::Items saved = named(*catalogue, found.saved, flags.most());
    const WhatIf all = items_by_label(*catalogue, *verdicts, flags.most());
    if (flags.json) {
      answers.push_back({{"seed", only_characters(name)},
                         {"corrupt", found.corrupt},
                         {"tainted", tainted.names},
                         {"saved_by_alternatives", saved.names}});
      add_the_doubtful(all, answers.back());
      add_near_matches(*catalogue, *verdicts, *bad, answers.back());
      continue;
    }
    const double share = 100.0 * static_cast<double>(tainted.count) /
                         static_cast<double>(std::max<std::size_t>(catalogue->items.size(), 1));
    fmt::print("{}: {} of {} items are tainted ({:.1f} %), {} of them corrupt itself\n", name,
               tainted.count, catalogue->items.size(), share, found.corrupt);
    print_items(tainted);
    print_near_matches(*catalogue, *verdicts, *bad, flags.most());
    print_the_doubtful(all);
    fmt::print("alternatives save {} that would be tainted without\n", saved.count);
    print_items(saved);
  }
  if (flags.json) fmt::print("{}\n", answers.dump(2));
  return process::kExitOk;
}

nlohmann::json labels_as_json(const WhatIf& found) {
  nlohmann::json answer = {{"corrupt", found.corrupt.names},
                           {"suspect", found.suspect.names},
                           {"not_affected", found.not_affected}};
  add_the_doubtful(found, answer);
  return answer;
}

void print_labels(const WhatIf& found) {
  fmt::print("corrupt: {}\n", found.corrupt.count);
  print_items(found.corrupt);
  fmt::print("suspect: {}\n", found.suspect.count);
  print_items(found.suspect);
  print_the_doubtful(found);
  fmt::print("not affected: {}\n", found.not_affected);
}

int what_if_in_archive(const GraphAskFlags& flags) {
  const auto archive = open_archive(flags.folder);
  if (!archive) return process::report(archive.error());
  const auto found = (*archive)->what_if(flags.bad.names, flags.most());
  if (!found) return process::report(found.error());
  flags.json ? fmt::print("{}\n", labels_as_json(*found).dump(2)) : print_labels(*found);
  return process::kExitOk;
}

int what_if(const GraphAskFlags& flags) {
  if (ArchivedGraph::is_at(flags.folder) && flags.bad.list.empty() && !flags.bad.names.empty()) {
    return what_if_in_archive(flags);
  }
  const auto catalogue = load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  const auto bad = find_bad(ItemNames(*catalogue), flags.bad);
  if (!bad) return process::report(bad.error());
  const auto verdicts = Verdicts::of(*catalogue, bad->marks);
  if (!verdicts) return process::report(verdicts.error());
  const WhatIf found = items_by_label(*catalogue, *verdicts, flags.most());
  if (flags.json) {
    nlohmann::json answer = labels_as_json(found);
    add_near_matches(*catalogue, *verdicts, *bad, answer);
    add_list(*bad, answer);
    fmt::print("{}\n", answer.dump(2));
    return process::kExitOk;
  }
  print_labels(found);
  print_near_matches(*catalogue, *verdicts, *bad, flags.most());
  print_list(*bad, flags.most());
  return process::kExitOk;
}

}  // namespace

void add_graph_blast(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphAskFlags>();
  const process::Verb verb = graph.add_subcommand(
      "blast",
      "Show the blast radius of each X separately.\n"
      "The output lists the items that are tainted if X is bad, and the items that are\n"
      "spared only because they have an alternative dependency.");
  add_graph_folder_option(verb, flags->folder);
  add_listing_options(verb, *flags);
  verb.add_option("X", flags->bad.names,
                  "What is bad, written as for what-if. cleared:X is not allowed")
      .required();
  verb.callback([flags, &exit_code] { exit_code = blast(*flags); });
}

void add_graph_what_if(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphAskFlags>();
  const process::Verb verb = graph.add_subcommand(
      "what-if",
      "Label every item, assuming that all the given marks hold together.\n"
      "The labels are corrupt (marked as bad), suspect (depends on a tainted item),\n"
      "exposed (written by a user who had read tainted data), unknown (the dependency\n"
      "data is incomplete) and not affected.");
  add_graph_folder_option(verb, flags->folder);
  add_listing_options(verb, *flags);
  add_bad_options(verb, flags->bad);
  verb.callback([flags, &exit_code] { exit_code = what_if(*flags); });
}

}  // namespace steward::cli
