#include "service/store/sender_times.h"

#include <algorithm>
#include <iterator>

#include "common/byte_reader.h"
#include "common/check.h"
#include "common/probe.h"

namespace steward::kv {

// Every write comes here, so a process that has written recently costs no allocation and is found
// first.
UnixMs SenderTimes::advance(BytesView client, std::uint64_t sender, UnixMs time) {
  UnixMs latest = std::min(time, kLatestTime);
  const auto found = by_client_.find(client);
  std::vector<Entry>& entries =
      found != by_client_.end() ? found->second : by_client_[Bytes(client)];
  if (const auto known =
          std::ranges::find(entries.rbegin(), entries.rend(), sender, &Entry::sender);
      known != entries.rend()) {
    if (known->time > latest) probe<"request is older than its sender's time">();
    latest = std::max(latest, known->time);
    entries.erase(std::prev(known.base()));
  } else {
    ++size_;
  }
  entries.push_back({sender, latest});
  if (size_ > kMaxSenders) displace_one();
  mark_all_changed();
  return latest;
}

void SenderTimes::displace_one() {
  const auto largest =
      std::ranges::max_element(by_client_, {}, [](const auto& one) { return one.second.size(); });
  largest->second.erase(largest->second.begin());
  if (largest->second.empty()) by_client_.erase(largest);
  --size_;
}

// Each entry is the length of its client key, that key, the sender and the time.
std::optional<Bytes> SenderTimes::page() const {
  if (size_ == 0) return std::nullopt;
  Bytes page;
  for (const auto& [client, entries] : by_client_) {
    for (const Entry& entry : entries) {
      append_framed(page, client);
      append_u64(page, entry.sender);
      append_u64(page, entry.time);
    }
  }
  return page;
}

bool SenderTimes::load_page(std::optional<BytesView> page) {
  *this = {};
  if (page && page->empty()) return false;
  for (ByteReader reader(page.value_or("")); !reader.at_end(); ++size_) {
    const BytesView client = reader.framed();
    const Entry entry{.sender = reader.u64(), .time = reader.u64()};
    if (!reader.ok() || size_ == kMaxSenders) return false;
    by_client_[Bytes(client)].push_back(entry);
  }
  return true;
}

void SenderTimes::continue_after_restore(BytesView lasting, RulesOf /*kept*/) {
  const bool is_loaded = load_page(lasting.empty() ? std::nullopt : std::optional(lasting));
  STEWARD_CHECK(is_loaded);
  mark_all_changed();
}

}  // namespace steward::kv
