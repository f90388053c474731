#include "accountability/import/sbom_items.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <set>
#include <tuple>

#include "accountability/import/alias.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/version.h"

namespace steward::accountability {
namespace {

// Of those with one name and version, in an order that is not the file's. Equal ones are one item:
// scanners list a package once for each place where they found it.
auto identity_of(const Component& one) {
  using View = std::string_view;
  const bool has_purl = !one.purl.empty();
  View aliases = one.aliases;
  // The SPDX id comes last, and counts where nothing else does.
  const bool is_told = aliases.starts_with("sum:") || aliases.starts_with("cpe:");
  if (const std::size_t id = aliases.rfind("\nSPDXRef-"); is_told && id != View::npos) {
    aliases = aliases.substr(0, id + 1);
  }
  return std::tuple<View, View, View, View, View>(
      one.purl, one.version, has_purl ? View() : one.package, has_purl ? View() : aliases,
      has_purl ? View() : one.supplier);
}

// Of one that is called GROUP:NAME.
void add_maven_aliases(Component& one) {
  const std::vector<std::string_view> parts = parts_of(one.package, ":");
  if (parts.size() != 2 || parts[0].find('.') == std::string_view::npos || one.is_file) return;
  if (is_plain_version(parts[1]) || parts[0].find('/') != std::string_view::npos)
    return;  // an image
  add_alias(one.aliases, {fmt::format("{}/{}", parts[0], parts[1]), one.version});
  add_alias(one.aliases, {std::string(parts[1]), one.version});
}

}  // namespace

SbomItems::SbomItems(Sbom sbom, const std::string& suffix, std::uint32_t release, Draft& draft)
    : sbom_(std::move(sbom)), draft_(draft), first_(static_cast<ItemIndex>(draft.entries.size())) {
  describe_what_is_missing();
  choose_products();
  add_items(suffix, release);
  sbom_.components = std::vector<Component>();
  end_ = static_cast<ItemIndex>(draft_.entries.size());
  sbom_.notes.items = end_ - first_;
  for (const Sbom::Reference product : sbom_.products) {
    if (items_[product] != kNoItem) products_.push_back(items_[product]);
  }
  std::ranges::sort(products_);
  products_.erase(std::unique(products_.begin(), products_.end()), products_.end());
}

// What is only named still passes taint on, and a purl says what it is.
void SbomItems::describe_what_is_missing() {
  std::vector<bool> is_described(sbom_.next_reference);
  std::vector<bool> has_links(sbom_.next_reference);
  is_described[sbom_.self] = true;
  for (const Component& one : sbom_.components) is_described[one.reference] = true;
  for (const Sbom::Link& link : sbom_.links) has_links[link.who] = true;
  for (const auto& [text, reference] : sbom_.references) {
    if (is_described[reference]) continue;
    const std::optional<PackageUrl> url = parse_purl(text);
    if (!url && !has_links[reference]) continue;
    Component& one = sbom_.components.emplace_back();
    one.reference = reference;
    one.is_listed = false;
    one.package = url ? url->package : text;
    one.version = url ? url->version : "";
    one.add_purl(text);
    sbom_.stand_ins.push_back(reference);
  }
}

// A document that describes itself, or several things, is the item that holds all. One that does
// not say what it is of is of the package that it is named after, or of the only one that nothing
// depends on. Otherwise it is the product itself.
void SbomItems::choose_products() {
  if (sbom_.products.empty()) {
    for (const Component& one : sbom_.components) {
      if (one.package == sbom_.name && !one.is_file) sbom_.products.push_back(one.reference);
    }
  }
  std::set<Sbom::Reference> described(sbom_.products.begin(), sbom_.products.end());
  std::vector<bool> is_used(sbom_.next_reference);
  bool is_linked = false;
  for (const Sbom::Link& link : sbom_.links) {
    is_used[link.what] = true;
    is_linked |= link.who == sbom_.self;
  }
  const auto tops = std::ranges::count_if(sbom_.components, [&is_used](const Component& one) {
    return one.is_listed && !is_used[one.reference];
  });
  has_only_tops_ = described.empty() && !is_linked && tops > 1;
  const bool is_needed = described.size() > 1 || described.contains(sbom_.self) ||
                         (described.empty() && is_linked) || has_only_tops_;
  if (!is_needed) return;
  Component& document = sbom_.components.emplace_back();
  document.reference = sbom_.self;
  document.package = sbom_.name.empty() ? sbom_.notes.name : sbom_.name;
  add_alias(document.aliases, {"SPDXRef-DOCUMENT", ""});
  sbom_.products.push_back(sbom_.self);
}

void SbomItems::add_items(const std::string& suffix, std::uint32_t release) {
  std::vector<Component>& all = sbom_.components;
  std::vector<std::uint32_t> order(all.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&all](std::uint32_t i) {
    return std::tuple(identity_of(all[i]), std::string_view(all[i].package), i);
  });
  std::vector<std::uint32_t> same_as(all.size());
  std::vector<std::uint32_t> distinct;
  for (const std::uint32_t i : order) {
    if (distinct.empty() || identity_of(all[distinct.back()]) != identity_of(all[i])) {
      distinct.push_back(i);
    }
    same_as[i] = distinct.back();
  }
  const auto name_of = [&all](std::uint32_t i) { return std::tie(all[i].package, all[i].version); };
  std::ranges::stable_sort(distinct, {}, name_of);
  std::vector<std::uint32_t> number(all.size(), 0);  // among those of its name; 0: it is alone
  for (std::size_t i = 1; i < distinct.size(); ++i) {
    if (name_of(distinct[i]) != name_of(distinct[i - 1])) continue;
    number[distinct[i - 1]] = std::max(number[distinct[i - 1]], 1U);
    number[distinct[i]] = number[distinct[i - 1]] + 1;
  }
  std::vector<ItemIndex> made(all.size(), kNoItem);
  items_.assign(sbom_.next_reference, kNoItem);
  if (draft_.entries.empty()) draft_.entries.reserve(distinct.size());
  for (std::uint32_t i = 0; i < all.size(); ++i) {
    const Component& one = all[same_as[i]];
    ItemIndex& item = made[same_as[i]];
    if (item == kNoItem) {
      const std::uint32_t n = number[same_as[i]];
      item = draft_.add_package(one.package, one.version,
                                n == 0 ? suffix : fmt::format("#{}{}", n, suffix), one.supplier,
                                "supplier", release);
      draft_.entries[item].facts.ecosystem = clean_name(one.ecosystem);
      is_listed_.push_back(false);
    } else {
      ++draft_.notes.duplicates;
    }
    if (all[i].package != one.package) add_alias(all[i].aliases, {all[i].package, one.version});
    const bool is_shortened = all[i].supplier.size() > kMaxNameBytes;  // limit_names() counts it.
    if ((all[i].supplier != one.supplier && !all[i].supplier.empty()) || is_shortened) {
      add_alias(all[i].aliases, {"client:" + all[i].supplier, ""});
    }
    add_maven_aliases(all[i]);
    merge(all[i], item);
  }
}

