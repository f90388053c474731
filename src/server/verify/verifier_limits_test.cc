// What may not even be looked at: bytes that would cost a multiple of their size.
#include <gtest/gtest.h>

#include "protocol/site/testing/sites.h"
#include "server/step/output.h"
#include "server/verify/chain_offer.h"
#include "server/verify/verifier.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::verify {
namespace {

namespace test = site::testing;

class VerifierLimits : public ::testing::Test {
 protected:
  VerifierLimits()
      : config_(test::cluster(2, 4, LocalProtocol::kPbft, WideProtocol::kPaxos)),
        keys_(test::make_keys(config_)),
        verifier_(config_, keys_.directory, {0, 0}) {}

  std::string refusal(wire::Kind kind, Bytes body) {
    step::Outgoing outgoing;
    outgoing.kind = kind;
    outgoing.body = std::move(body);
    const ServerId from{0, 1};
    Work work;
    const auto result = verifier_.from_server(
        from, step::make_frame(outgoing, keys_.domain, from, *keys_.servers.at(from)), work);
    return result ? "accepted" : result.error().message;
  }

  ClusterConfig config_;
  test::Keys keys_;
  Verifier verifier_;
};

TEST_F(VerifierLimits, SmallKindsOfMessagesAreSmall) {
  const std::string too_large = "a message too large for its kind";
  wire::AgreementMessage vote;
  vote.mutable_prepare()->set_digest(Bytes(1 << 20, 'd'));
  EXPECT_EQ(refusal(wire::KIND_AGREEMENT, vote.SerializeAsString()), too_large);
  EXPECT_EQ(refusal(wire::KIND_TIMER_EXPIRED, Bytes(1 << 20, '\0')), too_large);
  EXPECT_EQ(refusal(wire::KIND_STATE_REQUEST, Bytes(1 << 20, '\0')), too_large);
  wire::StateRequest request;
  request.set_sequence(~0ULL);
  request.set_number(~0ULL);
  for (std::size_t i = 0; i < limits::kMaxPagesPerMessage; ++i) request.add_pages(0xffffffff);
  for (std::size_t i = 0; i < limits::kMaxGroupsPerMessage; ++i) request.add_groups(0xffffffff);
  EXPECT_EQ(refusal(wire::KIND_STATE_REQUEST, request.SerializeAsString()), "accepted");
}

// It would be kept beside the share, for each statement that is to be signed.
TEST_F(VerifierLimits, ASignatureIsNoLargerThanAnyIs) {
  wire::Share share;
  share.set_share("share");
  wire::Envelope envelope;
  envelope.set_kind(wire::KIND_SHARE);
  envelope.set_server(1);
  envelope.set_body(share.SerializeAsString());
  const auto refusal_with = [&](std::size_t bytes) {
    envelope.set_signature(Bytes(bytes, 's'));
    Work work;
    const auto result = verifier_.from_server({0, 1}, envelope.SerializeAsString(), work);
    return result ? "accepted" : result.error().message;
  };
  EXPECT_EQ(refusal_with(64), "accepted");
  EXPECT_EQ(refusal_with(65), "a message too large for its kind");
}

TEST_F(VerifierLimits, PiecesOfSnapshotsAreCounted) {
  wire::StateAnswer answer;
  for (std::size_t i = 0; i < limits::kMaxPagesPerMessage; ++i) answer.add_pages();
  EXPECT_EQ(refusal(wire::KIND_STATE, answer.SerializeAsString()), "accepted");
  answer.add_groups();
  EXPECT_EQ(refusal(wire::KIND_STATE, answer.SerializeAsString()), "too many pages");
  EXPECT_NE(refusal(wire::KIND_STATE, answer.SerializeAsString().substr(1)), "accepted");
  EXPECT_NE(refusal(wire::KIND_STATE, "\x07"), "accepted");
}

// Admission::lane_of chooses a queue by the first field, but the parser keeps the last one.
TEST_F(VerifierLimits, AClientFrameIsWhatItsFirstFieldSays) {
  const auto accepts = [this](const Bytes& frame) {
    Work work;
    return verifier_.from_client(keys_.client->public_key(), frame, work).ok();
  };
  wire::ClientMessage message;
  ASSERT_TRUE(message.mutable_update()->ParseFromString(
      site::testing::signed_update(keys_, *keys_.client, 1, 1, "x")));
  const Bytes write = message.SerializeAsString();
  message.mutable_query()->set_id(1);
  const Bytes read = message.SerializeAsString();
  const Bytes status = "\x2a\x02\x08\x01";
  const Bytes unknown = "\xf8\x01\x01";
  for (const Bytes& frame : {write, read, status}) EXPECT_TRUE(accepts(frame));
  for (const Bytes& prefix : {read, status, unknown}) EXPECT_FALSE(accepts(prefix + write));
  EXPECT_FALSE(accepts(write + read));
}

// It would be kept until the server has reached the sequence that it asks for.
TEST_F(VerifierLimits, AQueryIsNoLargerThanAnUpdate) {
  wire::ClientMessage message;
  message.mutable_query()->set_min_sequence(1'000'000);
  message.mutable_query()->set_payload(Bytes(limits::kMaxUpdateBytes, 'q'));
  const Bytes client = keys_.client->public_key();
  Work work;
  EXPECT_TRUE(verifier_.from_client(client, message.SerializeAsString(), work).ok());
  message.mutable_query()->mutable_payload()->push_back('q');
  EXPECT_FALSE(verifier_.from_client(client, message.SerializeAsString(), work).ok());
}

// --- tickets in the largest cluster

constexpr std::size_t kMostVoters = limits::kMaxSites * limits::kMaxServersPerSite;

wire::Tickets most_tickets() {
  wire::Ticket ticket;
  ticket.set_key(Bytes(32, 'k'));
  ticket.set_token(1);
  ticket.set_run(1);
  const std::vector tickets(kMostVoters, ticket);
  return {tickets.begin(), tickets.end()};
}

google::protobuf::RepeatedPtrField<wire::KeySignature> key_signatures(std::size_t count) {
  wire::KeySignature signature;
  signature.set_key(Bytes(32, 'k'));
  signature.set_signature(Bytes(64, 's'));
  const std::vector signatures(count, signature);
  return {signatures.begin(), signatures.end()};
}

wire::Founding largest_founding() {
  wire::Founding founding;
  *founding.mutable_tickets() = most_tickets();
  for (std::size_t i = 0; i < kMostVoters; ++i) founding.add_signatures(Bytes(64, 's'));
  return founding;
}

TEST_F(VerifierLimits, TheLargestFoundingPassesBetweenServers) {
  wire::Introduction message;
  *message.mutable_founding() = largest_founding();
  EXPECT_EQ(refusal(wire::KIND_INTRODUCTION, message.SerializeAsString()), "accepted");
  message.mutable_founding()->add_signatures(Bytes(limits::kMaxFoundingBytes / 8, 's'));
  EXPECT_EQ(refusal(wire::KIND_INTRODUCTION, message.SerializeAsString()),
            "a message too large for its kind");
}

TEST_F(VerifierLimits, TheLargestFoundingComesFromAnOperatorAndNoOtherClientAsksForATicket) {
  auto directory = std::make_shared<crypto::KeyDirectory>(*keys_.directory);
  directory->operators = {keys_.client->public_key()};
  const Verifier verifier(config_, directory, {0, 0});
  wire::ClientMessage message;
  message.mutable_founding_request()->set_id(1);
  Work work;
  for (const Bytes& other : {keys_.other_client->public_key(), Bytes(32, 'g')}) {
    EXPECT_FALSE(verifier.from_client(other, message.SerializeAsString(), work).ok());
  }
  *message.mutable_founding_request()->mutable_founding() = largest_founding();
  const auto asked =
      verifier.from_client(directory->operators[0], message.SerializeAsString(), work);
  ASSERT_TRUE(asked.ok());
  EXPECT_EQ(std::get<FoundingAsked>(**asked).client, directory->operators[0]);
}

TEST_F(VerifierLimits, TheLargestStepThatFinishesAChangeIsReadable) {
  wire::ChangeStep step;
  *step.mutable_finish()->mutable_tickets() = most_tickets();
  *step.mutable_finish()->mutable_signatures() = key_signatures(kMostVoters);
  step.mutable_finish()->mutable_state()->set_digest(Bytes(32, 'd'));
  EXPECT_LE(step.ByteSizeLong(), limits::kMaxChangeBytes);
  EXPECT_TRUE(wire::is_ours(wire::schema_of<wire::ChangeStep>(), step.SerializeAsString()));
}

// The change has the greatest size, and replaces half of all members.
TEST_F(VerifierLimits, TheLargestLinkCanBeOffered) {
  wire::ClientMessage message;
  wire::EpochLink& link = *message.mutable_epoch_request()->add_links();
  *link.mutable_tickets() = most_tickets();
  *link.mutable_votes() = key_signatures(kMostVoters + kMostVoters / 2);
  EXPECT_TRUE(wire::is_ours(wire::schema_of<wire::EpochLink>(), link.SerializeAsString()));
  link.mutable_change()->set_change(Bytes(limits::kMaxChangeBytes, 'c'));
  EXPECT_LE(message.ByteSizeLong(), kMaxOfferBytes);
  Work work;
  EXPECT_TRUE(verifier_.from_client(Bytes(32, 'g'), message.SerializeAsString(), work).ok());
}

TEST_F(VerifierLimits, AnOfferIsNotMadeOfEmptyTickets) {
  wire::ClientMessage message;
  wire::EpochLink& link = *message.mutable_epoch_request()->add_links();
  for (std::size_t i = 0; i < limits::kMaxGuestFrameBytes; ++i) link.add_tickets();
  Work work;
  for (const Bytes& sender : {keys_.client->public_key(), Bytes(32, 'g')}) {
    EXPECT_FALSE(verifier_.from_client(sender, message.SerializeAsString(), work).ok());
  }
}

}  // namespace
}  // namespace steward::verify
