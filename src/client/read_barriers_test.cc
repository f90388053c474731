#include "client/read_barriers.h"

#include <vector>

#include "client/testing/client_fixture.h"
#include "client/timers.h"

namespace steward::client {
namespace {

class Barriers : public ClientTest {
 protected:
  // It returns the updates that the read has caused.
  std::size_t read(Token token) {
    client_.query_linearizable("read", 0, token, kDeadline, out_);
    return take_updates();
  }
  std::size_t take_updates() {
    sign_all();
    const std::vector<Send> sends = std::exchange(out_.sends, {});
    for (const Send& send : sends) barriers_.push_back(update_of(send));
    return sends.size();
  }
  // It returns the least positions of the queries that follow.
  std::vector<Sequence> answer(std::size_t barrier, Sequence position) {
    for (const ServerIndex server : {0U, 1U}) reply(server, barriers_.at(barrier), position, "");
    std::vector<Sequence> floors;
    for (const Send& send : std::exchange(out_.sends, {})) {
      if (send.message.has_query()) floors.push_back(send.message.query().min_sequence());
    }
    return floors;
  }

  std::vector<wire::Update> barriers_;
};

TEST_F(Barriers, ServeOnlyTheReadsThatBeganBeforeThem) {
  EXPECT_EQ(read(1), 1U);
  EXPECT_EQ(read(2), 1U);
  EXPECT_TRUE(barriers_[0].is_barrier());
  EXPECT_EQ(barriers_[0].payload(), "");
  EXPECT_EQ(answer(0, 7), std::vector<Sequence>{7});
  EXPECT_EQ(answer(1, 9), std::vector<Sequence>{9});
  EXPECT_TRUE(out_.completions.empty());
}

TEST_F(Barriers, FollowEachOtherWithAPauseAndALaterOneServesAll) {
  read(1);
  read(2);
  EXPECT_EQ(read(3), 0U);
  client_.timer_fired(kBarrierTimer, out_);
  EXPECT_EQ(take_updates(), 1U);
  EXPECT_EQ(answer(2, 5), (std::vector<Sequence>{5, 5, 5}));
}

TEST_F(Barriers, AnIdleClientOrdersOneOnlyIfAgreedTimeStandsStill) {
  const auto look = [this](Duration now, UnixMs of_first, UnixMs of_second) {
    client_.set_time(now);
    client_.watch_progress(out_);
    wire::ClientMessage message;
    message.mutable_query_reply()->set_id(wire::kProbeIds);
    for (const ServerIndex server : {0U, 1U}) {
      message.mutable_query_reply()->set_agreed_ms(server == 0 ? of_first : of_second);
      client_.received(server, message, out_);
    }
  };
  for (UnixMs second = 1; second <= 20; ++second) look(second * 1s, second * 1000, second * 1000);
  EXPECT_TRUE(out_.to_sign.empty());
  for (UnixMs second = 21; second <= 30; ++second) look(second * 1s, second * 1000, 20'000);
  EXPECT_EQ(client_.unconfirmed_for(), 10s) << "one server may lie";
  EXPECT_EQ(out_.to_sign.size(), 1U);
}

}  // namespace
}  // namespace steward::client
