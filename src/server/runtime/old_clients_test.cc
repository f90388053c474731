#include "server/runtime/old_clients.h"

#include <gtest/gtest.h>

#include "wire/sessions.h"

namespace steward::runtime {
namespace {

class OldClientsTest : public testing::Test {
 protected:
  using Names = std::set<std::string>;
  static constexpr Duration kLater = OldClients::kLongestSilence;

  // The key of each client is its name.
  static std::shared_ptr<const crypto::KeyDirectory> directory() {
    auto keys = std::make_shared<crypto::KeyDirectory>();
    keys->clients = {"gateway", "operator"};
    for (int i = 100; i < 200; ++i) keys->clients.push_back(std::to_string(i));
    keys->client_names = keys->clients;
    keys->operators = {"operator"};
    return keys;
  }
  static Bytes query(std::uint64_t id) {
    wire::ClientMessage message;
    message.mutable_query()->set_id(id);
    return message.SerializeAsString();
  }

  OldClients clients_{directory()};
};

TEST_F(OldClientsTest, ASilentClientIsOldOnlyAfterAWhile) {
  clients_.on_open(1, "gateway", 0s);
  clients_.on_open(2, "operator", 0s);
  clients_.on_open(3, "a guest", 0s);
  EXPECT_EQ(clients_.names(kLater - 1ms), Names{});
  EXPECT_EQ(clients_.names(kLater), Names{"gateway"});
  clients_.on_closed(1);
  EXPECT_EQ(clients_.names(kLater), Names{});
}

TEST_F(OldClientsTest, AReadOrAnUpdateWithoutTheProbeShowsAnOldClientAtOnce) {
  wire::ClientMessage update;
  update.mutable_update()->set_update("update");
  clients_.on_open(1, "gateway", 0s);
  clients_.on_frame(1, query(wire::kProbeIds));
  clients_.on_open(2, "operator", 0s);
  clients_.on_frame(2, update.SerializeAsString());
  EXPECT_EQ(clients_.names(0s), (Names{"gateway", "operator"}));
}

TEST_F(OldClientsTest, CurrentClientsAndCommandsAreNotOldAndHideNoOther) {
  wire::ClientMessage status;
  status.mutable_status_request()->set_id(1);
  clients_.on_open(1, "gateway", 0s);
  clients_.on_frame(1, query(wire::kEpochProbeId));
  clients_.on_frame(1, query(2));
  clients_.on_open(2, "gateway", 0s);
  clients_.on_frame(2, status.SerializeAsString());
  EXPECT_EQ(clients_.names(kLater), Names{});
  clients_.on_open(3, "gateway", 0s);
  EXPECT_EQ(clients_.names(kLater), Names{"gateway"});
}

TEST_F(OldClientsTest, TheListIsBounded) {
  for (std::uint64_t i = 100; i < 200; ++i) clients_.on_open(200 - i, std::to_string(i), 0s);
  const Names names = clients_.names(kLater);
  ASSERT_EQ(names.size(), OldClients::kMostNames);
  EXPECT_EQ(*names.begin(), "100");
}

}  // namespace
}  // namespace steward::runtime
