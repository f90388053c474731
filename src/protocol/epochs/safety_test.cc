#include "protocol/epochs/safety.h"

#include <gtest/gtest.h>

#include <functional>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

class Safety : public testing::Test {
 protected:
  // Empty if the change is safe.
  std::string refusal_of(const wire::Configuration& next, const std::set<Bytes>& absent = {}) {
    const auto proposal = cluster_.chain().read(cluster_.sign(next, absent));
    if (!proposal) return proposal.error().message;
    const Status safe = check_safety(cluster_.chain(), *proposal);
    return safe ? "" : safe.error().message;
  }
  wire::Configuration edited(const std::function<void(Draft&)>& edit) {
    Draft draft(cluster_.now());
    edit(draft);
    return draft.finish(ChangingCluster::site_key).value();
  }
  void expect_refusal(const wire::Configuration& next, const std::string& words) {
    EXPECT_PRED_FORMAT2(testing::IsSubstring, words, refusal_of(next));
  }
  Bytes key_of(ServerId server) const { return cluster_.now().member(server).key; }

  ChangingCluster cluster_;
};

TEST_F(Safety, ARemovedServerNeverReturns) {
  const Bytes removed = key_of({0, 2});
  const wire::Configuration next = cluster_.with_replaced({0, 2});
  EXPECT_EQ(refusal_of(next), "");
  ASSERT_TRUE(cluster_.bring_into_force(next));
  expect_refusal(
      edited([&](Draft& draft) { draft.add_server(1, removed, cluster_.new_address()); }),
      "cannot return");
  expect_refusal(edited([&](Draft& draft) { draft.add_client("x", removed, wire::ROLE_CLIENT); }),
                 "cannot become that of a client");
}

TEST_F(Safety, TwoServersNeverHaveOneName) {
  // The fingerprints of both keys begin with 592ce560.
  const auto add_both = [this](Draft& draft) {
    for (const char* key : {"d94e4bfeaa72178d9f4cbf8d9d7df7d1f37e026a8e7300c300d84d3273bea16f",
                            "80cddb9f4cd486ad631c8869e52211cc4afeafac9b4eec5d7ff080277f43161b"}) {
      draft.add_server(1, from_hex(key).value(), cluster_.new_address());
    }
  };
  expect_refusal(edited(add_both), "another server has had the name site1-592ce560");
}

TEST_F(Safety, AKeyHasOneSeatInOneSite) {
  const auto copy = [&](Draft& draft) {
    draft.add_server(1, key_of({0, 0}), cluster_.new_address());
  };
  expect_refusal(edited(copy), "the same key");
  expect_refusal(edited([&](Draft& draft) {
                   copy(draft);
                   draft.replace_server({0, 0}, cluster_.new_key(), cluster_.new_address());
                 }),
                 "cannot move to another site");
}

TEST_F(Safety, ASiteWithOtherServersNeedsANewKeyWithItsThreshold) {
  wire::Configuration next = cluster_.with_replaced({0, 2});
  next.mutable_sites(0)->set_key(cluster_.now().listed.sites(0).key());
  expect_refusal(next, "needs a new key");

  const auto& servers = next.sites(0).servers();
  const auto weak = crypto::Ed25519MultiPublicKey::from_keys(2, {servers.begin(), servers.end()});
  next.mutable_sites(0)->set_key(weak.value()->encoded());
  expect_refusal(next, "wrong threshold");
}

TEST_F(Safety, ClientsStayListedAndDisabled) {
  wire::Configuration next = cluster_.now().listed;
  next.mutable_clients()->RemoveLast();
  expect_refusal(next, "not removed");
  expect_refusal(edited([&](Draft& draft) {
                   draft.add_client("gateway", cluster_.new_key(), wire::ROLE_CLIENT);
                 }),
                 "choose another name");

  const wire::Configuration enabled = cluster_.now().listed;
  ASSERT_TRUE(cluster_.bring_into_force(
      edited([](Draft& draft) { EXPECT_TRUE(draft.set_role("gateway", wire::ROLE_DISABLED)); })));
  expect_refusal(enabled, "disabled for good");
}

TEST_F(Safety, EnoughOperatorsRemain) {
  EXPECT_EQ(refusal_of(edited([](Draft& draft) { draft.set_operators_needed(2); })), "");
  for (const std::uint32_t needed : {0U, 3U}) {
    expect_refusal(edited([needed](Draft& draft) { draft.set_operators_needed(needed); }),
                   "operators");
  }
}

TEST_F(Safety, SettingsThatTheStateDependsOnStay) {
  expect_refusal(edited([](Draft& draft) { draft.config().name = "other"; }), "'name'");
}

TEST_F(Safety, TheSizesOfTheGraphChangeOnlyAtItsStartOrWithoutOne) {
  const auto with = [this](bool is_kept, std::uint64_t history) {
    return edited([=](Draft& draft) {
      draft.config().accountability.enabled = is_kept;
      draft.config().accountability.history = history;
    });
  };
  EXPECT_EQ(refusal_of(with(false, 10)), "");
  EXPECT_EQ(refusal_of(with(true, 10)), "");
  ASSERT_TRUE(cluster_.bring_into_force(with(true, 10)));
  expect_refusal(with(true, 20), "cannot change while the graph is kept");
  EXPECT_EQ(refusal_of(with(false, 10)), "");
}

TEST_F(Safety, AbsentMembersCountAsFaults) {
  const wire::Configuration next = cluster_.with_replaced({0, 2});
  std::set<Bytes> absent{key_of({0, 0}), key_of({1, 0}), key_of({1, 1}), key_of({2, 0})};
  const Tolerance tolerance = tolerance_of(cluster_.now(), absent);
  ASSERT_EQ(tolerance.by_site.size(), 3U);
  EXPECT_EQ(tolerance.by_site[0].servers, 0);
  EXPECT_EQ(tolerance.by_site[1].servers, -1);
  EXPECT_EQ(tolerance.by_site[2].servers, 0);
  EXPECT_EQ(tolerance.sites, 0);
  EXPECT_EQ(refusal_of(next, absent), "");

  absent.insert(key_of({2, 3}));
  for (const ServerId id : {ServerId{0, 0}, {1, 0}, {1, 1}, {2, 0}, {2, 3}}) {
    EXPECT_PRED_FORMAT2(testing::IsSubstring, cluster_.now().member(id).label(),
                        refusal_of(next, absent));
  }
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "no member", refusal_of(next, {key_of({0, 2})}));
}

}  // namespace
}  // namespace steward::epochs
