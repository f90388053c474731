#include "accountability/import/foreign_format.h"

#include <fmt/format.h>

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "common/escapes.h"

namespace steward::accountability {
namespace {

struct ForeignLockFile {
  std::string_view name;
  std::string_view tool;
  std::string_view command;  // Run in the project's folder, it writes sbom.json.
};

constexpr std::string_view kSyft = "syft dir:. -o cyclonedx-json=sbom.json";
// By default, syft leaves out the packages that only development needs.
constexpr std::string_view kSyftForJavaScript =
    "SYFT_JAVASCRIPT_INCLUDE_DEV_DEPENDENCIES=true syft dir:. -o cyclonedx-json=sbom.json";

constexpr std::array<ForeignLockFile, 11> kForeignLockFiles = {{
    {"pnpm-lock.yaml", "pnpm", kSyftForJavaScript},
    {"yarn.lock", "Yarn", kSyftForJavaScript},
    {"uv.lock", "uv", "uv export --format cyclonedx1.5 -o sbom.json"},
    {"poetry.lock", "Poetry", kSyft},
    {"Pipfile.lock", "Pipenv", kSyft},
    {"Cargo.lock", "Cargo", kSyft},
    {"go.mod", "Go", kSyft},
    {"go.sum", "Go", kSyft},
    {"Gemfile.lock", "Bundler", kSyft},
    {"composer.lock", "Composer", kSyft},
    {"gradle.lockfile", "Gradle", kSyft},
}};

bool has_yaml_key(std::string_view text, const std::string& key) {
  return text.starts_with(key + ":") || text.find("\n" + key + ":") != std::string_view::npos;
}

// The tag-value form has a tag SPDXVersion too, but none of the other keys.
bool is_spdx_in_yaml(std::string_view text) {
  return has_yaml_key(text, "spdxVersion") &&
         (has_yaml_key(text, "creationInfo") || has_yaml_key(text, "packages") ||
          has_yaml_key(text, "files"));
}

}  // namespace

std::optional<std::string> advice_on_foreign_format(const std::string& path,
                                                    std::string_view text) {
  const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
  for (const ForeignLockFile& known : kForeignLockFiles) {
    if (name != known.name) continue;
    return fmt::format(
        "{} is a file of {}, which cannot be imported: make an SBOM in its folder, for example "
        "with `{}`, check that it lists all packages, and import that",
        path, known.tool, known.command);
  }
  if (!is_spdx_in_yaml(text)) return std::nullopt;
  return fmt::format(
      "{} is SPDX in YAML, which cannot be imported: convert it to JSON, for example with "
      "`pyspdxtools -i {} -o sbom.spdx.json`, and import that",
      path, shell_word(path));
}

}  // namespace steward::accountability
