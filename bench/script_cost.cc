// Searches for the scripts and arguments that take the most processor time for each unit of work.
//
//   script_cost [SECONDS [SEED]]
//
// It keeps the worst case for each step of script_shapes.h and mutates those. Commands only echo,
// so the time is that of the interpreter. The exit code is 1 if a script has taken over 100 ms.

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "script_shapes.h"
#include "service/script/interpreter.h"

namespace steward::script {
namespace {

constexpr double kLongestScriptMs = 100;
constexpr std::size_t kMostArgumentBytes = 2 << 20;

struct Piece {
  std::string_view text;
  std::size_t size = 1;
  double x = 1;
  double y = 1;
};

struct Case {
  std::vector<Piece> setups;
  std::vector<Piece> steps;
  std::size_t arguments = 0;
  std::size_t argument_bytes = 1;
  std::size_t stride = 1;  // between the bytes in which the arguments differ
  double ms = 0;
  double ns_per_unit = 0;
};

double thread_ms() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return 1e3 * static_cast<double>(now.tv_sec) + 1e-6 * static_cast<double>(now.tv_nsec);
}

std::string text_of(const Piece& piece, bool repeats) {
  std::string text(piece.text);
  const auto fill = [&text](std::string_view hole, const std::string& value) {
    for (auto at = text.find(hole); at != std::string::npos; at = text.find(hole)) {
      text.replace(at, hole.size(), value);
    }
  };
  fill("$N", std::to_string(piece.size));
  fill("$X", fmt::format("{}", piece.x));
  fill("$Y", fmt::format("{}", piece.y));
  const std::size_t open = text.find("<<");
  if (open == std::string::npos) return text;
  const std::size_t close = text.find(">>");
  const std::string part = text.substr(open + 2, close - open - 2);
  const std::size_t count = std::min(piece.size, (kMaxSourceBytes - 2048) / part.size());
  std::string copies = repeats ? "" : fmt::format("<<{} times {}>>", count, part);
  for (std::size_t i = 0; repeats && i < count; ++i) copies += part;
  return text.replace(open, close + 2 - open, copies);
}

std::string source_of(const Case& one, bool repeats) {
  std::string source = "local s, u, t, k, x, y, f, r = 'a', 'b', {}, 1, 0.3, 0.7, type; ";
  for (const Piece& piece : one.setups) source += text_of(piece, repeats) + "; ";
  source += "while true do ";
  for (const Piece& piece : one.steps) source += text_of(piece, repeats) + "; ";
  return source + "end";
}

std::vector<Bytes> arguments_of(const Case& one) {
  const std::size_t count = std::min(one.arguments, kMostArgumentBytes / (one.argument_bytes + 8));
  std::vector<Bytes> arguments(count, Bytes(one.argument_bytes, '-'));
  for (std::size_t i = 0; i < count; ++i) {
    for (std::size_t at = 0, rest = i; at < one.argument_bytes && rest > 0; at += one.stride) {
      arguments[i][at] = static_cast<char>('0' + rest % 64);
      rest /= 64;
    }
  }
  return arguments;
}

class CostSearch {
 public:
  explicit CostSearch(std::uint64_t seed) : random_(seed) {
    for (const std::string_view step : kSteps) {
      worst_.push_back({.setups = {}, .steps = {piece_of(step)}});
      measure(worst_.back(), 0);
    }
  }

  // Half of the trials go to the steps that are worst so far.
  void try_one() {
    std::ranges::sort(worst_, std::greater(), &Case::ns_per_unit);
    Case& parent = worst_[below(below(2) == 0 ? worst_.size() : 16)];
    Case child = parent;
    for (std::size_t left = 1 + below(3); left > 0; --left) mutate(child);
    measure(child, parent.ns_per_unit);
    if (child.ns_per_unit > parent.ns_per_unit) parent = child;
  }

  bool report() {
    std::ranges::sort(worst_, std::greater(), &Case::ns_per_unit);
    for (const Case& one : std::span(worst_).first(16)) print(one);
    fmt::print("The longest of {} scripts:\n", trials_);
    print(longest_);
    return longest_.ms <= kLongestScriptMs;
  }

 private:
  static void print(const Case& one) {
    fmt::print("{:.2f} ns per unit, {:.1f} ms, {} arguments of {} bytes: {}\n", one.ns_per_unit,
               one.ms, arguments_of(one).size(), one.argument_bytes, source_of(one, false));
  }

