// Neither the reply to a search nor its work tells where the keys lie that a rule hides.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "common/bytes.h"
#include "common/features.h"
#include "service/testing/guarded_store_case.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"

namespace steward::kv {
namespace {

class HiddenNames : public GuardedStoreTest {
 protected:
  struct Scene {
    std::string own;  // The client has crowded the first eighth of the order with such keys.
    int own_keys = 2040;
    std::size_t padding = 0;  // of the hidden names
    const char* rule_of_user = nullptr;
  };

  // Anybody who has the cluster file can compute the position of a name.
  void add_keys(const std::string& prefix, int count, std::uint64_t eighth) {
    std::string line = "MSET";
    for (int number = 1'000'000; count > 0; ++number) {
      const std::string name = prefix + std::to_string(number);
      if (store_.keys().place_of(name).position >> 61 != eighth) continue;
      line += " " + name + " 1";
      --count;
    }
    ASSERT_EQ(run("operator", line), "OK");
  }

  void prepare(Rules version, const Scene& scene, std::uint64_t eighth_of_secrets) {
    store_ = new_store(version);
    add_keys(scene.own, scene.own_keys, 0);
    add_keys("secret:" + Bytes(scene.padding, 'x'), 300, eighth_of_secrets);
    add_keys("read:", 1, 1);
    set_rule(true, "gateway", "+@all ~own:* ~shared:* %R~read:* %W~inbox:*");
    if (scene.rule_of_user != nullptr) set_rule(false, "default", scene.rule_of_user);
  }

  Response ask(const std::string& line, UnixMs time = 1000, std::uint32_t reserved_bytes = 0) {
    Request request = request_of_lines({line});
    request.set_heeds_own_time(true);
    request.set_client_time_ms(time);
    request.set_reserved_bytes(reserved_bytes);
    return send("gateway", request);
  }

  // The secret keys lie once among the client's own, and once far from them.
  bool reveals(Rules version, const Scene& scene, const std::string& line, UnixMs repeats = 1,
               std::uint32_t reserved_bytes = 0) {
    std::set<Bytes> observations;
    for (const std::uint64_t eighth : {0U, 5U}) {
      prepare(version, scene, eighth);
      Bytes seen;
      for (UnixMs time = 1; time <= repeats; ++time) {
        seen += ask(line, time, reserved_bytes).SerializeAsString();
        seen += std::to_string(store_.last_work());
      }
      observations.insert(seen);
    }
    return observations.size() > 1;
  }

  void expect_leak_only_at_version_9(const Scene& scene, const std::string& line,
                                     UnixMs repeats = 1, std::uint32_t reserved_bytes = 0) {
    EXPECT_TRUE(reveals(Rules(9), scene, line, repeats, reserved_bytes)) << scene.own;
    EXPECT_FALSE(reveals(Rules::newest(), scene, line, repeats, reserved_bytes)) << scene.own;
  }
};

TEST_F(HiddenNames, StayHiddenInARangeThatTheClientHasCrowded) {
  expect_leak_only_at_version_9({"own:"}, "SCAN 0 COUNT 9999");
  expect_leak_only_at_version_9({"inbox:"}, "SCAN 0");
}

TEST_F(HiddenNames, StayHiddenFromAGatewayThatCrowdsARangeAsAnotherUser) {
  expect_leak_only_at_version_9({.own = "shared:", .rule_of_user = "resetkeys ~own:* ~read:*"},
                                "SCAN 0");
}

TEST_F(HiddenNames, CostTheSameIfTheyAreLong) {
  expect_leak_only_at_version_9({.own = "own:", .padding = 200}, "SCAN 0 COUNT 100");
}

TEST_F(HiddenNames, CostTheSameIfTheReplyOfKeysOutgrowsItsReservation) {
  expect_leak_only_at_version_9({.own = "own:", .own_keys = 100}, "KEYS *", 1, 512);
}

TEST_F(HiddenNames, DoNotDecideWhetherRandomKeyGivesUp) {
  expect_leak_only_at_version_9({"inbox:"}, "RANDOMKEY", 100);
  // Without a readable key, a null would say that all hidden keys lie in the searched range.
  prepare(Rules::newest(), {"inbox:"}, 0);
  set_rule(true, "gateway", "resetkeys %W~inbox:*");
  for (UnixMs time = 1; time <= 100; ++time) {
    EXPECT_EQ(in_brief(ask("RANDOMKEY", time).values(0)), "ERR");
  }
}

TEST_F(HiddenNames, ACrowdedRangeStillEndsOneCallAndTheIterationGoesOn) {
  prepare(Rules::newest(), {.own = "inbox:", .own_keys = 5000}, 0);
  add_keys("own:", 50, 0);
  std::multiset<Bytes> found;
  Bytes cursor = "0";
  do {
    const Value reply = ask("SCAN " + cursor + " COUNT 9999").values(0);
    cursor = reply.array().values(0).bulk();
    const Values& keys = reply.array().values(1).array();
    EXPECT_LT(keys.values_size(), 40);
    for (const Value& key : keys.values()) found.insert(key.bulk());
  } while (cursor != "0");
  EXPECT_EQ(found.size(), 51U);
}

}  // namespace
}  // namespace steward::kv
