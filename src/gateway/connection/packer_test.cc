#include "gateway/connection/packer.h"

#include <gtest/gtest.h>

#include <deque>

#include "gateway/socket/asio_host.h"
#include "wire/pack.h"

namespace steward::gateway {
namespace {

class PackerTest : public testing::Test, public connect::Backend {
 protected:
  struct Sent {
    Bytes payload;
    bool packed;
    Sequence min_sequence;
    Callback done;
  };
  using Told = std::map<Bytes, Bytes>;

  void submit(Bytes payload, bool packed, Callback done) override {
    query(payload, packed, 0, done);
  }
  void query(Bytes payload, bool packed, Sequence at, Callback done) override {
    sent_.push_back({payload, packed, at, done});
  }
  void await_signal(wire::SignalWait /*wait*/, Callback /*done*/) override { ADD_FAILURE(); }
  bool is_wide() const override { return true; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  void add(const Bytes& payload, Packer::Kind kind = {.update = true}) {
    packer_->add(kind, payload, [this, payload](Result<connect::Answer> answer) {
      told_[payload] += answer ? answer->result : answer.error().message;
    });
  }

  boost::asio::io_context context_;
  AsioHost host_{context_};
  Sequence seen_ = 0;
  std::shared_ptr<Packer> packer_ = std::make_shared<Packer>(host_, *this, seen_);
  std::deque<Sent> sent_;
  Told told_;
};

TEST_F(PackerTest, EachGetsItsOwnAnswerAndWhatWasLeftGoesAgain) {
  for (const Bytes payload : {"a", "b", "c"}) add(payload);
  context_.run();
  ASSERT_EQ(sent_.size(), 1U);
  EXPECT_TRUE(sent_[0].packed);
  EXPECT_EQ(sent_[0].payload, wire::pack_of({"a", "b", "c"}));
  sent_[0].done(connect::Answer{7, wire::pack_of({"A", "B"})});
  ASSERT_EQ(sent_.size(), 2U);
  EXPECT_FALSE(sent_[1].packed);
  EXPECT_EQ(sent_[1].payload, "c");
  sent_[1].done(connect::Answer{8, "C"});
  EXPECT_EQ(told_, (Told{{"a", "A"}, {"b", "B"}, {"c", "C"}}));
}

TEST_F(PackerTest, NothingIsRepeatedWhoseOutcomeIsUnknown) {
  for (const Bytes payload : {"a", "b"}) add(payload);
  context_.run();
  sent_.at(0).done(Error{ErrorCode::kUnknown, "?"});
  EXPECT_EQ(sent_.size(), 1U);
  EXPECT_EQ(told_, (Told{{"a", "?"}, {"b", "?"}}));
}

TEST_F(PackerTest, KindsTravelApartAndReadsSeeWhatTheLastOfThemHasSeen) {
  add("read", {});
  add("write");
  seen_ = 5;
  add("later read", {});
  context_.run();
  ASSERT_EQ(sent_.size(), 2U);
  EXPECT_EQ(sent_[0].min_sequence, 5U);
  EXPECT_EQ(sent_[1].payload, "write");
}

TEST_F(PackerTest, PacksAreBoundedAndLeaveAlthoughNoneIsAnswered) {
  for (std::size_t i = 0; i < 1000; ++i) add(Bytes(i < 600 ? 1 : 200, 'x'));
  context_.run();
  std::size_t parts = 0;
  for (const Sent& one : sent_) {
    EXPECT_LE(one.payload.size(), 15U << 10);
    parts += wire::parts_of(one.payload).size();
  }
  EXPECT_EQ(parts, 1000U);
}

}  // namespace
}  // namespace steward::gateway
