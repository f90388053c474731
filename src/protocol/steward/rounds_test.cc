#include "protocol/steward/rounds.h"

#include <gtest/gtest.h>

#include <limits>
#include <utility>

#include "protocol/steward/context.h"
#include "protocol/steward/testing/sites.h"
#include "wire/limits.h"

namespace steward::hierarchy {
namespace {

using Batches = std::vector<wire::BatchPtr>;

Batches numbered_batches(std::size_t count) {
  Batches batches;
  for (std::size_t i = 0; i < count; ++i) {
    batches.push_back(wire::make_batch({"update " + std::to_string(i)}));
  }
  return batches;
}

bool is_decodable(const Batches& batches) {
  proto::PrePrepare said;
  const wire::BatchPtr attachment = encode_round(batches, said);
  return static_cast<bool>(decode_round(said, attachment->encoded));
}

TEST(StewardRounds, OneBatchHasTheFormOfOlderReleases) {
  const Batches batches = numbered_batches(1);
  proto::PrePrepare said;
  EXPECT_EQ(encode_round(batches, said), batches[0]);
  proto::PrePrepare plain;
  plain.set_digest(batches[0]->digest.str());
  EXPECT_EQ(said.SerializeAsString(), plain.SerializeAsString());
}

TEST(StewardRounds, TheAttachmentMustMatchTheRootAndTheLength) {
  Batches batches = numbered_batches(3);
  proto::PrePrepare said;
  const Bytes attachment = encode_round(batches, said)->encoded;
  EXPECT_EQ(digests_of(decode_round(said, attachment).value()), digests_of(batches));
  std::swap(batches[1], batches[2]);
  proto::PrePrepare other;
  EXPECT_FALSE(decode_round(said, encode_round(batches, other)->encoded));
  for (const std::uint32_t following : {0U, 1U, 3U}) {
    other = said;
    other.set_following(following);
    EXPECT_FALSE(decode_round(other, attachment));
  }
  said.set_sequence(std::numeric_limits<Sequence>::max() - 1);
  EXPECT_FALSE(decode_round(said, attachment));
}

TEST(StewardRounds, AreBoundedInBatchesBytesAndUpdates) {
  const wire::BatchPtr large = wire::make_batch({Bytes(limits::kMaxRoundBytes, 'x')});
  const wire::BatchPtr full = wire::make_batch(std::vector<Bytes>(limits::kMaxBatchItems, "x"));
  const wire::BatchPtr small = numbered_batches(1)[0];
  for (Batches batches : {numbered_batches(limits::kMaxRoundBatches), {large}, {full}}) {
    EXPECT_TRUE(is_decodable(batches));
    batches.push_back(small);
    EXPECT_FALSE(is_decodable(batches));
    EXPECT_EQ(fitting_round(batches), batches.size() - 1);
  }
}

class EverySignatureHolds final : public Signatures {
 public:
  Status check_header(const wire::SignedHeader& /*header*/) const override { return {}; }
  Status check_site(const wire::SiteData& /*data*/) const override { return {}; }
  Status check_item(BytesView /*item*/) const override { return {}; }
};

// The longest round, with the largest numbers, in the only site of a cluster.
class RoundCertificate {
 public:
  explicit RoundCertificate(std::uint32_t faults)
      : shape_{0, {Quorums{3 * faults + 1, faults, true}}, 64} {}

  proto::Evidence evidence(std::size_t index) const {
    const Quorums& site = shape_.sites[0];
    const ViewPair view{kLarge * 3, kLarge * 3 / site.peers * site.peers};
    proto::ServerMessage body;
    set_view(view, *body.mutable_pre_prepare());
    body.mutable_pre_prepare()->set_sequence(kLarge);
    encode_round(batches_, *body.mutable_pre_prepare());
    const Bytes fields = body.pre_prepare().SerializeAsString();
    Evidence certificate{proto::EVIDENCE_PREPARED, view, batches_[index]->digest, {}};
    for (ServerIndex server = 0; server < site.quorum(); ++server) {
      wire::SignedHeader header;
      header.set_server(server);
      header.set_body(body.SerializeAsString());
      header.set_signature(Bytes(64, 's'));
      certificate.proofs.push_back(header.SerializeAsString());
      EXPECT_TRUE(body.mutable_prepare()->ParseFromString(fields));
    }
    certificate.proofs.push_back(encode_round_path(round_tree(digests_of(batches_)), index));
    proto::Evidence encoded;
    encode(kLarge + index, certificate, true, encoded);
    return encoded;
  }

