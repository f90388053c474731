// What a server lets in of what other sites say about the leader site.
#include <gtest/gtest.h>

#include "protocol/site/wide_status.h"
#include "server/verify/testing/verifier_fixture.h"
#include "wire/limits.h"

namespace steward::verify::testing {
namespace {

class WidePbft : public VerifierTest {
 protected:
  wire::AgreementMessage ballot(const char* kind) { return vote(kind, digest_); }

  // Prepared at 8 in view 0, says the sender with these for proofs.
  wire::AgreementMessage view_change(const std::vector<Bytes>& proofs) {
    wire::AgreementMessage body;
    wire::ViewChange& out = *body.mutable_view_change();
    out.set_view(1);
    wire::Candidate& candidate = *out.add_candidates();
    candidate.set_sequence(8);
    candidate.set_digest(digest_.str());
    for (const Bytes& proof : proofs) candidate.add_proofs(proof);
    return body;
  }
  Bytes proposal() { return wide_proof(0, ballot("pre_prepare")); }
  Bytes prepare(SiteId site) { return wide_proof(site, ballot("prepare")); }

  std::string heard(SiteId from, const wire::AgreementMessage& body) {
    return site_refusal(site_data(from, {leaf(1, body)}));
  }
  wire::AgreementMessage evidence(SiteId of, const wire::AgreementMessage& said) {
    wire::AgreementMessage body;
    body.mutable_evidence()->set_header(wide_proof(of, said));
    return body;
  }