void SbomItems::merge(Component& component, ItemIndex item) {
  std::string& aliases = draft_.entries[item].facts.aliases;
  if (!aliases.ends_with(component.aliases)) aliases += component.aliases;
  component.aliases = std::string();
  if (component.is_listed) is_listed_[item - first_] = true;
  ItemIndex& known = items_[component.reference];
  if (known != kNoItem && known != item) {  // one reference for two things: either may be meant
    draft_.entries[known].needs.push_back({item});
    draft_.entries[item].needs.push_back({known});
  }
  known = item;
}

std::vector<ItemIndex> SbomItems::items_of(Sbom::Reference reference) const {
  if (items_[reference] != kNoItem) return {items_[reference]};
  if (reference != sbom_.self) return {};
  if (!products_.empty()) return products_;
  std::vector<ItemIndex> all(end_ - first_);
  std::iota(all.begin(), all.end(), first_);
  return all;
}

// Within the file; by item from `first_` on.
std::vector<bool> SbomItems::reached(std::vector<ItemIndex> from) const {
  std::vector<bool> out(end_ - first_);
  while (!from.empty()) {
    const ItemIndex item = from.back();
    from.pop_back();
    if (out[item - first_]) continue;
    out[item - first_] = true;
    for (const Need& need : draft_.entries[item].needs) {
      if (need[0] >= first_ && need[0] < end_) from.push_back(need[0]);
    }
  }
  return out;
}

// Those that no other of them needs; and of circles that nobody needs, all.
std::vector<ItemIndex> SbomItems::tops_of(const std::vector<bool>& among) const {
  std::vector<bool> is_top = among;
  for (ItemIndex item = first_; item < end_; ++item) {
    for (const Need& need : draft_.entries[item].needs) {
      const bool is_other = need[0] >= first_ && need[0] < end_ && need[0] != item;
      if (among[item - first_] && is_other) is_top[need[0] - first_] = false;
    }
  }
  std::vector<ItemIndex> tops;
  for (ItemIndex item = first_; item < end_; ++item) {
    if (is_top[item - first_]) tops.push_back(item);
  }
  const std::vector<bool> below = reached(tops);
  for (ItemIndex item = first_; item < end_; ++item) {
    if (among[item - first_] && !below[item - first_]) tops.push_back(item);
  }
  return tops;
}

void SbomItems::contain_what_is_listed(ItemIndex product) {
  std::vector<bool> loose = reached({product});
  for (std::size_t i = 0; i < loose.size(); ++i) loose[i] = is_listed_[i] && !loose[i];
  for (const ItemIndex item : tops_of(loose)) {
    draft_.entries[product].needs.push_back({item});
    ++sbom_.notes.listed;
    ++sbom_.notes.followed;
  }
  // Of several that a document describes, any may hold it.
  for (const ItemIndex other : products_) {
    if (other == product || sbom_.notes.listed == 0) continue;
    draft_.entries[other].facts.is_incomplete = true;
    ++sbom_.notes.unknown["which product holds what is only listed"];
  }
}

void SbomItems::name_file(ItemIndex item) {
  Facts& facts = draft_.entries[item].facts;
  facts.file = clean_name(sbom_.notes.name);
  facts.caveat = sbom_.caveat;
}

void SbomItems::make_product(ItemIndex item) {
  draft_.entries[item].facts.is_product = true;
  name_file(item);
}

void SbomItems::finish() {
  for (const Sbom::Reference who : std::set(sbom_.incomplete.begin(), sbom_.incomplete.end())) {
    for (const ItemIndex item : items_of(who)) draft_.entries[item].facts.is_incomplete = true;
  }
  if (products_.empty()) {
    for (const ItemIndex item : tops_of(is_listed_)) make_product(item);
    return;
  }
  const ItemIndex whole = items_[sbom_.self] == kNoItem ? products_[0] : items_[sbom_.self];
  std::vector<Need>& needs = draft_.entries[whole].needs;
  const bool is_open =
      std::ranges::any_of(sbom_.open, [&](Sbom::Reference who) { return items_[who] == whole; });
  const bool contains = !is_open || (sbom_.lists_dependencies && needs.empty());
  for (const ItemIndex item : products_) {
    make_product(item);
    if (item != whole) needs.push_back({item});
  }
  if (contains) contain_what_is_listed(whole);
  if (!has_only_tops_) return;
  for (const Need& top : needs) name_file(top[0]);
}

}  // namespace steward::accountability
