#include "service/script/number_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <system_error>
#include <utility>

#include "common/check.h"
#include "service/script/exact_math.h"
#include "service/script/lua_hooks.h"

namespace steward::script {
namespace {

constexpr std::int64_t kPricePerConversion = 48;
constexpr std::int64_t kPricePerFraction = 192;
constexpr std::int64_t kPricePerCharacter = 4;
// With more digits than 64 bits hold, rounding can need long arithmetic.
constexpr std::size_t kLongestShortNumber = 19;
constexpr std::int64_t kPricePerLongNumber = 1024;

// --- Reading

bool is_space(char byte) { return byte == ' ' || (byte >= '\t' && byte <= '\r'); }

// Counts the work of reading the text, and returns it without the white space around it.
std::string_view begin_reading(std::string_view text) {
  hooks::count(kPricePerConversion + kPricePerCharacter * std::ssize(text));
  while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_space(text.back())) text.remove_suffix(1);
  return text;
}

// Returns whether the sign was a minus.
bool take_sign(std::string_view& text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  return is_negative;
}

bool take_hex_prefix(std::string_view& text) {
  const bool has_prefix = text.starts_with("0x") || text.starts_with("0X");
  if (has_prefix) text.remove_prefix(2);
  return has_prefix;
}

// A value that is too large becomes the largest.
std::optional<std::uint64_t> read_digits(std::string_view text, int base) {
  std::uint64_t value = std::numeric_limits<std::uint64_t>::max();
  const char* const end = text.data() + text.size();
  if (text.empty() || std::from_chars(text.data(), end, value, base).ptr != end) return {};
  return value;
}

// Removes an exponent that begins with the lower-case `mark` or its capital, and returns it.
std::optional<std::int64_t> take_exponent(std::string_view& text, char mark) {
  constexpr std::uint64_t kBeyondAnyText = 1 << 30;
  const auto* const found = std::ranges::find(text, mark, [](char byte) { return byte | ' '; });
  if (found == text.end()) return 0;
  std::string_view digits(found + 1, text.end());
  text = {text.begin(), found};
  const bool is_negative = take_sign(digits);
  const auto size = read_digits(digits, 10);
  if (!size) return std::nullopt;
  return (is_negative ? -1 : 1) * static_cast<std::int64_t>(std::min(*size, kBeyondAnyText));
}

// A call of std::from_chars would take several times the price of a character.
std::optional<unsigned> hexadecimal_digit(char byte) {
  if (byte >= '0' && byte <= '9') return static_cast<unsigned>(byte - '0');
  const auto letter = static_cast<unsigned>((byte | ' ') - 'a');
  if (letter >= 6) return std::nullopt;
  return 10 + letter;
}

std::optional<double> read_hexadecimal(std::string_view text) {
  auto exponent = take_exponent(text, 'p');
  if (!exponent || text.empty() || text == ".") return std::nullopt;
  const std::size_t point = std::min(text.find('.'), text.size());
  std::uint64_t mantissa = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (at == point) continue;
    const auto digit = hexadecimal_digit(text[at]);
    if (!digit) return std::nullopt;
    if (at > point) *exponent -= 4;
    if (mantissa >> 60 == 0) {
      mantissa = mantissa << 4 | *digit;
    } else {
      mantissa |= *digit != 0 ? 1U : 0U;  // For rounding, it matters only whether more follows.
      *exponent += 4;
    }
  }
  return exact_scale(mantissa, *exponent);
}

std::optional<double> read_decimal(std::string_view text) {
  if (text.empty() || text.starts_with('-')) return std::nullopt;
  if (text.size() > kLongestShortNumber) hooks::count(kPricePerLongNumber);
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (end != text.data() + text.size()) return std::nullopt;
  if (error == std::errc()) return value;
  // The number is out of range, and the place of its first digit says in which direction.
  const std::int64_t exponent = take_exponent(text, 'e').value_or(0);
  const auto point = static_cast<std::int64_t>(std::min(text.find('.'), text.size()));
  const auto* const first = std::ranges::find_if(text, [](char byte) { return byte > '0'; });
  return exponent + point > first - text.begin() ? std::numeric_limits<double>::infinity() : 0;
}

// --- Writing

struct Item {
  std::string_view flags;
  std::size_t width = 0;
  std::optional<int> precision = {};
  char conversion = 0;

  bool has(char flag) const { return flags.find(flag) != std::string_view::npos; }
};

Item parse_item(std::string_view text) {
  const std::size_t width = text.find_first_not_of("-+ #0", 1);
  Item item{.flags = text.substr(1, width - 1), .conversion = text.back()};
  const char* const point = std::from_chars(text.data() + width, &text.back(), item.width).ptr;
  if (*point == '.') std::from_chars(point + 1, &text.back(), item.precision.emplace(0));
  return item;
}

template <typename Number, typename... Format>
std::string characters_of(Number number, Format... format) {
  std::array<char, 512> buffer;
  const auto [end, error] = std::to_chars(buffer.begin(), buffer.end(), number, format...);
  STEWARD_CHECK(error == std::errc());
  hooks::count(kPricePerCharacter * (end - buffer.begin()));
  return {buffer.begin(), end};
}

// `prefix` is the sign or the base, and stays in front of leading zeros.
std::string padded(const Item& item, std::string prefix, std::string_view body, bool allows_zeros) {
  hooks::count(2 * kPricePerConversion);
  const std::size_t missing = item.width - std::min(item.width, prefix.size() + body.size());
  if (item.has('-')) return prefix.append(body).append(missing, ' ');
  if (item.has('0') && allows_zeros) return prefix.append(missing, '0').append(body);
  return prefix.insert(0, missing, ' ').append(body);
}

