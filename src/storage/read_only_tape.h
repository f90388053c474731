// The tape of a store that must not be changed. What is appended stays in memory, so that a tool
// can replay a stopped server's log. One thread.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "storage/tape.h"

namespace steward::storage {

class ReadOnlyTape final : public Tape {
 public:
  ReadOnlyTape(std::unique_ptr<Tape> stored, std::uint64_t end)
      : stored_(std::move(stored)), end_(end) {}

  void append(BytesView bytes) override {
    appended_.emplace(std::exchange(end_, end_ + bytes.size()), bytes);
  }
  // A read never spans two appends, because each append holds whole nodes.
  Status read(std::uint64_t address, Bytes& into) override {
    const auto after = appended_.upper_bound(address);
    if (after == appended_.begin()) return stored_->read(address, into);
    const auto& [start, piece] = *std::prev(after);
    if (address - start + into.size() > piece.size()) {
      return Error{ErrorCode::kCorrupt, "a link leads beyond the end of the records"};
    }
    piece.copy(into.data(), into.size(), address - start);
    return {};
  }
  void release(TapeSpan gap) override {
    std::erase_if(appended_, [gap](const auto& piece) {
      return piece.first >= gap.first && piece.first + piece.second.size() <= gap.end;
    });
  }
  Status sync(TapeSpan /*span*/) override {
    return bad_input("the store is open for reading only");
  }
  void drop_before(std::uint64_t /*first*/) override {}

 private:
  const std::unique_ptr<Tape> stored_;
  std::uint64_t end_;
  std::map<std::uint64_t, Bytes> appended_;  // by address
};

}  // namespace steward::storage
