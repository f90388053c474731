// Reads one stream of Steward or Redis in pages, and yields its parts. It does no I/O.
//
// It first reads how far each group has come, then the entries up to the last ID of that moment,
// and the pending entries last. Even while clients work on the stream, each copied entry is
// therefore acknowledged, pending or still to be delivered.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "service/request/kv.pb.h"
#include "service/request/stream_id.h"

namespace steward::cli::importing {

class StreamReader {
 public:
  explicit StreamReader(Bytes key) : key_(std::move(key)) {}

  // Whether the reply says that the key or a group has gone meanwhile.
  static bool has_gone(const kv::Value& reply);

  bool is_done() const { return step_ == Step::kDone; }
  // It asks for at most `count` entries.
  std::vector<Bytes> next_command(std::size_t count) const;
  // Takes the reply to that command, which is no error. It returns the encoded parts, or nullopt if
  // the reply makes no sense.
  std::optional<std::vector<Bytes>> take(const kv::Value& reply, std::size_t count);
  // Whether the next command lists groups or consumers, which it cannot do in pages.
  bool lists_names() const { return step_ == Step::kGroups || step_ == Step::kConsumers; }

 private:
  enum class Step : std::uint8_t { kGroups, kCounters, kEntries, kConsumers, kPending, kDone };
  struct Group {
    Bytes name;
    kv::StreamId last_delivered;
    std::int64_t entries_read = -1;
  };

  kv::StreamId id_in(const kv::Value& value);
  void take_groups(const kv::Value& reply);
  void take_counters(const kv::Value& reply);
  void take_entries(const kv::Value& reply, std::size_t count);
  void take_consumers(const kv::Value& reply);
  void take_pending(const kv::Value& reply, std::size_t count);
  void begin_group();
  void yield(const std::vector<Bytes>& words);

  Bytes key_;
  Step step_ = Step::kGroups;
  std::deque<Group> groups_;  // The first one is being read.
  kv::StreamId last_;
  kv::StreamId last_deleted_;
  std::int64_t entries_added_ = 0;
  std::int64_t entries_read_ = 0;
  std::optional<kv::StreamId> next_ = kv::StreamId();  // It begins the next page.
  std::vector<Bytes> parts_;
  bool makes_sense_ = true;
};

}  // namespace steward::cli::importing
