// The table of the edge, told once more: every content under every kind of message.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "protocol/steward/rounds.h"
#include "server/verify/testing/verifier_fixture.h"
#include "wire/schema.h"

namespace steward::verify::testing {
namespace {

// What a server says rightly: under this kind, signed or not, with a batch or not.
struct Said {
  wire::Kind kind;
  Bytes body;
  bool sign = false;
  Bytes attachment = {};
  bool anywhere = false;  // servers of other sites may say it, too
};

class EdgeTable : public VerifierTest {
 protected:
  using VerifierTest::VerifierTest;

  Bytes frame_as(wire::Kind kind, const Said& said, bool sign, ServerId from = {0, 1}) {
    return frame_of(from, kind, said.body, sign, said.attachment);
  }
  template <class Message>
  void say(wire::Kind kind, const Message& body, bool sign = false, bool anywhere = false,
           const wire::BatchPtr& batch = nullptr) {
    said_.push_back(
        {kind, body.SerializeAsString(), sign, batch ? batch->encoded : Bytes(), anywhere});
  }
  void say_agreement(const char* what, bool sign, const wire::BatchPtr& batch = nullptr) {
    say(wire::KIND_AGREEMENT, vote(what, batch ? batch->digest : digest_), sign, false, batch);
  }

  // What all compositions have.
  void say_common(bool complains_anywhere = false) {
    wire::Share share;
    share.set_share("share");
    say(wire::KIND_SHARE, share, true);
    wire::ShareRequest request;
    request.set_batch(~0ULL);
    say(wire::KIND_SHARE_REQUEST, request);
    wire::SignedHeader accusation;
    ASSERT_TRUE(
        accusation.ParseFromString(header({0, 2}, wire::KIND_SHARE, share.SerializeAsString())));
    say(wire::KIND_ACCUSATION, accusation);
    wire::Forward forward;
    forward.add_updates(update());
    say(wire::KIND_FORWARD, forward, false, true);
    wire::StateRequest asks;
    asks.set_wide(true);
    say(wire::KIND_STATE_REQUEST, asks, false, true);
    wire::StateAnswer answers;
    answers.set_wide(true);
    say(wire::KIND_STATE, answers, false, true);
    wire::PaceMessage pace;
    pace.mutable_echo()->set_id(1);
    say(wire::KIND_PACE, pace, false, true);
    pace.mutable_echo_answer()->set_id(1);
    say(wire::KIND_PACE, pace, false, true);
    pace.mutable_condition()->set_is_leaving(true);
    say(wire::KIND_PACE, pace, false, true);
    pace.mutable_impatient()->set_view(1);
    say(wire::KIND_PACE, pace, false, complains_anywhere);
  }
  void say_introductions(bool signs, bool awaited_anywhere) {
    wire::Introduction hello;
    hello.mutable_hello()->mutable_life()->set_incarnation(1);
    say(wire::KIND_INTRODUCTION, hello, signs);
    wire::Introduction answer;
    answer.mutable_answer()->set_view(1);
    say(wire::KIND_INTRODUCTION, answer);
    wire::Introduction awaited;
    awaited.mutable_awaited()->set_sequence(1);
    say(wire::KIND_INTRODUCTION, awaited, false, awaited_anywhere);
    wire::Introduction comparison;
    comparison.mutable_start_question()->set_nonce(1);
    say(wire::KIND_INTRODUCTION, comparison, false, true);
    comparison.mutable_start_answer()->set_nonce(1);
    say(wire::KIND_INTRODUCTION, comparison, false, true);
    comparison.mutable_digest_question()->set_sequence(1);
    say(wire::KIND_INTRODUCTION, comparison, false, true);
    comparison.mutable_quarantine_question()->set_nonce(1);
    say(wire::KIND_INTRODUCTION, comparison, false, true);
    comparison.mutable_quarantine_answer()->set_nonce(1);
    say(wire::KIND_INTRODUCTION, comparison, false, true);
    comparison.mutable_founding()->add_tickets()->set_token(1);
    say(wire::KIND_INTRODUCTION, comparison, false, true);
    comparison.mutable_digest_answer()->set_sequence(1);
    say(wire::KIND_INTRODUCTION, comparison, false, true);
  }
  // The site as one machine, in the composed architecture.
  void say_renewals() {
    wire::RefreshMessage renewal;
    for (int i = 0; i < 3; ++i) {
      if (i == 0) renewal.mutable_deal()->set_deal("deal");
      if (i == 1) renewal.mutable_complaint()->set_complaint("complaint");
      if (i == 2) renewal.mutable_done()->set_share_epoch(1);
      say(wire::KIND_REFRESH, renewal, true);
    }
    renewal.Clear();
    renewal.set_offer("offer");
    say(wire::KIND_REFRESH, renewal, true);
    renewal.Clear();
    renewal.set_note("note");
    say(wire::KIND_REFRESH, renewal, true);
    renewal.Clear();
    renewal.set_recovery("recovery");
    say(wire::KIND_REFRESH, renewal, true);
  }
  void say_as_machine() {
    wire::Introduction start;
    start.mutable_doubt()->set_nonce(1);
    say(wire::KIND_INTRODUCTION, start, false, true);
    start.mutable_sure()->set_nonce(1);
    say(wire::KIND_INTRODUCTION, start);
    wire::TimerExpired timer;
    timer.set_generation(9);
    say(wire::KIND_TIMER_EXPIRED, timer, true);
    say_renewals();
    say(wire::KIND_SITE_DATA, site_data(1, {acknowledgement()}), false, true);
    wire::LinkNames names;
    names.mutable_inquiry()->set_site(1);
    say(wire::KIND_LINK_NAMES, names, false, true);
    names.mutable_report()->set_site(1);
    say(wire::KIND_LINK_NAMES, names);
    wire::Proposals proposals;
    proposals.set_of_site(true);
    proposals.add_shown(wide_proof(2, vote("pre_prepare", digest_)));
    say(wire::KIND_PROPOSALS, proposals, false, true);
    wire::PaceMessage pace;
    pace.mutable_link_question()->add_messages(1);
    say(wire::KIND_PACE, pace, false, true);
    pace.mutable_link_answer()->set_id(1);
    say(wire::KIND_PACE, pace, false, true);
    pace.mutable_convicted()->add_servers(1);
    say(wire::KIND_PACE, pace, false, true);
    say(wire::KIND_PACE, shown_timeout({timer_vote({0, 2}), timer_vote({0, 3})}));
  }
  Bytes timer_vote(ServerId from, std::uint64_t generation = 9,
                   wire::Kind kind = wire::KIND_TIMER_EXPIRED) {
    wire::TimerExpired timer;
    timer.set_generation(generation);
    return header(from, kind, timer.SerializeAsString());
  }
  static wire::PaceMessage shown_timeout(const std::vector<Bytes>& proofs) {
    wire::LmTimeout timeout;
    timeout.set_generation(9);
    for (const Bytes& proof : proofs) timeout.add_proofs(proof);
    wire::PaceMessage message;
    message.set_timeout(timeout.SerializeAsString());
    return message;
  }

