#include "cli/import/redis_address.h"

#include <gtest/gtest.h>

namespace steward::cli::importing {
namespace {

TEST(RedisAddress, ItHasAllParts) {
  const RedisAddress address = *parse_redis_address("REDISS://a%40b:p@:/%2f%@[::1]:7000/3");
  EXPECT_EQ(address.name(), "rediss://[::1]:7000");
  EXPECT_EQ(address.user, "a@b");
  EXPECT_EQ(address.password, "p@://%");
  EXPECT_EQ(address.database, 3);
  EXPECT_EQ(parse_redis_address("valkey://localhost/")->name(), "redis://localhost:6379");
}

TEST(RedisAddress, ASingleWordIsTheUserIfThePasswordComesFromElsewhere) {
  EXPECT_EQ(parse_redis_address("redis://word@localhost")->password, "word");
  for (const char* text : {"redis://word@localhost", "redis://word:@localhost"}) {
    EXPECT_EQ(parse_redis_address(text, "secret")->user, "word");
    EXPECT_EQ(parse_redis_address(text, "secret")->password, "secret");
  }
}

TEST(RedisAddress, AnErrorQuotesNothing) {
  for (const char* text : {"reds://:secret@h", "redis:/:secret@h", "redis://user:secret",
                           "redis://:secret@", "redis://h:65536", "redis://h/secret",
                           "redis://h?password=secret", "redis://user:secret:1", "redis://[::1"}) {
    const auto address = parse_redis_address(text);
    ASSERT_FALSE(address) << text;
    EXPECT_EQ(address.error().message.find("secret"), Bytes::npos);
  }
}

}  // namespace

}  // namespace steward::cli::importing
