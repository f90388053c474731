#include "cli/graph/graph_names.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <set>

#include "accountability/unknown_past.h"
#include "process/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::size_t kSuggestions = 5;

// Names may begin with '@', as those of npm's scopes do.
std::string base_name(const std::string& name) {
  return name.substr(0, name.find_first_of("=@", 1));
}

// "corrupt:", "client:" and the like, which it takes from `text`; empty: none.
std::string take_kind(std::string& text) {
  for (const std::string_view kind : {"client:", "restarted:", "corrupt:", "cleared:"}) {
    if (!text.starts_with(kind)) continue;
    text.erase(0, kind.size());
    return std::string(kind);
  }
  return {};
}

std::string first_of(std::vector<std::string> names) {
  const std::size_t count = names.size();
  names.resize(std::min(count, 2 * kSuggestions));
  return fmt::format("{}{}", fmt::join(names, ", "), names.size() < count ? ", …" : "");
}

// The graph does not know what depends on that item, so no question about it has an answer.
bool is_unknown_past(const Catalogue& catalogue, const std::string& name) {
  if (catalogue.origin != Origin::kCluster || catalogue.items.empty()) return false;
  const std::string& first = catalogue.items.front().name;
  return first.starts_with(kUnknownPast) && (name == first || name == base_name(first));
}

}  // namespace

ItemNames::ItemNames(const Catalogue& catalogue) : catalogue_(catalogue) {
  for (ItemIndex i = 0; i < catalogue.items.size(); ++i) {
    const Item& item = catalogue.items[i];
    by_node_.emplace_back(item.own, i);
    if (item.own != item.whole) ++circles_.try_emplace(item.whole, Circle{0, i}).first->second.size;
  }
  std::ranges::sort(by_node_);
}

const PackageIndex& ItemNames::packages() const {
  return packages_ ? *packages_ : packages_.emplace(catalogue_);
}

const std::map<std::string, ItemNames::Items>& ItemNames::by_name() const {
  if (!by_name_.empty()) return by_name_;
  for (auto newest = by_node_.rbegin(); newest != by_node_.rend(); ++newest) {
    const ItemIndex i = newest->second;
    const std::string& name = catalogue_.items[i].name;
    by_name_[name].push_back(i);
    const std::string base = base_name(name);
    if (base != name) by_name_[base].push_back(i);
    const std::string without_release = name.substr(0, name.rfind('@'));
    if (without_release != name && without_release != base) by_name_[without_release].push_back(i);
  }
  return by_name_;
}

ItemNames::Items ItemNames::items_called(const std::string& name) const {
  if (is_unknown_past(catalogue_, name)) return {};
  if (are_of_packages()) return packages().find(name);
  const auto found = by_name().find(name);
  Items items = found == by_name().end() ? Items() : found->second;
  const auto in_part = [&](ItemIndex item) { return catalogue_.items[item].name != name; };
  if (!std::ranges::all_of(items, in_part)) std::erase_if(items, in_part);
  return items;
}

std::vector<std::string> ItemNames::versions_of(const std::string& name,
                                                std::string_view ecosystem) const {
  std::vector<std::string> names;
  for (const ItemIndex item : are_of_packages() ? packages().versions_of(name, ecosystem)
                                                : items_called(base_name(name))) {
    names.push_back(catalogue_.items[item].name);
  }
  return names;
}

Error ItemNames::no_item(const std::string& name) const {
  if (is_unknown_past(catalogue_, name)) {
    return {ErrorCode::kNotFound,
            "the graph does not know who wrote the data from before its start, nor what depends on "
            "it: name an update or a client"};
  }
  std::vector<std::string> alike = versions_of(name);
  if (alike.empty()) {
    auto next = by_name().lower_bound(name);
    for (; next != by_name().end() && alike.size() < kSuggestions; ++next) {
      if (!next->first.starts_with(name.substr(0, 3))) break;
      alike.push_back(next->first);
    }
  }
  std::string message = "no item is called " + clean_name(name);
  if (!alike.empty()) message += ". There is: " + first_of(alike);
  if (const std::size_t count = incomplete_nodes(catalogue_).size(); count > 0) {
    message +=
        fmt::format(". It may still be within the {} of which the files do not know all", count);
  }
  return {ErrorCode::kNotFound, message};
}

