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

  wire::SiteData accept_of_site_1(std::uint64_t number, Sequence sequence) const {
    wire::AgreementMessage body;
    body.mutable_accept()->set_sequence(sequence);
    body.mutable_accept()->set_digest(first_batch()->digest.str());
    return from_site_1(number, body);
  }

  // This site leads under wide Paxos, and commits one update with the Accept of site 2.
  void commit_first_batch() {
    execute({site::testing::event_of_update(first_batch()->items.at(0))});
    wire::SiteData accept = accept_of_site_1(1, 1);
    accept.set_site(2);
    execute({site::testing::event(accept)});
    ASSERT_EQ(machine_.wide().committed, 1U);
  }
  wire::BatchPtr first_batch() const { return wire::make_batch({update(1000).encoded}); }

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

  void enqueue(const wire::SiteData& data) {
    ASSERT_TRUE(queue_.add_site_data(std::make_shared<const wire::SiteData>(data)));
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
