// Runs Lua 5.1 scripts so that every server gets the same result, and meets a limit at the same
// point (docs/protocols/time-and-scripts.md). Not thread-safe, and a script cannot start another
// one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/features.h"
#include "service/script/arena.h"

namespace steward::script {

// Results of updates depend on these, so they change only with a feature.
inline constexpr std::size_t kMaxSourceBytes = 64 << 10;
inline constexpr std::size_t kMaxMemoryBytes = 16 << 20;
inline constexpr std::uint64_t kMaxWork = 32'000'000;  // See meter.h.

// The error of a script that lacks work or memory begins with this.
inline constexpr std::string_view kExceedsItsLimit = "ERR script exceeds its limit on ";

// A reply in RESP2, of a command or of a script.
struct Reply {
  // kLimit is the error of a command that ends the script, as its own limits do.
  enum class Kind { kNull, kInteger, kBulk, kStatus, kError, kArray, kLimit };
  Kind kind = Kind::kNull;
  Bytes text = {};
  std::int64_t integer = 0;
  std::vector<Reply> elements = {};
};

// Executes a command for a script, and adds its cost to `work`. An exception ends the script, and
// passes on to the caller of Interpreter::run.
using Commands = std::function<Reply(std::vector<Bytes> words, std::uint64_t& work)>;

struct Outcome {
  enum class End {
    kReturned,  // also with an error
    kNotCompiled,
    kOverLimit,  // The caller has to undo what its commands did.
  };
  End end = End::kReturned;
  Reply reply;
  std::uint64_t work = 0;
};

class Interpreter {
 public:
  Outcome compile(Rules rules, BytesView source);
  // `factor` multiplies the limits on work and memory.
  Outcome run(Rules rules, BytesView source, std::span<const BytesView> keys,
              std::span<const BytesView> arguments, const Commands& commands,
              std::uint32_t factor = 1);

 private:
  Arena arena_{kMaxMemoryBytes};
};

}  // namespace steward::script