Result<ItemNames::Items> ItemNames::find(const std::string& name) const {
  Items items = items_called(name);
  if (items.empty()) return no_item(name);
  if (items.size() == 1) return items;
  std::vector<std::string> names;
  for (const ItemIndex item : items) names.push_back(catalogue_.items[item].name);
  if (are_of_packages()) {
    process::remark("{}: there are {}: {}\n", clean_name(name), names.size(), first_of(names));
    return items;
  }
  process::remark("{}: taking {}, the newest of {}\n", name, names[0], names.size());
  return Items{items[0]};
}

// In a cluster a key stands for all its users.
ItemNames::Marks ItemNames::marks_of_party(MarkKind kind, const std::string& name,
                                           Timestamp from) const {
  Marks marks;
  if (are_of_packages()) {
    const PackageIndex::Party party = packages().find_party(name);
    for (const Client client : party.clients) marks.push_back({kind, 0, client, from});
    for (const ItemIndex item : party.items) {
      const Node node = catalogue_.items[item].own;
      if (kind == MarkKind::kClientFrom && catalogue_.graph.time_of(node) >= from) {
        marks.push_back(honest_bad(node));
      }
    }
    return marks;
  }
  const bool has_users =
      catalogue_.origin == Origin::kCluster && name.find('/') == std::string::npos;
  for (Client client = 0; client < catalogue_.clients.size(); ++client) {
    const std::string& one = catalogue_.clients[client];
    if (one == name || (has_users && one.starts_with(name + "/")))
      marks.push_back({kind, 0, client, from});
  }
  return marks;
}

// Names may hold '@', as mail addresses do: a time is only what is a number after the last one.
ItemNames::Marks ItemNames::marks_of_client(MarkKind kind, const std::string& text) const {
  const Marks marks = marks_of_party(kind, text, 0);
  const std::size_t at = text.rfind('@');
  if (!marks.empty() || at == std::string::npos) return marks;
  Timestamp from = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, failed] = std::from_chars(text.data() + at + 1, end, from);
  return failed == std::errc() && stop == end ? marks_of_party(kind, text.substr(0, at), from)
                                              : marks;
}

Error ItemNames::no_client(const std::string& text) const {
  std::string alike;
  std::size_t count = 0;
  for (const std::string& name : catalogue_.clients) {
    if (name.find(text.substr(0, text.rfind('@'))) == std::string::npos || count == kSuggestions)
      continue;
    alike += (count++ == 0 ? ". There is: " : "; ") + name;
  }
  return Error{ErrorCode::kNotFound, "no client is called " + clean_name(text) + alike};
}

ItemNames::Marks ItemNames::marks_if_there(const std::string& text,
                                           std::string_view ecosystem) const {
  std::string name = text;
  const std::string kind = take_kind(name);
  if (kind == "client:") return marks_of_client(MarkKind::kClientFrom, name);
  if (kind == "restarted:") return marks_of_client(MarkKind::kRestarted, name);
  if (are_of_packages() && kind != "cleared:") {
    return marks_of_packages(name, !kind.empty(), ecosystem);
  }
  const Items items = items_called(name);
  if (items.empty()) return {};
  const Item& item = catalogue_.items[items[0]];
  if (kind == "cleared:") return {cleared(item.whole)};
  return {kind.empty() ? honest_bad(item.own) : corrupt_update(item.own)};
}

ItemNames::Marks ItemNames::marks_of_packages(const std::string& name, bool with_clients,
                                              std::string_view ecosystem) const {
  Marks marks;
  std::set<std::pair<std::string_view, Timestamp>> clients;
  for (const ItemIndex item : packages().find(name, ecosystem)) {
    const Node node = catalogue_.items[item].own;
    marks.push_back(honest_bad(node));
    if (!with_clients || catalogue_.client_of(item).empty()) continue;
    // The order within a release is no time.
    clients.emplace(catalogue_.client_of(item),
                    catalogue_.graph.time_of(node) >> kReleaseShift << kReleaseShift);
  }
  for (const auto& [client, from] : clients) {
    std::ranges::copy(marks_of_party(MarkKind::kClientFrom, std::string(client), from),
                      std::back_inserter(marks));
  }
  for (const auto& near : packages().find_near(name, ecosystem)) {
    marks.push_back(doubt_about(near.item));
  }
  return marks;
}

