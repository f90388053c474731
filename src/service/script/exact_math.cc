#include "service/script/exact_math.h"

#include <mpfr.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <optional>

#include "common/probe.h"
#include "service/script/fixed_point_power.h"
#include "service/script/lua_hooks.h"

namespace steward::script {
namespace {

// MPFR raises its precision until it can round, so the prices are those of hard arguments.
constexpr std::int64_t kPricePerSimpleResult = 64;
constexpr std::int64_t kPricePerRounding = 256;
constexpr std::int64_t kPricePerFunction = 8192;
constexpr std::int64_t kPricePerSlowFunction = 16'384;
constexpr std::int64_t kPricePerQuotientBit = 4;
constexpr std::int64_t kPricePerFixedPointPower = 64;

using Limits = std::numeric_limits<double>;

// The numbers of MPFR that one thread computes with.
class Registers {
 public:
  Registers() { mpfr_inits2(Limits::digits, &first_, &second_, &result_, nullptr); }
  ~Registers() {
    mpfr_clears(&first_, &second_, &result_, nullptr);
    mpfr_free_cache2(MPFR_FREE_LOCAL_CACHE);
  }
  Registers(const Registers&) = delete;
  Registers& operator=(const Registers&) = delete;

  static Registers& of_thread() {
    thread_local Registers registers;
    return registers;
  }

  // Within the exponent range of `double`, MPFR rounds a subnormal result only once. The range is
  // restored for a program that uses MPFR itself.
  template <typename Function>
  double compute(const Function& function, double first = 0, double second = 0) {
    const mpfr_exp_t least = mpfr_get_emin();
    const mpfr_exp_t most = mpfr_get_emax();
    mpfr_set_emin(Limits::min_exponent - Limits::digits + 1);
    mpfr_set_emax(Limits::max_exponent);
    mpfr_set_d(&first_, first, MPFR_RNDN);
    mpfr_set_d(&second_, second, MPFR_RNDN);
    mpfr_subnormalize(&result_, function(&result_, &first_, &second_, MPFR_RNDN), MPFR_RNDN);
    const double result = mpfr_get_d(&result_, MPFR_RNDN);
    mpfr_set_emin(least);
    mpfr_set_emax(most);
    return result;
  }

 private:
  __mpfr_struct first_{};
  __mpfr_struct second_{};
  __mpfr_struct result_{};
};

// The usual powers need at most one rounding, which the processor does correctly.
std::optional<double> simple_power(double base, double exponent) {
  constexpr double kLargestExact = 0x1p53;
  if (exponent == 2) return base * base;
  if (exponent == 0.5 && base > 0) return std::sqrt(base);
  if (exponent != std::floor(exponent)) return std::nullopt;
  if (base == 2 && std::abs(exponent) < 1000) return std::ldexp(1.0, static_cast<int>(exponent));
  if (base != std::floor(base) || exponent < 0 || exponent > 32) return std::nullopt;
  double product = 1;
  for (int left = static_cast<int>(exponent); left > 0; --left) product *= base;
  return std::abs(product) < kLargestExact ? std::optional(product) : std::nullopt;
}

template <int (*kFunction)(mpfr_ptr, mpfr_srcptr, mpfr_rnd_t), std::int64_t kPrice>
int math_unary(lua_State* lua) {
  const double argument = luaL_checknumber(lua, 1);
  hooks::count(kPrice);
  const auto function = [](mpfr_ptr result, mpfr_srcptr first, mpfr_srcptr /*second*/,
                           mpfr_rnd_t rounding) { return kFunction(result, first, rounding); };
  lua_pushnumber(lua, Registers::of_thread().compute(function, argument));
  return 1;
}

// In Lua's own functions, the compiler chooses which of two bad arguments the error names.
template <double (*kFunction)(double, double)>
int math_binary(lua_State* lua) {
  const double first = luaL_checknumber(lua, 1);
  const double second = luaL_checknumber(lua, 2);
  lua_pushnumber(lua, kFunction(first, second));
  return 1;
}

double exact_atan2(double y, double x) {
  hooks::count(kPricePerFunction);
  return Registers::of_thread().compute(mpfr_atan2, y, x);
}

// A remainder needs no rounding, but the C library may take a step for each bit of the quotient.
double counted_fmod(double dividend, double divisor) {
  const auto exponent_of = [](double number) {
    return std::isfinite(number) && number != 0 ? std::ilogb(number) : 0;
  };
  const int bits = std::max(exponent_of(dividend) - exponent_of(divisor), 0);
  hooks::count(kPricePerSimpleResult + kPricePerQuotientBit * bits);
  return std::fmod(dividend, divisor);
}

double counted_ldexp(double number, double exponent) {
  hooks::count(kPricePerSimpleResult);
  return std::ldexp(number, static_cast<int>(hooks::to_integer(exponent)));
}

}  // namespace

double exact_power(double base, double exponent) {
  hooks::count(kPricePerSimpleResult);
  if (const auto simple = simple_power(base, exponent)) return *simple;
  probe<"script computed a power in software">();
  // A failed attempt is free, so that no power costs more than it does without the feature.
  if (hooks::host.has_ordinary_prices) {
    if (const auto power = fixed_point_power(base, exponent)) {
      probe<"script computed a power in fixed point">();
      hooks::count(kPricePerFixedPointPower);
      return *power;
    }
  }
  hooks::count(kPricePerSlowFunction);
  return Registers::of_thread().compute(mpfr_pow, base, exponent);
}

double exact_scale(std::uint64_t mantissa, std::int64_t exponent) {
  hooks::count(kPricePerRounding);
  return Registers::of_thread().compute(
      [=](mpfr_ptr result, mpfr_srcptr /*first*/, mpfr_srcptr /*second*/, mpfr_rnd_t rounding) {
        return mpfr_set_ui_2exp(result, mantissa, exponent, rounding);
      });
}

void add_exact_math(lua_State* lua) {
  constexpr auto kFunctions = std::to_array<luaL_Reg>({
      {"acos", math_unary<mpfr_acos, kPricePerFunction>},
      {"asin", math_unary<mpfr_asin, kPricePerFunction>},
      {"atan", math_unary<mpfr_atan, kPricePerFunction>},
      {"atan2", math_binary<exact_atan2>},
      {"cos", math_unary<mpfr_cos, kPricePerFunction>},
      {"cosh", math_unary<mpfr_cosh, kPricePerFunction>},
      {"exp", math_unary<mpfr_exp, kPricePerFunction>},
      {"fmod", math_binary<counted_fmod>},
      {"ldexp", math_binary<counted_ldexp>},
      {"log", math_unary<mpfr_log, kPricePerFunction>},
      {"log10", math_unary<mpfr_log10, kPricePerSlowFunction>},
      {"mod", math_binary<counted_fmod>},
      {"pow", math_binary<exact_power>},
      {"sin", math_unary<mpfr_sin, kPricePerFunction>},
      {"sinh", math_unary<mpfr_sinh, kPricePerFunction>},
      {"tan", math_unary<mpfr_tan, kPricePerFunction>},
      {"tanh", math_unary<mpfr_tanh, kPricePerFunction>},
  });
  for (const auto& [name, function] : kFunctions) {
    lua_pushcclosure(lua, function, 0);
    lua_setfield(lua, -2, name);
  }
}

}  // namespace steward::script
