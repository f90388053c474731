// Turns what one command, or one expiry, does to keys with a history into one entry for each key
// (docs/protocols/history.md#recording). Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "service/history/history_edit.h"
#include "service/request/checked_command.h"

namespace steward::kv {

class ChangeRecorder final : private ChangeObserver {
 public:
  // These are in the units of request_limits.h, and are part of Feature::kKeyHistory.
  static constexpr std::uint64_t kPricePerKey = 4096;
  static constexpr std::uint64_t kPricePerKeptByte = 2;

  // It observes `map` while it lives. All arguments outlive it. An expiry has no command.
  ChangeRecorder(Keyspace& map, const Writer& writer, const CheckedCommand* command);
  ~ChangeRecorder() override { map_.record_with(nullptr); }
  ChangeRecorder(const ChangeRecorder&) = delete;
  ChangeRecorder& operator=(const ChangeRecorder&) = delete;

  // Whether the writer's share in the prefix of this key exceeds the quota by `reserve` or more.
  bool is_share_full(BytesView key, std::uint64_t reserve);
  // Whether a key with such a share has had a change that removes nothing.
  bool adds_to_full_share(std::uint64_t reserve);
  // Without this call, nothing reaches the history.
  void commit();
  std::uint64_t work() const { return work_; }

 private:
  struct KeyState {
    std::optional<KeyType> type = {};  // It is nullopt if the key is missing.
    std::uint64_t size = 0;            // the bytes of a string, or the cells of a collection
    std::optional<UnixMs> deadline = {};
    std::optional<Bytes> value = {};
  };
  struct Change {
    KeyState old;
    bool had_expired = false;
    bool is_of_value = false;
  };

  void before_change(BytesView key, bool is_of_value) override;
  KeyState state_of(BytesView key) const;
  void read_value(BytesView key, KeyState& state);
  bool only_removes(BytesView key, const Change& change) const;
  void record(BytesView key, Change& change);
  void add_arguments(BytesView changed, HistoryEntry& entry);
  static void describe(const KeyState& state, const entry_field::Side& side, HistoryEntry& entry);

  Keyspace& map_;
  const Writer& writer_;
  const CheckedCommand* const command_;
  HistoryEdit edit_;
  std::map<Bytes, Change, std::less<>> changes_;
  std::uint64_t work_ = 0;
};

}  // namespace steward::kv
