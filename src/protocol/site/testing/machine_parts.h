// This fixture gives tests the parts of a logical machine without their owner. They belong to site
// 0 of three, which leads the first view of wide-area Paxos.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/site/counters.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/site_incarnation.h"
#include "protocol/site/site_links.h"
#include "protocol/site/testing/sites.h"
#include "protocol/site/wanted_state.h"
#include "protocol/site/wide_agreement.h"

namespace steward::site::testing {

class MachinePartsTest : public ::testing::Test {
 protected:
  static constexpr Sequence kInterval = 8;

  struct NewEpochApplication : RecordingApplication {
    std::optional<crypto::Digest> initial_state() const override { return crypto::sha256("first"); }
  };

  static wire::Leaf leaf_for_us(std::uint64_t link_sequence, wire::LeafType type) {
    wire::Leaf leaf;
    leaf.set_link_sequence(link_sequence);
    leaf.set_type(type);
    return leaf;
  }
  static wire::StableCheckpoint checkpoint_at(Sequence sequence) {
    wire::StableCheckpoint certificate;
    certificate.set_sequence(sequence);
    certificate.set_digest(crypto::sha256("state").str());
    return certificate;
  }
  // Ends a batch of events as the owner does, but signs nothing.
  std::vector<SiteLinks::Output> flush() {
    std::vector<SiteLinks::Output> outputs = links_.take_outputs();
    for (const SiteLinks::Output& output : outputs) links_.push(output, out_);
    links_.monitor_all(out_);
    return outputs;
  }

  const ClusterConfig config_ = cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  NewEpochApplication application_;
  metrics::Counters rejections_;
  LmOutputs out_;
  MachineTimers timers_;
  SiteMemory memory_{0, config_.quorums(), kInterval};
  SiteLinks links_{config_, 0, memory_, timers_, rejections_};
  WantedState wanted_{0, kInterval, application_, timers_, rejections_};
  WideAgreement wide_{config_, 0, application_, memory_, timers_, links_, wanted_, rejections_};
  SiteIncarnation incarnation_{config_, 0, memory_, timers_, links_, wide_, rejections_};
};

}  // namespace steward::site::testing