std::string sign_of(const Item& item, bool is_negative) {
  if (is_negative) return "-";
  if (item.has('+')) return "+";
  return item.has(' ') ? " " : "";
}

std::uint64_t truncated_unsigned(double number) {
  if (number >= 0x1p64) return 0;
  return number >= 0 ? static_cast<std::uint64_t>(number)
                     : static_cast<std::uint64_t>(truncated(number));
}

std::string format_integer(const Item& item, std::string prefix, std::uint64_t size, int base) {
  std::string digits = size == 0 ? "" : characters_of(size, base);
  const auto least = static_cast<std::size_t>(item.precision.value_or(1));
  digits.insert(0, least - std::min(least, digits.size()), '0');
  if (item.has('#') && base == 8 && !digits.starts_with('0')) digits.insert(0, 1, '0');
  if (item.has('#') && base == 16 && size != 0) prefix = "0x";
  return padded(item, std::move(prefix), digits, !item.precision);
}

// "%#g" keeps trailing zeros, which std::to_chars cannot do.
std::string with_all_digits(double size, int digits) {
  std::string scientific = characters_of(size, std::chars_format::scientific, digits - 1);
  std::string_view mantissa = scientific;
  const auto exponent = static_cast<int>(take_exponent(mantissa, 'e').value_or(0));
  if (exponent < -4 || exponent >= digits) return scientific;
  return characters_of(size, std::chars_format::fixed, digits - 1 - exponent);
}

std::string finite_digits(const Item& item, double size) {
  const int precision = item.precision.value_or(6);
  if (item.conversion == 'f') return characters_of(size, std::chars_format::fixed, precision);
  if (item.conversion == 'e') return characters_of(size, std::chars_format::scientific, precision);
  if (item.has('#')) return with_all_digits(size, std::max(precision, 1));
  return characters_of(size, std::chars_format::general, std::max(precision, 1));
}

std::string format_real(const Item& item, double number) {
  if (std::isnan(number)) return padded(item, sign_of(item, false), "nan", false);
  const std::string sign = sign_of(item, std::signbit(number));
  if (std::isinf(number)) return padded(item, sign, "inf", false);
  hooks::count(kPricePerFraction + kPricePerCharacter * item.precision.value_or(0));
  std::string digits = finite_digits(item, std::abs(number));
  if (item.has('#') && digits.find('.') == std::string::npos) {
    digits.insert(std::min(digits.find('e'), digits.size()), 1, '.');
  }
  return padded(item, sign, digits, true);
}

std::string format_lower_case(const Item& item, double number) {
  const std::int64_t integer = truncated(number);
  const auto bits = static_cast<std::uint64_t>(integer);
  switch (item.conversion) {
    case 'c':
      return padded(item, "",
                    std::string(1, std::abs(number) < 0x1p31 ? static_cast<char>(bits) : '\0'),
                    false);
    case 'd':
    case 'i':
      return format_integer(item, sign_of(item, integer < 0), integer < 0 ? 0 - bits : bits, 10);
    case 'o':
      return format_integer(item, "", truncated_unsigned(number), 8);
    case 'u':
      return format_integer(item, "", truncated_unsigned(number), 10);
    case 'x':
      return format_integer(item, "", truncated_unsigned(number), 16);
    default:
      return format_real(item, number);
  }
}

}  // namespace

std::int64_t truncated(double number) {
  constexpr double kBeyond = 0x1p63;
  return std::abs(number) < kBeyond ? static_cast<std::int64_t>(number)
                                    : std::numeric_limits<std::int64_t>::min();
}

std::string number_to_text(double number, int digits) {
  hooks::count(kPricePerConversion);
  const bool is_small_integer = std::abs(number) < 1e14 && number == std::floor(number);
  if (is_small_integer && (number != 0 || !std::signbit(number))) {
    return characters_of(truncated(number));
  }
  return format_real({.flags = "", .precision = digits, .conversion = 'g'}, number);
}

std::optional<double> text_to_number(std::string_view text) {
  text = begin_reading(text);
  const bool is_negative = take_sign(text);
  const auto size = take_hex_prefix(text) ? read_hexadecimal(text) : read_decimal(text);
  return size && is_negative ? -*size : size;
}

// A negative number wraps around, unless it is out of range.
std::optional<double> text_to_number(std::string_view text, int base) {
  text = begin_reading(text);
  const bool is_negative = take_sign(text);
  if (base == 16) take_hex_prefix(text);
  const auto size = read_digits(text, base);
  if (!size) return std::nullopt;
  const bool wraps = is_negative && *size != std::numeric_limits<std::uint64_t>::max();
  return static_cast<double>(wraps ? 0 - *size : *size);
}

std::string format_item(std::string_view item, double number) {
  Item parsed = parse_item(item);
  parsed.conversion = static_cast<char>(parsed.conversion | ' ');
  std::string text = format_lower_case(parsed, number);
  if (parsed.conversion == item.back()) return text;
  for (char& byte : text) byte = byte >= 'a' ? static_cast<char>(byte - ' ') : byte;
  return text;
}

std::string format_item(std::string_view item, std::string_view text) {
  const Item parsed = parse_item(item);
  if (parsed.precision) text = text.substr(0, static_cast<std::size_t>(*parsed.precision));
  return padded(parsed, "", text, false);
}

}  // namespace steward::script
