// How items and marks are named on the command line of `steward graph`, and nodes in its answers.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "accountability/import/package_index.h"
#include "accountability/verdicts.h"

namespace steward::cli {

// Finds items by name. The catalogue outlives it.
class ItemNames {
 public:
  explicit ItemNames(const accountability::Catalogue& catalogue);

  // Of packages all that may be meant, the newest first (package_index.h). Of updates the one that
  // is called so in full, or else the last that begins so up to '=' or '@'. Standard error says
  // which that are, where there was a choice. kNotFound with other versions, and names that begin
  // alike.
  Result<std::vector<accountability::ItemIndex>> find(const std::string& name) const;

  // Like find(), but it prints nothing and returns no items if none has the name.
  std::vector<accountability::ItemIndex> items_called(const std::string& name) const;

  // What one says that somebody did:
  //   X                       only this is bad
  //   corrupt:X               and its client malicious from then on
  //   client:NAME[@TIME]      the client is malicious, from TIME on
  //   cleared:X               it was looked at and is right; of several the newest
  //   restarted:NAME[@TIME]   from TIME on the client knows nothing of what it saw before
  Result<std::vector<accountability::Mark>> find_marks(const std::vector<std::string>& texts) const;
  // The same of one, without a word; none if there is no such item or client. The ecosystem is as
  // in package_index.h.
  std::vector<accountability::Mark> marks_if_there(const std::string& text,
                                                   std::string_view ecosystem = {}) const;

  accountability::Mark doubt_about(accountability::ItemIndex item) const {
    return accountability::doubtful(catalogue_.items[item].own);
  }

  // The packages that a mark of this text makes doubtful, each with the reason.
  std::vector<accountability::PackageIndex::NearMatch> near_matches(
      std::string text, std::string_view ecosystem = {}) const;

  const accountability::Catalogue& catalogue() const { return catalogue_; }
  const accountability::PackageIndex& packages() const;

  bool are_of_packages() const { return catalogue_.origin == accountability::Origin::kPackages; }

  // The names of what is there of that package, the newest first.
  std::vector<std::string> versions_of(const std::string& name,
                                       std::string_view ecosystem = {}) const;

  // The item whose own node this is; nullopt for gates, that of a circle as a whole included.
  std::optional<accountability::ItemIndex> item_of(accountability::Node node) const;

  // For people: the item, "any of these: …" for a gate of alternatives, "circle of N: …".
  std::string describe(accountability::Node node) const;

 private:
  using Items = std::vector<accountability::ItemIndex>;
  using Marks = std::vector<accountability::Mark>;

  const std::map<std::string, Items>& by_name() const;  // full and base names
  Marks marks_of_packages(const std::string& name, bool with_clients,
                          std::string_view ecosystem) const;
  Marks marks_of_client(accountability::MarkKind kind, const std::string& text) const;
  Marks marks_of_party(accountability::MarkKind kind, const std::string& name,
                       accountability::Timestamp from) const;
  Error no_item(const std::string& name) const;
  Error no_client(const std::string& text) const;

  const accountability::Catalogue& catalogue_;
  // Made when they are first needed.
  mutable std::optional<accountability::PackageIndex> packages_;
  mutable std::map<std::string, Items> by_name_;
  std::vector<std::pair<accountability::Node, accountability::ItemIndex>> by_node_;  // in order
  struct Circle {
    std::uint32_t size = 0;
    accountability::ItemIndex first = 0;
  };
  std::map<accountability::Node, Circle> circles_;  // by whole node
};

// What is so if …: the first of the items by name, and how many there are.
struct WhatIf {
  struct Items {
    std::uint64_t count = 0;
    std::vector<std::string> names;

    void add(const std::string& name, std::size_t most) {
      if (count++ < most) names.push_back(name);
    }
  };
  Items corrupt;
  Items suspect;
  std::optional<Items> exposed;  // where there can be any
  std::optional<Items> unknown;
  std::uint64_t not_affected = 0;
  std::vector<std::string> essential;  // of the tainted

  void add(const std::string& name, accountability::Label label, std::size_t most);
};

WhatIf items_by_label(const accountability::Catalogue& catalogue,
                      const accountability::Verdicts& verdicts, std::size_t most);

// Says so, if there are any.
void print_essential(const std::vector<std::string>& tainted);

}  // namespace steward::cli
