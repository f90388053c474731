#include "cli/dashboard/page.h"

#include <gtest/gtest.h>

namespace steward::cli::dashboard {
namespace {

TEST(DashboardPage, AnswersOnlyUnderNamesOfTheLoopback) {
  const Page page;
  for (const char* host : {"127.0.0.1", "127.0.0.1:8080", "localhost:1", "[::1]", "[::1]:80"}) {
    EXPECT_EQ(page.answer({"/", host}).status, 200U) << host;
  }
  for (const char* host : {"", "80", ":80", "other.test", "localhost.other.test:80", "127.0.0.11",
                           "127.0.0.1.other.test", "localhost:80@other.test", "localhost:80:80"}) {
    EXPECT_EQ(page.answer({"/", host}).status, 403U) << host;
    EXPECT_EQ(page.answer({"/state.json", host}).status, 403U) << host;
  }
}

TEST(DashboardPage, ServesItsFilesAndNothingElse) {
  const Page page;
  EXPECT_TRUE(page.answer({"/", "localhost"}).body.starts_with("<!DOCTYPE html>"));
  EXPECT_EQ(page.answer({"/main.js", "localhost"}).content_type, "text/javascript; charset=utf-8");
  for (const char* path : {"", "main.js", "/../main.js", "/page.cc", "/state.d.ts"}) {
    EXPECT_EQ(page.answer({path, "localhost"}).status, 404U) << path;
  }
}

TEST(DashboardPage, ServesTheLastPublishedState) {
  Page page;
  EXPECT_EQ(page.answer({"/state.json", "localhost"}).status, 503U);
  page.publish("1");
  page.publish("2");
  EXPECT_EQ(page.answer({"/state.json", "localhost"}).body, "2");
}

}  // namespace
}  // namespace steward::cli::dashboard
