// Finds packages by what people and advisories call them: NAME, NAME=VERSION (or with @, ==, or
// colons), a purl, a CPE, an SPDX id, a checksum, src:NAME; letters in either case. A range of
// versions counts as all versions. npm and PyPI do not stand in for each other, so a search leaves
// out the packages of one if the text or the `ecosystem` argument names the other.
//
// Thread-safe.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "accountability/catalogue.h"
#include "accountability/import/alias.h"

namespace steward::accountability {

class PackageIndex {
 public:
  // The catalogue has facts, and outlives it.
  explicit PackageIndex(const Catalogue& catalogue);

  // All that may be meant, in all files, and what is the same by its purl or checksum: the one that
  // is called just so, then the newest. With #N or @N at its end an item's name means that alone.
  std::vector<ItemIndex> find(std::string_view text, std::string_view ecosystem = {}) const;

  // Whether the whole text is a name or an alias of some item.
  bool has_name(std::string_view text) const {
    return !namesakes({{std::string(text), ""}}).empty();
  }

  struct NearMatch {
    ItemIndex item;
    std::string reason;  // a clause, such as "its file gives no single version"
  };
  // The items that find() does not return and that may be meant all the same. One of their names
  // has the same bare_name(), apart from a distribution's prefix or Scala's suffix, or begins the
  // text, as in a path or the name of a file. Their version is a build of the wanted one or cannot
  // be compared with it. Packages of another npm scope are not among them.
  std::vector<NearMatch> find_near(std::string_view text, std::string_view ecosystem = {}) const;

  // As find(), of whichever version.
  std::vector<ItemIndex> versions_of(std::string_view text, std::string_view ecosystem = {}) const;

  // The versions between two others that a package and its near matches have.
  std::vector<std::string> versions_between(std::string_view package, std::string_view first,
                                            std::string_view last) const;

  // How many names a search for this package examines. It takes logarithmic time.
  std::size_t count_alike(std::string_view package) const;

  // Clients with this name or mail address, and the items in which such a one had a hand besides.
  struct Party {
    std::vector<Client> clients;
    std::vector<ItemIndex> items;
  };
  Party find_party(std::string_view text) const;

 private:
  struct Entry {
    std::uint64_t hash;
    ItemIndex item;
    std::uint32_t offset;  // into its aliases; kOwnName: its package and version
  };
  struct Wanted {
    Alias alias;
    std::optional<std::string> ecosystem =
        {};  // only items without a purl, that may be of this one
  };

  static std::vector<Wanted> readings_of(std::string_view text);
  std::span<const Entry> hashed_like(std::string_view name) const;
  std::vector<ItemIndex> with_suffix(std::string_view text) const;
  bool is_of_other_registry(ItemIndex item, std::string_view ecosystem) const;
  bool has_near_name(const Entry& entry, const Alias& wanted, std::string_view ecosystem) const;
  std::optional<std::string> why_incomparable(const Entry& entry, std::string_view wanted) const;
  std::optional<std::string> why_near(const Entry& entry, const Alias& wanted,
                                      std::string_view ecosystem) const;
  AliasView alias_of(const Entry& entry) const;
  std::vector<Entry> namesakes(const Wanted& wanted) const;
  void add_matches(const Wanted& wanted, std::vector<ItemIndex>& to) const;
  std::vector<ItemIndex> with_their_like(std::vector<ItemIndex> items) const;
  std::vector<ItemIndex> newest_first(std::vector<ItemIndex> items) const;

  const Catalogue& catalogue_;
  std::vector<Entry> entries_;  // by the hash of the bare name without affixes
};

}  // namespace steward::accountability
