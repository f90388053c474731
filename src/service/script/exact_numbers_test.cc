// The numbers of scripts depend on no platform, and are otherwise those of Redis.

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <array>
#include <bit>
#include <cmath>
#include <random>
#include <utility>
#include <vector>

#include "service/script/interpreter.h"

namespace steward::script {
namespace {

class ExactNumbers : public testing::Test {
 protected:
  Bytes text_of(BytesView source, const std::vector<BytesView>& arguments = {},
                Rules rules = Rules::newest()) {
    const Commands echo = [](std::vector<Bytes> words, std::uint64_t& /*work*/) {
      return Reply{Reply::Kind::kBulk, words.back()};
    };
    return interpreter_.run(rules, source, {}, arguments, echo).reply.text;
  }

  Bytes value_of(BytesView expression) {
    return text_of(fmt::format("local z = 0 return redis.call('echo', {})", expression));
  }

  // Version 7 asks the C library.
  void expect_as_in_version_7(BytesView source, const std::vector<BytesView>& arguments) {
    EXPECT_EQ(text_of(source, arguments), text_of(source, arguments, Rules(7)))
        << arguments.front() << " " << arguments.back();
  }

  template <std::size_t kSize>
  Bytes draw(const std::array<BytesView, kSize>& choices) {
    return Bytes(choices.at(random_() % kSize));
  }

