#include "net/bodies/find_bodies.h"

#include <gtest/gtest.h>

#include "net/bodies/test_frames.h"

namespace steward::bodies {
namespace {

TEST(FindBodies, ALargeUpdateIsOneBodyAtAnyDepth) {
  const Bytes first = test_update(1, 5000);
  const Bytes second = test_update(2, 5000);
  const FramePtr frame = test_frame({first, test_update(3, 10), second});
  const std::vector<BytesView> expected = {first, second};
  EXPECT_EQ(find_bodies(*frame), expected);
  const FramePtr nested = test_frame({*frame}, wire::KIND_DETOUR);
  EXPECT_EQ(find_bodies(*nested), expected);
}

TEST(FindBodies, ARunOfSmallUpdatesIsOneBody) {
  std::vector<Bytes> updates(30, test_update(1, 100));
  EXPECT_EQ(find_bodies(*test_frame(updates)).size(), 1U);
  updates[15] = test_update(2, 5000);
  EXPECT_EQ(find_bodies(*test_frame(updates)).size(), 3U);
}

TEST(FindBodies, SmallFramesAndStatesHaveNone) {
  EXPECT_TRUE(find_bodies(*test_frame({test_update(1, 1000)})).empty());
  EXPECT_TRUE(find_bodies(*test_frame({test_update(1, 9000)}, wire::KIND_STATE)).empty());
}

TEST(FindBodies, DeepNestingEndsTheSearch) {
  Bytes frame = test_update(1, 5000);
  for (int depth = 0; depth < 100; ++depth) frame = *test_frame({frame});
  const std::vector<BytesView> found = find_bodies(frame);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_GT(found[0].size(), frame.size() - 1000);
}

}  // namespace
}  // namespace steward::bodies
