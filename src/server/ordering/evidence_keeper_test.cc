#include "server/ordering/evidence_keeper.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class EvidenceKeeperTest : public PartTest {
 protected:
  EvidenceKeeperTest() { give_keys_to_signer(); }

  static verify::SignedProposal by_server_2(const Bytes& digest) {
    return {false, 2, 2, 1, digest, "proof of " + digest};
  }

  // A share that server 2 has signed, and which it has made with the key share of `maker`.
  verify::Accusation accusation(ServerIndex maker) const {
    const crypto::Digest root = crypto::sha256("root");
    wire::Share share;
    share.set_batch(7);
    share.set_root(root.str());
    share.set_leaf_count(1);
    share.set_dealing(crypto::dealing_of(*epoch_.site_key()));
    const Bytes statement = wire::site_statement(keys_.domain, 0, 7, 1, root);
    share.set_share(share_of(maker)->share(statement));
    share.set_proof(share_of(maker)->prove(statement, share.share()));
    wire::SignedHeader header;
    header.set_server(2);
    header.set_body(share.SerializeAsString());
    header.set_signature(keys_.servers.at({0, 2})->sign(
        wire::server_statement(keys_.domain, wire::KIND_SHARE, {0, 2}, header.body())));
    return {2, share, header.SerializeAsString()};
  }

  // Performs the step's write, and returns what a restart would read.
  std::vector<wire::Evidence> on_disk() {
    for (const auto& [key, value] : std::exchange(box_.output().write, {}).puts) {
      EXPECT_TRUE(stored_[key].ParseFromString(value.value_or("")));
    }
    std::vector<wire::Evidence> all;
    all.reserve(stored_.size());
    for (const auto& [key, evidence] : stored_) all.push_back(evidence);
    return all;
  }

  std::map<Bytes, wire::Evidence> stored_;
};

TEST_F(EvidenceKeeperTest, KeepsTheFirstOffenceDurablyAndShowsNothingWithoutAProof) {
  evidence_.keep(2, wire::OFFENCE_WRONG_DEAL, {});
  evidence_.keep(2, wire::OFFENCE_WRONG_SHARE, "not a signed share");
  EXPECT_TRUE(box_.output().sync);
  ASSERT_EQ(on_disk().size(), 1U);
  EXPECT_EQ(on_disk().at(0).offence(), wire::OFFENCE_WRONG_DEAL);
  EXPECT_TRUE(signing_.guilty().contains(2));
  EXPECT_TRUE(box_.output().sends.empty());
}

TEST_F(EvidenceKeeperTest, TheFirstProofReplacesWhatConvincesNobodyElse) {
  evidence_.keep(2, wire::OFFENCE_WRONG_DEAL, {});
  EXPECT_FALSE(evidence_.convinces(by_server_2("a")));
  evidence_.keep(by_server_2("a"), by_server_2("b"));
  evidence_.keep(by_server_2("a"), by_server_2("c"));
  EXPECT_TRUE(evidence_.convinces(by_server_2("a")));
  const std::vector<step::Outgoing> shown = take_sent(wire::KIND_PROPOSALS);
  ASSERT_EQ(shown.size(), 1U);
  EXPECT_EQ(shown[0].to, box_.others());
  EXPECT_TRUE(shown[0].promise);
  EXPECT_EQ(body_of<wire::Proposals>(shown[0]).shown(1), "proof of b");
  EXPECT_EQ(on_disk().at(0).header(), shown[0].body);
}

TEST_F(EvidenceKeeperTest, ShowsStoredEvidenceOnceAtTheStartAndThenLessOften) {
  evidence_.keep(by_server_2("a"), by_server_2("b"));
  site::ThresholdSign signing = make_threshold_sign(epoch_);
  EvidenceKeeper restarted(signing, epoch_.keys, epoch_.domain, box_);
  restarted.load(on_disk());
  EXPECT_TRUE(signing.guilty().contains(2));
  box_.output() = {};
  restarted.show_stored();
  restarted.show_stored();
  EXPECT_EQ(take_sent(wire::KIND_PROPOSALS).size(), 1U);
  EXPECT_EQ(timer(step::TimerClass::kEvidence), 1s);
  restarted.on_timer();
  EXPECT_EQ(take_sent(wire::KIND_PROPOSALS).size(), 1U);
  EXPECT_EQ(timer(step::TimerClass::kEvidence), 2s);
}

TEST_F(EvidenceKeeperTest, AWrongShareConvictsItsSignerAndIsPassedOn) {
  evidence_.on({0, 3}, accusation(0));
  run_jobs();
  EXPECT_EQ(signing_.guilty(), std::set<ServerIndex>{2});
  EXPECT_EQ(take_sent(wire::KIND_ACCUSATION).at(0).body, accusation(0).header);
}

TEST_F(EvidenceKeeperTest, AFalseAccuserCostsOnlyOneJudgement) {
  evidence_.on({0, 3}, accusation(2));
  evidence_.on({0, 3}, accusation(2));
  EXPECT_EQ(box_.output().jobs.size(), 1U);
  run_jobs();
  EXPECT_EQ(signing_.guilty(), std::set<ServerIndex>{3});
  evidence_.on({0, 3}, accusation(2));
  EXPECT_TRUE(box_.output().jobs.empty());
}

}  // namespace
}  // namespace steward::ordering
