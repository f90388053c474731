// For tests of the parts that judge speed: ComposedPartTest with the shared parts, and with time
// that passes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "server/ordering/shared_parts.h"
#include "server/ordering/testing/composed_part_test.h"
#include "server/step/timer.h"
#include "wire/pace.pb.h"

namespace steward::ordering {

inline ClusterConfig four_pbft_sites() {
  return site::testing::cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft);
}

class PacePartTest : public ComposedPartTest {
 protected:
  // A host's clock does not begin at zero.
  explicit PacePartTest(ServerId self = {0, 1}, const ClusterConfig& config = three_sites())
      : ComposedPartTest(self, config) {
    box_.set_time(1000s);
    shared_.signer.set_keys(std::make_shared<const site::SigningKeys>(
        site::SigningKeys{epoch_.site_key(), share_of(self.server)}));
  }

  void pass(Duration time) { box_.set_time(box_.now() + time); }

  // Takes one step in each millisecond, and fires the timers that are due.
  void run(Duration time) {
    const Duration end = box_.now() + time;
    for (take_step(); box_.now() < end; take_step()) pass(1ms);
  }
  virtual void on_timer(step::TimerClass /*timer_class*/) {}
  virtual void finish_step() {}

  // Removes the messages of pace from the output, and returns each with its first receiver.
  std::vector<std::pair<ServerId, wire::PaceMessage>> take_pace() {
    std::vector<std::pair<ServerId, wire::PaceMessage>> taken;
    for (const step::Outgoing& message : take_sent(wire::KIND_PACE)) {
      taken.emplace_back(message.to.at(0), body_of<wire::PaceMessage>(message));
    }
    return taken;
  }
  void answer_echo(ServerId from, std::uint64_t id, std::uint32_t sync_us = 0,
                   std::uint32_t beat_us = 0) {
    wire::PaceMessage message;
    message.mutable_echo_answer()->set_id(id);
    message.mutable_echo_answer()->set_sync_us(sync_us);
    message.mutable_echo_answer()->set_beat_us(beat_us);
    shared_.on_pace_message(from, message);
  }

  // This server begins to sign the batch, and the shares of these peers arrive.
  void receive_shares(const site::LmOutputs::Signing& batch,
                      const std::vector<ServerIndex>& peers = {0, 2, 3}) {
    shared_.signer.sign(batch.batch, batch.root, batch.leaf_count);
    wire::Share share;
    share.set_batch(batch.batch);
    share.set_root(batch.root.str());
    share.set_leaf_count(batch.leaf_count);
    for (const ServerIndex peer : peers) {
      share.set_share(share_of(peer)->share(wire::site_statement(
          keys_.domain, epoch_.self.site, batch.batch, batch.leaf_count, batch.root)));
      shared_.signer.on_share(box_.in_site(peer), {share, {}});
    }
  }

  // The last proposals of this site have needed so long to be committed.
  void time_proposals(Duration round_trip) {
    for (Sequence sequence = 1; sequence <= 2; ++sequence) {
      shared_.spacing.follow({true, sequence, sequence - 1});
      pass(round_trip);
      shared_.spacing.follow({true, sequence, sequence});
    }
  }

  // Returns the first debt that this part reports.
  template <class Part>
  static Duration debt_of(const Part& part) {
    wire::PaceStatus status;
    part.add_status(status);
    return Duration(status.debts().at(0).debt_us());
  }
  wire::PaceStatus shared_status() const {
    wire::PaceStatus status;
    shared_.add_status(status);
    return status;
  }

  SharedParts shared_{epoch_, {}, Confirmation::kNeeded, {}, box_};

 private:
  void take_step() {
    for (auto& [id, due] : due_) {
      if (due > box_.now()) continue;
      due = Duration::max();
      on_timer(step::TimerName::of(id).timer_class);
    }
    finish_step();
    for (const step::TimerChange& change : std::exchange(box_.output().timers, {})) {
      due_[change.timer] = change.after ? box_.now() + *change.after : Duration::max();
    }
  }

  std::map<step::TimerId, Duration> due_;
};

}  // namespace steward::ordering
