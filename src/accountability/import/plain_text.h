// The few things that all importers do with text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::accountability {

std::string_view trim(std::string_view text);
std::string lower(std::string_view text);                   // of ASCII letters
bool is_same_word(std::string_view a, std::string_view b);  // whatever their case

// Takes from `text` all before the first separator, and that.
std::string_view take_until(std::string_view& text, char separator);

// Between any of the separators, trimmed; the empty ones not.
std::vector<std::string_view> parts_of(std::string_view text, std::string_view separators);

// The fields of one row of a table, trimmed, and quoted as in RFC 4180.
Result<std::vector<std::string>> fields_of(std::string_view row, char separator);

}  // namespace steward::accountability
