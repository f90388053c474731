#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>

#include "accountability/risk.h"
#include "cli/graph/curve.h"
#include "cli/graph/graph.h"
#include "cli/out_file.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

struct GraphRiskFlags {
  std::string folder;
  std::size_t top = 20;
  bool clients = false;
  bool json = false;
  std::string svg;
};

std::vector<Seed> item_seeds(const Catalogue& catalogue) {
  std::vector<Seed> out;
  for (const Item& item : catalogue.items) out.push_back({item.own});
  return out;
}

// All that each client ever made.
std::vector<Seed> client_seeds(const Catalogue& catalogue) {
  std::vector<Seed> out(catalogue.clients.size());
  catalogue.graph.for_each(0, [&out](const NodeView& view) {
    if (!view.is_gate()) out[view.client].push_back(view.node);
  });
  return out;
}

RiskOptions with_progress(const char* what, std::size_t seeds) {
  RiskOptions options;
  if (const ImportProgress show = show_graph_progress(what)) {
    options.progress = [show, seeds](std::size_t done) { show(done, seeds); };
  }
  return options;
}

std::vector<std::uint64_t> radii_of(const Catalogue& catalogue, const std::vector<Seed>& seeds,
                                    bool without_alternatives) {
  RiskOptions options = with_progress(
      without_alternatives ? "without alternatives" : "with alternatives   ", seeds.size());
  options.without_alternatives = without_alternatives;
  return blast_radii(catalogue.graph, seeds, catalogue.weights(), options);
}

// With all that is incomplete: tainted and unknown together. Nothing if nothing is.
std::vector<std::uint64_t> radii_at_worst(const Catalogue& catalogue,
                                          const std::vector<Seed>& seeds) {
  RiskOptions options = with_progress("what is unknown     ", seeds.size());
  options.given = incomplete_nodes(catalogue);
  if (options.given.empty()) return {};
  const std::vector<std::uint32_t> weights = catalogue.weights();
  const std::uint64_t anyway =
      blast_radii(catalogue.graph, std::span(&options.given, 1), weights)[0];
  std::vector<std::uint64_t> radii = blast_radii(catalogue.graph, seeds, weights, options);
  for (std::uint64_t& radius : radii) radius += anyway;
  return radii;
}

void remark_on_exposure(const Catalogue& catalogue) {
  if (catalogue.origin != Origin::kCluster) return;
  process::remark("exposed updates are not counted here: `steward graph blast` lists them\n");
}

int rank(const GraphRiskFlags& flags) {
  const auto catalogue = load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  remark_on_exposure(*catalogue);
  const auto seeds = flags.clients ? client_seeds(*catalogue) : item_seeds(*catalogue);
  const std::vector<Ranked> top =
      largest_radii(catalogue->graph, seeds, catalogue->weights(), flags.top,
                    with_progress("with alternatives   ", seeds.size()));
  std::vector<Seed> chosen;
  for (const Ranked& one : top) chosen.push_back(seeds[one.seed]);
  const auto without = radii_of(*catalogue, chosen, true);
  const auto at_worst = radii_at_worst(*catalogue, chosen);
  nlohmann::json answer = nlohmann::json::array();
  if (!flags.json) {
    fmt::print("of {} items\n{:>9}  {:>8}  {:>9}  {}{}\n", catalogue->items.size(), "tainted",
               "share", "saved", flags.clients ? "if this client is malicious" : "if this is bad",
               at_worst.empty() ? "" : " (and how many are unknown then)");
  }
  for (std::size_t i = 0; i < top.size(); ++i) {
    const auto& [seed, radius] = top[i];
    const std::string& name =
        flags.clients ? catalogue->clients[seed] : catalogue->items[seed].name;
    const std::uint64_t unknown = at_worst.empty() ? 0 : at_worst[i] - radius;
    if (flags.json) {
      answer.push_back(
          {{"name", name}, {"tainted", radius}, {"saved_by_alternatives", without[i] - radius}});
      if (catalogue->origin == Origin::kPackages) answer.back()["unknown"] = unknown;
      continue;
    }
    fmt::print("{:>9}  {:>6.1f} %  {:>9}  {}{}\n", radius,
               100.0 * static_cast<double>(radius) / static_cast<double>(catalogue->items.size()),
               without[i] - radius, name, at_worst.empty() ? "" : fmt::format(" ({})", unknown));
  }
  if (flags.json) fmt::print("{}\n", answer.dump(2));
  return process::kExitOk;
}

