#include "gateway/connection/buffers.h"

#include <algorithm>
#include <utility>

namespace steward::gateway {
namespace {

// Up to so much input all may read, then many, then a few.
constexpr std::size_t kInputForAll = 32 << 20;
constexpr std::size_t kInputForMany = Buffers::kSharedBytes / 2;
constexpr std::size_t kMany = 512;
constexpr std::size_t kFew = 8;
// Only a very long password needs shared room. So few of them make nobody wait.
constexpr std::size_t kMostStrangers = 64;

constexpr std::size_t kGulp = 16 << 10;
constexpr std::size_t kSip = 1 << 10;  // short commands take many times their bytes

constexpr Duration kStallWhileOthersWait = 2s;
constexpr Duration kStallInCommand = 60s;
// However much it sends: a transaction can be kept open with blank lines.
constexpr Duration kLongestInTheWay = 10s;

}  // namespace

void Buffers::note(Id id, const Holding& holding) {
  if (holding.input + holding.replies <= kOwnBytes) return forget(id);
  const auto [found, is_new] = holders_.try_emplace(id);
  if (is_new) {
    found->second.place = next_place_++;
    line_.emplace(found->second.place, id);
  }
  strangers_.erase(found->second.place);
  if (holding.stranger) strangers_.emplace(found->second.place, id);
  Holding& held = found->second.holding;
  input_ -= held.input;
  total_ -= held.input + held.replies;
  held = holding;
  const std::size_t own = std::min(held.input, kOwnBytes);
  held.input -= own;
  held.replies -= kOwnBytes - own;
  input_ += held.input;
  total_ += held.input + held.replies;
}

void Buffers::forget(Id id) {
  const auto found = holders_.find(id);
  if (found == holders_.end()) return;
  const Holding& held = found->second.holding;
  const std::uint64_t place = found->second.place;
  input_ -= held.input;
  total_ -= held.input + held.replies;
  line_.erase(place);
  waiting_.erase(place);
  strangers_.erase(place);
  holders_.erase(found);
}

bool Buffers::among_first(std::size_t count, std::uint64_t place) const {
  return line_.size() <= count ||
         place < std::next(line_.begin(), static_cast<std::ptrdiff_t>(count))->first;
}

std::size_t Buffers::may_read(Id id, bool has_commands) const {
  if (input_ < kInputForAll) return kGulp;
  const auto found = holders_.find(id);
  if (found == holders_.end()) return kSip;
  if (input_ < kInputForMany) return among_first(kMany, found->second.place) ? kGulp : 0;
  return !has_commands && among_first(kFew, found->second.place) ? kSip : 0;
}

void Buffers::wait(Id id) { waiting_.emplace(holders_.at(id).place, id); }

std::optional<Buffers::Id> Buffers::next_to_read() {
  if (waiting_.empty() || may_read(waiting_.begin()->second, false) == 0) return std::nullopt;
  return waiting_.extract(waiting_.begin()).mapped();
}

// Who has stalled for longest; if nobody has, who holds most.
std::optional<Buffers::Id> Buffers::one_too_many() const {
  if (strangers_.size() > kMostStrangers) return strangers_.begin()->second;
  if (total_ <= kSharedBytes) return std::nullopt;
  const auto merit = [this](const auto& holder) {
    const Holding& held = holder.second.holding;
    return std::pair(held.stalled.value_or(Duration::max()), total_ - held.input - held.replies);
  };
  return std::ranges::min_element(holders_, {}, merit)->first;
}

std::vector<Buffers::Id> Buffers::overdue(Duration now) {
  std::vector<Id> ids;
  bool blocked = false;
  for (auto& [id, holder] : holders_) {
    if (waiting_.empty()) holder.in_the_way.reset();
    const bool sends =
        (holder.holding.stalled || holder.holding.busy) && holder.holding.replies == 0;
    if (!holder.in_the_way && sends && !waiting_.empty() && among_first(kFew, holder.place)) {
      holder.in_the_way = now;
    }
    const Duration stall = now - holder.holding.stalled.value_or(now);
    const bool blocks = sends && now - holder.in_the_way.value_or(now) >= kLongestInTheWay;
    blocked = blocked || blocks;
    if (blocks || (!waiting_.empty() && stall >= kStallWhileOthersWait) ||
        (holder.holding.half_sent && stall >= kStallInCommand)) {
      ids.push_back(id);
    }
  }
  if (!waiting_.empty() && !ids.empty()) {  // a few after the other, each for less than the longest
    if (now - std::exchange(last_overdue_, now) > kLongestInTheWay) first_overdue_ = now;
    blocked = blocked || now - first_overdue_ >= kLongestInTheWay;
  }
  if (blocked) add_largest_waiting(ids);
  return ids;
}

std::vector<Buffers::Id> Buffers::deadlocked(Duration now) const {
  std::vector<Id> ids;
  std::vector<std::pair<std::size_t, Id>> pipelines;
  std::size_t cramped = 0;
  for (const auto& [id, holder] : holders_) {
    const Holding& held = holder.holding;
    if (now - held.stalled.value_or(now) < kLongestDeadlock) continue;
    if (held.stranger) {
      if (held.is_cramped) ids.push_back(id);
    } else {
      if (held.is_cramped) ++cramped;
      pipelines.emplace_back(held.read_ahead, id);
    }
  }
  std::ranges::sort(pipelines, std::greater());
  for (std::size_t i = 0; i < (cramped + 1) / 2; ++i) ids.push_back(pipelines[i].second);
  return ids;
}

// Until many may read again: or small ones could block, a few after the other, for as long as large
// ones wait behind them.
void Buffers::add_largest_waiting(std::vector<Id>& going) const {
  const auto input_of = [this](Id id) { return holders_.at(id).holding.input; };
  std::size_t left = input_;
  for (const Id id : going) left -= input_of(id);
  std::vector<Id> others;
  for (const auto& [place, id] : waiting_) {
    if (!std::ranges::binary_search(going, id)) others.push_back(id);
  }
  std::ranges::stable_sort(others, std::greater(), input_of);
  for (auto id = others.begin(); id != others.end() && left >= kInputForMany; ++id) {
    left -= input_of(going.emplace_back(*id));
  }
}

}  // namespace steward::gateway
