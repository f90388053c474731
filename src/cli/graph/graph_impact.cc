// `steward graph impact`: all that somebody asks on the morning after, in one answer.

#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>

#include "accountability/impact.h"
#include "cli/graph/graph.h"
#include "cli/graph/graph_listing.h"
#include "cli/graph/graph_picture.h"
#include "cli/graph/live_graph.h"
#include "cli/out_file.h"
#include "process/exit_code.h"

namespace steward::cli {

using namespace accountability;

namespace {

// Of all products together, where all are wanted and --ways does not say how many that may be.
constexpr std::size_t kWaysInAll = 20'000;

struct GraphImpactFlags : ListingFlags {
  std::string folder;
  LiveOptions live;
  BadFlags bad;
  std::optional<std::uint64_t> ways;
  std::string svg;
};

class ImpactReport {
 public:
  ImpactReport(const Catalogue& catalogue, const ItemNames& names, const Verdicts& verdicts,
               const Bad& bad, const GraphImpactFlags& flags)
      : catalogue_(catalogue),
        names_(names),
        verdicts_(verdicts),
        bad_(bad),
        flags_(flags),
        impact_(catalogue, verdicts),
        found_(items_by_label(catalogue, verdicts, flags.most())) {
    for (ItemIndex item = 0; item < catalogue.facts.size(); ++item) {
      if (!catalogue.facts[item].is_product) continue;
      ++declared_;
      if (verdicts.of_item(item) == Label::kUnknown) unknown_products_.push_back(item);
    }
  }

  void print() const {
    fmt::print("{}\n", headline());
    print_products();
    print_levels();
    print_maintainers();
    const bool has_unknown = found_.unknown && found_.unknown->count > 0;
    if (has_unknown || !found_.essential.empty() || !bad_.reading.empty()) fmt::print("\n");
    print_near_matches(catalogue_, verdicts_, bad_, flags_.most());
    print_what_is_unknown(found_);
    print_list(bad_, flags_.most());
  }

  // Piece by piece: it may be tens of megabytes.
  void print_json() const {
    const std::vector<ItemIndex> products = with_top_components(impact_.products(), is_affected);
    const std::vector<ItemIndex> unknown =
        with_top_components(unknown_products_, [](Label one) { return one == Label::kUnknown; });
    nlohmann::json head = {{"items", catalogue_.items.size()},
                           {"corrupt", found_.corrupt.names},
                           {"suspect", found_.suspect.names},
                           {"not_affected", found_.not_affected},
                           {"absent", nlohmann::json::array()},
                           {"unknown_products", named(catalogue_, unknown, flags_.most()).names}};
    add_the_doubtful(found_, head);
    add_near_matches(catalogue_, verdicts_, bad_, head);
    add_list(bad_, head);
    for (const auto* list : {&products, &unknown}) {
      for (const ItemIndex product : *list) add_file(product, head);
    }
    std::string text = head.dump();
    text.pop_back();
    fmt::print("{},\n\"products\": [", text);
    for (const ItemIndex& product : products) {
      fmt::print("{}\n{}", &product == products.data() ? "" : ",",
                 product_as_json(product, products.size()));
    }
    fmt::print("],\n\"levels\": [");
    for (const std::vector<ItemIndex>& level : impact_.levels()) {
      fmt::print("{}[", &level == impact_.levels().data() ? "" : ", ");
      for (const ItemIndex& item : level)
        fmt::print("{}\n{}", &item == level.data() ? "" : ",", item_as_json(item));
      fmt::print("]");
    }
    fmt::print("]}}\n");
  }

  // The first way of each product before the second of any.
  std::string draw() const {
    std::vector<std::pair<std::size_t, Impact::Way>> numbered;
    for (const ItemIndex product : first_of(impact_.products(), flags_.top)) {
      std::size_t number = 0;
      for (Impact::Way& way : impact_.ways(product, flags_.ways.value_or(flags_.top)).ways) {
        numbered.emplace_back(number++, std::move(way));
      }
    }
    std::ranges::stable_sort(numbered, {}, [](const auto& one) { return one.first; });
    std::vector<Impact::Way> ways;
    for (auto& [number, way] : numbered) ways.push_back(std::move(way));
    return draw_impact(catalogue_, names_, verdicts_, impact_, ways, headline());
  }

 private:
  static std::span<const ItemIndex> first_of(const std::vector<ItemIndex>& items,
                                             std::size_t most) {
    return std::span(items).first(std::min(items.size(), most));
  }

  void print_rest(std::size_t count, const char* indent) const {
    if (count > flags_.most())
      fmt::print("{}… and {} more (--all)\n", indent, count - flags_.most());
  }

