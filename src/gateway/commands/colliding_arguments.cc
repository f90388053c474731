#include "gateway/commands/colliding_arguments.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_set>
#include <vector>

#include "common/bytes.h"
#include "crypto/secret.h"
#include "service/request/key_hash.h"

namespace steward::gateway {
namespace {

constexpr int kFirstScriptArgument = 3;  // It follows the name, the script and the number of keys.
// A step visits one string of a chain, and takes 4 to 10 ns.
constexpr std::uint64_t kMostChainSteps = 250'000'000;
constexpr std::uint64_t kComparedBytesPerStep = 256;

std::uint64_t steps_per_visit(BytesView text) { return 1 + text.size() / kComparedBytesPerStep; }

// Lua 5.1 hashes the length and at most 31 bytes, which it picks at equal distances from the end.
std::uint32_t lua_hash_of(BytesView text) {
  const std::size_t distance = text.size() / 32 + 1;
  auto hash = static_cast<std::uint32_t>(text.size());
  for (std::size_t end = text.size(); end >= distance; end -= distance) {
    hash ^= (hash << 5) + (hash >> 2) + static_cast<unsigned char>(text[end - 1]);
  }
  return hash;
}

// Clients do not know its key, so they cannot slow the check itself down.
struct SecretTextHash {
  std::size_t operator()(BytesView text) const {
    static const kv::HashKey hash_key = [] {
      kv::HashKey key{};
      const crypto::SecretBytes drawn = crypto::SecretBytes::random(key.size());
      std::ranges::copy(drawn.view(), key.begin());
      return key;
    }();
    return kv::hash_of(hash_key, text);
  }
};

// It follows the lengths of the chains in Lua's string table. The real table also holds Lua's own
// few hundred strings, so it doubles no later than this one.
class StringChains {
 public:
  // It returns the length of the chain in which Lua searches for the text.
  std::uint32_t intern(BytesView text) {
    const std::uint32_t hash = lua_hash_of(text);
    const std::uint32_t length = length_at(hash);
    if (!known_.insert(text).second) return length;
    hashes_.push_back(hash);
    ++length_at(hash);
    if (hashes_.size() > lengths_.size()) {
      lengths_.assign(2 * lengths_.size(), 0);
      for (const std::uint32_t one : hashes_) ++length_at(one);
    }
    return length;
  }

 private:
  std::uint32_t& length_at(std::uint32_t hash) { return lengths_[hash % lengths_.size()]; }

  std::unordered_set<BytesView, SecretTextHash> known_;
  std::vector<std::uint32_t> hashes_;
  std::vector<std::uint32_t> lengths_ = std::vector<std::uint32_t>(32);
};

// Nearly all calls are too small to matter even if all their arguments share one chain.
bool could_stall(const kv::Command& command) {
  std::uint64_t steps = 0;
  for (int i = kFirstScriptArgument; i < command.args_size(); ++i) {
    steps += static_cast<std::uint64_t>(i) * steps_per_visit(command.args(i));
  }
  return steps > kMostChainSteps;
}

}  // namespace

std::optional<std::string> check_script_arguments(const kv::Command& command) {
  if (!could_stall(command)) return std::nullopt;
  StringChains chains;
  std::uint64_t steps = 0;
  for (int i = kFirstScriptArgument; i < command.args_size(); ++i) {
    steps += chains.intern(command.args(i)) * steps_per_visit(command.args(i));
  }
  if (steps <= kMostChainSteps) return std::nullopt;
  return "ERR too many keys and arguments of this script collide in Lua's string table, which "
         "would stall the servers: pass fewer in each call";
}

}  // namespace steward::gateway
