#include "net/bodies/body_store.h"

#include <gtest/gtest.h>

#include "net/bodies/test_frames.h"

namespace steward::bodies {
namespace {

TEST(BodyStore, FindsABodyByContentAndByName) {
  BodyStore store(1 << 20);
  const BodyPtr body = store.add(0s, test_update(1, 5000), {0, 0});
  store.add(0s, test_update(2, 5000), {0, 0});
  EXPECT_EQ(store.find(name_of(test_update(1, 5000))), body);
  EXPECT_EQ(store.add(0s, test_update(1, 5000), {1, 0}), body);
  EXPECT_EQ(store.find(name_of(test_update(3, 5000))), nullptr);
  store.check_invariants();
}

TEST(BodyStore, AFloodDisplacesOnlyItsSendersBodies) {
  BodyStore store(100'000);
  const ServerId flooder{1, 0};
  const BodyPtr of_other = store.add(0s, test_update(1, 5000), {1, 1});
  const BodyPtr of_flooder = store.add(0s, test_update(2, 5000), flooder);
  const BodyPtr on_offer = store.add(0s, test_update(3, 5000), flooder);
  store.add(0s, of_other->bytes(), flooder);
  store.put_on_offer(on_offer, {2, 0});
  for (std::uint64_t i = 10; i < 100; ++i) store.add(0s, test_update(i, 5000), flooder);
  EXPECT_EQ(store.find(of_other->name()), of_other);
  EXPECT_EQ(store.find(of_flooder->name()), nullptr);
  EXPECT_EQ(store.find_offered(on_offer->name()), on_offer);
  store.check_invariants();
}

}  // namespace
}  // namespace steward::bodies
