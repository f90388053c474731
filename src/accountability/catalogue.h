// A graph of things with names: packages, components, updates of a log. What the offline tool
// imports, keeps in a folder, and asks questions of.
//
// Cycles. Packages need each other in circles, which updates cannot. The items of a circle become:
// one node each, its *own*, without dependencies, and one gate for all of them, their *whole*, that
// rests on every own node and on whatever any of them needs outside. So they fall together. A
// need with an alternative inside the circle is met there: its others taint nothing, but are
// dependencies. For an item outside of circles the two nodes are one. An item is corrupt if its own
// node is, else suspect if its whole is tainted.
//
// Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "accountability/classification.h"
#include "accountability/graph.h"
#include "common/bytes.h"

namespace steward::accountability {

using ItemIndex = std::uint32_t;

inline constexpr std::size_t kMaxNameBytes = 1024;
inline constexpr std::size_t kMaxItems = 1U << 27;

struct Item {
  std::string name;
  Node own = 0;
  Node whole = 0;
};

using Need = std::vector<ItemIndex>;  // any of these

// What is known of a package beside its place in the graph.
struct Facts {
  // Its name is PACKAGE[=VERSION], and perhaps more that tells it from others.
  std::uint32_t package_bytes = 0;
  std::uint32_t version_bytes = 0;
  bool is_product = false;       // what a file is of
  bool is_incomplete = false;    // it rests on something of which nothing is known
  bool is_essential = false;     // others may need it without saying so
  std::string ecosystem;         // as in version.h; empty: not known
  std::string aliases;           // as in alias.h
  std::vector<Need> needs;       // in a catalogue: as they were before circles were condensed
  std::vector<ItemIndex> parts;  // These are bad whenever the item itself is.
  // A product has the name of its file, and a sentence on what that file cannot tell. If a file is
  // the product because it declares none, its top components have them too.
  std::string file;
  std::string caveat;
};

// What became of the links in one file.
struct FileNotes {
  std::string name;
  std::string format;
  std::uint64_t items = 0;
  std::uint64_t followed = 0;
  std::uint64_t listed = 0;  // of these, from a product to what it does no more than list
  std::map<std::string, std::uint64_t> skipped;  // by kind
  std::map<std::string, std::uint64_t> unknown;
};

// What an import saw and had to decide, for the person who ordered it.
struct ImportNotes {
  std::uint64_t unresolved = 0;  // needs that nothing in the files meets; left out
  std::string unresolved_example;
  std::uint64_t circles = 0;
  std::uint64_t in_circles = 0;  // items
  std::uint64_t largest_circle = 0;
  std::uint64_t dropped_alternatives = 0;  // needs with an alternative in their own circle
  std::uint64_t duplicates = 0;            // items that were given more than once
  std::vector<FileNotes> files;
  bool are_files_numbered = false;  // in the names of their items
};

enum class Origin : std::uint8_t {
  kLog,       // or it is not known
  kCluster,   // there is a second degree
  kPackages,  // there are facts; and within a release, the order is no time
};

struct Catalogue {
  Graph graph;
  std::vector<Item> items;
  std::vector<std::string> clients;
  ImportNotes notes;
  Origin origin = Origin::kLog;
  std::vector<Facts> facts;  // by item

  Label label(const Classification& labels, ItemIndex item) const;
  std::string_view client_of(ItemIndex item) const;  // empty: nobody is named
  std::string_view package(ItemIndex item) const;    // where there are facts
  std::string_view version(ItemIndex item) const;

  // For each node of the graph, how many items are tainted when it is: for blast_radii().
  std::vector<std::uint32_t> weights() const;
};

// Items with their needs, in any order and with circles; what importers make.
struct Draft {
  using Need = accountability::Need;

  struct Entry {
    std::string name;
    Client client = 0;
    std::uint32_t release = 0;  // does not fall from one entry to what needs it
    std::vector<Need> needs;    // all of these
    Facts facts = {};
  };

  std::vector<Entry> entries;
  std::vector<std::string> clients;
  ImportNotes notes;

  Origin origin = Origin::kLog;

  Client client_named(const std::string& name);  // made if there is none yet
  // Without a `client` it is its own: "(no ROLE: NAME)".
  ItemIndex add_package(std::string_view package, std::string_view version, std::string_view suffix,
                        std::string_view client, std::string_view role, std::uint32_t release);

 private:
  std::map<std::string, Client> client_numbers_;
};

inline constexpr unsigned kReleaseShift = 32;

// Called now and then with what is done, of how much.
using ImportProgress = std::function<void(std::uint64_t done, std::uint64_t total)>;

// An item's timestamp is its release times 2^32 plus a count. kBadInput for needs on items that do
// not exist and for releases in the wrong order, kTooLarge beyond the limits.
Result<Catalogue> build_catalogue(Draft draft, const ImportProgress& progress = {});

// Printable UTF-8 that cannot change the direction of a line, at most kMaxNameBytes, with '?' for
// the rest: what files call things may be anything.
std::string clean_name(std::string_view name);

}  // namespace steward::accountability