  // Under every kind, signed and not, from inside and outside: nothing is taken but what was said
  // rightly. The same bytes may mean something else under another kind, which is then what the
  // sender says; where the body of a kind has no choice that is not looked at.
  void expect_nothing_else() {
    for (const Said& one : said_) {
      for (int kind = 0; kind <= wire::Kind_MAX + 1; ++kind) {
        for (const bool sign : {false, true}) {
          const auto as = static_cast<wire::Kind>(kind);
          const std::string what = "content " + std::to_string(wire::first_field(one.body)) +
                                   " of kind " + std::to_string(one.kind) + " as " +
                                   std::to_string(kind) + (sign ? ", signed" : "");
          const std::string inside = refusal({0, 1}, frame_as(as, one, sign));
          const std::string outside = refusal({1, 1}, frame_as(as, one, sign, {1, 1}));
          if (as == one.kind && sign == one.sign) {
            EXPECT_EQ(inside, "accepted") << what;
            EXPECT_EQ(outside == "accepted", one.anywhere) << what << ": " << outside;
          } else if (has_choice(as) || as == one.kind) {
            // A share's signature is looked at when it is to convince others.
            const bool kept = as == one.kind && as == wire::KIND_SHARE;
            EXPECT_TRUE(inside != "accepted" || kept || has_place(as, one, sign, false)) << what;
            EXPECT_TRUE(outside != "accepted" || has_place(as, one, sign, true)) << what;
          }
        }
      }
    }
  }
  // Is something that begins like `one` said rightly under this kind?
  bool has_place(wire::Kind as, const Said& one, bool sign, bool outside) const {
    return std::any_of(said_.begin(), said_.end(), [&](const Said& other) {
      return other.kind == as && other.sign == sign && (other.anywhere || !outside) &&
             wire::first_field(other.body) == wire::first_field(one.body);
    });
  }
  // Each content that the body of `kind` can have is said somewhere, or has no place.
  template <class Body>
  void expect_all_of(const std::set<wire::Kind>& kinds, const std::set<std::string>& but) {
    std::set<std::string> missing;
    for (const wire::Schema::Field& field : wire::schema_of<Body>().fields) {
      missing.insert(field.name);
    }
    for (const Said& one : said_) {
      if (!kinds.contains(one.kind)) continue;
      missing.erase(wire::schema_of<Body>().find(wire::first_field(one.body))->name);
    }
    EXPECT_EQ(missing, but);
  }

