// The syntax of Debian's indices: Packages, Sources, and dpkg's status (Debian Policy, 5.1
// and 7.1).
#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace steward::accountability {

// The fields that name other packages and say nothing of what a package is made of or runs with.
inline constexpr std::string_view kSkippedFields[] = {"Recommends",
                                                      "Suggests",
                                                      "Enhances",
                                                      "Breaks",
                                                      "Conflicts",
                                                      "Replaces",
                                                      "Build-Conflicts",
                                                      "Build-Conflicts-Arch",
                                                      "Build-Conflicts-Indep",
                                                      "Testsuite-Triggers"};

// Views of the text; empty where there is no such field.
struct Paragraph {
  std::string_view package, version, maintainer, uploaders, status, essential, sha256;
  std::string_view architecture;
  std::string_view source, binary, provides;
  std::string_view pre_depends, depends, built_using, static_built_using;
  std::string_view build_depends, build_depends_arch, build_depends_indep;
  std::array<std::uint32_t, std::size(kSkippedFields)> skipped{};  // relations in each

  bool is_source() const;
  bool is_removed() const;  // dpkg has its files no more, or not yet
};

// Takes the next one from `text`, with the empty lines before it; empty at the end.
std::string_view take_paragraph(std::string_view& text);

// nullopt if a field stands there twice: two packages without an empty line between.
std::optional<Paragraph> parse_paragraph(std::string_view text);

// "name", "name:any", "name (>= 1.2)", "name (>= 1.2) [amd64] <!nocheck>".
struct Relation {
  std::string_view name;
  std::string_view relation;  // empty: any version will do
  std::string_view version;
};

std::optional<Relation> parse_relation(std::string_view text);

}  // namespace steward::accountability
