#include "server/replica/epoch/founder.h"

#include <gtest/gtest.h>

#include <optional>

#include "server/replica/testing/admission_part_test.h"

namespace steward::replica {
namespace {

class FounderTest : public testing::AdmissionPartTest {
 protected:
  FounderTest() { restart(); }

  void restart(bool is_unused = true) {
    begin_process();
    prepare();
    founder_.emplace(exchange_.value(), box_);
    founder().open(stored().founding, is_unused);
  }
  Founder& founder() { return founder_.value(); }
  wire::FoundingReply ask(const wire::Founding& founding = {}) {
    verify::FoundingAsked asked{{}, cluster_.client(0)};
    *asked.request.mutable_founding() = founding;
    is_admitted_ = founder().on_request(1, asked);
    return box_.output().to_clients.back().message.founding_reply();
  }

  std::optional<Founder> founder_;
  bool is_admitted_ = false;
};

TEST_F(FounderTest, GivesItsTicketAndStoresNothingForThat) {
  const wire::FoundingReply reply = ask();
  EXPECT_EQ(reply.ticket().SerializeAsString(), ticket().SerializeAsString());
  EXPECT_TRUE(reply.is_unused());
  EXPECT_TRUE(box_.output().write.empty());
}

TEST_F(FounderTest, SignsAListOnlyWhenThatIsOnDisk) {
  const wire::Founding list = proposed_founding();
  EXPECT_EQ(ask(list).signature(), "");
  EXPECT_EQ(ask(list).signature(), "");
  EXPECT_TRUE(box_.output().sync);
  EXPECT_EQ(box_.output().when_durable.at(0), step::timer_id(step::TimerClass::kFoundingStored));
  founder().on_durable();
  EXPECT_EQ(ask(list).signature(), signed_by_all(list).signatures(0));
  EXPECT_FALSE(is_admitted_);
}

TEST_F(FounderTest, SignsOneListInTheLifeOfItsStoreAndShowsThatToTheNextCommand) {
  const wire::Founding first = proposed_founding();
  ask(first);
  restart();
  const wire::FoundingReply reply = ask(proposed_founding(/*token_of_others=*/2));
  EXPECT_EQ(reply.founding().SerializeAsString(), first.SerializeAsString());
  EXPECT_EQ(reply.signature(), signed_by_all(first).signatures(0));
}

TEST_F(FounderTest, SignsNoListThatLacksAVoterOrItsOwnToken) {
  wire::Founding of_quorum = proposed_founding();
  of_quorum.mutable_tickets()->RemoveLast();
  wire::Founding of_lost_store = proposed_founding();
  of_lost_store.mutable_tickets(0)->set_token(1);
  for (const wire::Founding& list : {of_quorum, of_lost_store}) {
    EXPECT_FALSE(ask(list).has_founding());
    EXPECT_FALSE(founder().take(signed_by_all(list)));
  }
}

TEST_F(FounderTest, AUsedStoreNeitherSignsNorTakesAList) {
  restart(/*is_unused=*/false);
  const wire::FoundingReply reply = ask(proposed_founding());
  EXPECT_FALSE(reply.is_unused() || reply.has_founding());
  EXPECT_FALSE(founder().take(signed_by_all(proposed_founding())));
}

TEST_F(FounderTest, IsAdmittedOnceAndOnlyByAllSignatures) {
  const wire::Founding complete = signed_by_all(proposed_founding());
  ask(proposed_founding());
  wire::Founding partial = complete;
  partial.mutable_signatures()->RemoveLast();
  ask(partial);
  EXPECT_FALSE(is_admitted_);
  EXPECT_EQ(founder().complete_list(), nullptr);
  EXPECT_FALSE(ask(complete).is_unused());
  EXPECT_TRUE(is_admitted_);
  EXPECT_FALSE(founder().take(complete));
  restart(/*is_unused=*/false);
  EXPECT_EQ(ask().founding().SerializeAsString(), complete.SerializeAsString());
}

TEST_F(FounderTest, KeepsNoFieldThatNobodyHasSigned) {
  const wire::Founding complete = signed_by_all(proposed_founding());
  wire::Founding padded = complete;
  ASSERT_TRUE(padded.MergeFromString("\x78\x01"));
  ASSERT_TRUE(padded.mutable_tickets(1)->MergeFromString("\x78\x01"));
  EXPECT_EQ(ask(padded).founding().SerializeAsString(), complete.SerializeAsString());
}

}  // namespace
}  // namespace steward::replica
