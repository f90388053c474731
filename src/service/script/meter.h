// Gives one Lua state its memory, and counts its work in units of about a nanosecond. Both follow
// from the script and its input alone. Nothing is freed, so the state needs no closing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <lua.hpp>
#include <span>
#include <string_view>

namespace steward::script {

class Meter {
 public:
  enum class Limit { kNone, kMemory, kWork, kOfCommand };

  Meter(std::span<char> memory, std::uint64_t most_work) : memory_(memory), most_work_(most_work) {}
  Meter(const Meter&) = delete;
  Meter& operator=(const Meter&) = delete;

  // Its collector is off, and its instructions are counted.
  lua_State* new_state();
  static Meter& of(lua_State* lua);

  // Raises a Lua error once a limit is reached, and again at each later call.
  void charge(lua_State* lua, std::uint64_t work);
  void stop_for_command() { limit_ = Limit::kOfCommand; }  // The next charge fails.

  // One instruction can compare the longest string, or walk the longest chain of a hash table.
  std::uint64_t instruction_price() const;
  std::uint64_t largest_array() const { return largest_array_; }  // an upper bound, in slots
  std::uint64_t work() const { return work_; }
  std::uint64_t work_left() const { return work_ < most_work_ ? most_work_ - work_ : 0; }
  Limit limit() const { return limit_; }

 private:
  void* allocate(void* old, std::size_t old_bytes, std::size_t bytes);
  void classify_newest();

  const std::span<char> memory_;
  const std::uint64_t most_work_;
  std::size_t used_ = 0;
  std::uint64_t work_ = 0;
  Limit limit_ = Limit::kNone;
  std::string_view newest_;  // The block is classified once Lua has filled it.
  const void* stack_ = nullptr;
  std::uint64_t strings_ = 0;
  std::uint64_t heaviest_string_ = 0;
  std::uint64_t longest_walk_ = 0;  // over a hash table or the stack
  std::uint64_t largest_array_ = 0;
};

}  // namespace steward::script
