#include "common/escapes.h"

#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"

namespace steward {

std::string percent_decoded(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const std::optional<Bytes> byte =
        text[0] == '%' && text.size() > 2 ? from_hex(text.substr(1, 2)) : std::nullopt;
    plain += byte ? byte->front() : text[0];
    text.remove_prefix(byte ? 3 : 1);
  }
  return plain;
}

std::string shell_word(const std::string& text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string::npos) return text;
  std::string word = "'";
  for (const char one : text) word += one == '\'' ? "'\\''" : std::string(1, one);
  return word + "'";
}

}  // namespace steward
