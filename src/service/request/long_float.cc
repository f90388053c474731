#include "service/request/long_float.h"

#include <algorithm>
#include <boost/multiprecision/cpp_bin_float.hpp>
#include <boost/multiprecision/cpp_int.hpp>
#include <limits>
#include <string>

#include "service/request/words.h"

namespace steward::kv {
namespace {

namespace mp = boost::multiprecision;
using Float = mp::cpp_bin_float_double_extended;

constexpr std::int64_t kLargestExponent = 308;
constexpr unsigned kDecimals = 17;
constexpr std::uint64_t kDecimalScale = 100'000'000'000'000'000;  // 10 to the power of kDecimals

BytesView without_sign(BytesView text) {
  return text.substr(text.starts_with('-') || text.starts_with('+') ? 1 : 0);
}

bool is_digits(BytesView text) {
  return !text.empty() && text.find_first_not_of("0123456789") == BytesView::npos;
}

Float parse_float(BytesView text) {
  const Float size(lower_case(without_sign(text)));
  return text.starts_with('-') ? -size : size;
}

// As "%.17Lf" does it, which rounds a tie to the even digit, but without trailing zeros.
std::string format_float(const Float& number) {
  constexpr int kBits = std::numeric_limits<Float>::digits;
  int exponent = 0;
  const Float fraction = mp::frexp(mp::abs(number), &exponent);
  mp::cpp_int scaled = mp::ldexp(fraction, kBits).convert_to<std::uint64_t>();
  scaled *= kDecimalScale;
  if (exponent >= kBits) {
    scaled <<= static_cast<unsigned>(exponent - kBits);
  } else {
    const auto shift = static_cast<unsigned>(kBits - exponent);
    scaled += (mp::cpp_int(1) << (shift - 1)) - (mp::bit_test(scaled, shift) ? 0 : 1);
    scaled >>= shift;
  }
  std::string text = scaled.str();
  text.insert(0, kDecimals + 1 - std::min<std::size_t>(text.size(), kDecimals + 1), '0');
  text.insert(text.size() - kDecimals, ".");
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return number < 0 && text != "0" ? "-" + text : text;
}

}  // namespace

bool is_infinity(BytesView text) {
  const std::string number = lower_case(without_sign(text));
  return number == "inf" || number == "infinity";
}

// Boost throws for what it cannot read, and takes long for a large exponent.
bool is_float(BytesView text) {
  if (text.size() > kLongestNumber) return false;
  const BytesView number = without_sign(text);
  const std::size_t mark = number.find_first_of("eE");
  std::string digits(number.substr(0, mark));
  if (const std::size_t point = digits.find('.'); point != std::string::npos)
    digits.erase(point, 1);
  if (!is_digits(digits)) return is_infinity(text);
  if (mark == BytesView::npos) return true;
  const BytesView exponent = without_sign(number.substr(mark + 1));
  return is_digits(exponent) && exponent.size() <= 4 &&
         std::stoi(Bytes(exponent)) <= kLargestExponent;
}

std::optional<Bytes> add_floats(BytesView first, BytesView second) {
  if (is_infinity(first) || is_infinity(second)) return std::nullopt;
  const Float sum = parse_float(first) + parse_float(second);
  if (!mp::isfinite(sum) || mp::abs(sum) > std::numeric_limits<double>::max()) return std::nullopt;
  return format_float(sum);
}

}  // namespace steward::kv
