#include "server/ordering/executor/session_source.h"

#include <gtest/gtest.h>

namespace steward::delivery {
namespace {

class SessionSourceTest : public ::testing::Test, public step::SessionExport {
 public:
  step::OrderingPages sessions_at(Sequence checkpoint) const override {
    return checkpoint == kept_ ? pages_ : step::OrderingPages();
  }

 protected:
  wire::PagesAnswer ask(Sequence checkpoint) {
    wire::PagesRequest request;
    request.set_sequence(checkpoint);
    request.set_number(5);
    return source_.answer(request);
  }

  const step::OrderingPages pages_ = {{1, "a"}, {2, "b"}};
  Sequence kept_ = 8;
  SessionSource source_{*this};
};

TEST_F(SessionSourceTest, GivesThePagesThatItOffers) {
  const wire::SessionsOffer offer = source_.offer(8);
  const wire::PagesAnswer answer = ask(8);
  PageImage given;
  for (const wire::KeyedPage& page : answer.pages()) given.put(page.key(), page.content());
  EXPECT_EQ(given.contents(0, 0), pages_);
  EXPECT_EQ(offer.digest(), given.digest().str());
  EXPECT_EQ(offer.bytes(), given.bytes());
}

TEST_F(SessionSourceTest, SaysThatItLacksAnotherCheckpoint) {
  source_.offer(8);
  EXPECT_EQ(source_.offer(16).sequence(), 16U);
  EXPECT_EQ(source_.offer(16).digest(), "");
  EXPECT_EQ(ask(16).pages_size(), 0);
  EXPECT_EQ(ask(16).number(), 5U);
}

TEST_F(SessionSourceTest, AnOfferOutlastsItsCheckpointUntilItIsForgotten) {
  source_.offer(8);
  kept_ = 16;
  source_.forget_before(8);
  EXPECT_EQ(ask(8).pages_size(), 2);
  source_.forget_before(16);
  EXPECT_EQ(ask(8).pages_size(), 0);
}

}  // namespace
}  // namespace steward::delivery
