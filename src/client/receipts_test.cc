#include "client/receipts.h"

#include <gtest/gtest.h>

#include <string>

#include "client/cluster_options.h"
#include "crypto/ideal.h"
#include "wire/agreement.pb.h"
#include "wire/signing.h"
#include "wire/trusted.pb.h"

namespace steward::client {
namespace {

// Two sites with trusted nodes, whose executors are 0 to 2 and 6 to 8, and a site without.
class ReceiptsTest : public ::testing::Test {
 protected:
  bool covers(ServerIndex from, Sequence sequence, const Bytes& receipt) {
    wire::QueryReply reply;
    reply.set_sequence(sequence);
    reply.set_receipt(receipt);
    return receipts_.covers(from, reply);
  }
  std::optional<Sequence> read(const Bytes& receipt) {
    ++verified_;
    return receipt == "forged" ? std::nullopt : std::optional<Sequence>(std::stoull(receipt));
  }

  int verified_ = 0;
  Receipts receipts_{Trust({{3, {2, 2}, 3}, {3, {2, 2}, 3}, {4, {2, 3}}}),
                     [this](ServerIndex, const Bytes& receipt) { return read(receipt); }};
};

TEST_F(ReceiptsTest, VerifiesOnlyForANumberAboveAllThatAreProven) {
  EXPECT_TRUE(covers(0, 0, ""));
  EXPECT_TRUE(covers(0, 5, "7"));
  EXPECT_TRUE(covers(1, 7, "forged"));
  EXPECT_EQ(verified_, 1);
  EXPECT_FALSE(covers(1, 8, "7"));
}

TEST_F(ReceiptsTest, AForgerCostsOneVerification) {
  EXPECT_FALSE(covers(0, 5, "forged"));
  EXPECT_FALSE(covers(0, 5, "5"));
  EXPECT_EQ(verified_, 1);
  EXPECT_TRUE(covers(1, 5, "5"));
}

TEST_F(ReceiptsTest, AReceiptCountsOnlyInItsSite) {
  EXPECT_TRUE(covers(0, 100, "100"));
  EXPECT_FALSE(covers(6, 100, "5"));
}

TEST_F(ReceiptsTest, ASiteWithoutExecutorsNeedsNone) {
  EXPECT_TRUE(covers(12, 100, ""));
  EXPECT_EQ(verified_, 0);
}

TEST(ReceiptReader, TakesOnlyADeliveryThatATrustedNodeOfTheSiteHasSigned) {
  const crypto::IdealAuthority authority(1);
  ClusterConfig config;
  config.sites.resize(2);
  auto keys = std::make_shared<crypto::KeyDirectory>();
  keys->signatures = authority.verifier();
  for (SiteId site = 0; site < 2; ++site) {
    config.sites[site].servers.resize(1);
    config.sites[site].executors.resize(1);
    crypto::SiteKeys& own = keys->sites.emplace_back();
    own.site = authority.site(std::to_string(site), 1, 1).key;
    own.servers = {authority.signer(to_string(ServerId{site, 0}))->public_key()};
    own.executors = {authority.signer(to_string(ServerId{site, 1}))->public_key()};
  }
  const auto receipt_of = [&](ServerId signer, wire::Kind kind) {
    wire::Delivery delivery;
    delivery.mutable_confirmed()->set_sequence(16);
    wire::SignedHeader header;
    header.set_site(signer.site);
    header.set_server(signer.server);
    header.set_body(delivery.SerializeAsString());
    const Bytes statement = wire::server_statement({keys->cluster_id().str(), config.epoch}, kind,
                                                   signer, header.body());
    header.set_signature(authority.signer(to_string(signer))->sign(statement));
    return header.SerializeAsString();
  };
  const ReadReceipt read = receipt_reader(config, 1, keys);
  EXPECT_EQ(read(0, receipt_of({1, 0}, wire::KIND_DELIVERY)), 16U);
  EXPECT_FALSE(read(0, receipt_of({1, 1}, wire::KIND_DELIVERY)));
  EXPECT_FALSE(read(0, receipt_of({0, 0}, wire::KIND_DELIVERY)));
  EXPECT_FALSE(read(0, receipt_of({1, 0}, wire::KIND_AGREEMENT)));
  EXPECT_FALSE(read(0, ""));
}

}  // namespace
}  // namespace steward::client
