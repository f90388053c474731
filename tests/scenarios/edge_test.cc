// One liar of four against what the others have committed: it says what it may not, under kinds of
// messages that are checked for something else, or without the proofs.
#include <gtest/gtest.h>

#include "protocol/site/logical_machine.h"
#include "server/state/execution.h"
#include "server/state/transfer/state_donor.h"
#include "service/store/kv_store.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

constexpr ServerId kNextLeader{0, 1};

bool leads(const wire::AgreementMessage& body) {
  return body.has_pre_prepare() || body.has_new_view();
}

// As a message that needs neither signature nor proofs, were it what its kind is for.
void misfile(Parcel& parcel) {
  parcel.message.kind = wire::KIND_AGREEMENT;
  parcel.message.sign = false;
}

// --- one server alone has executed what the others then decide about

template <class Said, class Vote>
void fill(const Said& said, Vote& vote) {
  vote.set_view(said.view());
  vote.set_sequence(said.sequence());
  vote.set_digest(said.digest());
}

// Would another than server 0 commit with this what that one proposed in view 0?
bool helps_others(const wire::AgreementMessage& body, ServerId to) {
  return to.server != 0 &&
         (body.has_committed() || (body.has_commit() && body.commit().view() == 0));
}

// Claims that empty batches were prepared in the last view, which it led and in which it proposed
// nothing; and votes for whatever the next leader makes of it.
class ClaimEmptyBatches final : public Strategy {
 public:
  enum class How { kMisfiled, kWithoutProofs };
  explicit ClaimEmptyBatches(How how) : how_(how) {}
  std::string name() const override { return "claim empty batches"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    vote_as_proposed(scene, out);
    auto body = agreement_in(parcel.message);
    if (!body || parcel.to == scene.self) return out.push_back(std::move(parcel));
    if (leads(*body) || helps_others(*body, parcel.to)) return;
    if (body->has_view_change() && body->view_change().view() > 1) {
      claim(scene, *body->mutable_view_change());
      put_agreement(*body, parcel.message);
      if (how_ == How::kMisfiled) misfile(parcel);
    }
    out.push_back(std::move(parcel));
  }
  Frame receive(const Scene& /*scene*/, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    wire::AgreementMessage body;
    const bool proposal = envelope.ParseFromString(*frame) &&
                          envelope.kind() == wire::KIND_AGREEMENT &&
                          body.ParseFromString(envelope.body()) && body.has_pre_prepare() &&
                          body.pre_prepare().view() > 1;
    if (proposal) proposed_.push_back(body.pre_prepare());
    return frame;
  }

 private:
  void claim(const Scene& scene, wire::ViewChange& said) const {
    const Sequence window = 2 * Sequence{scene.config.ordering.checkpoint_interval};
    said.clear_candidates();
    for (Sequence ahead = 1; ahead <= window; ++ahead) {
      wire::Candidate& one = *said.add_candidates();
      one.set_view(said.view() - 1);
      one.set_sequence(said.checkpoint().sequence() + ahead);
      one.set_digest(wire::make_batch({})->digest.str());
      if (how_ == How::kWithoutProofs) add_proofs(one);
    }
  }
  // The votes that it takes, in the others' names, without their signatures.
  static void add_proofs(wire::Candidate& claim) {
    for (ServerIndex server = 1; server <= 3; ++server) {
      wire::AgreementMessage vote;
      if (claim.view() % 4 == server) {
        fill(claim, *vote.mutable_pre_prepare());
      } else {
        fill(claim, *vote.mutable_prepare());
      }
      wire::SignedHeader header;
      header.set_server(server);
      header.set_body(vote.SerializeAsString());
      header.set_signature(Bytes(64, 's'));
      claim.add_proofs(header.SerializeAsString());
    }
  }
  void vote_as_proposed(const Scene& scene, std::vector<Parcel>& out) {
    for (const wire::PrePrepare& proposal : std::exchange(proposed_, {})) {
      for (ServerIndex to = 0; to < 4; ++to) {
        if (to == scene.self.server) continue;
        wire::AgreementMessage prepare;
        fill(proposal, *prepare.mutable_prepare());
        out.push_back(agreement_parcel({0, to}, prepare));
        wire::AgreementMessage commit;
        fill(proposal, *commit.mutable_commit());
        out.push_back(agreement_parcel({0, to}, commit));
      }
    }
  }

  const How how_;
  std::vector<wire::PrePrepare> proposed_;
};

// Leads view 1, and proposes empty batches where that binds what was prepared in view 0.
class ProposeEmptyBatches final : public Strategy {
 public:
  std::string name() const override { return "propose empty batches"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const ServerId to = parcel.to;
    const auto body = agreement_in(parcel.message);
    if (to == scene.self || !body) return out.push_back(std::move(parcel));
    if (body->has_commit() && body->commit().view() == 0) {
      last_ = std::max(last_, body->commit().sequence());
    }
    if (body->has_pre_prepare() || helps_others(*body, to)) return;
    if (body->has_new_view()) leads_ = body->new_view().view() == 1;
    if (body->has_view_change()) leads_ = false;
    out.push_back(std::move(parcel));
    if (!leads_) return;
    for (Sequence ago = 0; ago < std::min(kInFlight, last_); ++ago) propose(last_ - ago, to, out);
  }

 private:
  static constexpr Sequence kInFlight = 8;

