// These commands add to values that are numbers. For INCRBYFLOAT, Redis computes with
// `long double`, which differs between processors. This file computes in software with the
// precision that the type has on x86-64.

#include <algorithm>
#include <array>
#include <boost/multiprecision/cpp_bin_float.hpp>
#include <boost/multiprecision/cpp_int.hpp>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>

#include "service/kv/command_groups.h"
#include "service/kv/command_table.h"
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

// INCR and its family: adds `change` to the integer at the key.
void change_integer(Keyspace& map, const Call& call, std::int64_t change, Value& reply) {
  constexpr std::size_t kLongestInteger = 20;
  if (map.length(key_of(call)) > kLongestInteger) return set_error(reply, kNotAnInteger);
  const auto old_value = parse_integer(map.get(key_of(call)).value_or("0"));
  if (!old_value) return set_error(reply, kNotAnInteger);
  std::int64_t value = 0;
  if (__builtin_add_overflow(*old_value, change, &value)) {
    return set_error(reply, "ERR increment or decrement would overflow");
  }
  if (store(map, key_of(call), std::to_string(value), reply)) set_integer(reply, value);
}

void run_incr(Keyspace& map, const Call& call, Value& reply) {
  change_integer(map, call, 1, reply);
}

void run_decr(Keyspace& map, const Call& call, Value& reply) {
  change_integer(map, call, -1, reply);
}

void run_incrby(Keyspace& map, const Call& call, Value& reply) {
  const auto change = parse_integer(call.command.args(2));
  if (!change) return set_error(reply, kNotAnInteger);
  change_integer(map, call, *change, reply);
}

void run_decrby(Keyspace& map, const Call& call, Value& reply) {
  const auto change = parse_integer(call.command.args(2));
  if (!change) return set_error(reply, kNotAnInteger);
  if (*change == std::numeric_limits<std::int64_t>::min()) {
    return set_error(reply, "ERR decrement would overflow");
  }
  change_integer(map, call, -*change, reply);
}

constexpr auto kNumberCommands = std::to_array<CommandSpec>({
    one_key({.name = "decr",
             .arity = 2,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Subtracts one from an integer value",
             .complexity = "O(log N)",
             .write = run_decr}),
    one_key({.name = "decrby",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Subtracts a number from an integer value",
             .complexity = "O(log N)",
             .write = run_decrby}),
    one_key({.name = "incr",
             .arity = 2,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Adds one to an integer value",
             .complexity = "O(log N)",
             .write = run_incr}),
    one_key({.name = "incrby",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Adds a number to an integer value",
             .complexity = "O(log N)",
             .write = run_incrby}),
    one_key({.name = "incrbyfloat",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "2.6.0",
             .summary = "Adds a decimal number to a value",
             .complexity = "O(N) in the length of the value",
             .write = run_incrbyfloat,
             .feature = Feature::kMoreKeyCommands,
             .is_metered = true,
             .reply_bytes_per_argument = 128}),
});

}  // namespace

std::span<const CommandSpec> number_commands() { return kNumberCommands; }

}  // namespace steward::kv
