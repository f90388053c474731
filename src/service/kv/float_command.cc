// INCRBYFLOAT. Redis computes with `long double`, which differs between processors. This computes
// in software with the precision that it has on x86-64.

#include <algorithm>
#include <boost/multiprecision/cpp_bin_float.hpp>
#include <boost/multiprecision/cpp_int.hpp>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "service/kv/command_table.h"
#include "service/kv/later_commands.h"
#include "service/kv/storing.h"

namespace steward::kv {
namespace {

namespace mp = boost::multiprecision;
using Float = mp::cpp_bin_float_double_extended;

constexpr std::size_t kLongestNumber = 400;
constexpr std::int64_t kLargestExponent = 308;
constexpr unsigned kDecimals = 17;
constexpr std::uint64_t kDecimalScale = 100'000'000'000'000'000;  // 10 to the power of kDecimals
constexpr std::uint64_t kPricePerSum = 16'384;

BytesView without_sign(BytesView text) {
  return text.substr(text.starts_with('-') || text.starts_with('+') ? 1 : 0);
}

bool is_digits(BytesView text) {
  return !text.empty() && text.find_first_not_of("0123456789") == BytesView::npos;
}

// Boost throws for what it cannot read, and takes long for a large exponent.
std::optional<Float> parse_float(BytesView text) {
  if (text.size() > kLongestNumber) return std::nullopt;
  const std::string number = lower_case(without_sign(text));
  if (number == "inf" || number == "infinity") return std::numeric_limits<Float>::infinity();
  const std::size_t mark = number.find('e');
  std::string digits = number.substr(0, mark);
  if (const std::size_t point = digits.find('.'); point != std::string::npos)
    digits.erase(point, 1);
  if (!is_digits(digits)) return std::nullopt;
  if (mark != std::string::npos) {
    const BytesView exponent = without_sign(BytesView(number).substr(mark + 1));
    if (!is_digits(exponent) || exponent.size() > 4 ||
        std::stoi(Bytes(exponent)) > kLargestExponent) {
      return std::nullopt;
    }
  }
  const Float size(number);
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

void run_incrbyfloat(Keyspace& map, const Call& call, Value& reply) {
  call.work += kPricePerSum;
  const bool is_short = map.length(key_of(call)) <= kLongestNumber;
  const auto before = is_short ? parse_float(map.get(key_of(call)).value_or("0")) : std::nullopt;
  const auto change = parse_float(call.command.args(2));
  if (!before || !change) return set_error(reply, "ERR value is not a valid float");
  const Float sum = *before + *change;
  if (!mp::isfinite(sum) || mp::abs(sum) > std::numeric_limits<double>::max()) {
    return set_error(reply, "ERR increment would produce NaN or Infinity");
  }
  std::string text = format_float(sum);
  if (store(map, key_of(call), text, reply)) reply.set_bulk(std::move(text));
}

}  // namespace steward::kv
