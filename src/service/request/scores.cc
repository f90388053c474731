#include "service/request/scores.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>

namespace steward::kv {
namespace {

struct ParsedDouble {
  double number = 0;
  bool is_in_range = true;
};

// Whether a number that is out of range is too small, and not too large.
bool underflows(BytesView digits, bool is_hex) {
  const std::size_t mark = digits.find_first_of(is_hex ? "pP" : "eE");
  if (mark != BytesView::npos) return digits.substr(mark + 1).starts_with('-');
  return digits.find('.') < digits.find_first_not_of("0.");
}

std::optional<ParsedDouble> parse_double(BytesView text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
  if (is_hex) text.remove_prefix(2);
  if (text.empty() || text.find_first_of(is_hex ? "-iI" : "-") == 0) return std::nullopt;
  ParsedDouble parsed;
  const char* const end = text.data() + text.size();
  const auto [stop, error] =
      std::from_chars(text.data(), end, parsed.number,
                      is_hex ? std::chars_format::hex : std::chars_format::general);
  if (stop != end || std::isnan(parsed.number)) return std::nullopt;
  if (error != std::errc()) {
    parsed = {underflows(text, is_hex) ? 0 : std::numeric_limits<double>::infinity(), false};
  }
  if (is_negative) parsed.number = -parsed.number;
  return parsed;
}

}  // namespace

std::optional<double> parse_score(BytesView text) {
  const auto parsed = parse_double(text);
  return parsed && parsed->is_in_range ? std::optional(parsed->number) : std::nullopt;
}

std::optional<double> parse_score_bound(BytesView text) {
  if (text.empty()) return 0;
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\n\v\f\r")));
  const auto parsed = parse_double(text);
  return parsed ? std::optional(parsed->number) : std::nullopt;
}

Bytes format_score(double score) {
  std::array<char, 32> text{};
  const int digits = std::numeric_limits<double>::max_digits10;
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), score,
                                     std::chars_format::general, digits)
                           .ptr};
}

}  // namespace steward::kv
