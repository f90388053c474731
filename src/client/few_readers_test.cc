// Reads that go to f+1 servers first.
#include <gtest/gtest.h>

#include "client/client.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// Servers 1 and 2 have been the quickest, and are being asked.
class FewReaders : public testing::Test {
 protected:
  using To = std::vector<ServerIndex>;

  FewReaders() {
    for (ServerIndex server = 0; server < 4; ++server) client_.connected(server, out_);
    for (int reads = 0; ask().size() == 4 && reads < 100; ++reads) {
      say(1, truth_);
      say(2, truth_);
    }
  }

  To ask() {
    out_ = {};
    client_.query("read", 0, 1, 60s, out_);
    return out_.sends.at(0).to;
  }

  void say(ServerIndex from, const Bytes& result, bool in_brief = false) {
    wire::ClientMessage message;
    wire::QueryReply& reply = *message.mutable_query_reply();
    reply.set_id(out_.sends.at(0).message.query().id());
    reply.set_result(in_brief ? wire::brief_of(result) : result);
    reply.set_in_brief(in_brief);
    client_.received(from, message, out_);
  }

  Bytes believed() const { return out_.completions.empty() ? "" : *out_.completions[0].result; }

  const Bytes truth_ = Bytes(100, 't');
  Client client_{
      {.client = "key", .trust = Trust({SiteTrust{4, {2, 3}}}), .few_timeout = 10ms, .origin = {}}};
  Output out_;
};

TEST_F(FewReaders, OneGivesTheResultAndAnotherItsDigest) {
  ASSERT_EQ(out_.sends.size(), 2U);
  EXPECT_EQ(out_.sends[0].to, To{1});
  EXPECT_EQ(out_.sends[1].to, To{2});
  EXPECT_TRUE(out_.sends[1].message.query().in_brief());
  say(1, truth_);
  EXPECT_EQ(believed(), "");
  say(2, truth_, true);
  EXPECT_EQ(believed(), truth_);
}

TEST_F(FewReaders, AServerMayAnswerInFull) {
  say(1, truth_);
  say(2, truth_);
  EXPECT_EQ(believed(), truth_);
}

TEST_F(FewReaders, ALiarCannotPassTheDigestOffAsTheResult) {
  say(1, wire::brief_of(truth_));
  say(2, truth_, true);
  EXPECT_EQ(out_.sends.back().to, (To{0, 3}));
  say(3, truth_);
  EXPECT_EQ(believed(), truth_);
  EXPECT_EQ(client_.lies()[1], 1U);
  EXPECT_EQ(ask().size(), 4U);
}

TEST_F(FewReaders, NorVouchForALieByTheRightDigest) {
  say(1, "a lie");
  say(1, truth_, true);
  say(2, truth_, true);
  EXPECT_EQ(believed(), "");
  say(0, truth_);
  EXPECT_EQ(believed(), truth_);
}

TEST_F(FewReaders, OneThatHangsCostsAShortTimeOut) {
  say(2, truth_, true);
  ASSERT_EQ(out_.timers.back().after, 10ms);
  client_.timer_fired(out_.timers.back().timer, out_);
  EXPECT_EQ(out_.sends.back().to, (To{0, 3}));
}

}  // namespace
}  // namespace steward::client
