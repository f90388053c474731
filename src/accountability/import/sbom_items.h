// The items of one bill of materials in a draft, and the links among them (import_sbom.h).
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "accountability/import/sbom.h"

namespace steward::accountability {

class SbomItems {
 public:
  // Adds them. `suffix` ends their names. The draft outlives this.
  SbomItems(Sbom sbom, const std::string& suffix, std::uint32_t release, Draft& draft);

  ItemIndex first() const { return first_; }
  ItemIndex end() const { return end_; }
  const Sbom& sbom() const { return sbom_; }  // without its components
  FileNotes& notes() { return sbom_.notes; }

  const std::vector<ItemIndex>& declared_products() const { return products_; }
  bool is_declared_product(ItemIndex item) const {
    return std::ranges::binary_search(products_, item);
  }

  bool describes(Sbom::Reference reference) const {
    return reference == sbom_.self || items_[reference] != kNoItem;
  }
  // Nothing for what the file does not describe. For the document itself its products, or all.
  std::vector<ItemIndex> items_of(Sbom::Reference reference) const;

  // When all links are there: says what the products are, and what they list.
  void finish();

 private:
  static constexpr ItemIndex kNoItem = ~ItemIndex{0};

  void describe_what_is_missing();
  void choose_products();
  void add_items(const std::string& suffix, std::uint32_t release);
  void merge(Component& component, ItemIndex item);
  std::vector<bool> reached(std::vector<ItemIndex> from) const;
  std::vector<ItemIndex> tops_of(const std::vector<bool>& among) const;
  void name_file(ItemIndex item);
  void make_product(ItemIndex item);
  void contain_what_is_listed(ItemIndex product);

  Sbom sbom_;
  Draft& draft_;
  ItemIndex first_ = 0;
  ItemIndex end_ = 0;
  std::vector<ItemIndex> items_;     // by reference
  std::vector<ItemIndex> products_;  // each once, in order
  std::vector<bool> is_listed_;      // from `first_` on
  bool has_only_tops_ = false;       // It declares no product and has several top components.
};

}  // namespace steward::accountability
