// The tape of stores that are a map in memory: the simulator's, and those of tests. What is durable
// of it stands among their pairs, so that it is copied, lost and damaged with them. One thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "common/check.h"
#include "storage/background_reads.h"
#include "storage/store.h"

namespace steward::storage {

class MemoryTape final : public Tape, public BackgroundReads {
 public:
  // As Store::open_tape.
  static Result<std::shared_ptr<Tape>> open(const Store& store, TapeSpan span) {
    const auto pieces = store.scan(kPrefix);
    if (!pieces) return pieces.error();
    auto tape = std::make_shared<MemoryTape>();
    for (const auto& [key, piece] : *pieces) tape->append(piece);
    if (tape->bytes_.size() < span.end - span.first) return lost();
    tape->first_ = span.end - tape->bytes_.size();
    tape->cold_end_ = span.end;
    return std::shared_ptr<Tape>(std::move(tape));
  }

  // For when `batch` becomes durable in `pairs`.
  template <class Pairs>
  static void keep(const WriteBatch& batch, Pairs& pairs) {
    if (!batch.tape) return;
    auto& tape = static_cast<MemoryTape&>(*batch.tape);
    const auto [first, end] = batch.span;
    pairs.erase(pairs.lower_bound(key_of(0)), pairs.upper_bound(key_of(first)));
    std::uint64_t kept = first;
    const auto behind = pairs.upper_bound(key_of(end));
    if (behind != pairs.lower_bound(key_of(0))) kept = read_u64(std::prev(behind)->first, 1);
    if (kept < end) {
      Bytes& piece = pairs[key_of(end)];
      piece.resize(end - kept);
      const bool is_there = tape.copy(kept, piece);
      STEWARD_CHECK(is_there);
    }
    tape.drop_before(first);
  }

  void append(BytesView bytes) override {
    bytes_.insert(bytes_.end(), bytes.begin(), bytes.end());
    run_jobs();
  }
  Status read(std::uint64_t address, Bytes& into) override {
    if (observer_) observer_(address);
    if (!copy(address, into)) return lost();
    return {};
  }
  void release(TapeSpan gap) override {
    STEWARD_CHECK(gap.end <= first_ + bytes_.size());
    const std::uint64_t from = std::max({gap.first, first_, released_});
    if (from < gap.end) std::fill(position_of(from), position_of(released_ = gap.end), '\0');
  }
  Status sync(TapeSpan /*span*/) override { return {}; }
  void drop_before(std::uint64_t first) override {
    STEWARD_CHECK(first >= first_);
    bytes_.erase(bytes_.begin(), position_of(first));
    first_ = first;
  }

  // It is cold while it holds bytes from before it was opened, as after the start of a machine.
  // Jobs wait for the next append, so that they meet bytes that were dropped or damaged meanwhile.
  bool is_cold() const override { return first_ < cold_end_; }
  void post(Purpose /*purpose*/, Job job) override {
    if (jobs_.size() < kMostJobs) jobs_.push_back(std::move(job));
  }
  void run_jobs() {
    for (const Job& job : std::exchange(jobs_, {})) job(*this);
  }
  // `observer` is told the address of each read.
  void observe(std::function<void(std::uint64_t)> observer) { observer_ = std::move(observer); }

  // Flips a bit in `pairs`, and in the tape that is open on them, if there is one.
  template <class Pairs>
  static void flip_bit(std::uint64_t address, unsigned bit, Pairs& pairs, MemoryTape* open) {
    auto& [key, piece] = *pairs.upper_bound(key_of(address));
    const auto mask = static_cast<char>(1U << bit);
    piece.at(piece.size() - (read_u64(key, 1) - address)) ^= mask;
    if (open != nullptr) open->byte_at(address) ^= mask;
  }

 private:
  static constexpr BytesView kPrefix = "T";
  static constexpr std::size_t kMostJobs = 256;

  char& byte_at(std::uint64_t address) { return bytes_.at(address - first_); }
  std::deque<char>::iterator position_of(std::uint64_t address) {
    return bytes_.begin() +
           static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(address - first_, bytes_.size()));
  }
  bool copy(std::uint64_t address, Bytes& into) {
    const std::uint64_t offset = address - first_;
    if (offset > bytes_.size() || bytes_.size() - offset < into.size()) return false;
    std::copy(position_of(address), position_of(address + into.size()), into.data());
    return true;
  }

  static Bytes key_of(std::uint64_t end_of_piece) {
    Bytes key(kPrefix);
    append_u64(key, end_of_piece);
    return key;
  }
  static Error lost() { return {ErrorCode::kCorrupt, "stored records are lost"}; }

  std::uint64_t first_ = 0;
  std::uint64_t released_ = 0;  // the end of the last gap, which was wiped
  std::uint64_t cold_end_ = 0;
  std::deque<char> bytes_;  // A growing string would take several times its size.
  std::vector<Job> jobs_;
  std::function<void(std::uint64_t)> observer_;
};

}  // namespace steward::storage