  std::size_t below(std::size_t bound) { return random_() % bound; }

  // Sizes are spread over the powers of two, and tables grow at those.
  std::size_t draw_size() {
    const std::size_t power = std::size_t{1} << below(21);
    return below(2) == 0 ? power : power + below(power);
  }

  // Rounding is hard near simple values, and reducing an angle is slow for large ones.
  double draw_number() {
    constexpr std::array kSimple = {0.0, 0.0, 0.5, 1.0, 2.0, 3.0, 10.0, 709.0, 3.141592653589793};
    const int range = below(2) == 0 ? 60 : 1070;
    const int exponent = static_cast<int>(below(2 * static_cast<std::size_t>(range))) - range;
    const double mantissa = below(2) == 0 ? 1 : 1 + static_cast<double>(below(1U << 30)) / 0x1p30;
    const double offset = std::ldexp(mantissa, std::min(exponent, 1023));
    return (below(4) == 0 ? -offset : offset) + kSimple.at(below(kSimple.size()));
  }

  Piece piece_of(std::string_view text) {
    return {text, draw_size(), draw_number(), draw_number()};
  }

  // The first step stays, because it names the kind of case.
  void mutate(Case& one) {
    const auto place = static_cast<std::ptrdiff_t>(below(one.setups.size() + 1));
    const std::size_t choice = below(12);
    if (choice < 4) {
      one.setups.insert(one.setups.begin() + place, piece_of(kSetups.at(below(kSetups.size()))));
    } else if (choice < 5) {
      one.setups.push_back(piece_of("x, y = $X, $Y"));
    } else if (choice < 7 && !one.setups.empty()) {
      one.setups.erase(one.setups.begin() + place % std::ssize(one.setups));
    } else if (choice < 10) {
      auto& pieces = one.setups.empty() || below(4) == 0 ? one.steps : one.setups;
      Piece& piece = pieces[below(pieces.size())];
      piece = piece_of(piece.text);
    } else if (choice < 11) {
      one.steps.resize(1);
      if (below(2) == 0) one.steps.push_back(piece_of(kSteps.at(below(kSteps.size()))));
    } else {
      one.arguments = draw_size() - 1;
      one.argument_bytes = std::size_t{1} << below(12);
      one.stride = 1 + below(one.argument_bytes / 32 + 1);
    }
  }

  // A record counts with the least of three times, because other processes disturb the caches.
  void measure(Case& one, double ns_per_unit_to_beat) {
    const std::string source = source_of(one, true);
    const std::vector<Bytes> texts = arguments_of(one);
    const std::vector<BytesView> arguments(texts.begin(), texts.end());
    const Commands commands = [&texts](std::vector<Bytes> words, std::uint64_t& /*work*/) {
      if (words[0] != "keys") return Reply{Reply::Kind::kBulk, std::move(words.back())};
      Reply array{Reply::Kind::kArray};
      for (const Bytes& text : texts) array.elements.push_back({Reply::Kind::kBulk, text});
      return array;
    };
    ++trials_;
    one.ms = HUGE_VAL;
    for (int round = 0; round < 3; ++round) {
      const double begun = thread_ms();
      const Outcome outcome = interpreter_.run(Rules::newest(), source, {}, arguments, commands);
      one.ms = std::min(one.ms, thread_ms() - begun);
      one.ns_per_unit = outcome.work == 0 ? 0 : 1e6 * one.ms / static_cast<double>(outcome.work);
      if (one.ns_per_unit <= ns_per_unit_to_beat && one.ms <= longest_.ms) return;
    }
    if (one.ms > longest_.ms) longest_ = one;
  }

  std::mt19937_64 random_;
  Interpreter interpreter_;
  std::vector<Case> worst_;
  Case longest_;
  std::uint64_t trials_ = 0;
};

}  // namespace
}  // namespace steward::script

int main(int argc, char** argv) {
  const double seconds = argc > 1 ? std::strtod(argv[1], nullptr) : 120;
  const std::uint64_t seed =
      argc > 2 ? std::strtoull(argv[2], nullptr, 10) : std::random_device()();
  fmt::print("seed {}\n", seed);
  steward::script::CostSearch search(seed);
  while (steward::script::thread_ms() < 1e3 * seconds) search.try_one();
  return search.report() ? 0 : 1;
}
