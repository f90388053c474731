// The fixture of the tests of a site's backlog.
#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/site/backlog.h"
#include "protocol/site/testing/sites.h"
#include "protocol/site/wide_agreement.h"

namespace steward::site {

class MapOfRecords final : public BacklogStore {
 public:
  std::optional<Bytes> get(BytesView name) const override {
    const auto found = records_.find(Bytes(name));
    return found == records_.end() ? std::nullopt : std::optional(found->second);
  }
  void put(BytesView name, BytesView value) override { records_[Bytes(name)] = value; }
  void clear() override { *this = MapOfRecords(); }
  std::uint64_t bytes() const override {
    std::uint64_t sum = other_bytes;
    for (const auto& [name, value] : records_) sum += value.size();
    return sum;
  }

  std::uint64_t other_bytes = 0;  // It stands for large records.

 private:
  std::map<Bytes, Bytes> records_;
};

struct ApplicationWithBacklog : testing::RecordingApplication {
  BacklogStore* backlog() override { return &records; }
  MapOfRecords records;
};

// The backlog is driven through its owner, so that the real core executes it. Its site is the last
// one, and fetches the state at kWanted. The parameter says whether both are saved and loaded after
// each batch of events, which must change nothing.
class BacklogCase : public ::testing::TestWithParam<bool> {
 protected:
  using Body = wire::AgreementMessage;
  static constexpr Sequence kInterval = 8;
  static constexpr Sequence kWanted = 3 * kInterval;
  static constexpr Sequence kFirst = kWanted + 1;

  explicit BacklogCase(WideProtocol wide, bool has_executors = false, SiteId shown_by = 1)
      : is_pbft_(wide == WideProtocol::kPbft),
        self_(is_pbft_ ? 3 : 2),
        config_(testing::cluster(self_ + 1, 4, LocalProtocol::kPbft, wide)) {
    if (has_executors) config_.sites[self_].executors.resize(3);
    construct();
    show_checkpoint(shown_by, kWanted);
  }

  wire::BatchPtr batch_at(Sequence sequence) const {
    return wire::make_batch({std::to_string(sequence) + Bytes(padding_, 'x')});
  }
  testing::RecordingApplication state_at(Sequence sequence) const {
    testing::RecordingApplication state;
    for (Sequence n = 1; n <= sequence; ++n) state.execute(n, batch_at(n));
    return state;
  }

  // These take the message into the present batch of events.
  void receive(SiteId from, const Body& body, const wire::BatchPtr& batch = nullptr) {
    wire::SiteData data;
    data.set_site(from);
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_body(body.SerializeAsString());
    if (batch) leaf.set_attachment(batch->encoded);
    wide_->on_message(data, leaf, out_);
  }
  template <class Ballot>
  static void fill(Ballot& ballot, View view, Sequence sequence, const wire::BatchPtr& batch) {
    ballot.set_view(view);
    ballot.set_sequence(sequence);
    ballot.set_digest(batch->digest.str());
  }
  void propose(SiteId from, Sequence sequence, View view = 0, wire::BatchPtr batch = nullptr) {
    if (!batch) batch = batch_at(sequence);
    Body body;
    if (is_pbft_) fill(*body.mutable_pre_prepare(), view, sequence, batch);
    if (!is_pbft_) fill(*body.mutable_proposal(), view, sequence, batch);
    receive(from, body, batch);
  }
  void vote(SiteId from, Sequence sequence, View view = 0, wire::BatchPtr batch = nullptr) {
    if (!batch) batch = batch_at(sequence);
    Body body;
    if (is_pbft_) fill(*body.mutable_commit(), view, sequence, batch);
    if (!is_pbft_) fill(*body.mutable_accept(), view, sequence, batch);
    receive(from, body);
  }
  void show_committed(SiteId from, Sequence sequence) {
    Body body;
    fill(*body.mutable_committed(), 0, sequence, batch_at(sequence));
    receive(from, body, batch_at(sequence));
  }
  void vote_for_checkpoint(SiteId from, Sequence sequence) {
    Body body;
    body.mutable_checkpoint()->set_sequence(sequence);
    body.mutable_checkpoint()->set_digest(state_at(sequence).checkpoint().str());
    receive(from, body);
  }

