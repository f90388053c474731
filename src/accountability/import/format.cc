#include "accountability/import/format.h"

#include "accountability/import/import_log.h"
#include "accountability/import/json_excerpt.h"
#include "accountability/import/plain_text.h"

namespace steward::accountability {
namespace {

Format format_of_json(std::string_view text) {
  constexpr std::string_view kTelling[] = {"bomFormat", "spdxVersion", "lockfileVersion", "@graph",
                                           "client"};
  const std::string_view found = first_member(text, kTelling);
  if (found == "bomFormat") return Format::kCycloneDxJson;
  if (found == "spdxVersion") return Format::kSpdxJson;
  if (found == "lockfileVersion") return Format::kNpmLock;
  if (found == "@graph") return Format::kSpdx3;
  return found.empty() ? Format::kUnknown : Format::kLog;
}

}  // namespace

Format format_of(std::string_view text) {
  constexpr std::size_t kBeginningBytes = 64 << 10;
  text = trim(text);
  if (text.starts_with('{')) return format_of_json(text);
  if (text.starts_with('<')) return Format::kCycloneDxXml;
  for (std::string_view line : parts_of(text.substr(0, kBeginningBytes), "\n")) {
    if (is_log_header(line)) return Format::kLog;
    const std::string_view tag = trim(take_until(line, ':'));
    if (is_same_word(tag, "Package")) return Format::kDebian;
    if (is_same_word(tag, "SPDXVersion")) return Format::kSpdxTagValue;
  }
  return Format::kUnknown;
}

}  // namespace steward::accountability
