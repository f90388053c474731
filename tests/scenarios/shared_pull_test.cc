// The servers of a site share the fetch of a state that an epoch offers
// (docs/protocols/catch-up.md#fetching-once).
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "reconfiguration.h"
#include "service/request/kv.pb.h"

namespace steward::sim {
namespace {

class SharedPull : public Reconfiguration {
 protected:
  static constexpr int kValues = 128;
  static constexpr std::size_t kValueBytes = 32 << 10;

  void SetUp() override {
    ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
    config.sites[2] = test_cluster(3, 4).sites[2];
    make(config);
    world_->reconfigurer();
    world_->run_for(1s);
  }
  void fill() {
    for (int i = 0; i < kValues; ++i) {
      kv::Request request;
      kv::Command& command = *request.add_commands();
      command.add_args("SET");
      command.add_args("key" + std::to_string(i));
      command.add_args(std::string(kValueBytes, 'v'));
      std::optional<bool> is_stored;
      world_->clients(0).submit(request.SerializeAsString(),
                                [&](const auto& result) { is_stored = result.ok(); });
      ASSERT_TRUE(within(60s, [&] { return is_stored.has_value(); }) && *is_stored);
    }
  }
  // What the servers of these sites have given in their present epoch, in copies of the values.
  double copies_from(SiteId sites) {
    std::uint64_t bytes = 0;
    for (SiteId site = 0; site < sites; ++site) {
      for (const ServerId id : world_->cluster().servers_of(site)) {
        if (!world_->machine(id).running()) continue;
        bytes += world_->machine(id).server().status().transfer().given_bytes();
      }
    }
    return static_cast<double>(bytes) / (kValues * kValueBytes);
  }
};

TEST_F(SharedPull, ANewSiteFetchesOneCopy) {
  fill();
  world_->reconfigurer().set_patience(30s);
  world_->reconfigurer().change([](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    const SiteId site = draft.add_site({"added", LocalProtocol::kPbft, 1, {}, {}});
    for (int i = 0; i < 4; ++i) draft.add_server(site, new_key(), {});
  });
  double copies = 0;
  ASSERT_TRUE(within(60s, [&] {
    copies = std::max(copies, copies_from(3));
    return epoch() > 0 && world_->reconfigurer().is_idle();
  }));
  EXPECT_GT(copies, 1);
  EXPECT_LT(copies, 1.3);
}

TEST_F(SharedPull, ASiteThatMissedTheEndOfAnEpochFetchesOneCopy) {
  world_->inject(CutSite{2, true});
  fill();
  ASSERT_TRUE(changes(adding_client("late")));
  world_->inject(CutSite{2, false});
  ASSERT_TRUE(
      within(30s, [this] { return reached("member fetches the initial state of its epoch"); }));
  world_->run_for(2s);
  EXPECT_GT(copies_from(2), 1);
  EXPECT_LT(copies_from(2), 1.3);
}

}  // namespace
}  // namespace steward::sim
