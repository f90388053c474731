#include "server/state/service_runner.h"

#include <gtest/gtest.h>

#include <optional>

#include "server/state/testing/memory_store.h"
#include "steward/read_only.h"
#include "wire/pack.h"

namespace steward::state {
namespace {

// It refuses every update of a read-only client, and takes every request for an admin command.
class GuardedNotebook final : public testing::Notebook, public ReadOnlyClients {
 public:
  Bytes apply_read_only(const Author& /*author*/, BytesView /*payload*/) override {
    return "refused";
  }
  std::optional<Bytes> take_order() override { return "command"; }
};

class ServiceRunnerTest : public ::testing::Test {
 protected:
  Bytes execute(const Bytes& client, const Bytes& payload, bool is_batch = false) {
    wire::Update update;
    update.set_client(client);
    update.set_payload(payload);
    update.set_packed(is_batch);
    return runner_.execute(update, update.SerializeAsString(), client == "operator");
  }

  GuardedNotebook service_;
  PageSet pages_;
  crypto::KeyDirectory keys_;
  ExecutionProgress progress_{&keys_, std::nullopt};
  OrderTrace admin_log_;
  ServiceRunner runner_{service_, pages_, &keys_, progress_, admin_log_};
};

TEST_F(ServiceRunnerTest, SplitsAClientSideBatchFromItsClusterVersionOn) {
  const Bytes batch = wire::pack_of({"x1", "x2"});
  EXPECT_EQ(execute("client", batch, true), batch);
  EXPECT_EQ(progress_.updates(), 1U);
  progress_.set_rules(Rules::first_with(Feature::kPacks));
  EXPECT_EQ(execute("client", batch, true), wire::pack_of({"x1", "x1x2"}));
  EXPECT_EQ(progress_.updates(), 3U);
  EXPECT_EQ(runner_.read("client", wire::pack_of({"x", "y"}), true), wire::pack_of({"x1x2", ""}));
}

TEST_F(ServiceRunnerTest, AClientSideBatchStopsOnceItsResultsAreLarge) {
  progress_.set_rules(Rules::newest());
  const Bytes large(wire::kEnoughResultBytes, 'x');
  EXPECT_EQ(wire::parts_of(execute("client", wire::pack_of({large, "y"}), true)).size(), 1U);
  EXPECT_EQ(runner_.read("client", "y"), "");
}

TEST_F(ServiceRunnerTest, AReadOnlyClientCannotWrite) {
  keys_.readers = {"reader"};
  EXPECT_EQ(execute("reader", "x1"), "refused");
  EXPECT_EQ(execute("client", "x2"), "x2");
}

TEST_F(ServiceRunnerTest, LogsOnlyTheAdminCommandsOfOperators) {
  execute("client", "x");
  EXPECT_TRUE(admin_log_.take_lines().empty());
  execute("operator", "x");
  EXPECT_TRUE(admin_log_.take_lines().at(0).ends_with(": command"));
}

}  // namespace
}  // namespace steward::state
