// Recognises the few English phrases that tell what a version in a list of bad packages means.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace steward::cli {

struct FixedVersion {
  std::string package;  // It is empty unless the phrase names one.
  std::string version;
  std::string label;  // This word of the phrase may be a package instead, as in "patch: 2.7".
};

// Finds phrases such as "fixed: 1.2.3" and "upgrade to tint@1.2.3", overwrites their words with
// spaces, and returns their versions. `separator` divides the cells of the line, or is a space.
std::vector<FixedVersion> take_fixed_versions(std::string& line, char separator);

// Whether the text around a name gives it a version, as "tint 5.6", "tint before 5.7" and "all
// versions of tint" do. `name` is a view into `text`.
bool has_version_beside(std::string_view name, std::string_view text);

// Whether the text covers versions that it does not spell out, as "< 5.7", "5.6.x", "5.6 and later"
// and "all versions" do.
bool states_range(std::string_view text);

}  // namespace steward::cli
