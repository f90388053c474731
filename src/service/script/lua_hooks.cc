#include "service/script/lua_hooks.h"

#include <cmath>
#include <cstdio>
#include <cstring>
#include <optional>
#include <string>

#include "common/check.h"
#include "service/script/exact_math.h"
#include "service/script/number_text.h"

namespace steward::script::hooks {
namespace {

constexpr std::size_t kNumberBytes = 32;
constexpr std::size_t kItemBytes = 512;

void copy_out(const std::string& text, char* out, std::size_t room) {
  STEWARD_CHECK(text.size() < room);
  std::memcpy(out, text.c_str(), text.size() + 1);
}

bool copy_out(std::optional<double> number, double* out) {
  *out = number.value_or(0);
  return number.has_value();
}

}  // namespace

void stop() { throw Stop(); }

unsigned hash_all(const char* text, std::size_t size) {
  static_assert(std::endian::native == std::endian::little);
  constexpr std::uint64_t kMultiplier = 0x9e3779b97f4a7c15;
  count(2 * static_cast<std::int64_t>(size) / kBytesPerUnit);
  std::uint64_t hash = size;
  const auto mix = [&hash, text](std::size_t at) {
    std::uint64_t word = 0;
    std::memcpy(&word, text + at, sizeof word);
    hash = (hash ^ word) * kMultiplier;
    hash ^= hash >> 32;
  };
  for (std::size_t at = 0; at + sizeof hash < size; at += sizeof hash) mix(at);
  mix(size - sizeof hash);
  return static_cast<unsigned>((hash * kMultiplier) >> 32);
}

double power(double base, double exponent) {
  return host.has_exact_numbers ? exact_power(base, exponent) : std::pow(base, exponent);
}

std::int64_t to_integer(double number) {
  return host.has_exact_numbers ? truncated(number) : static_cast<std::int64_t>(number);
}

void write_number(char* out, double number) {
  if (host.has_exact_numbers) return copy_out(number_to_text(number, 14), out, kNumberBytes);
  std::snprintf(out, kNumberBytes, "%.14g", number);
}

bool read_number(const char* text, double* number) {
  return copy_out(text_to_number(text), number);
}

bool read_in_base(const char* text, int base, double* number) {
  return copy_out(text_to_number(text, base), number);
}

void format_number(char* out, const char* item, double number) {
  copy_out(format_item(item, number), out, kItemBytes);
}

void format_text(char* out, const char* item, const char* text) {
  copy_out(format_item(item, {text, strnlen(text, kItemBytes)}), out, kItemBytes);
}

}  // namespace steward::script::hooks
