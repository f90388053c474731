// Linearizable reads in a site of four PBFT servers, of which server 3 may be Byzantine.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "client/client.h"
#include "client/timers.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

class QuorumReader {
 public:
  static constexpr std::uint32_t kEpoch = 2;

  QuorumReader() : client_(options()) {
    for (ServerIndex server = 0; server < 4; ++server) client_.connected(server, out_);
    read();
  }

  static Options options() {
    Options options;
    options.client = "key";
    options.trust = Trust({SiteTrust{4, {2, 3}}});
    options.epoch = kEpoch;
    options.quorum_timeout = 50ms;
    return options;
  }

  void read() {
    out_ = {};
    client_.query_linearizable("read", 0, 1, 60s, out_);
  }
  std::size_t rounds() const { return out_.sends.size(); }
  const wire::Query& query(std::size_t round) const { return out_.sends.at(round).message.query(); }

  wire::QueryReply reply_to(std::size_t round, Sequence sequence, const Bytes& result) const {
    wire::QueryReply reply;
    reply.set_id(query(round).id());
    reply.set_sequence(sequence);
    reply.set_result(result);
    reply.set_linearizable(query(round).linearizable());
    reply.set_epoch(kEpoch);
    return reply;
  }
  void hear(ServerIndex from, const wire::QueryReply& reply) {
    wire::ClientMessage message;
    *message.mutable_query_reply() = reply;
    client_.received(from, message, out_);
  }
  void hear(ServerIndex from, std::size_t round, Sequence sequence, const Bytes& result) {
    hear(from, reply_to(round, sequence, result));
  }
  void time_out() { client_.timer_fired(timer_of(query(0).id() / 2, TimerKind::kRetry), out_); }

  bool is_ordered() const { return !out_.to_sign.empty(); }
  bool is_open() const { return !is_ordered() && out_.completions.empty(); }
  Bytes believed() const { return out_.completions.empty() ? "" : *out_.completions[0].result; }
  Client& client() { return client_; }
  Output& out() { return out_; }

 private:
  Client client_;
  Output out_;
};

TEST(QuorumReads, NeedAQuorumOfEqualResults) {
  QuorumReader reader;
  EXPECT_TRUE(reader.query(0).linearizable());
  reader.hear(0, 0, 7, "value");
  reader.hear(1, 0, 7, "value");
  reader.hear(1, 0, 7, "value");
  EXPECT_TRUE(reader.is_open());
  reader.hear(2, 0, 9, "value");
  EXPECT_EQ(reader.believed(), "value");
  EXPECT_FALSE(reader.is_ordered());
}

TEST(QuorumReads, CountOnlyRepliesUnderTheRuleAndOfTheirEpoch) {
  QuorumReader reader;
  reader.hear(0, 0, 7, "value");
  reader.hear(1, 0, 7, "value");
  wire::QueryReply plain = reader.reply_to(0, 7, "value");
  plain.clear_linearizable();
  reader.hear(2, plain);
  wire::QueryReply later = reader.reply_to(0, 7, "value");
  later.set_epoch(QuorumReader::kEpoch + 1);
  reader.hear(3, later);
  EXPECT_TRUE(reader.is_open());
}

TEST(QuorumReads, AreRepeatedFromAnIndexThatOneServerCannotInflate) {
  QuorumReader reader;
  reader.hear(3, 0, 1'000'000, "lie");
  reader.hear(0, 0, 7, "old");
  reader.hear(1, 0, 7, "old");
  EXPECT_EQ(reader.rounds(), 1U);
  reader.hear(2, 0, 8, "new");
  ASSERT_EQ(reader.rounds(), 2U);
  EXPECT_EQ(reader.query(1).min_sequence(), 8U);
  EXPECT_TRUE(reader.is_open());
  reader.hear(0, 1, 8, "new");
  EXPECT_EQ(reader.believed(), "new");
}

TEST(QuorumReads, AreOrderedForAWhileAfterASecondTimeout) {
  QuorumReader reader;
  reader.hear(3, 0, 1'000'000, "lie");
  reader.hear(0, 0, 7, "value");
  reader.hear(1, 0, 7, "value");
  reader.time_out();
  EXPECT_TRUE(reader.is_open());
  reader.time_out();
  EXPECT_TRUE(reader.is_ordered());
  reader.read();
  EXPECT_TRUE(reader.is_open());
  reader.time_out();
  EXPECT_TRUE(reader.is_ordered());
  reader.read();
  reader.client().timer_fired(kBarrierTimer, reader.out());
  EXPECT_TRUE(reader.is_ordered());
  reader.client().timer_fired(kQuorumReadsTimer, reader.out());
  reader.read();
  EXPECT_TRUE(reader.is_open());
}

