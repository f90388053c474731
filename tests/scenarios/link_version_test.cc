// A cluster of version 7 is raised, and then changed. The checker compares the version of each
// epoch with that of the state.
#include <cstdint>
#include <memory>
#include <utility>

#include "reconfiguration.h"

namespace steward::sim {
namespace {

class RaisedFromVersion7 : public Reconfiguration {
 protected:
  void begin(ClusterConfig config) {
    WorldOptions options;
    options.rules = 7;
    make(std::move(config), options);
    start();
  }
  bool raises() {
    world_->inject(Upgrade{});
    return within(30s, [this] { return world_->checker().rules().is(Rules::newest()); });
  }
  std::uint32_t version() const { return world_->chain().current().keys->rules; }

  // Orders a change that names no version, as release 0.3 makes it.
  void propose_as_release_03(const Edit& edit, const std::shared_ptr<const crypto::Signer>& key) {
    const epochs::Chain& chain = world_->chain();
    epochs::Draft draft(chain.current());
    edit(draft, [&key] { return key->public_key(); });
    std::uint16_t port = 1024;
    for (ServerConfig& server : draft.config().sites[0].servers) server = {"127.0.0.1", ++port};
    const auto next = draft.finish([this](const ClusterConfig& config, SiteId site, const auto&) {
      return world_->keys().new_site_key(config, site);
    });
    wire::ChangeStep step;
    *step.mutable_propose() = epochs::sign_change(
        chain, epochs::encode_change(chain, 0, &next.value(), {}), *world_->keys().clients[0]);
    world_->clients(0).reconfigure(
        step.SerializeAsString(),
        [this](const client::Completion& done) { mark_ = done.sequence; });
    ASSERT_TRUE(within(30s, [this] { return mark_ > 0; }));
    world_->epoch_driver().invite(key, chain.read(step.propose()).value());
    world_->run_for(3s);
  }
  wire::Readiness readiness_of(const Bytes& member) {
    wire::EpochRequest request;
    request.set_ready_at(mark_);
    request.set_rules(kNewestRules);
    const auto said = std::make_shared<wire::Readiness>();
    world_->epoch_driver().ask_as_client(
        0, member, request, [said](const wire::EpochReply& reply) { *said = reply.readiness(); });
    world_->run_for(100ms);
    return *said;
  }

  Sequence mark_ = 0;
};

TEST_F(RaisedFromVersion7, LinksSay7AndEpochsHaveTheVersionOfTheState) {
  begin(test_cluster(1, 4));
  ASSERT_TRUE(changes(adding_client("before")));
  ASSERT_TRUE(serves(0));
  EXPECT_EQ(version(), 7U);
  ASSERT_TRUE(raises());
  for (const ServerIndex server : {1U, 2U}) {
    ASSERT_TRUE(changes(replacing({0, server})));
    EXPECT_TRUE(serves(0));
    EXPECT_EQ(version(), kNewestRules);
    EXPECT_EQ(world_->chain().current().link.end().rules(), 7U);
  }
  EXPECT_TRUE(reached("change names a raised cluster version"));
}

TEST_F(RaisedFromVersion7, NobodyIsReadyForAChangeThatOverlooksTheRaise) {
  begin(test_cluster(1, 4));
  ASSERT_TRUE(raises());
  const auto joining = world_->keys().new_signer();
  propose_as_release_03(replacing({0, 3}), joining);
  for (const Bytes& key : {world_->chain().current().member({0, 0}).key, joining->public_key()}) {
    const wire::Readiness readiness = readiness_of(key);
    EXPECT_EQ(readiness.signature(), "");
    EXPECT_TRUE(readiness.obstacle().starts_with("refuses a change for cluster version 7"))
        << readiness.obstacle();
  }
  world_->supervisor().dismiss(joining->public_key());
}

}  // namespace
}  // namespace steward::sim
