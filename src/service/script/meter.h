// Gives one Lua state its memory, and counts its work in units of about a nanosecond. Both follow
// from the script and its input alone. Nothing is freed, so the state needs no closing.
//
// With Feature::kCountedScriptWork, Lua reports its own work (lua_hooks.h), and a limit throws
// hooks::Stop. Without it, the meter estimates that work from Lua's allocations, and a limit raises
// a Lua error. A thread has at most one meter at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <lua.hpp>
#include <span>
#include <string_view>

#include "common/features.h"

namespace steward::script {

class Meter {
 public:
  enum class Limit { kNone, kMemory, kWork, kOfCommand };

  Meter(std::span<char> memory, std::uint64_t most_work, Rules rules);
  ~Meter();
  Meter(const Meter&) = delete;
  Meter& operator=(const Meter&) = delete;

  // Its collector is off, and its instructions are counted.
  lua_State* new_state();
  static Meter& of(lua_State* lua);

  // Fails once a limit is reached, and again at each later call.
  void charge(lua_State* lua, std::uint64_t work);
  void stop_for_command() { limit_ = Limit::kOfCommand; }  // The next charge fails.
  // What hooks::Stop has cost, once it has passed through all calls of this state.
  static std::uint64_t price_of_stop(const lua_State* lua);

  bool counts_work() const { return counts_work_; }
  // An estimate includes that one instruction can compare the longest string, or walk the longest
  // chain of a hash table.
  std::uint64_t instruction_price() const;
  std::uint64_t largest_array() const { return largest_array_; }  // in slots; 0 if work is counted
  std::uint64_t work() const;
  std::uint64_t work_left() const { return most_work_ - std::min(work(), most_work_); }
  Limit limit() const;

 private:
  void* allocate(void* old, std::size_t old_bytes, std::size_t bytes);
  void estimate_from(std::string_view block, const void* old);
  void classify_newest();

  const std::span<char> memory_;
  const std::uint64_t most_work_;
  const bool counts_work_;
  std::size_t used_ = 0;
  Limit limit_ = Limit::kNone;

  // These serve only estimates.
  std::uint64_t work_ = 0;
  std::string_view newest_;  // The block is classified once Lua has filled it.
  const void* stack_ = nullptr;
  std::uint64_t strings_ = 0;
  std::uint64_t heaviest_string_ = 0;
  std::uint64_t longest_walk_ = 0;  // over a hash table or the stack
  std::uint64_t largest_array_ = 0;
};

}  // namespace steward::script
