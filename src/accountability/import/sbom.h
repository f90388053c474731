// A bill of materials as its file has it, whatever the format: components, and links between the
// names by which the file refers to them. import_sbom.h makes items of these.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "accountability/catalogue.h"

namespace steward::accountability {

struct Component {
  using Reference = std::uint32_t;

  Reference reference = 0;
  bool is_listed = true;  // as a part of what the file is of
  bool is_file = false;
  std::string package;
  std::string version;
  std::string ecosystem;
  std::string purl;  // without qualifiers
  std::string supplier;
  std::string aliases;

  // After package and version. What is none of these does nothing.
  void add_purl(std::string_view text);
  void add_source(
      std::string_view text);  // NAME, NAME@VERSION, NAME VERSION, or an RPM's file name
  void add_cpe(std::string_view text);
  void add_checksum(std::string_view text);
  void add_party(std::string_view name);  // the first is its supplier
};

struct Sbom {
  using Reference = Component::Reference;
  struct Link {
    Reference who;  // rests on
    Reference what;
    bool is_part = false;
  };

  Reference reference(std::string_view text);  // made if there is none yet
  Reference new_reference();                   // of what has no name
  void link(Reference who, Reference what) { links.push_back({who, what}); }
  // One without a name is called by its purl, or else by `id`, and may then be anything.
  void add(Component component, std::string_view id);
  void skip(std::string_view kind, std::uint64_t count = 1);
  void unknown(Reference who, std::string_view kind);

  std::vector<Component> components;
  std::vector<Link> links;
  std::vector<Reference> products;    // may be `self`
  std::vector<Reference> incomplete;  // may be `self`
  std::vector<Reference> open;        // of these, those whose dependencies are what is not known
  std::vector<Reference> stand_ins;   // components that were made up for what is only named
  bool lists_dependencies = false;    // a product that names none depends on all that is listed

  std::string caveat;  // what the format cannot tell, as a sentence
  std::string name;    // of the document
  Reference self = 0;  // the document as a whole
  // Another file refers to what is called X here as `prefix` X; and this one to others' as
  // `external[X]` Y where it says X:Y.
  std::string prefix;
  std::map<std::string, std::string> external;
  bool has_iris = false;  // which need no prefix

  std::map<std::string, Reference, std::less<>> references;
  Reference next_reference = 1;
  FileNotes notes;
};

// Errors do not name the file.
Result<Sbom> read_cyclonedx_json(std::string_view text);  // 1.2 to 1.6
Result<Sbom> read_cyclonedx_xml(std::string_view text);   // 1.0 to 1.6
Result<Sbom> read_spdx_json(std::string_view text);       // 2.2, 2.3
Result<Sbom> read_spdx_tag_value(std::string_view text);  // 2.0 to 2.3
Result<Sbom> read_spdx3(std::string_view text);           // JSON-LD
Result<Sbom> read_npm_lock(std::string_view text);        // 1 to 3

}  // namespace steward::accountability
