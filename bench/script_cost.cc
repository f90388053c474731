// Searches for the scripts and arguments that take the most processor time for each unit of work.
//
//   script_cost [SECONDS [SEED]]
//
// It keeps the worst case for each step of script_shapes.h and mutates those. Commands run in a
// store in memory, whose keys all have deadlines. The exit code is 1 if a script has taken over
// 100 ms of processor time without touching a key, or over three seconds otherwise. Commands are
// cheap for their time, because a script keeps the room that cluster version 7 gave it, such as
// 21,000 deletions (service/store/script_room_test.cc).

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/check.h"
#include "script_shapes.h"
#include "service/commands/command_table.h"
#include "service/commands/request_trace.h"
#include "service/commands/script_store.h"
#include "service/data/keyspace.h"
#include "service/script/interpreter.h"
#include "service/store/request_runner.h"

namespace steward::script {
namespace {

constexpr double kLongestScriptMs = 100;
constexpr double kLongestWithKeysMs = 3000;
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
  bool touches_keys = false;

  double most_ms() const { return touches_keys ? kLongestWithKeysMs : kLongestScriptMs; }
  // By this measure, the cases with keys do not displace the others.
  double cost() const { return ns_per_unit / most_ms(); }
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
  if (repeats) source += "local n = 0 local function key() n = n + 1 return 'k' .. n end; ";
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

// Runs each script on its own copy of the same keys.
class TimedScripts {
 public:
  struct Timing {
    double ms = 0;
    std::uint64_t work = 0;
    bool touches_keys = false;
  };

  TimedScripts() {
    kv::ScriptOrder order;
    order.mutable_allow()->set_all(true);
    STEWARD_CHECK(scripts_.follow(order, Rules::newest()));
  }

  Timing time(const kv::Request& request) {
    if (!keys_ || uses_ == kMostUses) fill();
    kv::Keyspace keys = *keys_;
    kv::RequestTrace trace;
    kv::Response response;
    // With an own time, each write also looks for overdue keys.
    const kv::Setting setting{.rules = Rules::newest(),
                              .client_time = kNow,
                              .scripts = &scripts_,
                              .trace = &trace,
                              .own_time = kNow};
    const double begun = thread_ms();
    const kv::Cost cost = kv::run_update(keys, kv::check(request, setting.rules), setting, 0,
                                         response, kv::Access::kReadWrite);
    const bool touches_keys = !trace.scripts.reads.empty() || trace.scripts.reads_all;
    if (touches_keys) ++uses_;
    return {thread_ms() - begun, cost.work, touches_keys};
  }

 private:
  static constexpr UnixMs kNow = 1'700'000'000'000;
  static constexpr std::uint64_t kKeys = 100'000;
  static constexpr int kMostUses = 64;  // Only new records give the memory of old writes back.

  void fill() {
    uses_ = 0;
    scripts_.use_records(Records::in_memory());
    keys_.emplace(kv::HashKey{}).use_records(Records::in_memory());
    for (std::uint64_t i = 1; i <= kKeys; ++i) {
      const Bytes key = fmt::format("k{}", i);
      const kv::Keyspace::Pair pair{key, "1"};
      STEWARD_CHECK(keys_->put({&pair, 1}));
      keys_->set_deadline(key, kNow + 1'000'000 + i * 7919 % 1'000'003);
    }
    for (const Records* records : keys_->records_of_state()) (void)records->digest();
  }

  kv::ScriptStore scripts_;
  std::optional<kv::Keyspace> keys_;
  int uses_ = 0;
};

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
    std::ranges::sort(worst_, std::greater(), &Case::cost);
    Case& parent = worst_[below(below(2) == 0 ? worst_.size() : 16)];
    Case child = parent;
    for (std::size_t left = 1 + below(3); left > 0; --left) mutate(child);
    measure(child, parent.cost());
    if (child.cost() > parent.cost()) parent = child;
  }

  bool report() {
    std::ranges::sort(worst_, std::greater(), &Case::cost);
    for (const Case& one : std::span(worst_).first(16)) print(one);
    fmt::print("The longest of {} scripts, without keys and with them:\n", trials_);
    for (const Case& one : longest_) print(one);
    return std::ranges::all_of(longest_, [](const Case& one) { return one.ms <= one.most_ms(); });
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
  void measure(Case& one, double cost_to_beat) {
    kv::Request request;
    kv::Command& eval = *request.add_commands();
    eval.add_args("eval");
    eval.add_args(source_of(one, true));
    eval.add_args("0");
    for (Bytes& argument : arguments_of(one)) eval.add_args(std::move(argument));
    ++trials_;
    one.ms = HUGE_VAL;
    for (int round = 0; round < 3; ++round) {
      const auto [ms, work, touches_keys] = store_.time(request);
      one.touches_keys = touches_keys;
      one.ms = std::min(one.ms, ms);
      one.ns_per_unit = work == 0 ? 0 : 1e6 * one.ms / static_cast<double>(work);
      if (one.cost() <= cost_to_beat && one.ms <= longest_like(one).ms) return;
    }
    if (one.ms > longest_like(one).ms) longest_like(one) = one;
  }

  Case& longest_like(const Case& one) { return longest_.at(one.touches_keys ? 1 : 0); }

  std::mt19937_64 random_;
  TimedScripts store_;
  std::vector<Case> worst_;
  std::array<Case, 2> longest_;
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