  std::string headline() const {
    const std::uint64_t exposed = found_.exposed ? found_.exposed->count : 0;
    std::string text =
        fmt::format("{} of {} items are affected: {} corrupt, {} suspect",
                    found_.corrupt.count + found_.suspect.count + exposed, catalogue_.items.size(),
                    found_.corrupt.count, found_.suspect.count);
    if (found_.exposed) text += fmt::format(", {} exposed", exposed);
    if (found_.unknown && found_.unknown->count > 0)
      text += fmt::format("; {} are unknown", found_.unknown->count);
    return text;
  }

  // Adds the top components of the files that declare no product, if their label is wanted.
  std::vector<ItemIndex> with_top_components(std::vector<ItemIndex> products,
                                             bool (*is_wanted)(Label)) const {
    for (ItemIndex item = 0; item < catalogue_.facts.size(); ++item) {
      const bool is_top = !catalogue_.facts[item].is_product && file_of(item) != nullptr;
      if (is_top && is_wanted(verdicts_.of_item(item))) products.push_back(item);
    }
    return products;
  }

  Impact::Ways ways_of(ItemIndex product, std::size_t products) const {
    const std::size_t usual = flags_.all || flags_.json         ? kWaysInAll / products
                              : impact_.are_products_declared() ? flags_.top
                                                                : 0;
    return impact_.ways(product, flags_.ways.value_or(usual));
  }

  void print_products() const {
    const std::vector<ItemIndex>& products = impact_.products();
    if (impact_.are_products_declared()) {
      fmt::print("\nproducts that contain it: {} of {}\n", products.size(), declared_);
    } else if (!products.empty()) {
      fmt::print("\nwhere it ends, since nothing else rests on these: {}\n", products.size());
    }
    for (const ItemIndex product : first_of(products, flags_.most())) print_ways(product);
    print_rest(products.size(), "  ");
    if (unknown_products_.empty()) return;
    fmt::print("products that may contain it: {}\n", unknown_products_.size());
    for (const ItemIndex product : first_of(unknown_products_, flags_.most())) {
      fmt::print("  {}{}\n", catalogue_.items[product].name, source_of(product));
    }
    print_rest(unknown_products_.size(), "  ");
  }

  // Folders of earlier releases do not have the names of files.
  const Facts* file_of(ItemIndex product) const {
    const bool has_file = !catalogue_.facts.empty() && !catalogue_.facts[product].file.empty();
    return has_file ? &catalogue_.facts[product] : nullptr;
  }

  std::string source_of(ItemIndex product) const {
    const Facts* facts = file_of(product);
    if (facts == nullptr) return "";
    return fmt::format("   (in {}{}{})", facts->file, facts->caveat.empty() ? "" : "; ",
                       facts->caveat);
  }

  void add_file(ItemIndex product, nlohmann::json& answer) const {
    const Facts* facts = file_of(product);
    if (facts == nullptr) return;
    nlohmann::json& one = answer["files"].emplace_back();
    one = {{"product", catalogue_.items[product].name}, {"file", facts->file}};
    if (!facts->caveat.empty()) one["caveat"] = facts->caveat;
  }

  // Each begins with a direct dependency, which is what the product's maintainer can change.
  void print_ways(ItemIndex product) const {
    const bool is_bad = verdicts_.of_item(product) == Label::kCorrupt;
    fmt::print("  {}{}{}\n", catalogue_.items[product].name, is_bad ? " is bad itself" : "",
               source_of(product));
    const Impact::Ways found = ways_of(product, impact_.products().size());
    for (const Impact::Way& way : found.ways) {
      std::vector<std::string> steps;
      for (const Node node : std::span(way).subspan(1)) steps.push_back(names_.describe(node));
      if (!steps.empty()) fmt::print("    by {}\n", fmt::join(steps, " > "));
    }
    if (!found.are_all) fmt::print("    … and other ways through these (--ways)\n");
  }

  void print_levels() const {
    if (!impact_.levels().empty()) fmt::print("\nthe order in which to replace and rebuild:\n");
    for (std::size_t i = 0;
         i < std::min(impact_.levels().size(), std::max<std::size_t>(flags_.most(), 100)); ++i) {
      const std::vector<ItemIndex>& level = impact_.levels()[i];
      fmt::print("  level {}: {}\n", i, level.size());
      for (const ItemIndex item : first_of(level, flags_.most())) {
        const Label label = verdicts_.of_item(item);
        const Item& it = catalogue_.items[item];
        const std::string_view client = catalogue_.client_of(item);
        const std::string note = label != Label::kSuspect ? fmt::format(" ({})", to_string(label))
                                 : it.own != it.whole     ? " (in a circle)"
                                                          : "";
        fmt::print("    {}{}{}{}\n", it.name, note, client.empty() ? "" : "   ", client);
      }
      print_rest(level.size(), "    ");
    }
    if (impact_.levels().size() > std::max<std::size_t>(flags_.most(), 100)) {
      fmt::print("  … up to level {} (--all)\n", impact_.levels().size() - 1);
    }
  }

