// The latest time that each client process has sent, so that its TIME does not go back when its
// requests overtake each other (docs/protocols/time-and-scripts.md#the-senders-time). It is one
// page of the replicated state, so it outlasts a restart, a transfer, an epoch and a restore. No
// process's time affects another's. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "common/bytes.h"
#include "common/time.h"
#include "service/data/store_part.h"

namespace steward::kv {

class SenderTimes : public OnePagePart<SenderTimes, kSendersPage> {
 public:
  // A further process displaces the least recent one of the client key that has most. That matters
  // only if an older request of the displaced process is still under way.
  static constexpr std::size_t kMaxSenders = 1024;

  // Returns the latest time that this process has sent, including `time`.
  UnixMs advance(BytesView client, std::uint64_t sender, UnixMs time);
  std::size_t size() const { return size_; }

  // The page is absent while no process is known.
  std::optional<Bytes> page() const;
  bool load_page(std::optional<BytesView> page);
  Bytes lasting_state() const { return page().value_or(""); }
  void continue_after_restore(BytesView lasting, RulesOf kept);

 private:
  struct Entry {
    std::uint64_t sender = 0;
    UnixMs time = 0;
  };

  void displace_one();

  std::map<Bytes, std::vector<Entry>, std::less<>> by_client_;  // The most recent entry is last.
  std::size_t size_ = 0;
};

}  // namespace steward::kv
