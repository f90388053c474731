// Decides when a server of the Steward protocol tells other sites about an update that is late
// (docs/protocols/clients.md#slow-servers). Time is counted in ticks of the caller's timer. It
// holds one entry for each update that the caller keeps. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "protocol/site/application.h"

namespace steward::ordering {

class LateNotices {
 public:
  static constexpr std::uint32_t kLongestPause = 16;
  // Another site has announced its updates to all sites itself, unless its server is faulty.
  static constexpr std::uint32_t kRelayAfter = 8;

  // `relayed` means that the update came from another site.
  void add(const site::UpdateKey& key, bool relayed);
  void forget(const site::UpdateKey& key) { entries_.erase(key); }
  void forget_if(const std::function<bool(const site::UpdateKey&)>& gone);
  void tick() { ++now_; }

  // Returns true if a notice is due now, and then counts it as sent.
  bool take(const site::UpdateKey& key);
  bool relayed(const site::UpdateKey& key) const;

 private:
  struct Entry {
    std::uint64_t since = 0;
    std::uint64_t pause_ends = 0;
    bool relayed = false;
  };

  std::map<site::UpdateKey, Entry> entries_;
  std::uint64_t now_ = 0;
};

}  // namespace steward::ordering