  Interpreter interpreter_;
  std::mt19937_64 random_{1};
};

// The GNU C library gives different results for this power with and without FMA.
TEST_F(ExactNumbers, EveryWayToAPowerGivesTheCorrectlyRoundedResult) {
  for (const char* power : {"0.5 ^ (209 / 3600)", "0.5 ^ ((z + 209) / 3600)",
                            "'0.5' ^ (209 / 3600)", "math.pow(0.5, 209 / 3600)"}) {
    EXPECT_EQ(value_of(power), "0.96055787390893477") << power;
  }
}

// The digits come from exact arithmetic.
TEST_F(ExactNumbers, FunctionsAreCorrectlyRounded) {
  for (const auto& [expression, value] : std::vector<std::pair<BytesView, BytesView>>{
           {"math.exp(1)", "2.7182818284590451"},
           {"math.exp(-740)", "4.1995579896505956e-322"},
           {"math.log(10)", "2.3025850929940459"},
           {"math.log10(2)", "0.3010299956639812"},
           {"math.log10(1000)", "3"},
           {"math.sin(1e22)", "-0.85220084976718879"},
           {"math.cos(0.5)", "0.87758256189037276"},
           {"math.tan(0.5)", "0.54630248984379048"},
           {"math.asin(0.5)", "0.52359877559829893"},
           {"math.acos(0.5)", "1.0471975511965979"},
           {"math.atan(0.5)", "0.46364760900080609"},
           {"math.atan2(1, -2)", "2.677945044588987"},
           {"math.sinh(0.5)", "0.52109530549374738"},
           {"math.cosh(0.5)", "1.1276259652063807"},
           {"math.tanh(0.5)", "0.46211715726000974"},
           {"math.deg(math.pi)", "180"},
           {"math.rad(180)", "3.1415926535897931"},
           {"math.mod(-7, 4)", "-3"},
           {"10 ^ 23", "9.9999999999999992e+22"},
           {"3 ^ 32", "1853020188851841"},
           {"7 ^ 30", "2.2539340290692256e+25"},
           {"(-3) ^ 3", "-27"},
           {"10 ^ -320", "9.9998886718268301e-321"},
           {"2 ^ -1074", "4.9406564584124654e-324"},
           {"2 ^ -1075", "0"},
           {"2 ^ 1024", "inf"},
       }) {
    EXPECT_EQ(value_of(expression), value) << expression;
  }
}

TEST_F(ExactNumbers, SpecialPowersAreThoseOfTheCStandard) {
  constexpr std::array kValues = {"0", "-0", "1", "-1", "2", "-2", "0.5", "inf", "-inf", "nan"};
  for (const char* base : kValues) {
    for (const char* exponent : kValues) {
      expect_as_in_version_7("local x = ARGV[1] ^ ARGV[2] return x == x and tostring(x) or 'nan'",
                             {base, exponent});
    }
  }
}

TEST_F(ExactNumbers, NanHasNoSign) {
  for (const char* nan : {"z / z", "-(z / z)", "math.sqrt(-1)", "tonumber('-nan')"}) {
    for (const char* text : {"{}", "tostring({})", "({}) .. ''", "('%f'):format({})"}) {
      EXPECT_EQ(value_of(fmt::format(fmt::runtime(text), nan)), "nan") << nan << " in " << text;
    }
  }
}

TEST_F(ExactNumbers, IntegersThatDoNotFitAreThoseOfX86) {
  EXPECT_EQ(value_of("('%d %d'):format(1e30, z / z)"), "-9223372036854775808 -9223372036854775808");
  EXPECT_EQ(value_of("('%x %x %x'):format(-1, 2^63, 1e30)"), "ffffffffffffffff 8000000000000000 0");
  EXPECT_EQ(value_of("('%c'):format(2^40 + 65) .. ('abc'):sub(1e30)"), "abc");
}

TEST_F(ExactNumbers, AreFormattedAsInVersion7) {
  constexpr auto kFlags = std::to_array<BytesView>({"", "", "-", "+", " ", "#", "0"});
  constexpr auto kWidths = std::to_array<BytesView>({"", "", "7", "99"});
  constexpr auto kPrecisions = std::to_array<BytesView>({"", "", ".", ".1", ".17", ".99"});
  constexpr auto kKinds =
      std::to_array<BytesView>({"d", "o", "u", "x", "X", "e", "E", "f", "g", "G"});
  for (int i = 0; i < 3000; ++i) {
    Bytes item = "%";
    for (int flag = 0; flag < 2; ++flag) item += draw(kFlags);
    item += draw(kWidths);
    item += draw(kPrecisions);
    const Bytes kind = draw(kKinds);
    // The C library's integers are comparable only within their range.
    const bool is_real = BytesView("eEfgG").find(kind) != BytesView::npos;
    const std::uint64_t bits = random_();
    const double number = is_real && i % 2 == 0
                              ? std::bit_cast<double>(bits)
                              : static_cast<double>(bits >> (1 + random_() % 63)) / 8;
    if (std::isnan(number)) continue;
    expect_as_in_version_7(
        "local x = ARGV[2] + 0 return ARGV[1]:format(x) .. -x .. redis.call('echo', x)",
        {item + kind, fmt::format("{}", number)});
  }
}

TEST_F(ExactNumbers, AreReadAsInVersion7) {
  constexpr auto kPieces = std::to_array<BytesView>({"0",
                                                     "1",
                                                     "7",
                                                     "1",
                                                     "0x",
                                                     "0x",
                                                     ".",
                                                     "e",
                                                     "e-",
                                                     "p",
                                                     "p-",
                                                     "-",
                                                     "+",
                                                     " ",
                                                     "f",
                                                     "inf",
                                                     "308",
                                                     "324",
                                                     "1074",
                                                     "99999999999999999999",
                                                     "00000000000000000000",
                                                     "8000000000000401"});
  for (int i = 0; i < 5000; ++i) {
    Bytes text;
    for (std::uint64_t left = random_() % 6; left > 0; --left) text += draw(kPieces);
    expect_as_in_version_7(R"(
      local function show(x) return x and ('%.17g '):format(x) or 'nil ' end
      return show(tonumber(ARGV[1])) .. show(tonumber(ARGV[1], 16)) .. show(tonumber(ARGV[1], 8)))",
                           {text});
  }
}

}  // namespace
}  // namespace steward::script
