#include "protocol/steward/decode.h"

#include <gtest/gtest.h>

namespace steward::hierarchy {
namespace {

// All is signed.
class Signed final : public Signatures {
 public:
  Status check_header(const wire::SignedHeader& /*header*/) const override { return {}; }
  Status check_site(const wire::SiteData& /*data*/) const override { return {}; }
  Status check_item(BytesView /*item*/) const override { return {}; }
};

const Shape kShape{0, {3, Quorums{4, 1, true}}, 128};

Status decoded(const proto::ServerMessage& body, const Bytes& padding) {
  wire::SignedHeader header;
  header.set_body(body.SerializeAsString() + padding);
  const auto message = decode_message(kShape, Signed(), {0, 1}, header, {}, false);
  return message ? Status() : Status(message.error());
}

// A field that nobody knows.
Bytes padding(std::size_t bytes) {
  proto::PassedOn field;  // any message whose first field is of bytes
  field.add_headers(Bytes(bytes, 'x'));
  Bytes encoded = field.SerializeAsString();
  encoded.replace(0, 1, "\xa2\x06");  // number 100
  return encoded;
}

// Each is shown to others with those of a quorum, in one frame.
TEST(StewardDecode, AReportSaysNothingElse) {
  proto::ServerMessage local;
  local.mutable_local_state()->set_aru(1);
  proto::ServerMessage global;
  global.mutable_global_state()->set_aru(1);
  for (const proto::ServerMessage& report : {local, global}) {
    EXPECT_TRUE(decoded(report, ""));
    EXPECT_FALSE(decoded(report, padding(1)));
  }
}

// It is shown to others, with those of a quorum.
TEST(StewardDecode, ANewRepSaysNothingElse) {
  proto::ServerMessage body;
  body.mutable_new_rep()->set_local_view(3);
  EXPECT_TRUE(decoded(body, ""));
  EXPECT_FALSE(decoded(body, padding(1)));
  // Nor does one that somebody else has.
  for (const Bytes& more : {Bytes(), padding(1000)}) {
    wire::SignedHeader header;
    header.set_body(body.SerializeAsString() + more);
    proto::ServerMessage shown;
    shown.mutable_passed_on()->add_headers(header.SerializeAsString());
    EXPECT_EQ(static_cast<bool>(decoded(shown, "")), more.empty());
  }
}

// It becomes evidence in the reports of whoever hears it.
TEST(StewardDecode, NothingUnsignedStaysWithAWord) {
  proto::SiteMessage body;
  body.mutable_accept()->set_digest(crypto::sha256("a batch").str());
  wire::SiteData data;
  wire::Leaf* leaf = data.add_leaves();
  leaf->set_type(wire::LEAF_HIERARCHY);
  leaf->set_destination(kEverySite);
  leaf->set_body(body.SerializeAsString());
  const Bytes plain = data.SerializeAsString();
  ASSERT_TRUE(data.ParseFromString(plain + padding(1000)));
  ASSERT_GT(data.ByteSizeLong(), 1000U);
  const auto word = decode_word(kShape, Signed(), data);
  ASSERT_TRUE(word) << word.error().message;
  EXPECT_EQ((*word)->certificate, plain);
  EXPECT_EQ(read_certificate(data.SerializeAsString(), nullptr)->certificate, plain);
}

}  // namespace
}  // namespace steward::hierarchy
