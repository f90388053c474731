#include "server/trusted/node.h"

#include "server/replica/testing/founded_store.h"
#include "server/trusted/testing/node_part_test.h"
#include "server/verify/verifier.h"
#include "storage/testing/memory_store.h"

namespace steward::trusted {
namespace {

// Runs the only trusted node of site 0. The test speaks for everybody else, and no time passes.
class NodeTest : public NodePartTest {
 protected:
  explicit NodeTest(std::uint32_t sites = 1) : NodePartTest(trusted_sites(sites, 1)) {}

  void SetUp() override {
    replica::Server::Options options{epoch_.cluster,     epoch_.self, keys_.directory,
                                     keys_.shares[0][0], nullptr,     epoch_.nonce};
    options.memory = replica::testing::skip_founding(store_);
    auto opened = open_node(std::move(options), store_);
    ASSERT_TRUE(opened.ok()) << opened.error().message;
    node_ = std::move(*opened);
    perform(node_->start());
  }

  Bytes frame(ServerId from, const step::Outgoing& message) const {
    return step::make_frame(message, keys_.domain, from, *keys_.servers.at(epoch_.self));
  }
  void perform(step::Output first) {
    std::vector<step::Output> outputs;
    outputs.push_back(std::move(first));
    for (std::size_t i = 0; i < outputs.size(); ++i) {
      node_->check_invariants();
      const step::Output output = std::move(outputs[i]);
      for (const step::Outgoing& message : output.sends) {
        if (!message.to_self) continue;
        auto own = verifier_.from_self(frame(epoch_.self, message));
        ASSERT_TRUE(own.ok()) << own.error().message;
        outputs.push_back(node_->step(replica::FromServer{epoch_.self, std::move(*own)}, 0s));
      }
    }
  }
  template <class Message>
  void say(ServerId from, wire::Kind kind, const Message& body) {
    step::Outgoing message;
    message.kind = kind;
    message.body = body.SerializeAsString();
    verify::Work work;
    auto checked = verifier_.from_server(from, frame(from, message), work);
    ASSERT_TRUE(checked.ok()) << checked.error().message;
    perform(node_->step(replica::FromServer{from, std::move(*checked)}, 0s));
  }
  // Two executors say this, and that they have no receipt.
  void report(const wire::ExecutorReport& report) {
    wire::TrustedSiteMessage message;
    *message.mutable_report() = report;
    message.mutable_report()->set_receipt("");
    for (const ServerIndex from : {1U, 2U}) say({0, from}, wire::KIND_TRUSTED_SITE, message);
  }
  void submit(const Bytes& update) {
    wire::ClientMessage message;
    ASSERT_TRUE(message.mutable_update()->ParseFromString(update));
    verify::Work work;
    auto checked =
        verifier_.from_client(keys_.client->public_key(), message.SerializeAsString(), work);
    ASSERT_TRUE(checked.ok()) << checked.error().message;
    perform(node_->step(replica::FromClient{1, std::move(*checked)}, 0s));
  }

  storage::testing::MemoryStore store_;
  verify::Verifier verifier_{epoch_.cluster, keys_.directory, epoch_.self};
  std::unique_ptr<replica::Server> node_;
};

TEST_F(NodeTest, OrdersAnUpdateOnceAndOnlyAfterItHasCheckedItsLog) {
  submit(update(1));
  EXPECT_EQ(node_->executed(), 0U);
  report({});
  EXPECT_EQ(node_->executed(), 1U);
  submit(update(1));
  EXPECT_EQ(node_->executed(), 1U);
}

TEST_F(NodeTest, OneWishOfTheExecutorsLeadsToOneCheckpoint) {
  wire::ExecutorReport wish;
  wish.set_wants_checkpoint(true);
  report(wish);
  EXPECT_EQ(node_->executed(), kInterval);
}

class NodeAmongSitesTest : public NodeTest {
 protected:
  NodeAmongSitesTest() : NodeTest(3) {}

  void other_sites_hold(Sequence checkpoint, BytesView state) {
    wire::Introduction message;
    message.mutable_digest_answer()->set_sequence(checkpoint);
    message.mutable_digest_answer()->set_digest(digest_of(state));
    for (const SiteId site : {1U, 2U}) say({site, 0}, wire::KIND_INTRODUCTION, message);
  }
};

TEST_F(NodeAmongSitesTest, AnEmptyNodeStopsIfItsExecutorsHoldAFork) {
  report(report_at(40, "ours"));
  other_sites_hold(40, "theirs");
  EXPECT_TRUE(node_->status().fork().stopped());
}

TEST_F(NodeAmongSitesTest, AnEmptyNodeGoesOnIfItsExecutorsAgreeWithTheOtherSites) {
  report(report_at(40));
  other_sites_hold(40, "state");
  EXPECT_FALSE(node_->status().has_fork());
}

}  // namespace
}  // namespace steward::trusted