// How many of `sorted` are at most each of its values: a step for each different one.
Curve distribution(const std::string& name, std::vector<std::uint64_t> radii) {
  std::sort(radii.begin(), radii.end());
  Curve out{name, {}};
  for (std::size_t i = 0; i < radii.size(); ++i) {
    if (i + 1 < radii.size() && radii[i + 1] == radii[i]) continue;
    out.points.push_back({static_cast<double>(radii[i]),
                          static_cast<double>(i + 1) / static_cast<double>(radii.size())});
  }
  return out;
}

int cdf(const GraphRiskFlags& flags) {
  const auto catalogue = load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  const auto seeds = flags.clients ? client_seeds(*catalogue) : item_seeds(*catalogue);
  remark_on_exposure(*catalogue);
  if (const auto unknown = radii_at_worst(*catalogue, {Seed()}); !unknown.empty()) {
    process::remark(
        "{} items are unknown whatever is bad, and counted only where they are tainted\n",
        unknown[0]);
  }
  const Curve with = distribution("with alternatives", radii_of(*catalogue, seeds, false));
  const Curve without = distribution("without alternatives", radii_of(*catalogue, seeds, true));
  if (!flags.svg.empty()) {
    const std::string unit = flags.clients ? "clients" : "items";
    const std::string drawing =
        draw_curves({"How much one bad one taints", "items tainted (logarithmic)",
                     "share of " + unit + " that taint at most so many"},
                    {with, without});
    const Status written = write_file(flags.svg, begins_drawing, drawing);
    if (!written) return process::report(written.error());
    if (!is_standard_output(flags.svg)) fmt::print("{}\n", flags.svg);
    return process::kExitOk;
  }
  fmt::print("alternatives,tainted,share\n");
  for (const Curve* curve : {&with, &without}) {
    for (const auto& [tainted, share] : curve->points) {
      fmt::print("{},{:.0f},{:.6f}\n", curve == &with ? "with" : "without", tainted, share);
    }
  }
  return process::kExitOk;
}

}  // namespace

void add_graph_rank(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphRiskFlags>();
  const process::Verb verb = graph.add_subcommand(
      "rank",
      "Rank items or clients by how many items they would taint.\n"
      "The column \"saved\" counts the further items that would be tainted if they had no\n"
      "alternative dependencies. The counts are exact.");
  add_graph_folder_option(verb, flags->folder);
  verb.add_option("--top", flags->top, "Number of entries to print").show_default();
  verb.add_flag("--clients", flags->clients,
                "Rank clients, each assumed malicious from its first update on");
  verb.add_flag("--json", flags->json, "Print the result as JSON");
  verb.callback([flags, &exit_code] { exit_code = rank(*flags); });
}

void add_graph_cdf(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphRiskFlags>();
  const process::Verb verb = graph.add_subcommand(
      "cdf",
      "Print the cumulative distribution of the blast radius as CSV.\n"
      "For each number of items, the output gives the fraction of items or clients that\n"
      "would taint at most that many.");
  add_graph_folder_option(verb, flags->folder);
  verb.add_flag("--clients", flags->clients,
                "Count by client, each assumed malicious from its first update on");
  verb.add_option("--svg", flags->svg, "Draw the distribution in this SVG file instead");
  verb.callback([flags, &exit_code] { exit_code = cdf(*flags); });
}

}  // namespace steward::cli