  static void propose(Sequence sequence, ServerId to, std::vector<Parcel>& out) {
    const wire::BatchPtr empty = wire::make_batch({});
    wire::AgreementMessage proposal;
    proposal.mutable_pre_prepare()->set_view(1);
    proposal.mutable_pre_prepare()->set_sequence(sequence);
    proposal.mutable_pre_prepare()->set_digest(empty->digest.str());
    wire::AgreementMessage commit;
    fill(proposal.pre_prepare(), *commit.mutable_commit());
    out.push_back(agreement_parcel(to, proposal));
    out.back().message.attachment = empty;
    out.push_back(agreement_parcel(to, commit));
  }

  Sequence last_ = 0;
  bool leads_ = false;
};

class AheadAlone : public WorldCase {
 protected:
  // Server 0 executes what no other does, and hears nobody until the others have had time to find a
  // new leader with the liar's help.
  void attack(StrategyPtr strategy) {
    make(test_cluster(1, 4));
    world_->run_for(1s);
    world_->corrupt({kNextLeader}, std::move(strategy));
    world_->inject(
        Ambush{.traps = {{Deed::kExecutes, ServerIndex{0}}}, .dark = 50ms, .alone = 20s});
    world_->run_for(25s);
    world_->heal();
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(60s)) << where_they_are();
  }
};

TEST_F(AheadAlone, WhatItCommittedIsNotReplacedByAClaimOfAnotherKind) {
  attack(std::make_unique<ClaimEmptyBatches>(ClaimEmptyBatches::How::kMisfiled));
}

TEST_F(AheadAlone, WhatItCommittedIsNotReplacedByAClaimWithoutProofs) {
  attack(std::make_unique<ClaimEmptyBatches>(ClaimEmptyBatches::How::kWithoutProofs));
}

// The liar leads the next view, which binds what was committed.
TEST_F(AheadAlone, WhatItCommittedIsNotReplacedByTheNextLeader) {
  attack(std::make_unique<ProposeEmptyBatches>());
}

// --- a state that only the liar has

struct Forged {
  Sequence sequence = 0;
  state::Pages pages;
  crypto::Digest root;
};

// Of a site that nobody ever asked for anything.
Forged forge_state(const ClusterConfig& config, const SiteSeal& seal, Sequence sequence) {
  state::PageSet pages;
  state::Execution execution(std::make_unique<kv::KvStore>(kv::HashKey{}), pages);
  site::LogicalMachine machine(config, seal.domain, 0, seal.key, execution);
  for (Sequence local = 1; local <= sequence; ++local) {
    site::LmOutputs outputs;
    machine.execute(local, *wire::make_batch({}), outputs);
  }
  PageChanges changes;
  machine.collect(changes);
  pages.apply(changes, 0);
  execution.pages().flush();
  return {sequence, pages.pages(), pages.root()};
}

// Leads nothing, claims with each change of views that this state is certified, and gives it to all
// who ask.
class ClaimState final : public Strategy {
 public:
  explicit ClaimState(Forged state) : state_(std::move(state)) {}
  std::string name() const override { return "claim a state"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    auto body = agreement_in(parcel.message);
    if (body && parcel.to != scene.self) {
      if (leads(*body)) return;
      if (body->has_view_change()) {
        wire::ViewChange& said = *body->mutable_view_change();
        said.clear_candidates();
        said.mutable_checkpoint()->clear_proofs();
        said.mutable_checkpoint()->set_sequence(state_.sequence);
        said.mutable_checkpoint()->set_digest(state_.root.str());
        put_agreement(*body, parcel.message);
        misfile(parcel);
      }
    }
    wire::StateAnswer answer;
    if (parcel.message.kind == wire::KIND_STATE && answer.ParseFromString(parcel.message.body)) {
      const auto asked = asked_.find({parcel.to, answer.number()});
      if (asked != asked_.end()) {
        parcel.message.body =
            state::answer_request(asked->second, state_.pages).SerializeAsString();
      }
    }
    out.push_back(std::move(parcel));
  }
  Frame receive(const Scene& /*scene*/, ServerId from, Frame frame) override {
    wire::Envelope envelope;
    wire::StateRequest request;
    const bool asks =
        envelope.ParseFromString(*frame) && envelope.kind() == wire::KIND_STATE_REQUEST &&
        request.ParseFromString(envelope.body()) && request.sequence() == state_.sequence;
    if (asks) asked_[{from, request.number()}] = request;
    return frame;
  }

 private:
  const Forged state_;
  std::map<std::pair<ServerId, std::uint64_t>, wire::StateRequest> asked_;
};

class StateOfALiar : public WorldCase {};

TEST_F(StateOfALiar, IsNotInstalledBecauseItSaysSoUnderAnotherKind) {
  make(test_cluster(1, 4));
  world_->run_for(1s);
  const Sequence interval = config_.ordering.checkpoint_interval;
  const Sequence ahead = (status({0, 0}).local_committed() / interval + 3) * interval;
  world_->corrupt({{0, 0}}, std::make_unique<ClaimState>(
                                forge_state(config_, world_->corruption().seal_of(0), ahead)));
  expect_live(12s, 500);
  for (const ServerIndex server : {1U, 2U, 3U}) EXPECT_GT(status({0, server}).keys(), 0U);
  world_->stop_clients();
  EXPECT_TRUE(world_->settle(60s)) << where_they_are();
}

}  // namespace
}  // namespace steward::sim