  const crypto::Digest digest_ = crypto::sha256("a batch");
};

TEST_F(WidePbft, TheSendersOwnVoteNeedsNoProof) {
  EXPECT_EQ(heard(1, view_change({proposal(), prepare(2)})), "accepted");
  EXPECT_EQ(heard(1, view_change({proposal(), prepare(2), prepare(3)})), "accepted");
}

TEST_F(WidePbft, APreparedCertificateIsAQuorumWithTheLeader) {
  const char* few = "a prepared certificate without a quorum";
  EXPECT_EQ(heard(1, view_change({proposal()})), few);
  EXPECT_EQ(heard(1, view_change({proposal(), prepare(1)})), few) << "itself twice";
  EXPECT_EQ(heard(1, view_change({prepare(2), prepare(3)})), few) << "no proposal";
  EXPECT_EQ(heard(1, view_change({proposal(), proposal(), proposal()})), "two proofs of one site");
  EXPECT_EQ(heard(1, view_change({wide_proof(0, ballot("prepare")), prepare(2)})),
            "a proof of something else");
  EXPECT_EQ(heard(1, view_change({proposal(), wide_proof(2, ballot("commit"))})),
            "a proof of something else");
}

// Either as a question or as a proof.
TEST_F(WidePbft, WhatALeaderSignedIsShownByAnybody) {
  const Bytes other = wide_proof(0, vote("pre_prepare", crypto::sha256("another batch")));
  const auto show = [&](ServerId from, bool of_site, std::initializer_list<Bytes> shown) {
    wire::Proposals body;
    body.set_of_site(of_site);
    for (const Bytes& one : shown) body.add_shown(one);
    return refusal(from, frame(from, wire::KIND_PROPOSALS, body));
  };
  const Bytes first = wide_proof(0, vote("pre_prepare", digest_));
  for (const ServerId from : {ServerId{2, 1}, ServerId{0, 1}}) {
    EXPECT_EQ(show(from, true, {first}), "accepted");
    EXPECT_EQ(show(from, true, {first, other}), "accepted");
  }
  const char* same = "proposals that do not contradict";
  EXPECT_EQ(show({2, 1}, true, {first, first}), same);
  EXPECT_EQ(show({2, 1}, true, {first, wide_proof(1, vote("pre_prepare", digest_))}), same);
  EXPECT_EQ(show({2, 1}, true, {first, other, other}), "malformed proposals");
  EXPECT_EQ(show({2, 1}, true, {}), "malformed proposals");
  EXPECT_EQ(show({2, 1}, true, {wide_proof(0, vote("commit", digest_))}),
            "no proposal where one is shown");
  wire::SiteData forged;
  ASSERT_TRUE(forged.ParseFromString(other));
  forged.set_batch(forged.batch() + 1);
  EXPECT_EQ(show({2, 1}, true, {first, forged.SerializeAsString()}),
            "a site's signature does not hold");
  // Of a server, in its site only.
  const Bytes body = vote("pre_prepare", digest_).SerializeAsString();
  const Bytes own = header({0, 2}, wire::KIND_AGREEMENT, body);
  EXPECT_EQ(show({0, 1}, false, {own}), "accepted");
  EXPECT_EQ(show({2, 1}, false, {own}), "a site's inner message from outside");
  EXPECT_EQ(show({0, 1}, false, {header({0, 2}, wire::KIND_SHARE, body)}),
            "a server's signature does not hold");
}

TEST_F(WidePbft, AForgedProofIsNoProof) {
  wire::SiteData forged;
  ASSERT_TRUE(forged.ParseFromString(prepare(2)));
  forged.set_site(3);
  EXPECT_NE(heard(1, view_change({proposal(), forged.SerializeAsString()})), "accepted");
}

TEST_F(WidePbft, ABirthIsWhatItsSiteSigned) {
  wire::SiteLife life;
  life.set_since(32);
  wire::Leaf said = leaf(1, {});
  said.set_type(wire::LEAF_LIFE);
  said.set_body(life.SerializeAsString());
  wire::SiteData birth = site_data(2, {said});
  EXPECT_EQ(site_refusal(birth), "accepted");
  wire::AgreementMessage shown = view_change({proposal(), prepare(2)});
  shown.mutable_view_change()->add_births(birth.SerializeAsString());
  EXPECT_EQ(heard(1, shown), "accepted");
  birth.set_batch(birth.batch() + 1);
  shown.mutable_view_change()->set_births(0, birth.SerializeAsString());
  EXPECT_EQ(heard(1, shown), "a site's signature does not hold");
  said.set_body(said.body() + said.body());
  EXPECT_EQ(site_refusal(site_data(2, {said})), "a site's life in an unusual encoding");
}

TEST_F(WidePbft, EvidenceIsWhatAnotherSiteSigned) {
  const auto said = view_change({proposal(), prepare(3)});
  EXPECT_EQ(heard(1, evidence(2, said)), "accepted");
  wire::AgreementMessage forged = evidence(2, said);
  wire::SiteData data;
  ASSERT_TRUE(data.ParseFromString(forged.evidence().header()));
  data.mutable_leaves(0)->set_body(view_change({}).SerializeAsString());
  forged.mutable_evidence()->set_header(data.SerializeAsString());
  EXPECT_EQ(heard(1, forged), "a leaf that is not in its tree");
  EXPECT_EQ(heard(1, evidence(2, ballot("prepare"))), "evidence of something else");
  EXPECT_EQ(heard(1, evidence(2, evidence(3, said))), "evidence of something else");
  EXPECT_EQ(heard(1, evidence(2, view_change({proposal()}))),
            "a prepared certificate without a quorum");
}

// Site 2 has learned of it from the votes of 0 and 3, and says so; its word stands for a vote.
TEST_F(WidePbft, AnotherSitesCertificateIsItsWord) {
  wire::AgreementMessage word = ballot("stable");
  word.mutable_stable_checkpoint()->add_proofs(wide_proof(0, ballot("checkpoint")));
  word.mutable_stable_checkpoint()->add_proofs(wide_proof(3, ballot("checkpoint")));
  wire::AgreementMessage passed = word;
  EXPECT_EQ(heard(1, passed), "accepted");
  passed.mutable_stable_checkpoint()->clear_proofs();
  passed.mutable_stable_checkpoint()->add_proofs(wide_proof(0, ballot("checkpoint")));
  EXPECT_EQ(heard(1, passed), "too few sites for a certificate");
  passed.mutable_stable_checkpoint()->add_proofs(wide_proof(2, word));
  EXPECT_EQ(heard(1, passed), "accepted");
  wire::AgreementMessage other = word;
  other.mutable_stable_checkpoint()->set_sequence(16);
  passed.mutable_stable_checkpoint()->set_proofs(1, wide_proof(2, other));
  EXPECT_EQ(heard(1, passed), "a proof of something else");
}

// The leader site makes a new view of it, and the others have to be shown what that rests on.
TEST_F(WidePbft, ACertificateHoldsNothingButItsProofsAtAnyDepth) {
  const Bytes unknown_field = "\xf8\x7c\x01";
  const Bytes first = wide_proof(0, ballot("checkpoint"));
  const Bytes second = wide_proof(3, ballot("checkpoint"));
  const auto certificate = [&](const std::vector<Bytes>& proofs) {
    wire::AgreementMessage body = ballot("stable");
    for (const Bytes& proof : proofs) body.mutable_stable_checkpoint()->add_proofs(proof);
    return body;
  };
  const wire::AgreementMessage padded = certificate({first, second + unknown_field});
  EXPECT_EQ(heard(1, padded), "malformed proof");
  EXPECT_EQ(heard(1, certificate({first, wide_proof(2, padded)})), "malformed proof");
  EXPECT_EQ(heard(1, certificate({first, second, second})), "two proofs of one site");
}

TEST_F(WidePbft, AViewChangeHoldsNothingUnchecked) {
  wire::AgreementMessage body = view_change({proposal(), prepare(3)});
  EXPECT_EQ(heard(1, body), "accepted");
  body.mutable_view_change()->add_births("\x08\x01");
  EXPECT_EQ(heard(1, body), "a proof of impossible shape");
  body.mutable_view_change()->clear_births();
  body.mutable_view_change()->mutable_checkpoint()->set_digest("of no sequence");
  EXPECT_EQ(heard(1, body), "too few sites for a certificate");
  body.mutable_view_change()->mutable_checkpoint()->set_digest(
      Bytes(limits::kMaxWideViewChangeBytes, 'x'));
  EXPECT_EQ(heard(1, body), "a message too large for its kind");
}

TEST_F(WidePbft, EachContentIsOneThatSitesSay) {
  const char* none = "a message that has no place among sites";
  EXPECT_EQ(heard(1, ballot("proposal")), none);
  EXPECT_EQ(heard(1, {}), none);
}

TEST_F(WidePbft, AStatusIsAcceptedAndReadInBothFormats) {
  for (unsigned fields = 1; fields < 8; ++fields) {
    wire::AgreementMessage body;
    wire::Status& status = *body.mutable_status();
    status.set_view(1ULL << 40);
    status.set_view_changes(UINT32_MAX);
    status.set_agreed_view((fields & 1) != 0 ? status.view() + fields : 0);
    status.set_has_missed((fields & 2) != 0);
    status.set_asks_for_relays((fields & 4) != 0);
    for (const Rules rules : {Rules(9), Rules::newest()}) {
      const Bytes sent = site::encode_for_sites(body, rules);
      EXPECT_EQ(sent == body.SerializeAsString(), rules.has(Feature::kPlainStatus));
      wire::AgreementMessage received;
      ASSERT_TRUE(received.ParseFromString(sent));
      EXPECT_EQ(heard(1, received), "accepted");
      ASSERT_TRUE(site::decode_from_site(sent, received));
      EXPECT_EQ(received.SerializeAsString(), body.SerializeAsString());
    }
  }
}

TEST_F(WidePbft, ALateUpdateIsOneThatAClientSigned) {
  wire::Leaf late = leaf(1, {});
  late.set_type(wire::LEAF_UPDATE);
  late.set_body(update());
  EXPECT_EQ(site_refusal(site_data(1, {late})), "accepted");
  late.set_body("an update");
  EXPECT_NE(site_refusal(site_data(1, {late})), "accepted");
  wire::SignedUpdate forged;
  ASSERT_TRUE(forged.ParseFromString(update()));
  forged.set_signature("signature");
  late.set_body(forged.SerializeAsString());
  EXPECT_EQ(site_refusal(site_data(1, {late})), "a client's signature does not hold");
}

TEST_F(WidePbft, BoundsTheNamesOfLateUpdates) {
  const auto refusal = [this](const Bytes& body) {
    wire::Leaf names = leaf(1, {});
    names.set_type(wire::LEAF_NAMES);
    names.set_body(body);
    return site_refusal(site_data(1, {names}));
  };
  wire::LateNames names;
  for (std::size_t i = 0; i < limits::kMaxNamedUpdates; ++i) names.add_keys("key");
  EXPECT_EQ(refusal(names.SerializeAsString()), "accepted");
  names.add_keys("key");
  EXPECT_EQ(refusal(names.SerializeAsString()), "too many names of late updates");
  EXPECT_NE(refusal("no names"), "accepted");
}

class WidePaxos : public VerifierTest {
 protected:
  explicit WidePaxos(LocalProtocol local = LocalProtocol::kPbft)
      : VerifierTest(WideProtocol::kPaxos, local) {}

