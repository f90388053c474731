// A seeded run of a store and its tape loses power at each of its writes and syncs in turn, and a
// second time while it recovers. The store must then open, hold the outcome of some prefix of the
// writes that includes all synced ones, and have every byte of the span that it names.
#include <gtest/gtest.h>
#include <rocksdb/env.h>

#include <filesystem>
#include <map>

#include "common/split_mix.h"
#include "storage/rocks_store.h"
#include "storage/testing/faulty_file_system.h"

namespace steward::storage {
namespace {

class PowerCut : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  using Content = std::map<Bytes, Bytes>;
  static constexpr std::uint64_t kFile = 4 << 10;

  // Each number n stands for one write in n.
  struct Load {
    int writes_of_life = 12;
    std::uint64_t large = 6;
    std::uint64_t synced = 3;
    std::uint64_t with_tape = 2;
    std::size_t write_buffer_bytes = RocksStore::Options().write_buffer_bytes;
  };

  PowerCut() {
    const std::filesystem::path memory = "/dev/shm";
    const auto parent = exists(memory) ? memory : std::filesystem::temp_directory_path();
    std::string pattern = (parent / "steward_power_XXXXXX").string();
    root_ = ::mkdtemp(pattern.data());
  }
  ~PowerCut() override { std::filesystem::remove_all(root_); }

  std::string path() const { return root_ + "/data"; }
  std::uint64_t below(std::uint64_t end) { return split_mix(random_) % end; }

  static Bytes bytes_of(TapeSpan span) {
    Bytes bytes;
    for (std::uint64_t at = span.first; at < span.end; ++at) {
      bytes += static_cast<char>(mix(at) | 1);
    }
    return bytes;
  }
  static TapeSpan span_in(const Content& content) {
    const auto span = content.find("span");
    if (span == content.end()) return {};
    return {read_u64(span->second, 0), read_u64(span->second, 8)};
  }

  // Some values fill more than one block of the log.
  WriteBatch next_batch(const std::shared_ptr<Tape>& tape, TapeSpan& span) {
    WriteBatch batch;
    const std::size_t size = below(load_.large) == 0 ? 40'000 : below(1500);
    batch.puts.emplace_back(std::to_string(below(8)), Bytes(size, static_cast<char>(below(256))));
    if (below(load_.with_tape) != load_.with_tape - 1) return batch;
    const std::uint64_t saved = span.end;
    tape->append(bytes_of({saved, span.end += 1 + below(4 * kFile)}));
    span.first += below(span.end - span.first);
    tape->release({saved, span.first});
    Bytes encoded;
    append_u64(encoded, span.first);
    append_u64(encoded, span.end);
    batch.puts.emplace_back("span", encoded);
    batch.tape = tape;
    batch.span = span;
    return batch;
  }

  void check(Tape& tape, const Content& found) {
    const auto oldest = contents_.begin() + static_cast<std::ptrdiff_t>(durable_);
    ASSERT_NE(std::find(oldest, contents_.end(), found), contents_.end());
    const TapeSpan span = span_in(found);
    Bytes bytes(span.end - span.first, '\0');
    ASSERT_TRUE(tape.read(span.first, bytes).ok());
    ASSERT_TRUE(bytes == bytes_of(span));
  }

  // Opens the store, checks it and writes to it. False: the power has failed.
  bool live(rocksdb::Env* env, int writes) {
    const auto store = RocksStore::open(
        path(),
        {.env = env, .tape_file_bytes = kFile, .write_buffer_bytes = load_.write_buffer_bytes});
    if (!store) {
      EXPECT_TRUE(env != nullptr && store.error().code == ErrorCode::kIo) << store.error().message;
      return false;
    }
    const auto pairs = *(*store)->scan({});
    const Content found(pairs.begin(), pairs.end());
    TapeSpan span = span_in(found);
    const auto tape = *(*store)->open_tape(span);
    check(*tape, found);
    contents_ = {found};
    durable_ = 0;
    for (int i = 0; i < writes; ++i) {
      const WriteBatch batch = next_batch(tape, span);
      contents_.push_back(contents_.back());
      for (const auto& [key, value] : batch.puts) contents_.back()[key] = value.value_or("");
      const bool sync = below(load_.synced) == 0;
      if (!(*store)->write(batch, sync)) return false;
      if (sync) durable_ = contents_.size() - 1;
      if (below(4) == 0) tape->trim();
    }
    return true;
  }

  // Two lives, until the power fails at this operation. False if they need fewer operations.
  bool cut_at(std::uint64_t operation, std::uint64_t& tearing) {
    const auto system = std::make_shared<FaultyFileSystem>();
    const auto env = rocksdb::NewCompositeEnv(system);
    system->break_at(operation, FaultyFileSystem::Fault::kPowerOff);
    if (live(env.get(), load_.writes_of_life)) live(env.get(), load_.writes_of_life);
    system->lose_unsynced([&tearing](std::uint64_t end) { return split_mix(tearing) % end; });
    appends_in_place_ += system->appends_in_place();
    return system->operations() > operation;
  }

  void cut_everywhere() {
    std::uint64_t tearing = GetParam();
    std::uint64_t operation = 0;
    for (bool cut = true; cut && !HasFailure(); ++operation) {
      SCOPED_TRACE("power cut at operation " + std::to_string(operation));
      std::filesystem::remove_all(path());
      random_ = GetParam();
      contents_ = {{}};
      durable_ = 0;
      cut = cut_at(operation, tearing);
      cut_at(split_mix(tearing) % 60, tearing);
      live(nullptr, 0);
    }
    EXPECT_GT(operation, 150U);
  }

  Load load_;
  std::uint64_t appends_in_place_ = 0;
  std::string root_;
  std::uint64_t random_ = 0;
  std::vector<Content> contents_;  // at the start of this life, and after each write
  std::size_t durable_ = 0;        // the last that was reported so
};

TEST_P(PowerCut, AtEveryWriteAndSyncLosesNothingThatWasDurable) { cut_everywhere(); }

// Most records overwrite zeros here, and logs are replaced while they end in zeros. RocksDB then
// flushes on another thread, so the order of operations varies between runs. It sleeps for a second
// after each flush that fails, so some seeds take minutes.
TEST_P(PowerCut, WhileRecordsOverwriteZerosLosesNothingThatWasDurable) {
  load_ = {.writes_of_life = 30,
           .large = 15,
           .synced = 2,
           .with_tape = 30,
           .write_buffer_bytes = 64 << 10};
  cut_everywhere();
  EXPECT_GT(appends_in_place_, 1000U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, PowerCut, ::testing::Range<std::uint64_t>(1, 5));

}  // namespace
}  // namespace steward::storage
