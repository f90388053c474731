// The newest messages under consecutive positions, in records. Replicated state. Not thread-safe.
#pragma once

#include <cstdint>

#include "service/messages/messages.pb.h"
#include "steward/records.h"

namespace steward::kv {

class MessageLog {
 public:
  static constexpr std::uint64_t kDefaultBytes = 64 << 20;
  static constexpr std::uint64_t kMinBytes = 4 << 10;
  static constexpr std::uint64_t kMaxBytes = 1 << 30;

  explicit MessageLog(const Records& empty) : entries_(empty) {}

  std::uint64_t first() const { return end_ - entries_.size(); }
  std::uint64_t end() const { return end_; }
  Message at(std::uint64_t position) const;  // from first() and before end()

  // It drops old entries while the log exceeds `most_bytes`, but only in proportion to the new one.
  void append(const Message& message, std::uint64_t most_bytes);
  // It has no effect if the entry has been dropped.
  void set_source(std::uint64_t position, BytesView source);
  void clear() { entries_.clear(); }

  // The owner stores the end.
  void set_end(std::uint64_t end) { end_ = end; }
  Records& records() { return entries_; }

 private:
  std::uint64_t weight() const;

  Records entries_;
  std::uint64_t end_ = 0;
};

}  // namespace steward::kv
