#include "service/script/meter.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "common/check.h"
#include "service/script/lua_hooks.h"

namespace steward::script {
namespace {

constexpr int kInstructionsPerCount = 32;
constexpr std::uint64_t kInstructionPrice = 8;
constexpr std::uint64_t kStringBytesPerUnit = 32;
constexpr std::uint64_t kEntriesPerUnit = 64;
constexpr std::uint64_t kSlotsPerUnit = 16;
constexpr std::uint64_t kWeightOfNul = 32;  // Lua compares the pieces between them one by one.

// The layout of Lua 5.1 on 64-bit machines.
static_assert(sizeof(void*) == 8 && LUA_VERSION_NUM == 501);
constexpr std::size_t kAlignment = 8;
constexpr std::size_t kSlotBytes = 16;
constexpr std::size_t kNodeBytes = 40;
constexpr std::size_t kFirstStackBytes = 45 * kSlotBytes;
constexpr std::size_t kTypeOffset = 8;
constexpr std::size_t kColourOffset = 9;
constexpr std::size_t kLengthOffset = 16;
constexpr std::size_t kTextOffset = 24;
constexpr std::size_t kNestedCallsOffset = 96;  // of lua_State::nCcalls

bool is_string(std::string_view block) {
  if (block.size() <= kTextOffset || block[kTypeOffset] != LUA_TSTRING) return false;
  std::size_t length = 0;
  std::memcpy(&length, block.data() + kLengthOffset, sizeof length);
  return block[kColourOffset] != 0 && length == block.size() - kTextOffset - 1;
}

}  // namespace

Meter::Meter(std::span<char> memory, std::uint64_t most_work, Rules rules)
    : memory_(memory), most_work_(most_work), counts_work_(rules.has(Feature::kCountedScriptWork)) {
  hooks::host = {.counts_work = counts_work_,
                 .has_exact_numbers = rules.has(Feature::kExactScriptNumbers),
                 .has_ordinary_prices = rules.has(Feature::kOrdinaryScriptPrices)};
  if (counts_work_) hooks::host.work_left = static_cast<std::int64_t>(most_work);
}

Meter::~Meter() { hooks::host = {}; }

lua_State* Meter::new_state() {
  const auto allocator = [](void* meter, void* old, std::size_t old_bytes, std::size_t bytes) {
    return static_cast<Meter*>(meter)->allocate(old, old_bytes, bytes);
  };
  lua_State* lua = lua_newstate(allocator, this);
  STEWARD_CHECK(lua != nullptr && (counts_work_ || stack_ != nullptr));
  lua_gc(lua, LUA_GCSTOP, 0);
  const auto count = [](lua_State* state, lua_Debug* /*where*/) {
    Meter& meter = of(state);
    meter.classify_newest();
    meter.charge(state, kInstructionsPerCount * meter.instruction_price());
  };
  lua_sethook(lua, count, LUA_MASKCOUNT, kInstructionsPerCount);
  return lua;
}

Meter& Meter::of(lua_State* lua) {
  void* meter = nullptr;
  lua_getallocf(lua, &meter);
  return *static_cast<Meter*>(meter);
}

void Meter::charge(lua_State* lua, std::uint64_t work) {
  work = std::min(work, most_work_ + 1);
  if (counts_work_) {
    hooks::count(static_cast<std::int64_t>(work));
    if (limit_ != Limit::kNone) hooks::stop();
    return;
  }
  work_ += work;
  if (limit_ == Limit::kNone && work_ > most_work_) limit_ = Limit::kWork;
  if (limit_ == Limit::kNone) return;
  lua_pushnil(lua);  // Lua keeps a few slots beyond any frame.
  lua_error(lua);
}

// The exception leaves Lua's count of nested calls as it was. Throwing it costs as much as one
// more.
std::uint64_t Meter::price_of_stop(const lua_State* lua) {
  std::uint16_t calls = 0;
  std::memcpy(&calls, reinterpret_cast<const char*>(lua) + kNestedCallsOffset, sizeof calls);
  return std::uint64_t{hooks::kUnwoundCall} * (calls + 1U);
}

std::uint64_t Meter::work() const {
  return counts_work_ ? most_work_ - static_cast<std::uint64_t>(hooks::host.work_left) : work_;
}

Meter::Limit Meter::limit() const {
  return limit_ == Limit::kNone && hooks::host.work_left < 0 ? Limit::kWork : limit_;
}

std::uint64_t Meter::instruction_price() const {
  return kInstructionPrice + heaviest_string_ / kStringBytesPerUnit +
         std::max(strings_, longest_walk_) / kEntriesPerUnit;
}

// New blocks are zeroed, so that nothing of an earlier script can matter.
void* Meter::allocate(void* old, std::size_t old_bytes, std::size_t bytes) {
  classify_newest();
  if (bytes <= old_bytes) return bytes == 0 ? nullptr : old;
  if (bytes > memory_.size() - used_) {
    if (limit_ == Limit::kNone) limit_ = Limit::kMemory;
    if (counts_work_) hooks::stop();
    return nullptr;
  }
  char* const block = memory_.data() + used_;
  used_ += (bytes + kAlignment - 1) / kAlignment * kAlignment;
  const std::uint64_t price = kInstructionPrice + bytes / kAlignment;
  if (counts_work_) {
    hooks::count(static_cast<std::int64_t>(price));
  } else {
    work_ += price;
    estimate_from({block, bytes}, old);
  }
  if (old != nullptr) std::memcpy(block, old, old_bytes);
  std::memset(block + old_bytes, 0, bytes - old_bytes);
  return block;
}

void Meter::estimate_from(std::string_view block, const void* old) {
  const std::size_t bytes = block.size();
  if (old == stack_ && (old != nullptr || bytes == kFirstStackBytes)) {
    stack_ = block.data();
    longest_walk_ = std::max(longest_walk_, bytes / kSlotBytes);
  } else if (old == nullptr) {
    newest_ = block;
  } else {
    largest_array_ = std::max(largest_array_, bytes / kSlotBytes);
  }
}

void Meter::classify_newest() {
  if (newest_.empty()) return;
  const std::string_view block = std::exchange(newest_, {});
  if (is_string(block)) {
    const auto nuls = static_cast<std::uint64_t>(std::ranges::count(block.substr(kTextOffset), 0));
    heaviest_string_ = std::max(heaviest_string_, block.size() + kWeightOfNul * nuls);
    ++strings_;
  } else if (block.size() % kNodeBytes == 0 && std::has_single_bit(block.size() / kNodeBytes)) {
    longest_walk_ = std::max(longest_walk_, block.size() / kNodeBytes);
    work_ += largest_array_ / kSlotsPerUnit;  // A table counts its array before it is rehashed.
  } else {
    largest_array_ = std::max(largest_array_, block.size() / kSlotBytes);
  }
}

}  // namespace steward::script