  // These are whole batches of events.
  void order(Sequence first, Sequence last, bool with_checkpoints = true) {
    for (Sequence n = first; n <= last; ++n) {
      propose(0, n);
      for (SiteId site = is_pbft_ ? 0 : 1; site < self_; ++site) {
        vote(site, n);
        if (is_pbft_ && with_checkpoints && n % kInterval == 0) vote_for_checkpoint(site, n);
      }
    }
    finish_batch();
  }
  void show_checkpoint(SiteId from, Sequence sequence) {
    Body body;
    body.mutable_stable_checkpoint()->set_sequence(sequence);
    body.mutable_stable_checkpoint()->set_digest(state_at(sequence).checkpoint().str());
    receive(from, body);
    finish_batch();
  }
  void tick(int times = 1) {
    for (int i = 0; i < times; ++i) {
      wide_->on_backlog_timer(out_);
      finish_batch();
    }
  }
  void install() {
    application_.hold(state_at(wanted()));
    (void)wide_->on_state_vote(SiteVote::kStateHeld, out_);
    finish_batch();
  }
  void finish_batch() {
    has_ended_ = wide_->catch_up(out_);
    wide_->finish_batch(out_);
    for (const SiteLinks::Output& output : links_.take_outputs()) {
      links_.push(output, out_);
      Body body;
      if (output.message.type != wire::LEAF_MESSAGE) continue;
      ASSERT_TRUE(body.ParseFromString(output.message.body));
      sent_.emplace_back(output.destination, std::move(body));
    }
    if (GetParam()) {
      ASSERT_TRUE(load(save()));
    }
  }

  struct Snapshot {
    wire::MachinePage machine;
    std::map<PageKey, Bytes> pages;
  };
  Snapshot save() {
    Snapshot snapshot;
    PageChanges changes;
    wanted_->collect(snapshot.machine);
    wide_->collect(snapshot.machine, changes, 0, kPages);
    for (const auto& [key, content] : changes) {
      if (content) snapshot.pages[key] = *content;
    }
    return snapshot;
  }
  bool load(const Snapshot& snapshot) {
    construct();
    return wanted_->load(snapshot.machine) &&
           wide_->load(snapshot.machine, snapshot.pages, 0, kPages);
  }

  const Backlog& backlog() const { return wide_->backlog(); }
  Sequence wanted() const { return wanted_->target().value().certificate.sequence(); }
  Sequence executed() const { return application_.executed().size(); }
  // Each question is a site, and the last batch that this one claims to have. The site must have
  // sent nothing else.
  using Questions = std::vector<std::pair<SiteId, Sequence>>;
  Questions take_questions() {
    Questions questions;
    for (const auto& [to, body] : std::exchange(sent_, {})) {
      EXPECT_TRUE(body.has_status());
      questions.emplace_back(to, body.status().committed());
    }
    return questions;
  }
  void expect_to_execute_up_to(Sequence last) {
    install();
    for (int i = 0; i < 10 && backlog().is_active(); ++i) finish_batch();
    EXPECT_TRUE(has_ended_);
    EXPECT_EQ(application_.executed(), state_at(last).executed());
    EXPECT_EQ(backlog().bytes(), 0U);
  }

  const bool is_pbft_;
  const SiteId self_;
  ClusterConfig config_;
  std::size_t padding_ = 0;
  ApplicationWithBacklog application_;
  metrics::Counters rejections_;
  LmOutputs out_;
  MachineTimers timers_;
  SiteMemory memory_{self_, config_.quorums(), kInterval};
  SiteLinks links_{config_, self_, memory_, timers_, rejections_};
  std::optional<WantedState> wanted_;
  std::optional<WideAgreement> wide_;
  std::vector<std::pair<SiteId, Body>> sent_;
  bool has_ended_ = false;  // in the last batch of events

 private:
  static constexpr PageKey kPages = 1000;

  void construct() {
    wanted_.emplace(self_, kInterval, application_, timers_, rejections_);
    wide_.emplace(config_, self_, application_, memory_, timers_, links_, *wanted_, rejections_);
  }
};

}  // namespace steward::site
