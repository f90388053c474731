#include "protocol/site/update_window.h"

#include <gtest/gtest.h>

#include "protocol/site/event_queue.h"
#include "protocol/site/pending_updates.h"

namespace steward::site {
namespace {

constexpr std::size_t kWindowBytes = 100'000;

TEST(UpdateWindow, AFullOneLeavesEachClientItsOwnRoom) {
  UpdateWindow window(kWindowBytes, 5s);
  EXPECT_TRUE(window.take({"a", 1, 1}, 10 * kWindowBytes));
  EXPECT_FALSE(window.take({"b", 1, 1}, UpdateWindow::kOwnBytes + 1));
  EXPECT_TRUE(window.take({"a", 2, 1}, UpdateWindow::kOwnBytes));
  EXPECT_FALSE(window.take({"a", 3, 1}, 1));
  EXPECT_TRUE(window.take({"b", 2, 1}, 1));
  window.forget({"a", 1, 1});
  EXPECT_EQ(window.shared_bytes(), 0U);
  EXPECT_TRUE(window.take({"a", 3, 1}, 1));
}

TEST(UpdateWindow, NothingIsHeldBackForEver) {
  UpdateWindow window(kWindowBytes, 5s);
  window.rest({"a"});
  EXPECT_FALSE(window.take({"a", 1, 1}, 1));
  window.pass(4s);
  EXPECT_FALSE(window.take({"a", 1, 1}, 1));
  EXPECT_TRUE(window.holds_back());
  window.pass(1s);
  EXPECT_TRUE(window.take({"a", 1, 1}, 1));
  EXPECT_FALSE(window.holds_back());
}

TEST(UpdateWindow, LargeClientsTakeTurnsWhateverASmallOneDoes) {
  UpdateWindow window(kWindowBytes, 5s);
  EventQueue queue({});
  for (std::uint64_t i = 1; i <= 4; ++i) {
    queue.add_update({"a", i, 1}, Bytes(kWindowBytes, 'a'));
    queue.add_update({"b", i, 1}, Bytes(kWindowBytes, 'b'));
  }
  Bytes order;
  for (std::uint64_t i = 1; i <= 4; ++i) {
    queue.add_update({"c", i, 1}, "c");
    for (const Bytes& event : queue.take(&window)) order += event.back();
    window.forget_if([](const UpdateKey&) { return true; });
  }
  EXPECT_EQ(std::erase(order, 'c'), 4U);
  EXPECT_EQ(order, "abab");
}

TEST(UpdateWindow, NoLineIsSoLongThatAnotherClientIsNotFound) {
  UpdateWindow window(kWindowBytes, 5s);
  window.rest({"a"});
  PendingUpdates::Limits limits;
  limits.client = {1000, 1 << 20};
  PendingUpdates pending(0, limits);
  for (std::uint64_t i = 1; i <= 2000; ++i) pending.add({"a", i, 1}, "a", 0, false);
  EXPECT_EQ(pending.size(), 1000U);
  pending.add({"b", 1, 1}, "b", 0, false);
  EXPECT_EQ(pending.take(10, 1000, &window), std::vector<Bytes>{"b"});
}

TEST(UpdateWindow, AFollowerExpectsAFullWindowBeforeTheLeaderHasOne) {
  constexpr std::size_t kHalfOwn = UpdateWindow::kOwnBytes / 2;
  UpdateWindow window(kWindowBytes, 5s);
  window.count({"a", 1, 1}, kWindowBytes / 2);
  window.count({"a", 1, 1}, kWindowBytes / 2);
  EXPECT_FALSE(window.may_lack_room("a", kWindowBytes));
  window.count({"a", 2, 1}, kWindowBytes / 4);
  EXPECT_TRUE(window.may_lack_room("b", kHalfOwn + 1));
  EXPECT_FALSE(window.may_lack_room("b", kHalfOwn));
  window.count({"b", 1, 1}, 1);
  EXPECT_TRUE(window.may_lack_room("b", kHalfOwn));
  window.forget({"a", 2, 1});
  EXPECT_FALSE(window.may_lack_room("b", kHalfOwn));
  window.close_shared(true);
  EXPECT_TRUE(window.may_lack_room("b", kHalfOwn));
}

TEST(UpdateWindow, ALiableClientIsNotHeldBackHere) {
  UpdateWindow window(kWindowBytes, 5s);
  window.rest({"a"}, {"b"});
  EXPECT_TRUE(window.may_rest("a") && window.may_rest("b"));
  EXPECT_FALSE(window.may_rest("c"));
  EXPECT_TRUE(window.take({"b", 1, 1}, 1));
}

}  // namespace
}  // namespace steward::site