  static bool has_choice(wire::Kind kind) {
    return kind == wire::KIND_AGREEMENT || kind == wire::KIND_VIEW_CHANGE ||
           kind == wire::KIND_INTRODUCTION || kind == wire::KIND_REFRESH ||
           kind == wire::KIND_HIERARCHY || kind == wire::KIND_RENEWAL_EVENT ||
           kind == wire::KIND_PACE;
  }

  const crypto::Digest digest_ = wire::make_batch({})->digest;
  std::vector<Said> said_;
};

// --- sites of pbft

class PbftEdge : public EdgeTable {
 protected:
  PbftEdge() {
    const auto batch = wire::make_batch({});
    say_agreement("pre_prepare", true, batch);
    say_agreement("prepare", true);
    say_agreement("commit", true);
    say_agreement("checkpoint", true);
    wire::AgreementMessage committed = vote("committed", digest_);
    wire::AgreementMessage stable = vote("stable", digest_);
    for (const ServerIndex server : {1U, 2U, 3U}) {
      const auto proof = [&](const char* what) {
        return header({0, server}, wire::KIND_AGREEMENT, vote(what, digest_).SerializeAsString());
      };
      committed.mutable_committed()->add_proofs(proof("commit"));
      stable.mutable_stable_checkpoint()->add_proofs(proof("checkpoint"));
    }
    say(wire::KIND_AGREEMENT, committed, false, false, batch);
    say(wire::KIND_AGREEMENT, stable);
    wire::AgreementMessage body;
    body.mutable_status()->set_view(1);
    say(wire::KIND_AGREEMENT, body);
    body.mutable_fetch_batch()->set_digest(digest_.str());
    say(wire::KIND_AGREEMENT, body);
    body.mutable_batch_shown()->set_digest(digest_.str());
    say(wire::KIND_AGREEMENT, body, false, false, batch);
    body.mutable_new_view()->set_view(1);
    say(wire::KIND_VIEW_CHANGE, body, true);
    body.mutable_view_change()->set_view(1);
    say(wire::KIND_VIEW_CHANGE, body, true);
    const Bytes signed_by_another =
        header({0, 2}, wire::KIND_VIEW_CHANGE, body.SerializeAsString());
    body.mutable_evidence()->set_header(signed_by_another);
    say(wire::KIND_VIEW_CHANGE, body);
    say_introductions(true, false);
    say_as_machine();
    say_common();
  }
};

TEST_F(PbftEdge, EachContentHasItsKind) {
  expect_all_of<wire::AgreementMessage>({wire::KIND_AGREEMENT, wire::KIND_VIEW_CHANGE},
                                        {"proposal", "accept"});
  expect_all_of<wire::Introduction>({wire::KIND_INTRODUCTION}, {});
  expect_all_of<wire::RefreshMessage>({wire::KIND_REFRESH}, {});
  expect_all_of<wire::PaceMessage>({wire::KIND_PACE}, {});
  expect_nothing_else();
}

TEST_F(PbftEdge, AShownTimeoutCountsOnlyIfEachVoteHolds) {
  const auto shown_with = [this](const Bytes& proof) {
    return frame({0, 1}, wire::KIND_PACE, shown_timeout({timer_vote({0, 2}), proof}));
  };
  const auto result = receive({0, 1}, shown_with(timer_vote({0, 3})));
  ASSERT_TRUE(result.ok()) << result.error().message;
  const auto& [voter, said] = std::get<TimeoutShown>(**result).votes.at(1);
  EXPECT_EQ(voter, 3U);
  EXPECT_EQ(said.generation, 9U);
  EXPECT_EQ(said.proof, timer_vote({0, 3}));
  for (const auto& [proof, why] : std::map<Bytes, std::string>{
           {timer_vote({0, 3}, 9, wire::KIND_SHARE), "a server's signature does not hold"},
           {timer_vote({0, 3}, 8), "a proof of another timer"},
           {timer_vote({1, 3}), "a signature of an unknown server"},
           {timer_vote({0, 2}), "a timer proof twice"}}) {
    EXPECT_EQ(refusal({0, 1}, shown_with(proof)), why);
  }
  EXPECT_EQ(refusal({0, 1}, frame({0, 1}, wire::KIND_PACE, shown_timeout({timer_vote({0, 2})}))),
            "too few timer proofs");
}

TEST_F(PbftEdge, ADetourProvesItsOriginAndItsReceiver) {
  wire::Forward forward;
  forward.add_updates(update());
  wire::Detour detour;
  detour.set_kind(wire::KIND_FORWARD);
  detour.set_body(forward.SerializeAsString());
  const auto brought_by = [&](ServerId relay, wire::Kind signed_as = wire::KIND_DETOUR) {
    const Bytes body = header({2, 1}, signed_as, detour.SerializeAsString());
    return refusal(relay, frame_of(relay, wire::KIND_DETOURED, body, false, {}));
  };
  EXPECT_EQ(brought_by({1, 1}), "accepted");
  EXPECT_EQ(brought_by({1, 1}, wire::KIND_SHARE), "a server's signature does not hold");
  EXPECT_EQ(brought_by({0, 1}), "a detour that does not join three sites");
  EXPECT_EQ(brought_by({2, 0}), "a detour that does not join three sites");
  detour.set_server(1);
  EXPECT_EQ(brought_by({1, 1}), "a detour to another server");
  detour.set_server(0);
  detour.set_body("junk");
  EXPECT_EQ(brought_by({1, 1}), "accepted") << "The relay is not to blame.";
  detour.set_kind(wire::KIND_DETOURED);
  EXPECT_EQ(brought_by({1, 1}), "a detour of a kind that takes none");
}

TEST_F(PbftEdge, ADetourLeadsToAServerOfAThirdSite) {
  for (const ServerId to : {ServerId{2, 3}, {2, 4}, {1, 0}, {0, 1}, {99, 0}}) {
    wire::Detour detour;
    detour.set_kind(wire::KIND_FORWARD);
    detour.set_site(to.site);
    detour.set_server(to.server);
    const Bytes asked = frame_of({1, 1}, wire::KIND_DETOUR, detour.SerializeAsString(), true, {});
    EXPECT_EQ(refusal({1, 1}, asked) == "accepted", (to == ServerId{2, 3})) << to_string(to);
  }
}

TEST_F(PbftEdge, NamesConcernOnlyALinkOfTheirSender) {
  const auto is_taken = [this](ServerId from, bool is_report, SiteId site) {
    wire::LinkNames names;
    is_report ? names.mutable_report()->set_site(site) : names.mutable_inquiry()->set_site(site);
    return refusal(from, frame(from, wire::KIND_LINK_NAMES, names)) == "accepted";
  };
  for (const SiteId site : {0U, 1U, 2U, 99U}) {
    EXPECT_EQ(is_taken({1, 1}, false, site), site == 1);
    EXPECT_EQ(is_taken({1, 1}, true, site), site == 0);
    EXPECT_EQ(is_taken({0, 1}, false, site), site == 1 || site == 2);
  }
}

TEST_F(PbftEdge, ALinkQuestionHasFewSamples) {
  wire::PaceMessage message;
  for (int i = 0; i < 1024; ++i) message.mutable_link_question()->add_messages(1);
  EXPECT_EQ(refusal({1, 1}, frame({1, 1}, wire::KIND_PACE, message)),
            "a message too large for its kind");
}

// Each of them as nobody of ours encodes it, also where its sender has signed it so.
TEST_F(PbftEdge, UnusualEncodingsAreRefused) {
  for (const Said& one : said_) {
    const auto refused = [&](const Bytes& body, const char* what) {
      Said odd = one;
      odd.body = body;
      EXPECT_NE(refusal({0, 1}, frame_as(one.kind, odd, one.sign)), "accepted")
          << what << ": " << one.kind << " " << wire::first_field(one.body);
    };
    refused(one.body + "\xf8\x07\x01", "a field that nobody knows");
    // A list twice is a longer list.
    if (one.kind != wire::KIND_FORWARD) refused(one.body + one.body, "twice");
    if (!has_choice(one.kind)) continue;
    for (const Said& other : said_) {
      if (other.kind == one.kind) refused(other.body + one.body, "several at once");
    }
    refused(one.body + Bytes("\x7a\x00", 2), "one more that is empty");
  }
}

TEST_F(PbftEdge, NothingStandsBesideAMessageWithoutUse) {
  for (const Said& one : said_) {
    wire::Envelope good;
    ASSERT_TRUE(good.ParseFromString(frame_as(one.kind, one, one.sign)));
    wire::Envelope odd = good;
    if (one.attachment.empty() && one.kind != wire::KIND_AGREEMENT) {
      odd.set_attachment("x");
      EXPECT_EQ(refusal({0, 1}, odd.SerializeAsString()), "an attachment without use") << one.kind;
    }
    odd = good;
    odd.set_signature(Bytes(1 << 20, 's'));
    EXPECT_EQ(refusal({0, 1}, odd.SerializeAsString()), "a message too large for its kind");
    EXPECT_EQ(refusal({0, 1}, good.SerializeAsString() + "\xf8\x07\x01"), "malformed envelope");
  }
}

// A copy of an update that somebody has swollen takes no more room than the client's own.
TEST_F(PbftEdge, UpdatesArePassedOnAsTheirClientsSignedThem) {
  wire::Forward forward;
  forward.add_updates(update() + Bytes("\x7a\x03xyz"));
  const auto result = receive({1, 1}, frame({1, 1}, wire::KIND_FORWARD, forward));
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(std::get<ForwardedUpdates>(**result).updates.at(0).encoded, update());
  wire::ClientMessage message;
  ASSERT_TRUE(message.mutable_update()->ParseFromString(forward.updates(0)));
  Work work;
  const auto asked =
      verifier_.from_client(keys_.client->public_key(), message.SerializeAsString(), work);
  ASSERT_TRUE(asked.ok()) << asked.error().message;
  EXPECT_EQ(std::get<CheckedUpdate>(**asked).encoded, update());
}

// --- sites whose servers only crash

class PaxosEdge : public EdgeTable {
 protected:
  PaxosEdge() : EdgeTable(WideProtocol::kPaxos, LocalProtocol::kPaxos) {
    const auto batch = wire::make_batch({});
    say_agreement("proposal", false, batch);
    say_agreement("committed", false, batch);
    say_agreement("stable", false);
    wire::AgreementMessage body;
    body.mutable_accept()->set_digest(digest_.str());
    say(wire::KIND_AGREEMENT, body);
    body.mutable_status()->set_view(1);
    say(wire::KIND_AGREEMENT, body);
    body.mutable_fetch_batch()->set_digest(digest_.str());
    say(wire::KIND_AGREEMENT, body);
    body.mutable_batch_shown()->set_digest(digest_.str());
    say(wire::KIND_AGREEMENT, body, false, false, batch);
    body.mutable_new_view()->set_view(1);
    say(wire::KIND_VIEW_CHANGE, body);
    body.mutable_view_change()->set_view(1);
    say(wire::KIND_VIEW_CHANGE, body);
    say_introductions(false, false);
    say_as_machine();
    say_common();
  }
};

TEST_F(PaxosEdge, EachContentHasItsKind) {
  expect_all_of<wire::AgreementMessage>(
      {wire::KIND_AGREEMENT, wire::KIND_VIEW_CHANGE},
      {"pre_prepare", "prepare", "commit", "checkpoint", "evidence"});
  expect_nothing_else();
}

// --- Steward

namespace proto = wire::hierarchy;

class StewardEdge : public EdgeTable {
 protected:
  StewardEdge() : EdgeTable(WideProtocol::kSteward) {
    say_about_views();
    say_about_order();
    say_introductions(true, true);
    say_renewals();
    say_common(true);
  }

