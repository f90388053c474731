#include "client/entry_pace.h"

#include <algorithm>

#include "common/probe.h"

namespace steward::client {
namespace {

// Every candidate gets an update after this much waiting, however few sessions there are.
constexpr Duration kCompareEvery = 1s;
constexpr Duration kLeastEntryBudget = 250ms;
constexpr Duration kTimeOfExtraByte = 2us;
// The oldest update is judged with what is known once so many later ones have been sent.
constexpr std::uint64_t kMostUnjudged = 1 << 14;

// A delay of 10 ms is within this only where it is less than a tenth of the latency.
constexpr Duration entry_allowance(Duration usual) { return usual + usual / 16 + 4ms; }

}  // namespace

EntryPace::EntryPace(std::size_t servers, std::size_t most_slow)
    : entries_(servers), most_slow_(most_slow) {}

ServerIndex EntryPace::begin(std::uint64_t update, std::size_t bytes, ServerIndex usual,
                             const std::vector<ServerIndex>& candidates, Duration now) {
  if (usual >= entries_.size()) return usual;
  ServerIndex chosen = usual;
  for (ServerIndex server = 0; server < entries_.size(); ++server) {
    Entry& entry = entries_[server];
    entry.is_candidate = std::ranges::count(candidates, server) > 0;
    const bool is_busy = !entry.unjudged.empty() && !entry.unjudged.rbegin()->second.latency;
    const bool is_due = entry.is_candidate && !is_busy && waited_ - entry.used >= kCompareEvery;
    if (is_due && entry.used < entries_[chosen].used) chosen = server;
  }
  entries_[chosen].used = waited_ + 1us;  // Later than that of a server that was never used.
  open_[update] = {chosen, next_number_};
  entries_[chosen].unjudged[next_number_++] = {
      .bytes = bytes, .sent = now, .concurrent = static_cast<std::int64_t>(open_.size())};
  return chosen;
}

void EntryPace::end(std::uint64_t update, bool counts, Duration now) {
  const auto found = open_.find(update);
  if (found == open_.end()) return;
  Sample& sample = entries_[found->second.server].unjudged.at(found->second.number);
  sample.latency = now - sample.sent;
  sample.concurrent = std::max(sample.concurrent, static_cast<std::int64_t>(open_.size()));
  sample.counts = counts;
  waited_ += *sample.latency / sample.concurrent;
  open_.erase(found);
  while (judge_oldest(now)) {
  }
}

// An update is judged when the next update through each other server has ended. Otherwise the
// first server to answer in a cluster that has become slow would be blamed for it.
bool EntryPace::judge_oldest(Duration now) {
  Entry* oldest = nullptr;
  bool is_early = false;
  for (Entry& entry : entries_) {
    if (entry.unjudged.empty()) {
      is_early |= entry.is_candidate;
      continue;
    }
    const auto& [number, sample] = *entry.unjudged.begin();
    is_early |= !sample.latency;
    if (oldest == nullptr || number < oldest->unjudged.begin()->first) oldest = &entry;
  }
  if (oldest == nullptr) return false;
  const auto [number, sample] = *oldest->unjudged.begin();
  if (!sample.latency || (is_early && next_number_ - number < kMostUnjudged)) return false;
  if (sample.counts) charge(*oldest, sample, now);
  oldest->previous = sample;
  oldest->unjudged.erase(number);
  return true;
}

// Each other server counts with the slower of its updates before and after the judged one. Their
// median is moved neither by the leader, which saves a hop, nor by one that is slow itself.
std::optional<Duration> EntryPace::usual_latency(const Entry& judged, std::size_t bytes) const {
  const auto scaled = [bytes](const Sample& one) {
    const auto extra = static_cast<std::int64_t>(bytes - std::min(bytes, one.bytes));
    return *one.latency + kTimeOfExtraByte * extra;
  };
  std::vector<Duration> others;
  for (const Entry& entry : entries_) {
    if (&entry == &judged || entry.unjudged.empty()) continue;
    const Sample& next = entry.unjudged.begin()->second;
    if (next.latency)
      others.push_back(std::max(scaled(next), scaled(entry.previous.value_or(next))));
  }
  if (others.empty()) return std::nullopt;
  std::ranges::sort(others);
  return others[(others.size() - 1) / 2];
}

void EntryPace::charge(Entry& entry, const Sample& sample, Duration now) {
  const auto usual = usual_latency(entry, 0);
  if (!usual) return;
  Duration excess = *sample.latency - entry_allowance(*usual);
  if (excess > Duration(0)) {  // Its size can excuse an update, but repays no debt.
    const Duration allowed = entry_allowance(*usual_latency(entry, sample.bytes));
    excess = std::max(*sample.latency - allowed, Duration(0));
  }
  // The debt is time that the client as a whole has lost, so the load does not change its scale.
  entry.debt = std::max(entry.debt + excess / sample.concurrent, Duration(0));
  if (!entry.avoidance.lasts(now)) {
    if (entry.debt < std::max(kLeastEntryBudget, 2 * *usual)) return;
    probe<"client avoids a slow entry server">();
  }
  entry.avoidance.add(entry.debt, now);
  entry.debt = Duration(0);
  limit_slow_servers(now);
}

// The server whose pause would end first returns, so cheap accusations free no costly server.
void EntryPace::limit_slow_servers(Duration now) {
  std::vector<Avoidance*> slow;
  for (Entry& entry : entries_) {
    if (entry.avoidance.lasts(now)) slow.push_back(&entry.avoidance);
  }
  if (slow.size() > most_slow_) (*std::ranges::min_element(slow, {}, &Avoidance::until))->end(now);
}

}  // namespace steward::client
