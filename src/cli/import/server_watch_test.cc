#include "cli/import/server_watch.h"

#include "cli/import/testing/import_case.h"

namespace steward::cli::importing {
namespace {

// A later line replaces the field of an earlier one.
ServerFacts facts_with(const std::string& lines = "") {
  return ServerFacts(
      "role:master\r\nrdb_changes_since_last_save:5\r\nmaxmemory:100000000\r\nused_memory:1000\r\n"
      "maxmemory_policy:volatile-lru\r\nevicted_keys:7\r\ndb0:keys=1,expires=0\r\n" +
      lines);
}

// Runs the checks of an import whose source reports `lines` at the end.
Status watch_until(ServerWatch& watch, const std::string& lines) {
  EXPECT_TRUE(watch.observe(facts_with()));
  if (Status observed = watch.observe(facts_with(lines)); !observed) return observed;
  const auto unchanged = watch.check_writes();
  return unchanged ? Status() : unchanged.error();
}

TEST(ServerWatch, ItAcceptsAServerThatIsUnchangedAndCannotEvict) {
  for (const char* lines : {"", "maxmemory:0\nevicted_keys:", "db1:keys=1",
                            "used_memory:100000001\nmaxmemory_policy:noeviction",
                            "used_memory:100000001\nmem_not_counted_for_evict:9000000",
                            "role:slave\nmaster_link_status:up"}) {
    ServerWatch watch({}, /*allows_incomplete=*/false);
    EXPECT_TRUE(watch_until(watch, lines)) << lines;
    EXPECT_TRUE(watch.is_verified()) << lines;
  }
}

TEST(ServerWatch, NoOptionExcusesALoss) {
  for (const auto& [lines, words] : {std::pair("evicted_keys:9", "has evicted 2 keys"),
                                     {"used_memory:99000000", "only 976 KiB"},
                                     {"used_memory:100000001", "only 0 KiB"},
                                     {"rdb_changes_since_last_save:6", "has grown by 1"},
                                     {"master_link_status:down\nmaster_link_down_since_seconds:-1",
                                      "never been synchronized"}}) {
    ServerWatch watch({}, /*allows_incomplete=*/true);
    EXPECT_TRUE(fails_with(watch_until(watch, lines), words)) << lines;
  }
}

TEST(ServerWatch, AnUnknownStateNeedsTheOptionAndIsNeverVerified) {
  for (const char* lines :
       {"rdb_changes_since_last_save:", "maxmemory:", "used_memory:", "evicted_keys:",
        "evicted_keys:0", "master_link_status:down\nmaster_link_down_since_seconds:3",
        "rdb_changes_since_last_save:6\ndb1:keys=1", "rdb_changes_since_last_save:6\nrole:slave"}) {
    ServerWatch strict({}, /*allows_incomplete=*/false);
    EXPECT_TRUE(fails_with(watch_until(strict, lines), "--allow-incomplete")) << lines;
    ServerWatch lenient({}, /*allows_incomplete=*/true);
    EXPECT_TRUE(watch_until(lenient, lines)) << lines;
    EXPECT_FALSE(lenient.is_verified()) << lines;
  }
}

}  // namespace

}  // namespace steward::cli::importing
