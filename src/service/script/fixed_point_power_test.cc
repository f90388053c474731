#include "service/script/fixed_point_power.h"

#include <gtest/gtest.h>

#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <ios>
#include <random>

#include "service/script/exact_math.h"

namespace steward::script {
namespace {

class FixedPointPower : public testing::Test {
 protected:
  static constexpr int kDraws = 10'000;

  // Outside a script, exact_power computes as in version 8, with MPFR.
  void compare(double base, double exponent) {
    const auto power = fixed_point_power(base, exponent);
    declined_ += power ? 0 : 1;
    if (!power) return;
    EXPECT_EQ(std::bit_cast<std::uint64_t>(*power),
              std::bit_cast<std::uint64_t>(exact_power(base, exponent)))
        << std::hexfloat << base << " ^ " << exponent;
  }

  double between(double least, double most) {
    return least + (most - least) * static_cast<double>(random_() >> 11) * 0x1p-53;
  }

  // With --gtest_shuffle and --gtest_repeat, each repetition draws other arguments.
  std::mt19937_64 random_{static_cast<std::uint64_t>(
      GTEST_FLAG_GET(shuffle) ? testing::UnitTest::GetInstance()->random_seed() : 1)};
  int declined_ = 0;
};

TEST_F(FixedPointPower, ComputesNearlyAllOrdinaryPowers) {
  for (int i = 0; i < kDraws; ++i) {
    compare(0.5, between(0, 100));
    compare(between(0, 1e6), between(-5, 5));
    compare(between(-3, -0.5), std::floor(between(-400, 400)));
  }
  EXPECT_LT(declined_, 10);
}

// The error is largest for a huge exponent and a base just below the end of a row of the table.
TEST_F(FixedPointPower, AgreesWithMpfrOverTheWholeRange) {
  for (int i = 0; i < kDraws; ++i) {
    compare(1 + between(-1e-7, 1e-7), between(-0x1p32, 0x1p32));
    const double base = std::abs(std::bit_cast<double>(random_()));
    compare(base, between(-1200, 1200) / std::log2(base));
    compare(base, std::bit_cast<double>(random_()));
  }
  EXPECT_LT(declined_, kDraws);
}

TEST_F(FixedPointPower, AgreesWithMpfrOnSpecialArguments) {
  constexpr std::array kValues = {
      0.0,         5e-324, 0x1p-1022,   0x1p-53, 0.25,     0.5,        1 - 0x1p-53, 1.0,
      1 + 0x1p-52, 1.5,    2 - 0x1p-52, 2.0,     3.0,      9.0,        1020.0,      1024.0,
      1075.0,      1101.0, 0x1p32 - 1,  1.7e308, HUGE_VAL, double{NAN}};
  for (const double base : kValues) {
    for (const double exponent : kValues) {
      for (const double sign : {1.0, -1.0}) {
        compare(sign * base, exponent);
        compare(sign * base, -exponent);
      }
    }
  }
}

// These cubes are odd and have 54 bits, so each lies exactly between two doubles.
TEST_F(FixedPointPower, DecidesOnlyTheTiesOfIntegers) {
  for (int base = 210'001; base < 212'000; base += 2) {
    ASSERT_FALSE(fixed_point_power(base / 2.0, 3)) << base;
    compare(base, 3);
    compare(-1024.0 * base, 3);
  }
  compare(10, 23);
  EXPECT_EQ(declined_, 0);
}

}  // namespace
}  // namespace steward::script
