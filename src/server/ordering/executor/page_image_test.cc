#include "server/ordering/executor/page_image.h"

#include <gtest/gtest.h>

#include "wire/limits.h"

namespace steward::delivery {
namespace {

using Contents = std::map<PageKey, Bytes>;

TEST(PageImage, TheDigestDependsOnKeysAndContentsButNotOnHistory) {
  const PageImage image(Contents{{1, "a"}, {2, "b"}});
  PageImage other(Contents{{2, "old"}, {3, "c"}});
  other.apply({{0, "a"}, {1, "b"}, {2, std::nullopt}}, 1);
  EXPECT_EQ(other.digest(), image.digest());
  EXPECT_EQ(other.bytes(), image.bytes());
  EXPECT_NE(PageImage(Contents{{1, "a"}, {3, "b"}}).digest(), image.digest());
  EXPECT_NE(PageImage(Contents{{1, "ab"}, {2, ""}}).digest(), image.digest());
}

TEST(PageImage, AnEmptyPageHasACost) { EXPECT_GT(PageImage(Contents{{1, ""}}).bytes(), 0U); }

TEST(PageImage, ACopyKeepsItsPagesAndShowsWhatHasChanged) {
  const PageImage before(Contents{{1, "a"}, {2, "b"}, {3, "c"}});
  PageImage after = before;
  const PageChanges changes = {{2, "new"}, {3, std::nullopt}, {4, "d"}};
  after.apply(changes, 0);
  after.put(1, "a");
  EXPECT_EQ(after.changes_since(before), changes);
  EXPECT_EQ(before.contents(2, 3), (Contents{{2, "b"}}));
  EXPECT_EQ(after.contents(2, 0, 2), (Contents{{0, "new"}, {2, "d"}}));
}

TEST(PageImage, BoundedAnswersAddUpToTheWholeImage) {
  for (const std::size_t page_bytes : {1U, 10'000U}) {
    PageImage image;
    for (PageKey key = 0; key < 600; ++key) image.put(3 * key, Bytes(page_bytes, 'x'));
    PageImage fetched;
    wire::PagesRequest request;
    request.set_number(7);
    for (bool more = true; more;) {
      const wire::PagesAnswer answer = image.answer(request);
      more = answer.more();
      EXPECT_EQ(answer.number(), 7U);
      ASSERT_TRUE(!more || PageImage::is_full(answer));
      EXPECT_LE(static_cast<std::size_t>(answer.pages_size()), limits::kMaxPagesPerMessage);
      EXPECT_LT(answer.ByteSizeLong(), 300'000U);
      for (const wire::KeyedPage& page : answer.pages()) {
        fetched.put(page.key(), page.content());
        request.set_first(page.key() + 1);
      }
    }
    EXPECT_EQ(fetched.digest(), image.digest());
  }
}

}  // namespace
}  // namespace steward::delivery
