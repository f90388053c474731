// The power is 2^(exponent * log2(base)). Both functions reduce their argument with a table and sum
// a Taylor series. Ziv's rounding test then accepts the approximation only if every number within
// its error bound rounds to the same `double`.

#include "service/script/fixed_point_power.h"

#include <mpfr.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>

namespace steward::script {
namespace {

using Fraction = __uint128_t;  // A number in [0, 1), in units of 2^-128.
using Logarithm = __int128_t;  // A number in (-2048, 2048), in units of 2^-116.

constexpr int kWholeBits = 12;  // of a Logarithm, with its sign
constexpr Logarithm kLogarithmOfTwo = Logarithm{1} << (128 - kWholeBits);
constexpr Logarithm kSurelyNormal = 1020 * kLogarithmOfTwo;
constexpr Logarithm kSurelyOutOfRange = 1100 * kLogarithmOfTwo;

constexpr int kStoredBits = 52;  // of the significand of a double
constexpr int kExponentBias = 1023;
constexpr int kIndexBits = 8;
constexpr std::size_t kTableRows = std::size_t{1} << kIndexBits;
constexpr int kReciprocalBits = 24;

constexpr Fraction one_over(unsigned divisor) { return ~Fraction{0} / divisor; }

// These are the coefficients from the highest power down to the square.
constexpr std::array kLogSeries = {one_over(12), one_over(11), one_over(10), one_over(9),
                                   one_over(8),  one_over(7),  one_over(6),  one_over(5),
                                   one_over(4),  one_over(3),  one_over(2)};
constexpr std::array kExpSeries = {one_over(5040), one_over(720), one_over(120),
                                   one_over(24),   one_over(6),   one_over(2)};

// The result is too small by less than three units.
Fraction product_of(Fraction left, Fraction right) {
  const Fraction left_low = static_cast<std::uint64_t>(left);
  const Fraction right_low = static_cast<std::uint64_t>(right);
  return (left >> 64) * (right >> 64) + ((left >> 64) * right_low >> 64) +
         (left_low * (right >> 64) >> 64);
}

// Returns the first 128 bits after the point of the number's magnitude, and overwrites the number.
Fraction take_fraction(mpfr_ptr number) {
  Fraction bits = 0;
  mpfr_abs(number, number, MPFR_RNDZ);
  for (int half = 0; half < 2; ++half) {
    mpfr_frac(number, number, MPFR_RNDZ);
    mpfr_mul_2ui(number, number, 64, MPFR_RNDZ);
    bits = bits << 64 | mpfr_get_ui(number, MPFR_RNDZ);
  }
  return bits;
}

// MPFR rounds correctly, so every host computes the same tables.
struct PowerTables {
  PowerTables() {
    __mpfr_struct number{};
    mpfr_init2(&number, 192);
    for (std::size_t i = 0; i < kTableRows; ++i) {
      reciprocals[i] = ((kTableRows << kReciprocalBits) - 1) / (kTableRows + i) + 1;
      mpfr_set_ui_2exp(&number, reciprocals[i], -kReciprocalBits, MPFR_RNDZ);
      mpfr_log2(&number, &number, MPFR_RNDZ);
      logarithms[i] = take_fraction(&number);
      mpfr_set_ui_2exp(&number, i, -kIndexBits, MPFR_RNDZ);
      mpfr_exp2(&number, &number, MPFR_RNDZ);
      powers[i] = take_fraction(&number);
    }
    mpfr_const_log2(&number, MPFR_RNDZ);
    ln_2 = take_fraction(&number);
    mpfr_const_log2(&number, MPFR_RNDZ);
    mpfr_ui_div(&number, 1, &number, MPFR_RNDZ);
    log2_e_minus_1 = take_fraction(&number);
    mpfr_clear(&number);
    mpfr_free_cache2(MPFR_FREE_LOCAL_CACHE);
  }

