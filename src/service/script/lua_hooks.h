// What Lua's own code calls after cmake/lua.patch has changed it. Many of those places have no Lua
// state at hand, so the script that is running is described by a variable of its thread.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>

namespace steward::script::hooks {

// Prices, in units of about a nanosecond. Results of updates depend on them, so they change only
// with a feature. bench/script_cost.cc searches for those that are too low.
inline constexpr std::int64_t kSlot = 1;  // Copying or testing a value of the stack or of an array.
inline constexpr std::int64_t kNode = 2;  // The same for the entry of a hash table.
inline constexpr std::int64_t kLink = 4;  // One step along a chain, or of a search.
inline constexpr std::int64_t kColdLink = 8;  // Such a step, if it often misses the cache.
inline constexpr std::int64_t kCacheMiss = 32;
inline constexpr std::int64_t kCachedEntries = 8192;  // Larger hash tables miss the cache.
inline constexpr std::int64_t kMetatable = 8;
inline constexpr std::int64_t kCall = 16;
inline constexpr std::int64_t kString = 16;  // Interning one, without its bytes and its chain.
inline constexpr std::int64_t kResize = 64;
inline constexpr std::int64_t kSubnormal = 64;  // Many processors handle these in microcode.
inline constexpr std::int64_t kUnwoundCall = 4096;
inline constexpr std::int64_t kByte = 1;
inline constexpr std::int64_t kBufferedByte = 2;
inline constexpr std::int64_t kBytesPerUnit = 8;  // for copies and comparisons of whole strings

// A Meter sets it for its lifetime. Unless the script pays for counted work, `work_left` is too
// large to run out.
struct Host {
  std::int64_t work_left = std::numeric_limits<std::int64_t>::max();
  bool counts_work = false;
  bool has_exact_numbers = false;
  bool has_ordinary_prices = false;  // Feature::kOrdinaryScriptPrices
};
inline constinit thread_local Host host;

// Ends a script at once. It passes through `pcall`, and the Lua state must not be used again.
struct Stop {};
[[noreturn]] void stop();

inline void count(std::int64_t work) {
  host.work_left -= work;
  if (host.work_left < 0) stop();
}

// The first entry that is read from a hash table of this size.
inline void count_lookup(int entries) { count(entries > kCachedEntries ? kCacheMiss : kLink); }

// Returns `result`.
inline double count_subnormals(double left, double right, double result) {
  const auto is_subnormal = [](double number) {
    return (std::bit_cast<std::uint64_t>(number) << 1) - 1 < (std::uint64_t{1} << 53) - 1;
  };
  if (is_subnormal(left) || is_subnormal(right) || is_subnormal(result)) count(kSubnormal);
  return result;
}

// Lua's own hash skips bytes of a string of 32 bytes or more. `size` is at least 8.
unsigned hash_all(const char* text, std::size_t size);

// Without exact numbers, these three leave the result to the processor and the C library.
double power(double base, double exponent);
std::int64_t to_integer(double number);
void write_number(char* out, double number);  // `out` has 32 bytes.

// These serve only exact numbers. `out` has 512 bytes, and `item` is valid, such as "%5.2f".
bool read_number(const char* text, double* number);
bool read_in_base(const char* text, int base, double* number);
void format_number(char* out, const char* item, double number);
void format_text(char* out, const char* item, const char* text);

}  // namespace steward::script::hooks
