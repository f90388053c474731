#include "storage/file_tape.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "storage/held_files.h"

namespace steward::storage {
namespace {

class TapeFiles : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kFile = 16 << 10;

  TapeFiles() {
    std::string pattern = (std::filesystem::temp_directory_path() / "steward_tape_XXXXXX").string();
    directory_ = ::mkdtemp(pattern.data());
    reopen({});
  }
  ~TapeFiles() override { std::filesystem::remove_all(directory_); }

  void reopen(TapeSpan span) {
    if (files_) files_->close();
    files_ = std::make_shared<HeldFiles>(rocksdb::FileSystem::Default(),
                                         HeldFiles::Options{directory_, losses_, most_held_});
    files_->guard(std::move(*lock_directory(directory_)));
    tape_ = std::move(*FileTape::open({files_, directory_, kFile}, span));
    tape_->remove_files_beyond_end();
  }
  void keep(TapeSpan span) {
    ASSERT_TRUE(tape_->sync(span).ok());
    tape_->drop_before(span.first);
  }
  Bytes read(std::uint64_t address) {
    Bytes bytes(4, '?');
    return tape_->read(address, bytes) ? bytes : "lost";
  }
  std::uint64_t losses() {
    EXPECT_TRUE(files_->inspect_all().ok());
    return losses_->summary().times;
  }
  std::ptrdiff_t files() const {
    return std::distance(std::filesystem::directory_iterator(directory_), {});
  }
  bool any_file_holds(BytesView text) const {
    for (const auto& file : std::filesystem::directory_iterator(directory_)) {
      std::ifstream in(file.path(), std::ios::binary);
      if (Bytes(std::istreambuf_iterator<char>(in), {}).find(text) != Bytes::npos) return true;
    }
    return false;
  }

  std::string directory_;
  std::size_t most_held_ = SIZE_MAX;
  std::shared_ptr<LossRecord> losses_ = std::make_shared<LossRecord>();
  std::shared_ptr<HeldFiles> files_;
  std::unique_ptr<FileTape> tape_;
};

TEST_F(TapeFiles, OfAReleasedGapAreReusedWithoutASync) {
  tape_->append("kept");
  keep({0, 4});
  std::uint64_t end = 4;
  for (int i = 0; i < 100; ++i) {
    tape_->append(Bytes(kFile, 'x'));
    tape_->release({4, std::exchange(end, end + kFile)});
    ASSERT_LE(files(), 4);
  }
  EXPECT_EQ(read(end - kFile), "xxxx");
  reopen({0, 4});
  EXPECT_EQ(read(0), "kept");
  EXPECT_EQ(files(), 1);
}

TEST_F(TapeFiles, HoldNoDroppedBytesOnceTrimmed) {
  tape_->append(Bytes(10 * kFile, 'd'));
  keep({9 * kFile, 10 * kFile});
  tape_->append(Bytes(kFile / 2, 'd') + "live");
  const std::uint64_t live = 10 * kFile + kFile / 2;
  keep({live, live + 4});
  ASSERT_TRUE(any_file_holds("dddd"));
  while (tape_->trim()) {
  }
  EXPECT_EQ(files(), 1);
  EXPECT_FALSE(any_file_holds("dddd"));
  EXPECT_EQ(read(live), "live");
}

TEST_F(TapeFiles, ThatAnEarlierRunDroppedAreGivenBack) {
  tape_->append(Bytes(10 * kFile, 'd') + "live");
  reopen({10 * kFile, 10 * kFile + 4});
  for (int i = 0; i < 10; ++i) keep({10 * kFile, 10 * kFile + 4});
  EXPECT_EQ(files(), 5);
  EXPECT_EQ(read(10 * kFile), "live");
}

TEST_F(TapeFiles, ThatAreLostDoNotKeepItFromGoingOn) {
  tape_->append(Bytes(kFile + 8, 'x'));
  std::filesystem::remove(directory_ + "/1.records");
  reopen({0, kFile + 8});
  EXPECT_EQ(read(kFile), "lost");
  tape_->append("more");
  keep({0, kFile + 12});
  EXPECT_EQ(read(0), "xxxx");
  EXPECT_EQ(read(kFile + 8), "more");
}

TEST_F(TapeFiles, ThatAreDeletedWhileOpenAreWrittenAgain) {
  tape_->append(Bytes(kFile + 8, 'x'));
  EXPECT_EQ(losses(), 0U);
  for (const char* name : {"/0.records", "/1.records"}) std::filesystem::remove(directory_ + name);
  EXPECT_EQ(losses(), 1U);
  tape_->append("more");
  keep({0, kFile + 12});
  reopen({0, kFile + 12});
  EXPECT_EQ(read(0), "xxxx");
  EXPECT_EQ(read(kFile + 6), "xxmo");
}

TEST_F(TapeFiles, ThatAreDeletedBeforeTheFirstAppendOfARunOrTwiceKeepAllBytes) {
  tape_->append("abcd");
  reopen({0, 4});
  EXPECT_EQ(read(0), "abcd");
  std::filesystem::remove(directory_ + "/0.records");
  tape_->append("efgh");
  for (std::uint64_t time = 1; time <= 2; ++time) {
    EXPECT_EQ(losses(), time);
    std::filesystem::remove(directory_ + "/0.records");
  }
  EXPECT_EQ(losses(), 3U);
  reopen({0, 8});
  EXPECT_EQ(read(2), "cdef");
}

TEST_F(TapeFiles, BeyondTheDescriptorsAreStillReadAndTheirLossIsReported) {
  most_held_ = 2;
  reopen({});
  tape_->append(Bytes(10 * kFile, 'x'));
  keep({0, 10 * kFile});
  tape_->append("last");
  std::vector<std::string> released;
  for (std::uint64_t number = 0; number < 10; ++number) {
    EXPECT_EQ(read(number * kFile), "xxxx");
    const std::string name = std::to_string(number) + FileTape::kSuffix;
    if (!files_->descriptor(name)) released.push_back(name);
  }
  ASSERT_EQ(released.size(), 9U);
  std::filesystem::remove(directory_ + "/" + released[0]);
  EXPECT_EQ(losses(), 1U);
  EXPECT_FALSE(losses_->summary().is_repaired);
}

}  // namespace
}  // namespace steward::storage
