// Matches Lua 5.1 patterns in a limited number of steps. Lua's own matcher can neither be
// interrupted nor kept from overflowing the stack.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace steward::script {

class Matcher {
 public:
  static constexpr std::uint64_t kPricePerStep = 4;  // The caller charges it.

  struct Capture {
    enum class Kind { kOpen, kText, kPosition };
    Kind kind = Kind::kOpen;
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  // `pattern` has no anchor at its beginning. Both outlive the matcher.
  Matcher(std::string_view subject, std::string_view pattern)
      : subject_(subject), pattern_(pattern.substr(0, pattern.find('\0'))) {}

  // Returns the end of a match that begins at `begin`. It gives up after about `most_steps`, or
  // when its steps cost more than the counted work that is left.
  std::optional<std::size_t> match_at(std::size_t begin, std::uint64_t most_steps);

  // These describe the last call.
  std::span<const Capture> captures() const { return std::span(captures_).first(count_); }
  std::uint64_t steps() const { return steps_; }
  const char* error() const { return error_; }  // null unless the pattern is wrong

 private:
  using End = std::optional<std::size_t>;
  // `at` is a place in the subject, and `item` one in the pattern.
  struct Place {
    std::size_t at = 0;
    std::size_t item = 0;
  };

  End match(Place place);
  End match_items(Place place);
  bool pass_escape(Place& place);
  End repeat(Place place, std::size_t class_end);
  End open_capture(Place place);
  End close_capture(Place place);
  End end_of_subject(Place place) const;
  End balanced(Place place);
  End same_as_capture(std::size_t at, char digit);
  End end_of_class(std::size_t item);
  bool accepts(char byte, std::size_t item, std::size_t class_end);
  bool accepts_at(Place place, std::size_t class_end);
  char symbol(std::size_t item) const { return item < pattern_.size() ? pattern_[item] : '\0'; }
  bool has_stopped() const { return error_ != nullptr || steps_ > most_steps_; }
  End fail(const char* error);

  const std::string_view subject_;
  const std::string_view pattern_;
  std::array<Capture, 32> captures_{};
  std::size_t count_ = 0;
  std::uint64_t steps_ = 0;
  std::uint64_t most_steps_ = 0;
  int depth_ = 0;
  const char* error_ = nullptr;
};

}  // namespace steward::script
