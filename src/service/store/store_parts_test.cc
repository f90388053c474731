#include "service/store/store_parts.h"

#include <gtest/gtest.h>

#include "service/testing/new_store.h"

namespace steward::kv {
namespace {

KvStore store_with_settings() {
  KvStore store = new_store();
  store.apply_from({"operator", {}, true}, allowing_all_scripts().SerializeAsString());
  store.set_memory_limit(100);
  store.advance_time({7});
  return store;
}

TEST(StoreParts, SettingsAndTimeOutlastAnAdoption) {
  KvStore store = new_store();
  store.continue_from(store_with_settings());
  EXPECT_EQ(store.settings(), "maxmemory 100, scripts all");
  EXPECT_EQ(store.time(), 7U);
  EXPECT_TRUE(store.collect().at(kScriptsPage));
}

TEST(StoreParts, TimeOutlastsARestoreButSettingsDoNot) {
  KvStore store = store_with_settings();
  const Bytes lasting = store.lasting_state();
  ASSERT_TRUE(store.load({}));
  store.continue_after_restore(lasting, RulesOf::kCluster);
  EXPECT_EQ(store.settings(), "maxmemory none, scripts none");
  EXPECT_EQ(store.time(), 7U);
}

TEST(StoreParts, APageOfNoPartOrOfALaterVersionIsRefused) {
  EXPECT_TRUE(new_store().load({{kAccessPage, ""}}));
  EXPECT_FALSE(new_store(Rules(6)).load({{kAccessPage, ""}}));
  EXPECT_FALSE(new_store().load({{Broker::kEndOfPages, ""}}));
}

}  // namespace
}  // namespace steward::kv