  void print_maintainers() const {
    std::map<std::string_view, std::size_t> counts;
    for (const std::vector<ItemIndex>& level : impact_.levels()) {
      for (const ItemIndex item : level) ++counts[catalogue_.client_of(item)];
    }
    counts.erase("");
    if (counts.empty()) return;
    std::vector<std::pair<std::string_view, std::size_t>> order(counts.begin(), counts.end());
    std::ranges::stable_sort(order, std::greater(), [](const auto& one) { return one.second; });
    fmt::print("\nwhom to tell: {}\n", order.size());
    order.resize(std::min(order.size(), flags_.most()));
    for (const auto& [client, count] : order) fmt::print("  {:>6}  {}\n", count, client);
    print_rest(counts.size(), "  ");
  }

  // Most names come many times.
  const std::string& quoted(Node node) const {
    quoted_.resize(catalogue_.graph.end());
    if (quoted_[node].empty()) quoted_[node] = nlohmann::json(names_.describe(node)).dump();
    return quoted_[node];
  }

  std::string list_as_json(const std::vector<Node>& nodes) const {
    std::string out = "[";
    for (const Node node : nodes) (out += out.size() > 1 ? "," : "") += quoted(node);
    return out + "]";
  }

  std::string product_as_json(ItemIndex product, std::size_t products) const {
    const Node node = catalogue_.items[product].own;
    const Impact::Ways found = ways_of(product, products);
    std::vector<std::string> ways;
    for (const Impact::Way& way : found.ways) ways.push_back(list_as_json(way));
    return fmt::format(R"({{"name":{},"direct":{},"ways":[{}],"all_ways":{}}})", quoted(node),
                       list_as_json(impact_.rests_on(node)), fmt::join(ways, ","), found.are_all);
  }

  std::string item_as_json(ItemIndex item) const {
    const Item& it = catalogue_.items[item];
    const std::string_view client = catalogue_.client_of(item);
    return fmt::format(R"({{"name":{},"label":"{}","client":{},"in_circle":{},"rests_on":{}}})",
                       quoted(it.own), to_string(verdicts_.of_item(item)),
                       client.empty() ? "null" : nlohmann::json(client).dump(), it.own != it.whole,
                       list_as_json(impact_.rests_on(it.own)));
  }

  const Catalogue& catalogue_;
  const ItemNames& names_;
  const Verdicts& verdicts_;
  const Bad& bad_;
  const GraphImpactFlags& flags_;
  const Impact impact_;
  const WhatIf found_;
  std::size_t declared_ = 0;  // products
  std::vector<ItemIndex> unknown_products_;
  mutable std::vector<std::string> quoted_;  // by node
};

int impact(const GraphImpactFlags& flags) {
  const auto catalogue =
      flags.folder.empty() ? fetch_catalogue(flags.live) : load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  const ItemNames names(*catalogue);
  const auto bad = find_bad(names, flags.bad);
  if (!bad) return process::report(bad.error());
  const auto verdicts = Verdicts::of(*catalogue, bad->marks);
  if (!verdicts) return process::report(verdicts.error());
  const ImpactReport answer(*catalogue, names, *verdicts, *bad, flags);
  if (!flags.svg.empty()) {
    const std::string picture = ImpactReport(answer).draw();  // with steps of its own
    if (Status written = write_file(flags.svg, begins_impact, picture); !written) {
      return process::report(written.error());
    }
    if (is_standard_output(flags.svg)) return process::kExitOk;
  }
  flags.json ? answer.print_json() : answer.print();
  return process::kExitOk;
}

}  // namespace

void add_graph_impact(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphImpactFlags>();
  const process::Verb verb = graph.add_subcommand(
      "impact",
      "Show which products contain a bad item, and how to repair them.\n"
      "The output gives the dependency paths from each product to the bad items, the\n"
      "order in which to rebuild, and the suppliers to notify. Examples:\n"
      "  steward graph impact --graph g liblzma5\n"
      "  steward graph impact --graph g --list advisory.csv --svg impact.svg\n"
      "Without --graph, the command analyses the updates of a running cluster. It does\n"
      "not mark anything in that cluster.");
  add_graph_source_options(verb, flags->live, flags->folder);
  add_bad_options(verb, flags->bad);
  add_listing_options(verb, *flags);
  verb.add_option("--ways", flags->ways,
                  "Number of paths to list for each product. The shortest path through\n"
                  "each direct dependency is always listed");
  verb.add_option("--svg", flags->svg,
                  "Also draw the paths of the first --top products in this SVG file");
  verb.callback([flags, &exit_code] { exit_code = impact(*flags); });
}

}  // namespace steward::cli
