#include "net/client_places.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <string>

namespace steward::net {
namespace {

class Places : public ::testing::Test {
 protected:
  std::optional<ClientPlaces::Refused> add(const Bytes& key) {
    return places_.add(++last_, key, key == "operator", now_);
  }
  // Returns how many of the new connections got a place.
  int add(const Bytes& key, int count) {
    int admitted = 0;
    for (int i = 0; i < count; ++i) {
      const auto refused = add(key);
      admitted += !refused || refused->id != last_ ? 1 : 0;
    }
    return admitted;
  }

  ClientPlaces places_{{.clients = 9, .operators = 2}};
  ClientPlaces::Id last_ = 0;
  Duration now_{0};
};

TEST_F(Places, AThousandFitWithOneKeyOrMany) {
  EXPECT_TRUE(places_.resize(full_room(1), now_).empty());
  for (int i = 0; i < 1000; ++i) {
    EXPECT_FALSE(add("shared").has_value());
    EXPECT_FALSE(add(std::to_string(i)).has_value());
  }
  EXPECT_EQ(places_.size(), 2000U);
}

TEST_F(Places, AKeyNeverDisplacesItself) {
  EXPECT_EQ(add("shop", 9), 9);
  const ClientPlaces::Refused refused = add("shop").value_or(ClientPlaces::Refused());
  EXPECT_EQ(refused.id, last_);
  EXPECT_EQ(refused.why.limit(), wire::LIMIT_CLIENTS);
  EXPECT_EQ(refused.why.connections(), 9U);
  places_.remove(1);
  EXPECT_FALSE(add("shop").has_value());
}

TEST_F(Places, OtherKeysTakeTheirShareAndThenNothingMoves) {
  EXPECT_EQ(add("shop", 20), 9);
  EXPECT_EQ(add("mail").value_or(ClientPlaces::Refused()).id, 9U);
  EXPECT_EQ(add("mail", 20), 3);
  EXPECT_EQ(add("shop", 20), 0);
  EXPECT_EQ(add("mail", 20), 0);
  EXPECT_EQ(places_.size(), 9U);
}

TEST_F(Places, AnOperatorIsNeverRefused) {
  for (int i = 0; i < 9; ++i) EXPECT_FALSE(add(std::to_string(i)).has_value());
  EXPECT_FALSE(add("operator").has_value());
  EXPECT_FALSE(add("operator").has_value());
  const ClientPlaces::Refused oldest = add("operator").value_or(ClientPlaces::Refused());
  EXPECT_EQ(oldest.id, 10U);
  EXPECT_EQ(oldest.why.limit(), wire::LIMIT_OPERATORS);
  EXPECT_EQ(add("operator", 50), 50);
  EXPECT_EQ(places_.size(), 11U);
}

TEST_F(Places, AnOperatorKeyUsesFreeRoomButShutsNobodyOut) {
  for (int i = 0; i < 11; ++i) EXPECT_FALSE(add("operator").has_value());
  EXPECT_EQ(add("shop", 9), 4);
}

TEST_F(Places, TheLargestKeyYieldsToStorage) {
  add("shop", 7);
  add("mail", 2);
  const auto surplus = places_.resize({.clients = 5, .is_cut_by_files = true}, now_);
  ASSERT_EQ(surplus.size(), 4U);
  for (const ClientPlaces::Refused& one : surplus) {
    EXPECT_LE(one.id, 7U);
    EXPECT_EQ(one.why.limit(), wire::LIMIT_OPEN_FILES);
  }
}

TEST_F(Places, TheReportIsBoundedAndEndsWithItsCause) {
  add("shop", 12);
  ASSERT_EQ(places_.lately_refused(now_).size(), 1U);
  const wire::RefusedClients report = places_.lately_refused(now_).front();
  EXPECT_EQ(report.client(), "shop");
  EXPECT_EQ(report.times(), 3U);
  EXPECT_EQ(report.held(), 9U);
  for (int i = 0; i < 100; ++i) add(std::to_string(i));
  EXPECT_EQ(places_.lately_refused(now_).size(), ClientPlaces::kMostReported);
  EXPECT_EQ(places_.lately_refused(now_).front().client(), "shop");
  EXPECT_TRUE(places_.lately_refused(now_ + ClientPlaces::kReportedFor + 1s).empty());
}

}  // namespace
}  // namespace steward::net
