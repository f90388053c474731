#include "server/runtime/passages.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

namespace steward::runtime {
namespace {

class PassagesTest : public testing::Test {
 protected:
  ~PassagesTest() override { std::filesystem::remove(path_); }

  using Span = std::pair<std::uint64_t, std::uint64_t>;
  static Span between(const Passages& passages, std::uint64_t from, std::uint64_t to) {
    wire::PassagesRequest request;
    request.set_from_second(from);
    request.set_to_second(to);
    const wire::PassagesReply reply = passages.answer(request);
    if (reply.passages().empty()) return {};
    return {reply.passages(0).begin(), reply.passages().rbegin()->end()};
  }

  const std::string path_ = testing::TempDir() + "passages" + std::to_string(getpid());
};

TEST_F(PassagesTest, OutlastTheLossOfTheirFile) {
  {
    Passages passages(path_, 100, 0);
    EXPECT_FALSE(passages.restore_file());
    passages.note(100, 5);
    EXPECT_FALSE(passages.restore_file());
    std::filesystem::remove(path_);
    passages.note(110, 9);
    EXPECT_TRUE(passages.restore_file());
    EXPECT_FALSE(passages.restore_file());
  }
  Passages passages(path_, 200, 9);
  std::filesystem::remove(path_);
  EXPECT_TRUE(passages.restore_file());
  EXPECT_EQ(between(Passages(path_, 300, 9), 0, 100), Span(0, 5));
}

TEST_F(PassagesTest, OutlastARestartAndAClockThatWasWrong) {
  {
    Passages passages(path_, 100, 0);
    passages.note(100, 5);
    passages.note(101, 5);
    passages.note(110, 9);
    passages.note(9000, 12);
  }
  Passages passages(path_, 200, 7);
  passages.note(200, 20);
  EXPECT_EQ(between(passages, 0, 100), Span(0, 5));
  EXPECT_EQ(between(passages, 101, 109), Span());
  EXPECT_EQ(between(passages, 110, 199), Span(5, 9));
  EXPECT_EQ(between(passages, 9000, 9000), Span(9, 12));
  EXPECT_EQ(between(passages, 111, 300), Span(12, 20));
}

TEST_F(PassagesTest, WhatIsLostMayHavePassedAtAnyTimeBetween) {
  Passages(path_, 100, 0).note(100, 5);
  Passages(path_, 110, 5).note(110, 9);
  std::filesystem::resize_file(path_, 30);
  EXPECT_EQ(between(Passages(path_, 200, 9), 150, 150), Span(5, 9));
  EXPECT_EQ(between(Passages(path_, 300, 9), 201, 300), Span());
}

TEST_F(PassagesTest, OldOnesBecomeCoarseAndMissNothing) {
  Passages passages(path_, 0, 0, 16);
  for (std::uint64_t second = 1; second <= 1000; ++second) passages.note(second, second);
  EXPECT_LE(std::filesystem::file_size(path_), 16U * 24);
  for (std::uint64_t second = 1; second <= 1000; ++second) {
    const auto [first, end] = between(passages, second, second);
    EXPECT_TRUE(first < second && second <= end) << second;
  }
  EXPECT_EQ(between(passages, 995, 996), Span(994, 996));
}

}  // namespace
}  // namespace steward::runtime
