// How much the offline verbs of `steward graph` list, and how.
#pragma once

#include <fmt/core.h>

#include <limits>
#include <nlohmann/json.hpp>

#include "cli/graph/graph_bad.h"
#include "cli/graph/graph_doubts.h"
#include "cli/graph/graph_names.h"
#include "process/command_line.h"

namespace steward::cli {

struct ListingFlags {
  std::size_t top = 20;
  bool all = false;
  bool json = false;

  // How many names are wanted of each list.
  std::size_t most() const { return all || json ? std::numeric_limits<std::size_t>::max() : top; }
};

inline void add_listing_options(process::Verb verb, ListingFlags& flags) {
  verb.add_option("--top", flags.top, "Number of entries to print in each list").show_default();
  verb.add_flag("--all", flags.all, "Print all entries");
  verb.add_flag("--json", flags.json, "Print the result as JSON, with all entries");
}

inline WhatIf::Items named(const accountability::Catalogue& catalogue,
                           const std::vector<accountability::ItemIndex>& items, std::size_t most) {
  WhatIf::Items out;
  for (const accountability::ItemIndex item : items) out.add(catalogue.items[item].name, most);
  return out;
}

inline void print_items(const WhatIf::Items& items) {
  for (const std::string& name : items.names) fmt::print("  {}\n", name);
  const std::size_t shown = items.names.size();
  if (shown < items.count) fmt::print("  … and {} more (--all)\n", items.count - shown);
}

inline void print_what_is_unknown(const WhatIf& found) {
  if (found.unknown && found.unknown->count > 0) {
    const bool is_of_cluster = found.exposed.has_value();
    fmt::print("unknown, since {}: {}\n",
               is_of_cluster ? "the graph was started later"
                             : "the files do not know all that they rest on",
               found.unknown->count);
    print_items(*found.unknown);
  }
  print_essential(found.essential);
}

// What is neither tainted nor known to be right; each where there is any.
inline void print_the_doubtful(const WhatIf& found) {
  if (found.exposed && found.exposed->count > 0) {
    fmt::print("exposed, written by somebody who had seen taint: {}\n", found.exposed->count);
    print_items(*found.exposed);
  }
  print_what_is_unknown(found);
}

// The same, each where there can be any.
inline void add_the_doubtful(const WhatIf& found, nlohmann::json& answer) {
  if (found.exposed) answer["exposed"] = found.exposed->names;
  if (found.unknown) answer["unknown"] = found.unknown->names;
  if (found.unknown) answer["essential"] = found.essential;
}

}  // namespace steward::cli
