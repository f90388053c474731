#include "service/request/glob.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

namespace steward::kv {
namespace {

// Matches `c` against the class whose first byte after '[' is at `at`; leaves `at` behind the
// class. A class that is not closed ends with the pattern.
bool match_class(std::string_view pattern, std::size_t& at, unsigned char c) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(pattern[i]); };
  const bool negated = at < pattern.size() && pattern[at] == '^';
  if (negated) ++at;
  bool matched = false;
  while (at < pattern.size()) {
    const std::size_t left = pattern.size() - at;
    if (left >= 2 && pattern[at] == '\\') {
      matched |= byte(at + 1) == c;
      at += 2;
    } else if (pattern[at] == ']') {
      ++at;
      break;
    } else if (left >= 3 && pattern[at + 1] == '-') {
      const auto [low, high] = std::minmax({byte(at), byte(at + 2)});
      matched |= low <= c && c <= high;
      at += 3;
    } else {
      matched |= byte(at) == c;
      ++at;
    }
  }
  return matched != negated;
}

// Matches one byte against the element at `at` (no star); leaves `at` behind the element.
bool match_one(std::string_view pattern, std::size_t& at, char c) {
  if (pattern[at] == '?') {
    ++at;
    return true;
  }
  if (pattern[at] == '[') return match_class(pattern, ++at, static_cast<unsigned char>(c));
  if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
  return pattern[at++] == c;
}

// The first place from `from` on at which the text has the literal bytes that follow a star.
std::size_t next_candidate(std::string_view literal, std::string_view text, std::size_t from) {
  if (literal.empty()) return from;
  const void* found =
      memmem(text.data() + from, text.size() - from, literal.data(), literal.size());
  return found == nullptr ? text.size()
                          : static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
}

constexpr std::uint64_t bit_in_word(std::size_t i) { return std::uint64_t{1} << (i % 64); }

}  // namespace

// A mismatch lets the last star take one byte more; earlier stars never need another try, because
// what they matched so far is the shortest that works.
bool glob_match(std::string_view pattern, std::string_view text) {
  std::size_t p = 0;
  std::size_t t = 0;
  std::size_t after_star = std::string_view::npos;
  std::size_t star_text = 0;
  std::string_view literal;
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      after_star = ++p;
      if (p == pattern.size()) return true;
      literal = literal_prefix(pattern.substr(p));
      t = star_text = next_candidate(literal, text, t);
      continue;
    }
    if (p < pattern.size() && match_one(pattern, p, text[t])) {
      ++t;
      continue;
    }
    if (after_star == std::string_view::npos) return false;
    p = after_star;
    t = star_text = next_candidate(literal, text, star_text + 1);
  }
  return pattern.find_first_not_of('*', p) == std::string_view::npos;
}

std::string_view literal_suffix(std::string_view pattern) {
  for (;;) {
    std::size_t at = literal_prefix(pattern).size();
    if (at == pattern.size()) return pattern;
    match_one(pattern, at, 0);  // It steps over a star too.
    pattern.remove_prefix(at);
  }
}

bool allows_beginning(std::string_view pattern, std::string_view beginning) {
  std::size_t at = 0;
  for (const char c : beginning) {
    if (at == pattern.size()) return false;
    if (pattern[at] == '*') return true;
    if (!match_one(pattern, at, c)) return false;
  }
  return true;
}

Glob::Glob(std::string_view pattern) : pattern_(pattern), stars_(pattern.size() / 64 + 1) {
  for (std::size_t at = 0; at < pattern.size();) {
    if (pattern[at] == '*') {
      stars_[elements_.size() / 64] |= bit_in_word(elements_.size());
      ++at;
    } else {
      elements_.push_back(at);
      match_one(pattern, at, 0);
    }
  }
  reached_.resize(elements_.size() / 64 + 1);
  by_byte_.resize(known_.size() * reached_.size());
}

const std::uint64_t* Glob::elements_matching(char c) {
  const auto byte = static_cast<unsigned char>(c);
  std::uint64_t* row = &by_byte_[byte * reached_.size()];
  if (known_[byte]) return row;
  known_[byte] = true;
  for (std::size_t i = 0; i < elements_.size(); ++i) {
    std::size_t at = elements_[i];
    if (match_one(pattern_, at, c)) row[i / 64] |= bit_in_word(i);
  }
  return row;
}

bool Glob::matches(std::string_view text) {
  const std::size_t all = elements_.size();
  if (text.size() < all) return false;
  const std::size_t spare = text.size() - all;  // what the stars take
  const std::uint64_t last_star = stars_[all / 64] & bit_in_word(all);
  std::fill(reached_.begin(), reached_.end(), 0);
  reached_[0] = 1;
  for (std::size_t t = 0; t < text.size() && (reached_.back() & last_star) == 0; ++t) {
    const std::uint64_t* row = elements_matching(text[t]);
    // Ways that are further behind cannot arrive any more, and none is further ahead.
    const std::size_t last = std::min(t + 1, all) / 64;
    std::uint64_t carry = 0;
    std::uint64_t any = 0;
    for (std::size_t word = (t - std::min(t, spare)) / 64; word <= last; ++word) {
      const std::uint64_t moving = reached_[word] & row[word];
      reached_[word] = (reached_[word] & stars_[word]) | (moving << 1) | carry;
      carry = moving >> 63;
      any |= reached_[word];
    }
    if (any == 0) return false;
  }
  return (reached_.back() & bit_in_word(all)) != 0;
}

}  // namespace steward::kv
