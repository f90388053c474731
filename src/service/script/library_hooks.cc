#include "service/script/library_hooks.h"

#include <bit>
#include <cmath>
#include <limits>

#include "common/features.h"
#include "service/script/number_text.h"

namespace steward::script::hooks {
namespace {

constexpr Rules kFirstWithLibraries = Rules::first_with(Feature::kScriptLibraries);
static_assert(kFirstWithLibraries.includes(Rules::first_with(Feature::kCountedScriptWork)) &&
              kFirstWithLibraries.includes(Rules::first_with(Feature::kExactScriptNumbers)));

bool is_digit_in_base(char byte, int base) {
  const int letter = (byte | ' ') - 'a';
  return (byte >= '0' && byte <= '9') || (letter >= 0 && letter < base - 10);
}

// --- Each of these returns `text` if that does not begin with what it skips.

const char* skip_sign(const char* text) { return *text == '-' || *text == '+' ? text + 1 : text; }

const char* skip_digits(const char* text, int base) {
  for (; is_digit_in_base(*text, base); ++text) count(kByte);
  return text;
}

const char* skip_finite(const char* text, int base, std::string_view exponent_mark) {
  if (!is_digit_in_base(text[*text == '.' ? 1 : 0], base)) return text;
  text = skip_digits(text, base);
  if (*text == '.') text = skip_digits(text + 1, base);
  if (!begins_with_word(text, exponent_mark)) return text;
  const char* const exponent = skip_sign(text + 1);
  return is_digit_in_base(*exponent, 10) ? skip_digits(exponent, 10) : text;
}

const char* skip_nan_payload(const char* text) {
  if (*text != '(') return text;
  const char* end = text + 1;
  for (; is_digit_in_base(*end, 36) || *end == '_'; ++end) count(kJsonByte);
  return *end == ')' ? end + 1 : text;
}

const char* skip_magnitude(const char* text) {
  if (begins_with_word(text, "inf")) return text + (begins_with_word(text, "infinity") ? 8 : 3);
  if (begins_with_word(text, "nan")) return skip_nan_payload(text + 3);
  if (*text == '0' && begins_with_word(text + 1, "x")) {
    const char* const end = skip_finite(text + 2, 16, "p");
    if (end != text + 2) return end;
  }
  return skip_finite(text, 10, "e");
}

}  // namespace

double with_canonical_nan(double number) {
  return std::isnan(number) ? std::bit_cast<double>(std::uint64_t{0x7ff8} << 48) : number;
}

bool begins_with_word(const char* text, std::string_view word) {
  for (const char letter : word) {
    if ((*text | ' ') != letter) return false;
    ++text;
  }
  return true;
}

const char* read_json_number(const char* text, double* number) {
  const char* const magnitude = skip_sign(text);
  const char* const end = skip_magnitude(magnitude);
  if (end == magnitude) return text;
  *number = text_to_number({text, end}).value_or(std::numeric_limits<double>::quiet_NaN());
  return end;
}

std::string write_json_number(double number, int digits) {
  if (digits == 14) return number_to_text(number, digits);
  return format_item("%." + std::to_string(digits) + "g", number);
}

}  // namespace steward::script::hooks