  std::array<std::uint64_t, kTableRows> reciprocals{};  // 2^24 / (1 + i/256), rounded up
  std::array<Fraction, kTableRows> logarithms{};        // -log2(reciprocals[i] / 2^24)
  std::array<Fraction, kTableRows> powers{};            // 2^(i/256) - 1
  Fraction ln_2 = 0;
  Fraction log2_e_minus_1 = 0;
};

// The magnitude of a normal number is significand * 2^(exponent - 52).
struct BinaryParts {
  std::uint64_t significand;
  int exponent;
};

BinaryParts binary_parts_of(double number) {
  constexpr std::uint64_t kHiddenBit = std::uint64_t{1} << kStoredBits;
  const auto bits = std::bit_cast<std::uint64_t>(std::abs(number));
  return {kHiddenBit + bits % kHiddenBit, static_cast<int>(bits >> kStoredBits) - kExponentBias};
}

// Returns log2 of the magnitude. The reduced argument z is exact and hardly exceeds 2^-8, so the
// series omits less than 2^-107, and the whole error is below 2^-106.
Logarithm logarithm_of(double number, const PowerTables& tables) {
  const auto [significand, exponent] = binary_parts_of(number);
  const std::size_t row = (significand >> (kStoredBits - kIndexBits)) % kTableRows;
  const Fraction one_plus_z = Fraction{significand} * tables.reciprocals[row];
  const Fraction z = one_plus_z << (128 - kStoredBits - kReciprocalBits);
  Fraction sum = 0;
  for (const Fraction coefficient : kLogSeries) sum = coefficient - product_of(z, sum);
  const Fraction ln = z - product_of(product_of(z, z), sum);
  const Fraction fraction = tables.logarithms[row] + ln + product_of(ln, tables.log2_e_minus_1);
  return exponent * kLogarithmOfTwo + static_cast<Logarithm>(fraction >> kWholeBits);
}

// The factor is below 2^32, so the error grows to less than 2^-73. The product saturates at
// kSurelyOutOfRange.
Logarithm scaled_by(Logarithm logarithm, double factor) {
  const auto [significand, exponent] = binary_parts_of(factor);
  const auto magnitude = static_cast<Fraction>(logarithm < 0 ? -logarithm : logarithm);
  auto product =
      static_cast<Logarithm>(product_of(magnitude, Fraction{significand} << (127 - kStoredBits)));
  if (const int shift = exponent + 1; shift < 0) {
    product >>= std::min(-shift, 127);
  } else {
    product = product > (kSurelyOutOfRange >> shift) ? kSurelyOutOfRange : product << shift;
  }
  return (logarithm < 0) == (factor < 0) ? product : -product;
}

// Returns 2^fraction - 1, with an error below 2^-81. Every step rounds down, so no sum overflows.
Fraction exp2_minus_1(Fraction fraction, const PowerTables& tables) {
  const Fraction coarse = tables.powers[static_cast<std::size_t>(fraction >> (128 - kIndexBits))];
  const Fraction z = product_of(fraction << kIndexBits >> kIndexBits, tables.ln_2);
  Fraction sum = 0;
  for (const Fraction coefficient : kExpSeries) sum = coefficient + product_of(z, sum);
  const Fraction fine = z + product_of(product_of(z, z), sum);
  return coarse + fine + product_of(coarse, fine);
}

// The significand has an error below 2^-72. It is rounded only if it is at least 2^-68 away from
// the midpoint between two doubles.
std::optional<double> rounded_exp2(Logarithm logarithm, const PowerTables& tables) {
  if (logarithm >= kSurelyOutOfRange) return std::numeric_limits<double>::infinity();
  if (logarithm <= -kSurelyOutOfRange) return 0.0;
  if (logarithm > kSurelyNormal || logarithm < -kSurelyNormal) return std::nullopt;
  const Fraction fraction = exp2_minus_1(static_cast<Fraction>(logarithm) << kWholeBits, tables);
  constexpr std::uint16_t kMidpoint = 0x8000;
  const auto guard = static_cast<std::uint16_t>(fraction >> (128 - kStoredBits - 16));
  if (guard == kMidpoint || guard == kMidpoint - 1) return std::nullopt;
  const auto biased = static_cast<std::uint64_t>((logarithm >> (128 - kWholeBits)) + kExponentBias);
  const auto stored = static_cast<std::uint64_t>(fraction >> (128 - kStoredBits));
  return std::bit_cast<double>((biased << kStoredBits) + stored + (guard >= kMidpoint ? 1U : 0U));
}

// Powers of integers just above 2^53 are often ties, which no approximation decides. This product
// is exact, and IEEE 754 prescribes how its conversion rounds.
std::optional<double> integer_power(double base, double exponent) {
  if (base < 2 || base > 0x1p53 || base != std::floor(base)) return std::nullopt;
  if (exponent < 1 || exponent != std::floor(exponent)) return std::nullopt;
  __uint128_t power = 1;
  for (int factors = 0; factors < exponent; ++factors) {
    if (__builtin_mul_overflow(power, static_cast<std::uint64_t>(base), &power))
      return std::nullopt;
  }
  return static_cast<double>(power);
}

}  // namespace

std::optional<double> fixed_point_power(double base, double exponent) {
  if (exponent == 0) return 1.0;
  if (!std::isnormal(exponent) || std::abs(exponent) >= 0x1p32) return std::nullopt;
  if (base == 0 && !std::signbit(base) && exponent > 0) return 0.0;
  if (!std::isnormal(base) || (base < 0 && exponent != std::floor(exponent))) return std::nullopt;
  static const PowerTables tables;
  auto magnitude = rounded_exp2(scaled_by(logarithm_of(base, tables), exponent), tables);
  if (!magnitude) magnitude = integer_power(std::abs(base), exponent);
  if (!magnitude) return std::nullopt;
  return base < 0 && static_cast<std::int64_t>(exponent) % 2 != 0 ? -*magnitude : *magnitude;
}

}  // namespace steward::script