  // A word of a site, as its certificate.
  wire::SiteData word(SiteId site, const std::function<void(proto::SiteMessage&)>& fill) {
    proto::SiteMessage body;
    fill(body);
    wire::Leaf leaf;
    leaf.set_type(wire::LEAF_HIERARCHY);
    leaf.set_destination(hierarchy::kEverySite);
    leaf.set_body(body.SerializeAsString());
    return site_data(site, {leaf});
  }
  void say_steward(const std::function<void(proto::ServerMessage&)>& fill, bool anywhere = false,
                   const wire::BatchPtr& batch = nullptr) {
    proto::ServerMessage body;
    fill(body);
    say(wire::KIND_HIERARCHY, body, hierarchy::is_signed(body), anywhere, batch);
  }
  Bytes signed_by(ServerIndex server, const std::function<void(proto::ServerMessage&)>& fill) {
    proto::ServerMessage body;
    fill(body);
    return header({0, server}, wire::KIND_HIERARCHY, body.SerializeAsString());
  }

  void say_about_views() {
    const Bytes aru =
        word(1, [](auto& out) { out.mutable_aru_message()->set_aru(1); }).SerializeAsString();
    const auto new_rep = [](auto& out) { out.mutable_new_rep()->set_local_view(1); };
    const auto local = [](auto& out) { out.mutable_local_state()->set_local_view(1); };
    const auto global = [](auto& out) { out.mutable_global_state()->set_local_view(1); };
    say_steward(new_rep);
    say_steward(local);
    say_steward(global);
    say_steward([](auto& out) { out.mutable_request_local_state()->set_base(1); });
    say_steward([](auto& out) { out.mutable_aru_request()->set_aru(1); });
    say_steward([&](auto& out) { out.mutable_request_global_state()->set_aru_message(aru); });
    say_steward([&](auto& out) { out.mutable_passed_on()->add_headers(signed_by(2, new_rep)); });
    say_steward([](auto& out) { out.mutable_standing()->set_aru(1); }, true);
    const auto waits = [](auto& out) { out.mutable_global_view_change()->set_global_view(1); };
    say_steward(
        [&](auto& out) {
          out.mutable_global_view_proof()->add_words(word(1, waits).SerializeAsString());
        },
        true);
    say_steward([&](auto& out) {
      for (const ServerIndex each : {0U, 1U, 2U}) {
        out.mutable_new_local_view()->add_states(signed_by(each, local));
      }
    });
    say_steward([&](auto& out) {
      for (const ServerIndex each : {0U, 1U, 2U}) {
        out.mutable_global_states()->add_states(signed_by(each, global));
      }
    });
  }
  void say_about_order() {
    const auto batch = wire::make_batch({update()});
    const Bytes digest = batch->digest.str();
    const auto proposal = [&](auto& out) { out.mutable_proposal()->set_digest(digest); };
    const auto accept = [&](auto& out) { out.mutable_accept()->set_digest(digest); };
    say_steward([&](auto& out) { out.mutable_pre_prepare()->set_digest(digest); }, false, batch);
    say_steward([&](auto& out) { out.mutable_prepare()->set_digest(digest); });
    proto::PrePrepare round;
    const auto batches = hierarchy::encode_round(std::vector{batch, wire::make_batch({})}, round);
    say_steward([&](auto& out) { *out.mutable_pre_prepare() = round; }, false, batches);
    say_steward([&](auto& out) { out.mutable_prepare()->set_following(1); });
    say_steward([&](auto& out) { out.mutable_hearing_check()->set_is_answer(true); }, true);
    say_steward([&](auto& out) { out.mutable_fetch_payload()->set_digest(digest); }, true);
    say_steward([&](auto& out) { out.mutable_payload()->set_digest(digest); }, true, batch);
    say_steward(
        [&](auto& out) {
          out.mutable_ordered()->set_proposal(word(0, proposal).SerializeAsString());
          out.mutable_ordered()->add_accepts(word(1, accept).SerializeAsString());
          out.mutable_ordered()->add_accepts(word(2, accept).SerializeAsString());
        },
        true, batch);
    say_steward([&](auto& out) {
      out.mutable_sign_together()->add_sequences(1);
      out.mutable_sign_together()->add_leaves(digest);
    });
    say(wire::KIND_SITE_WORD, word(0, proposal), false, true, batch);
  }
};

TEST_F(StewardEdge, EachContentHasItsKind) {
  expect_all_of<proto::ServerMessage>({wire::KIND_HIERARCHY}, {});
  expect_nothing_else();
}

// What is shown inside is what the message is for.
TEST_F(StewardEdge, ReportsAndWordsAreNotTakenForOthers) {
  const auto local = [](auto& out) { out.mutable_local_state()->set_local_view(1); };
  const auto global = [](auto& out) { out.mutable_global_state()->set_local_view(1); };
  proto::ServerMessage view;
  proto::ServerMessage states;
  for (const ServerIndex each : {0U, 1U, 2U}) {
    view.mutable_new_local_view()->add_states(signed_by(each, global));
    states.mutable_global_states()->add_states(signed_by(each, local));
  }
  const std::string other = "a report of something else";
  EXPECT_EQ(refusal({0, 1}, frame({0, 1}, wire::KIND_HIERARCHY, view, true)), other);
  EXPECT_EQ(refusal({0, 1}, frame({0, 1}, wire::KIND_HIERARCHY, states)), other);
  proto::ServerMessage asks;
  asks.mutable_request_global_state()->set_aru_message(word(1, [](auto& out) {
                                                         out.mutable_site_checkpoint()->set_digest(
                                                             Bytes(32, 'd'));
                                                       }).SerializeAsString());
  EXPECT_EQ(refusal({0, 1}, frame({0, 1}, wire::KIND_HIERARCHY, asks)), "a word of another kind");
}

// Else a correct representative could not show the reports of a quorum in one frame.
TEST_F(StewardEdge, ReportsOfAQuorumFitIntoAFrame) {
  proto::ServerMessage local;
  proto::ServerMessage global;
  for (const std::size_t megabytes : {2U, 3U}) {
    const Bytes digest(megabytes << 20, 'd');
    local.mutable_local_state()->clear_evidence();
    local.mutable_local_state()->add_evidence()->set_digest(digest);
    global.mutable_global_state()->clear_evidence();
    global.mutable_global_state()->add_evidence()->set_digest(digest);
    for (const proto::ServerMessage& report : {local, global}) {
      EXPECT_EQ(
          refusal({0, 1}, frame({0, 1}, wire::KIND_HIERARCHY, report, true)),
          megabytes == 2 ? "a report of what is ordered" : "a message too large for its kind");
    }
  }
}

// Others keep the certificate and pass it on.
TEST_F(StewardEdge, AWordIsKeptAsItsSiteSignedIt) {
  const wire::SiteData good = word(1, [](auto& out) { out.mutable_global_view_change(); });
  const Bytes swollen = good.SerializeAsString() + "\x7a\x7f" + Bytes(127, 'x');
  const auto result = receive({1, 1}, frame_of({1, 1}, wire::KIND_SITE_WORD, swollen, false));
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ((*std::get<SiteWordReceived>(**result).word)->certificate, good.SerializeAsString());
}

}  // namespace
}  // namespace steward::verify::testing