  bool holds(const proto::Evidence& evidence) const {
    proto::ServerMessage body;
    *body.mutable_local_state()->add_evidence() = evidence;
    wire::SignedHeader header;
    header.set_body(body.SerializeAsString());
    return static_cast<bool>(
        decode_message(shape_, EverySignatureHolds(), {0, 0}, header, {}, false));
  }

 private:
  static constexpr std::uint64_t kLarge = limits::kMaxClaimedNumber;
  const Shape shape_;
  const Batches batches_ = numbered_batches(limits::kMaxRoundBatches);
};

TEST(StewardRounds, ACertificateHoldsOnlyForItsOwnNumberAndBatch) {
  const RoundCertificate round(1);
  const proto::Evidence good = round.evidence(5);
  const proto::Evidence next = round.evidence(6);
  ASSERT_TRUE(round.holds(good) && round.holds(next));
  const auto holds_after = [&](const auto& change) {
    proto::Evidence changed = good;
    change(changed);
    return round.holds(changed);
  };
  EXPECT_FALSE(holds_after([&](auto& one) { one.set_sequence(next.sequence()); }));
  EXPECT_FALSE(holds_after([&](auto& one) { one.set_digest(next.digest()); }));
  EXPECT_FALSE(holds_after([&](auto& one) { one.set_proofs(3, next.proofs(3)); }));
  EXPECT_FALSE(holds_after([](auto& one) { one.mutable_proofs()->RemoveLast(); }));
  EXPECT_FALSE(holds_after([](auto& one) { one.mutable_proofs()->SwapElements(2, 3); }));
  EXPECT_FALSE(holds_after([](auto& one) { *one.mutable_proofs(3) += "\x78\x01"; }));
  EXPECT_FALSE(holds_after([&](auto& one) { one.add_proofs(good.proofs(3)); }));
}

// Cluster files are checked against that limit, so it cannot grow.
TEST(StewardRounds, TheLargestCertificateFitsTheLimitOfAReport) {
  for (std::uint32_t faults = 0; faults <= (limits::kMaxServersPerSite - 1) / 3; ++faults) {
    const RoundCertificate round(faults);
    const proto::Evidence evidence = round.evidence(limits::kMaxRoundBatches - 1);
    const std::size_t quorum = 2 * std::size_t{faults} + 1;
    EXPECT_TRUE(round.holds(evidence));
    const std::size_t framing = 3 + 2 * quorum;  // as a field, and another site in each header
    EXPECT_LE(evidence.ByteSizeLong() + framing,
              limits::max_report_bytes(quorum, 1, 1) - limits::max_report_bytes(quorum, 1, 0));
  }
}

// How many different Prepares the followers of the first site have signed.
std::size_t prepares_signed(const Sites& sites) {
  return sites.signed_by(0, [](const auto& body) { return body.has_prepare(); }).size();
}

void show_round(Sites& sites, Sequence first, const Batches& batches) {
  proto::ServerMessage body;
  body.mutable_pre_prepare()->set_sequence(first);
  const wire::BatchPtr attachment = encode_round(batches, *body.mutable_pre_prepare());
  sites.send_as({0, 0}, {0, 1}, body, attachment);
  sites.run_for(10ms);
}

// The first representative says only what a test makes it say.
void silence_representative(Sites& sites) {
  sites.set_mask([](ServerId, ServerId, proto::ServerMessage&, wire::BatchPtr&) { return false; });
  sites.ask(4);
}

TEST(StewardRounds, OnlyAnEmptyBatchIsPreparedAtTheOpening) {
  Sites sites({.liars = {{0, 0}}, .opens_with_empty_batch = true});
  silence_representative(sites);
  const wire::BatchPtr empty = wire::make_batch({});
  show_round(sites, 1, numbered_batches(1));
  show_round(sites, 1, {empty, empty});
  show_round(sites, 2, {empty});
  EXPECT_EQ(prepares_signed(sites), 0U);
  show_round(sites, 1, {empty});
  EXPECT_EQ(prepares_signed(sites), 1U);
}

TEST(StewardRounds, ARoundThatOvertakesTheOpeningIsPreparedAfterIt) {
  Sites sites({.liars = {{0, 0}}, .opens_with_empty_batch = true});
  sites.set_mask([](ServerId, ServerId, proto::ServerMessage& body, wire::BatchPtr&) {
    return body.pre_prepare().sequence() <= 1;
  });
  sites.ask(1);
  show_round(sites, 2, numbered_batches(1));
  const auto is_second = [](const auto& body) { return body.prepare().sequence() == 2; };
  EXPECT_EQ(sites.signed_by(0, is_second).size(), 0U);
  sites.run_for(200ms);
  EXPECT_EQ(sites.signed_by(0, is_second).size(), 1U);
}

TEST(StewardRounds, OneRoundOrdersSeveralProposals) {
  Sites sites({});
  sites.ask(4);
  ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
  EXPECT_EQ(prepares_signed(sites), 3U);
  EXPECT_EQ(sites.wide_words("proposal"), 4U * 2);
}

TEST(StewardRounds, AFollowerPreparesOnlyWhatItMayVoteForEntirely) {
  SitesOptions options;
  options.liars = {{0, 0}};
  Sites sites(options);
  silence_representative(sites);
  const Batches batches = numbered_batches(4);
  show_round(sites, 2, {batches[1], batches[2]});
  ASSERT_EQ(prepares_signed(sites), 1U);
  show_round(sites, 1, {batches[0], batches[3]});
  show_round(sites, options.global_window + kWindowSlack, {batches[0], batches[3]});
  EXPECT_EQ(prepares_signed(sites), 1U);
  sites.crash({0, 1});
  sites.restart({0, 1});
  show_round(sites, 3, {batches[3]});
  EXPECT_EQ(prepares_signed(sites), 1U);
  show_round(sites, 1, {batches[0], batches[1]});
  EXPECT_EQ(prepares_signed(sites), 2U);
}

TEST(StewardRounds, NoneIsSentOrPreparedWithoutTheOption) {
  SitesOptions options;
  options.aggregates = false;
  Sites correct(options);
  correct.ask(4);
  ASSERT_TRUE(correct.run_until_done(60s)) << correct.standings();
  EXPECT_EQ(prepares_signed(correct), 4U * 3);

  options.liars = {{0, 0}};
  Sites sites(options);
  silence_representative(sites);
  show_round(sites, 1, numbered_batches(2));
  EXPECT_EQ(prepares_signed(sites), 0U);
  show_round(sites, 1, numbered_batches(1));
  EXPECT_EQ(prepares_signed(sites), 1U);
}

TEST(StewardRounds, ALostRoundIsRepeatedAtOnceForAllItsNumbers) {
  SitesOptions options;
  options.liars = {{0, 0}};
  options.local_window = 16;
  options.t1 = 10s;
  Sites sites(options);
  sites.set_mask([](ServerId, ServerId, proto::ServerMessage& body, wire::BatchPtr&) {
    return body.pre_prepare().following() == 0;
  });
  sites.ask(16);
  while (sites.executed({1, 1}) == 0 && sites.now() < options.t1) sites.run_for(10ms);
  sites.run_for(4 * options.wide_delay);
  EXPECT_EQ(sites.executed({1, 1}), 16U);
  EXPECT_EQ(sites.core({0, 1}).progress().view, ViewPair{});
}

}  // namespace
}  // namespace steward::hierarchy
