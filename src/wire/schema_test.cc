#include "wire/schema.h"

#include <gtest/gtest.h>

#include <random>

#include "wire/agreement.pb.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"
#include "wire/epoch.pb.h"
#include "wire/hierarchy.pb.h"
#include "wire/site.pb.h"
#include "wire/state.pb.h"

namespace steward::wire {
namespace {

template <class Message>
bool is_ours(std::string_view encoded) {
  return wire::is_ours(schema_of<Message>(), encoded);
}

SiteData site_data() {
  SiteData data;
  data.set_site(3);
  data.set_batch(~0ULL);
  data.set_root("root");
  Leaf& leaf = *data.add_leaves();
  leaf.set_type(LEAF_ACK);
  leaf.set_body("body");
  leaf.add_path("one");
  leaf.add_path("");  // repeated, so it is there although it is empty
  data.add_leaves();
  return data;
}

TEST(Schema, KnowsWhatTheFilesSay) {
  const Schema& schema = schema_of<AgreementMessage>();
  EXPECT_EQ(schema.name, "AgreementMessage");
  EXPECT_EQ(schema.fields.size(), 14U);
  const Schema::Field* field = schema.find(AgreementMessage::kViewChangeFieldNumber);
  ASSERT_NE(field, nullptr);
  EXPECT_EQ(field->name, "view_change");
  EXPECT_TRUE(field->exclusive);
  EXPECT_EQ(field->message, &schema_of<ViewChange>());
  EXPECT_EQ(schema.find(15), nullptr);
  EXPECT_FALSE(schema_of<Evidence>().find(Evidence::kSiteFieldNumber)->exclusive);
}

TEST(Schema, OurOwnEncodingIsOurs) {
  EXPECT_TRUE(is_ours<SiteData>(site_data().SerializeAsString()));
  EXPECT_TRUE(is_ours<SiteData>(""));
  AgreementMessage view_change;
  view_change.mutable_view_change()->add_known(0);
  view_change.mutable_view_change()->add_known(1ULL << 40);
  EXPECT_TRUE(is_ours<AgreementMessage>(view_change.SerializeAsString()));
  Introduction hello;
  hello.mutable_hello()->mutable_life()->set_nonce(7);
  EXPECT_TRUE(is_ours<Introduction>(hello.SerializeAsString()));
  Evidence evidence;
  evidence.set_site(0);  // optional
  EXPECT_TRUE(is_ours<Evidence>(evidence.SerializeAsString()));
  LmEvent empty;
  empty.set_refresh("");
  EXPECT_TRUE(is_ours<LmEvent>(empty.SerializeAsString()));
}

TEST(Schema, OtherEncodingsAreNot) {
  Prepare vote;
  vote.set_view(1);
  vote.set_sequence(2);
  const std::string good = vote.SerializeAsString();
  ASSERT_EQ(good, "\x08\x01\x10\x02");
  ASSERT_TRUE(is_ours<Prepare>(good));
  using namespace std::string_literals;
  const std::string odd[] = {
      good + "\x78\x01",        // a field that nobody knows
      good + good,              // twice the same
      "\x10\x02\x08\x01",       // in another order
      "\x08\x81\x00\x10\x02"s,  // a number that is too long
      "\x08\x00\x10\x02"s,      // a zero that need not be said
      "\x0a\x01\x01",           // a number as bytes
      "\x08",                   // cut off
      good + "\x1a\x05x",       // the same
      good + "\x1a\x00"s,       // empty bytes that need not be said
  };
  for (const std::string& one : odd)
    EXPECT_FALSE(is_ours<Prepare>(one)) << testing::PrintToString(one);
  AgreementMessage one;
  one.mutable_status()->set_view(1);
  AgreementMessage other;
  *other.mutable_prepare() = vote;
  EXPECT_FALSE(is_ours<AgreementMessage>(other.SerializeAsString() + one.SerializeAsString()));
  // Deep inside.
  AgreementMessage inside;
  ASSERT_TRUE(inside.mutable_prepare()->ParseFromString(good + "\x78\x01"));
  EXPECT_FALSE(is_ours<AgreementMessage>(inside.SerializeAsString()));
  // Read as 5.
  EXPECT_FALSE(is_ours<LinkAck>("\x08\x85\x80\x80\x80\x10"));
}

// Each costs far more than its size once it is parsed.
TEST(Schema, NothingIsMadeOfVeryManySmallPieces) {
  SiteData data;
  for (int i = 0; i < 1000; ++i) data.add_leaves();
  EXPECT_TRUE(is_ours<SiteData>(data.SerializeAsString()));
  for (int i = 0; i < 1000; ++i) data.add_leaves();
  EXPECT_FALSE(is_ours<SiteData>(data.SerializeAsString()));
}

TEST(Schema, FieldsAreCountedBeforeParsing) {
  const std::string encoded = site_data().SerializeAsString();
  EXPECT_EQ(first_field(encoded), 1U);
  EXPECT_EQ(first_field(""), 0U);
  EXPECT_EQ(count_fields(encoded, {SiteData::kLeavesFieldNumber}), 2U);
  EXPECT_EQ(count_fields(encoded, {1, 2, 3}), 2U);
  EXPECT_EQ(count_fields("\x0a", {1}), 1U);  // cut off
  StateRequest request;
  request.set_number(7);
  request.set_wide(true);
  EXPECT_EQ(count_fields(request.SerializeAsString(), {StateRequest::kWideFieldNumber}), 1U);
}

// What we take for ours our encoder makes again, to the byte.
template <class Message>
void change_at_random(const Message& message, std::mt19937& random) {
  const std::string good = message.SerializeAsString();
  int taken = 0;
  for (int round = 0; round < 20000; ++round) {
    std::string changed = good;
    for (auto left = random() % 3 + 1; left > 0 && !changed.empty(); --left) {
      const std::size_t at = random() % changed.size();
      const auto choice = random() % 3;
      if (choice == 0) changed[at] = static_cast<char>(random() % 32);
      if (choice == 1) changed.insert(at, 1, static_cast<char>(random() % 32));
      if (choice == 2) changed.erase(at, random() % 3 + 1);
    }
    Message parsed;
    if (!is_ours<Message>(changed) || !parsed.ParseFromString(changed)) continue;
    ++taken;
    ASSERT_EQ(parsed.SerializeAsString(), changed);
  }
  EXPECT_GT(taken, 100);
}

TEST(Schema, WhatIsOursIsWhatWeEncode) {
  std::mt19937 random(1);
  change_at_random(site_data(), random);
  LmEvent event;
  *event.mutable_site_data() = site_data();
  change_at_random(event, random);
  AgreementMessage view_change;
  view_change.mutable_view_change()->mutable_checkpoint()->add_proofs("proof");
  view_change.mutable_view_change()->add_candidates()->set_digest("digest");
  view_change.mutable_view_change()->add_known(7);
  view_change.mutable_view_change()->add_known(300);
  change_at_random(view_change, random);
  Envelope envelope;
  envelope.set_kind(KIND_SHARE);
  envelope.set_body("body");
  envelope.mutable_life()->set_nonce(~0ULL);
  envelope.mutable_life()->set_count(1);
  change_at_random(envelope, random);
  hierarchy::ServerMessage report;
  report.mutable_local_state()->add_evidence()->set_kind(hierarchy::EVIDENCE_ORDERED);
  report.mutable_local_state()->set_aru(5);
  change_at_random(report, random);
}

}  // namespace
}  // namespace steward::wire
