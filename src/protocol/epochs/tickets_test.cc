#include "protocol/epochs/tickets.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <vector>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

TEST(Tickets, ATokenAdmitsAndOnlyWithItsRunConfirms) {
  wire::Tickets list;
  *list.Add() = make_ticket("one", 1, 2);
  *list.Add() = make_ticket("other", 3, 4);
  EXPECT_TRUE(admits(list, make_ticket("one", 1, 4)));
  EXPECT_FALSE(admits(list, make_ticket("one", 3, 2)));
  EXPECT_TRUE(confirms(list, make_ticket("one", 1, 2)));
  EXPECT_FALSE(confirms(list, make_ticket("one", 1, 4)));
  EXPECT_FALSE(confirms(list, make_ticket("one", 3, 2)));
  EXPECT_FALSE(confirms(list, make_ticket("one", 3, 4)));
}

TEST(Tickets, AreNeededOfVotersFromVersion10On) {
  Epoch epoch = ChangingCluster(1).now();
  auto keys = std::make_shared<crypto::KeyDirectory>(*epoch.keys);
  epoch.keys = keys;
  keys->sites[0].executors = {"executor"};
  epoch.config.sites[0].protocol = LocalProtocol::kTrusted;
  epoch.config.sites[0].executors.resize(1);
  EXPECT_EQ(voters_of(epoch).size(), 4U);
  EXPECT_TRUE(needs_ticket(epoch, epoch.member({0, 3})));
  EXPECT_FALSE(needs_ticket(epoch, epoch.member({0, 4})));
  keys->rules = 9;
  EXPECT_FALSE(needs_ticket(epoch, epoch.member({0, 3})));
}

class FoundingTest : public testing::Test {
 protected:
  FoundingTest() {
    for (const Member& voter : voters_of(cluster_.now())) {
      *founding_.add_tickets() = make_ticket(voter.key, 1, 2);
    }
  }
  wire::Founding signed_by_all(wire::Founding founding, BytesView cluster_id) const {
    const Bytes statement = wire::founding_statement(cluster_id, founding.tickets());
    for (const wire::Ticket& ticket : founding.tickets()) {
      founding.add_signatures(cluster_.signer(ticket.key()).sign(statement));
    }
    return founding;
  }

  ChangingCluster cluster_;
  const Chain& chain_ = cluster_.chain();
  wire::Founding founding_;
};

TEST_F(FoundingTest, IsCompleteOnlyWithEverySignatureOnTheseTickets) {
  const wire::Founding complete = signed_by_all(founding_, chain_.cluster_id());
  EXPECT_TRUE(is_complete(chain_, complete));
  std::vector<wire::Founding> others(4, complete);
  others[0].mutable_signatures()->RemoveLast();
  others[1].set_signatures(11, complete.signatures(0));
  others[2].mutable_tickets(5)->set_token(9);
  others[3].mutable_tickets(5)->set_run(9);
  others.push_back(founding_);
  others.push_back(signed_by_all(founding_, "another cluster"));
  for (std::size_t i = 0; i < others.size(); ++i) EXPECT_FALSE(is_complete(chain_, others[i])) << i;
}

TEST_F(FoundingTest, ListsEachVoterOnceAndInOrder) {
  EXPECT_TRUE(lists_all_voters(chain_, founding_));
  std::vector<wire::Founding> others(4, founding_);
  others[0].mutable_tickets()->RemoveLast();
  others[1].mutable_tickets()->SwapElements(0, 1);
  *others[2].mutable_tickets(1) = founding_.tickets(0);
  others[3].Clear();
  for (const wire::Founding& other : others) {
    EXPECT_FALSE(lists_all_voters(chain_, other));
    EXPECT_FALSE(is_complete(chain_, signed_by_all(other, chain_.cluster_id())));
  }
}

}  // namespace
}  // namespace steward::epochs
