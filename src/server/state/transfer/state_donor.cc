#include "server/state/transfer/state_donor.h"

#include <algorithm>
#include <set>

#include "common/probe.h"
#include "storage/records/ranges.h"
#include "wire/limits.h"

namespace steward::state {
namespace {

constexpr std::int64_t kTicksPerSecond = Duration(1'000'000) / StateDonor::kTick;
constexpr std::int64_t kLeastCost = 1 << 10;  // of an answer, however small

std::int64_t bytes_per_tick(std::uint64_t rate_bytes_per_s) {
  if (rate_bytes_per_s == 0) return 0;
  return std::max<std::int64_t>(static_cast<std::int64_t>(rate_bytes_per_s) / kTicksPerSecond, 1);
}

std::size_t bytes_per_answer(std::int64_t tick_bytes) {
  if (tick_bytes == 0) return StateDonor::kAnswerBytes;
  const auto bytes =
      static_cast<std::size_t>(tick_bytes * (StateDonor::kAnswerTime / StateDonor::kTick));
  return std::clamp(bytes, StateDonor::kLeastAnswerBytes, StateDonor::kAnswerBytes);
}

void add_pages(const wire::StateRequest& request, const Pages& snapshot, std::size_t max_bytes,
               wire::StateAnswer& out) {
  std::size_t bytes = 0;
  std::size_t count = 0;
  for (const PageKey key : request.pages()) {
    if (++count > limits::kMaxPagesPerMessage || bytes > max_bytes) return;
    const StoredPage* page = find_page(snapshot, key);
    if (page == nullptr) continue;
    wire::Page* one = out.add_pages();
    one->set_key(key);
    one->set_content(*page->content);
    bytes += page->content->size();
  }
}

void add_groups(const wire::StateRequest& request, const Pages& snapshot, wire::StateAnswer& out) {
  std::size_t count = 0;
  for (const GroupKey key : request.groups()) {
    if (++count > limits::kMaxGroupsPerMessage) return;
    const auto group = snapshot.find(key);
    if (group == snapshot.end()) continue;
    wire::PageGroup* one = out.add_groups();
    one->set_key(key);
    one->set_pages(encode_group(group->second->pages));
  }
}

wire::StateAnswer empty_answer(const wire::StateRequest& request) {
  wire::StateAnswer answer;
  answer.set_sequence(request.sequence());
  answer.set_number(request.number());
  return answer;
}

}  // namespace

wire::StateAnswer answer_request(const wire::StateRequest& request, const Pages& snapshot,
                                 std::size_t max_bytes, records::Guess guess) {
  wire::StateAnswer answer = empty_answer(request);
  if (request.groups_size() > 0) {
    add_groups(request, snapshot, answer);
  } else if (request.pages_size() > 0) {
    add_pages(request, snapshot, max_bytes, answer);
  } else if (!request.ranges().empty()) {
    const auto tree = [&snapshot](std::uint8_t number) { return find_records(snapshot, number); };
    answer.set_ranges(records::give_ranges(request.ranges(), tree, max_bytes, guess));
    answer.set_lacking(answer.ranges().empty());  // they are damaged here
  } else {
    answer.set_list(encode_groups(snapshot));
  }
  return answer;
}

StateDonor::StateDonor(std::uint32_t faults, std::uint64_t rate_bytes_per_s, std::uint32_t near,
                       std::vector<Quorums> far)
    : max_pinned_(faults + std::size_t{1}),
      near_(near),
      full_(bytes_per_tick(rate_bytes_per_s)),
      answer_bytes_(bytes_per_answer(full_)),
      account_(full_),
      wishes_(near, std::move(far), kIdle / kTick) {}

void StateDonor::keep(Sequence sequence, Pages pages) {
  if (const auto last = snapshots_.rbegin(); last != snapshots_.rend() && last->first < sequence) {
    recent_.add(last->first, last->second, pages, now_);
  }
  snapshots_[sequence] = std::move(pages);
  forget_old();
}

void StateDonor::retain_from(std::optional<Sequence> first) {
  if (std::exchange(retained_from_, first) != first) forget_old();
}

void StateDonor::forget_before(Sequence sequence) {
  const std::set<Sequence> wanted = wishes_.wanted(now_);
  std::erase_if(snapshots_, [&](const auto& entry) {
    const auto holds = [&entry](const auto& pin) { return pin.second.sequence == entry.first; };
    return entry.first < sequence && !wanted.contains(entry.first) &&
           std::none_of(pins_.begin(), pins_.end(), holds);
  });
}

void StateDonor::forget_all() {
  snapshots_.clear();
  pins_.clear();
}

// The newest kKept, and of the older ones those retained, those that other sites want or may
// want next, and those pinned for the longest time.
void StateDonor::forget_old() {
  if (snapshots_.size() <= kKept) return;
  const Sequence newest_old = std::prev(snapshots_.end(), kKept + 1)->first;
  std::set<Sequence> wanted = wishes_.wanted(now_);
  if (wanted.empty()) recent_.stop();
  recent_.trim(now_);
  std::vector<std::pair<std::int64_t, Sequence>> pinned;
  for (const auto& [server, pin] : pins_) {
    if (pin.sequence > newest_old || wanted.contains(pin.sequence)) continue;
    pinned.emplace_back(-pin.age, pin.sequence);
  }
  std::sort(pinned.begin(), pinned.end());
  std::set<Sequence> kept;
  for (const auto& [age, sequence] : pinned) {
    if (kept.size() < max_pinned_) kept.insert(sequence);
  }
  if (wanted.contains(newest_old)) probe<"source keeps an old state for another site">();
  kept.merge(wanted);
  auto retained = retained_from_ ? snapshots_.lower_bound(*retained_from_) : snapshots_.end();
  for (int left = 2; left > 0 && retained != snapshots_.end(); --left, ++retained) {
    kept.insert(retained->first);
  }
  std::erase_if(snapshots_, [&](const auto& entry) {
    return entry.first <= newest_old && !kept.contains(entry.first) &&
           !recent_.contains(entry.first);
  });
}

const Pages* StateDonor::find(const wire::StateRequest& request) const {
  if (request.sequence() == 0 && !request.ranges().empty()) return &stored_;
  if (request.sequence() == kInitialState && !request.ranges().empty()) {
    return initial_.empty() ? nullptr : &initial_;
  }
  const auto snapshot = snapshots_.find(request.sequence());
  return snapshot == snapshots_.end() ? nullptr : &snapshot->second;
}

PartialSnapshot* StateDonor::find_partial(ServerIndex asker, Sequence sequence) const {
  return asker < near_ && partial_ ? partial_(sequence) : nullptr;
}

void StateDonor::pin(ServerIndex server, Sequence sequence) {
  Pin& pin = pins_[server];
  if (pin.sequence != sequence) pin = {sequence, 0, 0};
  pin.idle = 0;
}

void StateDonor::on_wish(ServerIndex from, Sequence sequence) {
  wishes_.note_wish(from, sequence, now_);
  const bool is_discarded =
      !snapshots_.contains(sequence) && snapshots_.upper_bound(sequence) != snapshots_.end();
  if (!allows_for_late_wishes_ || !is_discarded || !wishes_.wanted(now_).contains(sequence)) return;
  probe<"source keeps recent states after a late wish">();
  recent_.start();
}

void StateDonor::on_request(ServerIndex from, const wire::StateRequest& request, Answers& answers) {
  if (request.wish()) {
    on_wish(from, request.sequence());
    return serve(answers);
  }
  wishes_.note(from);
  if (find(request) == nullptr && find_partial(from, request.sequence()) == nullptr) {
    waiting_.erase(from);
    answers.emplace_back(from, empty_answer(request));
    answers.back().second.set_lacking(true);
    return;
  }
  if (wishes_.granted(from)) pin(from, request.sequence());
  waiting_[from] = request;
  serve(answers);
}

void StateDonor::on_tick(Answers& answers) {
  account_ = std::min(account_ + full_, full_);
  for (auto& [server, pin] : pins_) {
    ++pin.idle;
    ++pin.age;
  }
  std::erase_if(pins_, [](const auto& entry) {
    return entry.second.idle * kTick >= kIdle || entry.second.age * kTick >= kLongest;
  });
  wishes_.on_tick();
  std::erase_if(waiting_, [this](const auto& entry) { return !wishes_.stands(entry.first); });
  forget_old();
  serve(answers);
}

// The first after the one that was served last, of those whose site wants what they ask for.
std::map<ServerIndex, wire::StateRequest>::iterator StateDonor::next_in_turn() {
  const auto due = [this](const auto& entry) { return wishes_.granted(entry.first); };
  const auto next = std::find_if(waiting_.upper_bound(last_served_), waiting_.end(), due);
  return next != waiting_.end() ? next : std::find_if(waiting_.begin(), waiting_.end(), due);
}

void StateDonor::serve(Answers& answers) {
  while (full_ == 0 || account_ > 0) {
    const auto next = next_in_turn();
    if (next == waiting_.end()) return;
    last_served_ = next->first;
    const wire::StateRequest request = std::move(next->second);
    waiting_.erase(next);
    pin(last_served_, request.sequence());
    const Pages* snapshot = find(request);
    wire::StateAnswer answer = empty_answer(request);
    if (snapshot != nullptr) {
      const bool is_near = near_ != kAnywhere && last_served_ < near_;
      answer = answer_request(request, *snapshot, answer_bytes_,
                              is_near ? records::Guess::kFreely : records::Guess::kSparingly);
    } else if (PartialSnapshot* partial = find_partial(last_served_, request.sequence())) {
      partial->give(request, answer_bytes_, answer);
      if (!answer.lacking()) probe<"server passes on a part of a state that it still fetches">();
    } else {
      answer.set_lacking(true);
    }
    const auto bytes = static_cast<std::int64_t>(answer.ByteSizeLong());
    given_bytes_ += static_cast<std::uint64_t>(bytes);
    // Looking for damaged ranges may have cost as much as a full answer.
    const bool in_vain = snapshot != nullptr && answer.lacking();
    const auto cost = in_vain ? static_cast<std::int64_t>(answer_bytes_) : bytes;
    if (full_ > 0) account_ -= std::max(cost, kLeastCost);
    answers.emplace_back(last_served_, std::move(answer));
  }
}

}  // namespace steward::state
