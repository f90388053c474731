#include "cli/graph/graph_doubts.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>
#include <vector>

namespace steward::cli {
namespace {

using accountability::ItemIndex;

std::vector<ItemIndex> possibly_affected(const accountability::Verdicts& verdicts, const Bad& bad) {
  std::vector<ItemIndex> items;
  for (const auto& [item, near] : bad.near) {
    if (verdicts.of_item(item) == accountability::Label::kUnknown) items.push_back(item);
  }
  return items;
}

void print_rest(std::size_t count, std::size_t most) {
  if (count > most) fmt::print("  … and {} more (--all)\n", count - most);
}

// `lines` are the first of `count`.
void print_quoted(std::string_view title, std::span<const Bad::Unread> lines, std::size_t count,
                  std::size_t most) {
  if (count > 0) fmt::print("{}: {}\n", title, count);
  for (const auto& [line, text] : lines.first(std::min(most, lines.size()))) {
    fmt::print("  line {}: {}\n", line, text);
  }
  if (most < lines.size()) {
    print_rest(count, most);
  } else if (lines.size() < count) {
    fmt::print("  … and {} more\n", count - lines.size());
  }
}

}  // namespace

void print_near_matches(const accountability::Catalogue& catalogue,
                        const accountability::Verdicts& verdicts, const Bad& bad,
                        std::size_t most) {
  const std::vector<ItemIndex> items = possibly_affected(verdicts, bad);
  if (items.empty()) return;
  fmt::print("possibly affected: {}\n", items.size());
  for (const ItemIndex item : std::span(items).first(std::min(most, items.size()))) {
    const auto& [like, reason] = bad.near.at(item);
    fmt::print("  {} may be {}: {}\n", catalogue.items[item].name, like, reason);
  }
  print_rest(items.size(), most);
}

void add_near_matches(const accountability::Catalogue& catalogue,
                      const accountability::Verdicts& verdicts, const Bad& bad,
                      nlohmann::json& answer) {
  for (const ItemIndex item : possibly_affected(verdicts, bad)) {
    const auto& [like, reason] = bad.near.at(item);
    answer["possibly_affected"].push_back(
        {{"name", catalogue.items[item].name}, {"like", like}, {"reason", reason}});
  }
}

void print_list(const Bad& bad, std::size_t most) {
  if (bad.reading.empty()) return;
  fmt::print("the list was read as {}; {}\n", bad.reading,
             bad.listed == 0 ? "it has no entry" : "its first entry is " + bad.first_listed);
  print_quoted("lines that were not understood", bad.unread, bad.unread_count, most);
  print_quoted("comments that name a package without a version", bad.comments, bad.comment_count,
               most);
  fmt::print("absent: {} of the {} in the list\n", bad.absent.size(), bad.listed);
  for (const auto& [name, versions] :
       std::span(bad.absent).first(std::min(most, bad.absent.size()))) {
    const auto shown = std::span(versions).first(std::min(most, versions.size()));
    fmt::print("  {}{}{}\n", name, versions.empty() ? "" : "   there is: ", fmt::join(shown, ", "));
  }
  print_rest(bad.absent.size(), most);
}

void add_list(const Bad& bad, nlohmann::json& answer) {
  if (bad.reading.empty()) return;
  answer["list"] = {{"read_as", bad.reading},
                    {"entries", bad.listed},
                    {"first", bad.first_listed},
                    {"lines_not_understood", bad.unread_count},
                    {"not_understood", nlohmann::json::array()}};
  if (bad.comment_count > 0) {
    answer["list"]["comments_with_names"] = bad.comment_count;
    // Release 0.4 gives this field for such a list, so its readers may expect it.
    answer.emplace("possibly_affected", nlohmann::json::array());
  }
  for (const auto& [line, text] : bad.comments) {
    answer["list"]["comments"].push_back({{"line", line}, {"text", text}});
  }
  for (const auto& [line, text] : bad.unread) {
    answer["list"]["not_understood"].push_back({{"line", line}, {"text", text}});
  }
  answer["absent"] = nlohmann::json::array();
  for (const auto& [name, versions] : bad.absent) {
    answer["absent"].push_back({{"name", name}, {"there_is", versions}});
  }
}

}  // namespace steward::cli
