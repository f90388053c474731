// What else an item answers to, in one spelling for each identifier however a file writes it:
//
//   pkg:npm/@scope/name   a package URL without qualifiers; distributions are no namespace
//   cpe:vendor:product    a CPE 2.2 or 2.3
//   sum:HEX               a checksum, of whichever algorithm
//   src:NAME              a distribution's source package
//   makes:NAME            a binary package that is built from this source
//   resolved:NAME         what a lock file's address names, if its entry says something else
//   client:NAME           somebody else who had a hand in it
//   anything else         an SPDX id, or another name
//
// each with a version, which may be empty.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace steward::accountability {

struct Alias {
  std::string name;
  std::string version;
};

struct PackageUrl {
  std::string type;
  std::string package;  // with its namespace
  std::string version;
  std::string upstream;  // the qualifier by which scanners name a distribution's source package

  bool is_of_distribution() const { return type == "deb" || type == "rpm" || type == "apk"; }
  std::string last_name() const { return package.substr(package.rfind('/') + 1); }
  Alias alias() const { return {"pkg:" + type + "/" + package, version}; }
};

std::optional<PackageUrl> parse_purl(std::string_view text);
std::optional<Alias> parse_cpe(std::string_view text);
// HEX, ALGORITHM:HEX, or npm's ALGORITHM-BASE64. Not what is too short to mean one thing.
std::optional<Alias> parse_checksum(std::string_view text);

// Aliases are kept as one text: a line each, with a tab before the version.
void add_alias(std::string& aliases, const Alias& alias);

struct AliasView {
  std::string_view name;
  std::string_view version;

  // Two items that have it are the same thing.
  bool identifies() const {
    return name.starts_with("sum:") || (name.starts_with("pkg:") && !version.empty());
  }
  auto operator<=>(const AliasView&) const = default;
};
AliasView take_alias(std::string_view& aliases);

// The name without its kind, group, vendor or module suffix: "bus" of pkg:golang/x.org/bus/v2.
std::string_view bare_name(std::string_view name);

// The ecosystem that the word names, such as "pypi" for PyPI or pip. It is empty for other words.
std::string_view ecosystem_called(std::string_view word);
bool is_ecosystem(std::string_view word);

// The type of a purl, or the ecosystem of ECOSYSTEM:NAME. It is empty if the text does not say.
std::string ecosystem_named_by(std::string_view text);

// Splits what people write as [ECOSYSTEM:]NAME, with a version or a range behind '=', '@', ':' or a
// comparison. The qualifiers of a purl are dropped.
AliasView split_version(std::string_view word);

}  // namespace steward::accountability
