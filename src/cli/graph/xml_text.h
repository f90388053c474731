#pragma once

#include <string>
#include <string_view>

namespace steward::cli {

// To stand between two tags.
inline std::string xml_text(std::string_view text) {
  std::string out;
  for (const char c : text) {
    out += c == '<' ? "&lt;" : c == '>' ? "&gt;" : c == '&' ? "&amp;" : std::string_view(&c, 1);
  }
  return out;
}

}  // namespace steward::cli