std::vector<PackageIndex::NearMatch> ItemNames::near_matches(std::string text,
                                                             std::string_view ecosystem) const {
  const std::string kind = take_kind(text);
  if (!are_of_packages() || !(kind.empty() || kind == "corrupt:")) return {};
  return packages().find_near(text, ecosystem);
}

Result<ItemNames::Marks> ItemNames::find_marks(const std::vector<std::string>& texts) const {
  Marks out;
  for (const std::string& text : texts) {
    const Marks marks = marks_if_there(text);
    out.insert(out.end(), marks.begin(), marks.end());
    std::string name = text;
    const std::string kind = take_kind(name);
    if (kind == "client:" || kind == "restarted:") {
      if (marks.empty()) return no_client(name);
      continue;
    }
    if (!marks.empty() && marks[0].kind == MarkKind::kDoubtful) continue;
    const auto items = find(name);
    if (!items) return items.error();
    if (kind != "cleared:") continue;
    const Item& item = catalogue_.items[items->front()];
    if (items->size() > 1) process::remark("only {} is cleared\n", item.name);
    if (item.own != item.whole) {
      process::remark("{} is in a circle of {}: all of it is cleared\n", item.name,
                      circles_.at(item.whole).size);
    }
  }
  return out;
}

std::optional<ItemIndex> ItemNames::item_of(Node node) const {
  const auto found = std::ranges::lower_bound(by_node_, std::pair(node, ItemIndex{0}));
  if (found == by_node_.end() || found->first != node) return std::nullopt;
  return found->second;
}

std::string ItemNames::describe(Node node) const {
  if (node == kUnresolvable) return "something unknown";
  if (const auto item = item_of(node)) return catalogue_.items[*item].name;
  const auto circle = circles_.find(node);
  const Cells cells = catalogue_.graph.at(node).cells();
  if (cells.empty()) return "nothing";
  std::string out = circle != circles_.end() ? fmt::format("circle of {}:", circle->second.size)
                    : cells.size() > 1       ? std::string("any of:")
                                             : std::string("all of:");
  // Of what the gate rests on, that which people know.
  const auto name_of = [&](Node inner) -> std::optional<std::string> {
    if (inner == kUnresolvable) return std::nullopt;
    const auto item = item_of(inner);
    const bool is_member = item && catalogue_.items[*item].whole == node;
    if (circle != circles_.end() && !is_member) return std::nullopt;
    if (item) return catalogue_.items[*item].name;
    const auto other = circles_.find(inner);  // one of its items is meant, and which is not kept
    if (other != circles_.end()) {
      return fmt::format("{} (in a circle of {})", catalogue_.items[other->second.first].name,
                         other->second.size);
    }
    // Rests on nothing: who needs one of several has one of them in its own circle.
    if (catalogue_.graph.at(inner).words.empty()) return "itself";
    return std::nullopt;
  };
  std::size_t shown = 0;
  for (const Cell& cell : cells) {
    for (const Node inner : cell) {
      const auto name = name_of(inner);
      if (!name) continue;
      if (shown++ == kSuggestions) return out + " …";
      out += " " + *name;
    }
  }
  return out;
}

void WhatIf::add(const std::string& name, Label label, std::size_t most) {
  if (label == Label::kNotAffected) ++not_affected;
  if (label == Label::kCorrupt) corrupt.add(name, most);
  if (label == Label::kSuspect) suspect.add(name, most);
  if (label == Label::kExposed) exposed->add(name, most);
  if (label == Label::kUnknown) (unknown ? *unknown : unknown.emplace(Items())).add(name, most);
}

WhatIf items_by_label(const Catalogue& catalogue, const Verdicts& verdicts, std::size_t most) {
  WhatIf out;
  if (catalogue.origin == Origin::kCluster) out.exposed = WhatIf::Items();
  if (catalogue.origin == Origin::kPackages) out.unknown = WhatIf::Items();
  for (ItemIndex i = 0; i < catalogue.items.size(); ++i) {
    const Label label = verdicts.of_item(i);
    out.add(catalogue.items[i].name, label, most);
    if (!catalogue.facts.empty() && catalogue.facts[i].is_essential && is_tainted(label)) {
      out.essential.push_back(catalogue.items[i].name);
    }
  }
  return out;
}

void print_essential(const std::vector<std::string>& tainted) {
  if (tainted.empty()) return;
  fmt::print(
      "essential, so that any package may use them without saying so, which is not counted: {}\n",
      fmt::join(tainted, ", "));
}

}  // namespace steward::cli
