#include "peers/values.h"

#include <fmt/format.h>

#include <array>
#include <iterator>

namespace steward::bench {
namespace {

constexpr std::array kNames = {"amara", "bruno", "chen", "dmitri", "elena",  "farid",
                               "grace", "hiro",  "ines", "jonas",  "kavita", "liam"};
constexpr std::array kPlans = {"free", "basic", "team", "enterprise"};
constexpr std::array kPages = {"account", "books", "cart",   "checkout", "garden", "kitchen",
                               "offers",  "music", "orders", "reviews",  "search", "travel"};

}  // namespace

Bytes Values::json() {
  const auto any_of = [this](const auto& words) { return words[below(words.size())]; };
  Bytes value;
  const auto out = std::back_inserter(value);
  fmt::format_to(out, R"({{"session":"{:08x}-{:04x}-4{:03x}-{:04x}-{:012x}",)", below(1ULL << 32),
                 below(1U << 16), below(1U << 12), 0x8000 + below(1U << 14), below(1ULL << 48));
  fmt::format_to(out, R"("customer":{},"email":"{}{}@example.com","plan":"{}","active":{},)",
                 below(10'000'000), any_of(kNames), below(1000), any_of(kPlans), below(4) > 0);
  fmt::format_to(out, R"("seen":"2026-{:02}-{:02}T{:02}:{:02}:{:02}Z","page":")", 1 + below(12),
                 1 + below(28), below(24), below(60), below(60));
  // The fields above take at most 175 bytes, and the last one fills the rest.
  while (value.size() < kValueBytes) fmt::format_to(out, "/{}", any_of(kPages));
  value.resize(kValueBytes - 2);
  value += "\"}";
  return value;
}

Bytes Values::random() {
  Bytes value;
  while (value.size() < kValueBytes) append_u64(value, generator_());
  value.resize(kValueBytes);
  return value;
}

}  // namespace steward::bench
