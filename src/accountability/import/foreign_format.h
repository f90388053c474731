// Common files that an import cannot read, and how to turn each into one that it can.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace steward::accountability {

// A sentence that names the file and the remedy. Call this before format_of(), which may take such
// a file for another format. A lock file is recognised by its name, and YAML by its text.
std::optional<std::string> advice_on_foreign_format(const std::string& path, std::string_view text);

}  // namespace steward::accountability
