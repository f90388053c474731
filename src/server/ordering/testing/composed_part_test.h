// For tests of the parts of the composable architecture: PartTest with a logical machine, and the
// parts that others build on.
#pragma once

#include "server/ordering/composed/proposer.h"
#include "server/ordering/composed/site_sender.h"
#include "server/ordering/composed/timeout_votes.h"
#include "server/ordering/testing/part_test.h"

namespace steward::ordering {

class ComposedPartTest : public PartTest {
 protected:
  using PartTest::PartTest;

  site::LmOutputs execute(std::vector<Bytes> events) {
    site::LmOutputs outputs;
    machine_.execute(machine_.executed() + 1, *wire::make_batch(std::move(events)), outputs);
    for (const site::LmTimerArm& arm : outputs.timers) votes_.arm(arm);
    return outputs;
  }

  // The `number`-th message on the link from site 1.
  wire::SiteData from_site_1(std::uint64_t number, const wire::AgreementMessage& body) const {
    wire::SiteData data;
    data.set_site(1);
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_destination(epoch_.self.site);
    leaf.set_link_sequence(number);
    leaf.set_body(body.SerializeAsString());
    return data;
  }

  // The first acknowledgement of site 1, for so many messages.
  static wire::SiteData acknowledgement_of_site_1(std::uint64_t taken) {
    wire::AckVector ack;
    ack.set_number(1);
    ack.add_links()->set_cumulative(taken);
    wire::SiteData data;
    data.set_site(1);
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_type(wire::LEAF_ACK);
    leaf.set_body(ack.SerializeAsString());
    return data;
  }

  void enqueue(const verify::CheckedUpdate& one) {
    ASSERT_TRUE(queue_.add_update(key_of(one), one.encoded));
  }

  site::LogicalMachine machine_{epoch_.cluster, epoch_.domain, epoch_.self.site, epoch_.site_key(),
                                state_.application};
  site::EventQueue queue_ = make_event_queue(epoch_);
  TimeoutVotes votes_{epoch_, machine_, box_};
  SiteSender sender_{epoch_, machine_, signing_, signer_, box_};
};

}  // namespace steward::ordering