  // Site 1 sends an update that names `signer`, but has a wrong signature.
  std::string refusal_of_forgery(const char* kind, const crypto::Signer& signer) {
    wire::SignedUpdate forged;
    EXPECT_TRUE(forged.ParseFromString(test::signed_update(keys_, signer, 1, 1, "payload")));
    forged.set_signature("signature");
    const wire::BatchPtr batch = wire::make_batch({forged.SerializeAsString()});
    return site_refusal(site_data(1, {leaf(1, vote(kind, batch->digest), batch)}));
  }

  const std::string forged_ = "a client's signature does not hold";
};

class WidePaxosOverPaxos : public WidePaxos {
 protected:
  WidePaxosOverPaxos() : WidePaxos(LocalProtocol::kPaxos) {}
};

TEST_F(WidePaxos, OnlyAProposalVouchesForClientsAndNeverForOperators) {
  EXPECT_EQ(refusal_of_forgery("proposal", *keys_.other_client), "accepted");
  EXPECT_EQ(refusal_of_forgery("committed", *keys_.other_client), forged_);
  std::const_pointer_cast<crypto::KeyDirectory>(keys_.directory)->operators = {
      keys_.client->public_key()};
  EXPECT_EQ(refusal_of_forgery("proposal", *keys_.client), forged_);
}

TEST_F(WidePaxosOverPaxos, ASiteThatOneServerCanSpeakForVouchesForNobody) {
  EXPECT_EQ(refusal_of_forgery("proposal", *keys_.other_client), forged_);
}

TEST_F(WidePaxos, NothingIsProven) {
  wire::AgreementMessage body;
  body.mutable_view_change()->set_view(1);
  EXPECT_EQ(site_refusal(site_data(1, {leaf(1, body)})), "accepted");
  body.mutable_evidence()->set_header("header");
  EXPECT_EQ(site_refusal(site_data(1, {leaf(1, body)})), "a message that has no place among sites");
  wire::ViewChange& large = *body.mutable_view_change();
  for (int i = 0; i < 17; ++i) large.add_candidates();
  EXPECT_EQ(site_refusal(site_data(1, {leaf(1, body)})), "a view change for more than the window");
}

}  // namespace
}  // namespace steward::verify::testing
