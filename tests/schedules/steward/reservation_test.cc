// These tests try every schedule of offers, certificates, releases and power cuts on one server of
// the leader site. It must never vote for two batches at one number.
#include <gtest/gtest.h>

#include <deque>
#include <iostream>
#include <set>
#include <tuple>

#include "inputs.h"
#include "protocol/steward/rounds.h"

namespace steward::schedules::global {
namespace {

constexpr Sequence kNumbers = 3;
constexpr Quorums kFourServers{.peers = 4, .faults = 1, .byzantine = true};

enum class Act : std::uint8_t { kOfferA, kOfferB, kCertify, kReserve, kRelease, kCrash, kPowerCut };
using Deed = std::pair<Act, Sequence>;

class Voter {
 public:
  Voter(ServerIndex self, std::uint32_t window) : self_(self), window_(window) { start(); }

  void take(Deed deed) {
    const auto [act, n] = deed;
    switch (act) {
      case Act::kOfferA:
      case Act::kOfferB:
        return offer(n, wire::make_batch({act == Act::kOfferA ? "a" : "b"}));
      case Act::kCertify:
        return certify(n);
      case Act::kReserve:
      case Act::kRelease:
        is_wanted_ = act == Act::kReserve;
        return step(hierarchy::ReserveNumbers{is_wanted_});
      case Act::kPowerCut:
        written_ = durable_;
        [[fallthrough]];
      case Act::kCrash:
        return start();
    }
  }

  // The core's memory follows from what it has found at its start, and has written since.
  auto key() const { return std::tuple(found_, durable_, written_, votes_, is_wanted_); }

  bool has_equivocated = false;
  bool has_lost_a_vote = false;

 private:
  using Disk = std::map<std::pair<Sequence, std::uint8_t>, Bytes>;

  void start() {
    hierarchy::Options options;
    options.self = {0, self_};
    options.sites.assign(kSites, kFourServers);
    options.local_window = window_;
    std::vector<agreement::Record> records;
    for (const auto& [place, data] : written_) records.push_back({place.first, place.second, data});
    core_ = std::move(hierarchy::open_core(options, records, 0).value());
    found_ = durable_ = written_;
    is_wanted_ = false;
    for (const auto& [n, digest] : votes_) has_lost_a_vote |= !written_.contains({n, 1});
    hierarchy::Actions actions;
    core_->start(actions);
    perform(actions);
  }

  void step(hierarchy::Event event) {
    hierarchy::Actions actions;
    core_->step(std::move(event), actions);
    core_->check_invariants();
    perform(actions);
  }

  void perform(const hierarchy::Actions& actions) {
    bool syncs = actions.sync;
    for (const auto& [record, is_lazy] : actions.appends) {
      written_[{record.sequence, record.kind}] = record.data;
      syncs |= !is_lazy;
    }
    if (syncs) durable_ = written_;
    for (const hierarchy::Send& send : actions.sends) {
      if (send.body.has_pre_prepare()) note(send.body.pre_prepare());
      if (send.body.has_prepare()) note(send.body.prepare());
    }
  }

  template <class Vote>
  void note(const Vote& vote) {
    const Bytes& first = votes_.try_emplace(vote.sequence(), vote.digest()).first->second;
    has_equivocated |= first != vote.digest();
  }

  void offer(Sequence n, const wire::BatchPtr& batch) {
    if (self_ > 0) return pre_prepare(n, batch);
    if (core_->room() > 0) step(hierarchy::Propose{{batch}});
  }

  void pre_prepare(Sequence n, const wire::BatchPtr& batch) {
    proto::ServerMessage body;
    body.mutable_pre_prepare()->set_sequence(n);
    receive(0, body, hierarchy::encode_round({&batch, 1}, *body.mutable_pre_prepare()));
  }

  void certify(Sequence n) {
    const auto vote = votes_.find(n);
    if (vote == votes_.end()) return;
    const wire::BatchPtr first = wire::make_batch({"a"});
    pre_prepare(n, first->digest.view() == vote->second ? first : wire::make_batch({"b"}));
    proto::ServerMessage body;
    body.mutable_prepare()->set_sequence(n);
    body.mutable_prepare()->set_digest(vote->second);
    for (const ServerIndex peer : {2U, 3U}) receive(peer, body, nullptr);
  }

  void receive(ServerIndex from, const proto::ServerMessage& body, const wire::BatchPtr& batch) {
    step(message_from({0, from}, kFourServers, body, batch));
  }

  const ServerIndex self_;
  const std::uint32_t window_;
  std::unique_ptr<hierarchy::Core> core_;
  Disk found_;
  Disk durable_;
  Disk written_;
  std::map<Sequence, Bytes> votes_;
  bool is_wanted_ = false;
};

std::vector<Deed> all_deeds() {
  std::vector<Deed> deeds{
      {Act::kReserve, 0}, {Act::kRelease, 0}, {Act::kCrash, 0}, {Act::kPowerCut, 0}};
  for (Sequence n = 1; n <= kNumbers; ++n) {
    for (const Act act : {Act::kOfferA, Act::kOfferB, Act::kCertify}) deeds.emplace_back(act, n);
  }
  return deeds;
}

// A core cannot be copied, so each state is rebuilt from its deeds.
void expect_one_vote_each(ServerIndex self, std::uint32_t window) {
  std::set<decltype(Voter(self, window).key())> known;
  bool has_lost_a_vote = false;
  for (std::deque<std::vector<Deed>> open(1); !open.empty(); open.pop_front()) {
    for (const Deed& next : all_deeds()) {
      std::vector<Deed> deeds = open.front();
      deeds.push_back(next);
      Voter voter(self, window);
      for (const Deed& deed : deeds) voter.take(deed);
      ASSERT_FALSE(voter.has_equivocated) << testing::PrintToString(deeds);
      has_lost_a_vote |= voter.has_lost_a_vote;
      if (known.insert(voter.key()).second) open.push_back(std::move(deeds));
    }
  }
  std::cout << "The search has visited " << known.size() << " states.\n";
  EXPECT_TRUE(has_lost_a_vote);
}

TEST(StewardSchedules, ReservationsOfARepresentative) { expect_one_vote_each(0, kNumbers); }

TEST(StewardSchedules, ReservationsOfAFollower) { expect_one_vote_each(1, 1); }

}  // namespace
}  // namespace steward::schedules::global
