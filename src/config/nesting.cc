#include "config/nesting.h"

#include <algorithm>
#include <string>

namespace steward::config {
namespace {

// Of the string that `text` begins with, with its quotation marks.
std::size_t string_bytes(std::string_view text) {
  const char quote = text.front();
  const std::string end(text.starts_with(std::string(3, quote)) ? 3 : 1, quote);
  for (std::size_t i = end.size(); i < text.size(); ++i) {
    if (quote == '"' && text[i] == '\\') {
      ++i;
    } else if (text.substr(i).starts_with(end)) {
      // Before the three that end it, two may belong to it.
      return end.size() == 1 ? i + 1 : std::min(text.find_first_not_of(quote, i), i + 5);
    }
  }
  return text.size();
}

}  // namespace

std::optional<std::size_t> line_nested_too_deeply(std::string_view toml) {
  std::size_t parts = 1;
  std::size_t depth = 0;
  for (std::size_t i = 0; i < toml.size();) {
    const char c = toml[i];
    if (c == '.') ++parts;
    if (c == '=' || c == ',' || c == '\n') parts = 1;
    if (c == '[' || c == '{') ++depth;
    if ((c == ']' || c == '}') && depth > 0) --depth;
    if (parts > kMaxNesting || depth > kMaxNesting) {
      return 1 + static_cast<std::size_t>(std::ranges::count(toml.substr(0, i), '\n'));
    }
    if (c == '#') {
      i = toml.find('\n', i);
    } else {
      i += c == '"' || c == '\'' ? string_bytes(toml.substr(i)) : 1;
    }
  }
  return std::nullopt;
}

}  // namespace steward::config