TEST(QuorumReads, AreOrderedWithoutAPauseIfTheStateKeepsChanging) {
  QuorumReader reader;
  for (ServerIndex server = 0; server < 4; ++server) {
    reader.hear(server, 0, server, std::to_string(server));
  }
  for (ServerIndex server = 0; server < 4; ++server) {
    reader.hear(server, 1, 10 + server, std::to_string(10 + server));
  }
  EXPECT_TRUE(reader.is_ordered());
  EXPECT_TRUE(reader.client().tries_quorum_reads());
}

TEST(QuorumReads, NeedNoSecondRoundIfTheLastAnswerIsTheOldOne) {
  QuorumReader reader;
  const Bytes value(100, 'v');
  reader.hear(0, 0, 8, value);
  reader.hear(1, 0, 8, value);
  reader.hear(2, 0, 7, "old");
  EXPECT_EQ(reader.believed(), value);
}

TEST(QuorumReads, AreOrderedWithoutAQuorum) {
  QuorumReader reader;
  reader.client().disconnected(0, reader.out());
  EXPECT_TRUE(reader.client().tries_quorum_reads());
  reader.client().disconnected(1, reader.out());
  EXPECT_FALSE(reader.client().tries_quorum_reads());
}

TEST(QuorumReads, ForgetTheAnswersOfAnEarlierEpoch) {
  QuorumReader reader;
  reader.hear(0, 0, 7, "value");
  reader.hear(1, 0, 7, "value");
  Options next = QuorumReader::options();
  ++next.epoch;
  reader.client().change_servers(next);
  wire::QueryReply reply = reader.reply_to(0, 7, "value");
  reply.set_epoch(next.epoch);
  reader.hear(2, reply);
  EXPECT_TRUE(reader.is_open());
  reader.time_out();
  EXPECT_TRUE(reader.is_ordered());
}

// The states 0 to 2 have these values, and the write of state 1 has been acknowledged.
constexpr std::array<const char*, 3> kValueOfState{"stale", "written", "newer"};
constexpr std::array<const char*, 4> kFalseResults{"stale", "written", "newer", "forged"};

// Returns what the reader believes if the first round arrives in this order. In the second round,
// each correct server answers from the oldest state that it may.
Bytes outcome_of_read(const std::array<Sequence, 4>& states, const Bytes& lie,
                      const std::array<ServerIndex, 4>& order, std::size_t before_timeout) {
  QuorumReader reader;
  const auto answer = [&](ServerIndex server, std::size_t round) {
    if (!reader.is_open() || round >= reader.rounds()) return;
    if (server == 3) return reader.hear(server, round, states[3], lie);
    const Sequence state = std::max(states.at(server), reader.query(round).min_sequence());
    if (state < kValueOfState.size()) reader.hear(server, round, state, kValueOfState.at(state));
  };
  for (std::size_t i = 0; i < order.size(); ++i) {
    if (i == before_timeout && reader.is_open()) reader.time_out();
    answer(order.at(i), 0);
    for (std::size_t earlier = 0; earlier <= i; ++earlier) answer(order.at(earlier), 1);
  }
  return reader.believed();
}

// A quorum has prepared the write, so at most one correct server answers without it.
TEST(QuorumReads, NeverReturnAStaleOrForgedResultInAnySchedule) {
  std::size_t answered = 0;
  for (Sequence code = 0; code < Sequence{3} * 3 * 3 * 4; ++code) {
    const std::array<Sequence, 4> states{code % 3, code / 3 % 3, code / 9 % 3, code / 27};
    if (std::count(states.begin(), states.begin() + 3, 0U) > 1) continue;
    std::array<ServerIndex, 4> order{0, 1, 2, 3};
    do {
      for (std::size_t choice = 0; choice < 2 * kFalseResults.size(); ++choice) {
        const Bytes result =
            outcome_of_read(states, kFalseResults.at(choice / 2), order, 3 + choice % 2);
        ASSERT_TRUE(result != "stale" && result != "forged") << code << " " << choice;
        answered += result.empty() ? 0U : 1U;
      }
    } while (std::ranges::next_permutation(order).found);
  }
  EXPECT_GT(answered, 10'000U);
}

}  // namespace
}  // namespace steward::client
