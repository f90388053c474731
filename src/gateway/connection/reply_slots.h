// The replies of one round of a connection, in the order of its commands. Each slot that is not
// ready belongs to one command of the round's request. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "gateway/connection/watched_keys.h"
#include "gateway/resp.h"
#include "service/exchange/exchange.h"

namespace steward::gateway {

class ReplySlots {
 public:
  // One reply to come, or the text of finished ones.
  struct Slot {
    // kCheck has no reply. It makes a transaction with watched keys an update in any case.
    enum class Kind { kReady, kService, kInfo, kConfig, kWatch, kCheck, kWithheld };
    Kind kind = Kind::kReady;
    bool ordered = false;          // kService: needs an update
    bool is_linearizable = false;  // kService: needs a state that is newer than the command
    Protocol protocol = Protocol::kResp2;
    Bytes text = {};  // kReady: as written; kInfo: what the gateway knows; kConfig: the kv::Value
    bool memory = false;  // kInfo: which sections follow
    bool keyspace = false;
  };

  // All three outlive it.
  ReplySlots(const kv::Exchange& exchange, WatchedKeys& watched, Bytes& output)
      : exchange_(exchange), watched_(watched), output_(output) {}

  void add(Slot slot);
  void add_ready(Bytes text);
  void withhold_last() { slots_.back().kind = Slot::Kind::kWithheld; }
  // An answer has shown such a state for all these slots, and no later read sees an older one.
  void note_recent_state() {
    for (Slot& slot : slots_) slot.is_linearizable = false;
  }
  void note_settings(const kv::Response& response);
  // Writes and removes the slots up to the first one that lacks a value.
  void fill(const google::protobuf::RepeatedPtrField<kv::Value>& values);
  void fill_all(const kv::Value& error);
  void clear();

  bool empty() const { return slots_.empty(); }
  std::size_t size() const { return slots_.size(); }
  std::size_t ready_bytes() const { return ready_bytes_; }  // since clear()
  bool is_ordered() const { return std::ranges::any_of(slots_, &Slot::ordered); }
  bool is_linearizable() const { return std::ranges::any_of(slots_, &Slot::is_linearizable); }

 private:
  void write(const Slot& slot, int command, const kv::Value& value);

  const kv::Exchange& exchange_;
  WatchedKeys& watched_;
  Bytes& output_;
  std::vector<Slot> slots_;
  std::size_t ready_bytes_ = 0;
  std::optional<kv::Memory> memory_;  // These two are from the last response.
  Bytes keyspace_events_;
};

}  // namespace steward::gateway
