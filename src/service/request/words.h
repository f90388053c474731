// How the words of commands and rules are compared and quoted.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace steward::kv {

// It changes only ASCII letters, whatever the locale is.
inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

// As much of an argument as Redis quotes: up to `max` bytes or its first NUL, on one line.
inline std::string quotable(std::string_view text, std::size_t max) {
  std::string quoted(text.substr(0, std::min(max, text.find('\0'))));
  std::replace(quoted.begin(), quoted.end(), '\r', ' ');
  std::replace(quoted.begin(), quoted.end(), '\n', ' ');
  return quoted;
}

// The words are separated by blanks.
inline bool has_word(std::string_view words, std::string_view word) {
  for (auto at = words.find(word); at != std::string_view::npos; at = words.find(word, at + 1)) {
    const std::size_t end = at + word.size();
    if ((at == 0 || words[at - 1] == ' ') && (end == words.size() || words[end] == ' ')) {
      return !word.empty() && word.find(' ') == std::string_view::npos;
    }
  }
  return false;
}

}  // namespace steward::kv
