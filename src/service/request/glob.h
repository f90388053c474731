// Redis' glob patterns: * ? [a-z] [^a] and \ to quote. Bytes, not characters.
#pragma once

#include <bitset>
#include <cstdint>
#include <string_view>
#include <vector>

namespace steward::kv {

// Work is bounded by |pattern| x |text|.
bool glob_match(std::string_view pattern, std::string_view text);

// What every text that matches has to begin with: the pattern up to its first special byte.
inline std::string_view literal_prefix(std::string_view pattern) {
  return pattern.substr(0, pattern.find_first_of("*?[\\"));
}

// What every text that matches has to end with: the pattern after its last wildcard, class or
// quoted byte.
std::string_view literal_suffix(std::string_view pattern);

// Whether the pattern allows a text to begin with these bytes.
bool allows_beginning(std::string_view pattern, std::string_view beginning);

// Only these bytes of the pattern may be compared again for each byte of the text.
inline std::size_t bytes_after_star(std::string_view pattern) {
  const std::size_t star = pattern.find('*');
  return star == std::string_view::npos ? 0 : pattern.size() - star - 1;
}

// As glob_match for many texts, each in |text| x |pattern| / 64 steps: all ways to match go on at
// once, a bit for each (shift-and). `pattern` outlives it.
class Glob {
 public:
  explicit Glob(std::string_view pattern);
  bool matches(std::string_view text);

 private:
  const std::uint64_t* elements_matching(char c);

  std::string_view pattern_;
  std::vector<std::size_t> elements_;   // where each begins; stars are none
  std::vector<std::uint64_t> stars_;    // bit i: one follows the first i elements
  std::vector<std::uint64_t> reached_;  // bit i: these match the text so far
  std::vector<std::uint64_t> by_byte_;  // bit i of a byte's row: element i matches it
  std::bitset<256> known_;              // rows that are filled in
};

}  // namespace steward::kv
