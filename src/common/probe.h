// Coverage probes mark rare paths, so that a sweep of seeds can show which of them it has reached:
//
//   probe<"link pruned">();
//
// A probe only counts, and no decision may depend on a count. Thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace steward {

using ProbeCounts = std::map<std::string, std::uint64_t>;

// Returns every probe of the program with how often it was reached since the last call.
ProbeCounts take_probe_counts();

// One counter for each name, which lists itself before main() begins.
class ProbeCounter {
 public:
  explicit ProbeCounter(const char* name) noexcept;
  void count() { count_.fetch_add(1, std::memory_order_relaxed); }

 private:
  friend ProbeCounts take_probe_counts();

  const char* const name_;
  ProbeCounter* const next_;
  std::atomic<std::uint64_t> count_ = 0;
};

template <std::size_t kSize>
struct ProbeName {
  // NOLINTNEXTLINE(google-explicit-constructor,modernize-avoid-c-arrays): it takes a literal.
  constexpr ProbeName(const char (&literal)[kSize]) { std::copy_n(literal, kSize, text.begin()); }
  std::array<char, kSize> text{};
};

template <ProbeName kName>
inline ProbeCounter probe_counter{kName.text.data()};

template <ProbeName kName>
void probe() {
  probe_counter<kName>.count();
}

}  // namespace steward
