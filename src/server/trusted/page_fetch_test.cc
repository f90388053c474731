#include "server/trusted/page_fetch.h"

#include "server/trusted/testing/node_part_test.h"

namespace steward::trusted {
namespace {

class PageFetchTest : public NodePartTest {
 protected:
  // The image needs three answers.
  PageFetchTest() {
    for (PageKey page = 0; page < 600; ++page) image_.put(2 * page, "page");
    fetch_.start({8, image_.digest().str(), image_.bytes()}, {3, 4});
  }

  wire::PagesAnswer answer_of(ServerIndex source, const delivery::PageImage& image) {
    return image.answer(take_sent_to(source).pages_request());
  }
  PageFetch::Outcome serve_all(ServerIndex source, const delivery::PageImage& image) {
    for (int i = 0; i < 2; ++i)
      EXPECT_FALSE(fetch_.on_answer(source, answer_of(source, image)).pages);
    return fetch_.on_answer(source, answer_of(source, image));
  }
  void expect_pages_from(ServerIndex source) {
    const PageFetch::Outcome outcome = serve_all(source, image_);
    ASSERT_TRUE(outcome.pages);
    EXPECT_EQ(outcome.pages->digest(), image_.digest());
    EXPECT_FALSE(fetch_.is_active());
  }

  delivery::PageImage image_;
  PageFetch fetch_{step::timer_id(step::TimerClass::kFetch), 100, box_};
};

TEST_F(PageFetchTest, FetchesAllPagesFromTheFirstSource) { expect_pages_from(3); }

TEST_F(PageFetchTest, IgnoresAnswersOfOthersAndToOtherRequests) {
  wire::PagesAnswer answer = answer_of(3, image_);
  (void)fetch_.on_answer(4, answer);
  answer.set_number(answer.number() - 1);
  (void)fetch_.on_answer(3, answer);
  EXPECT_TRUE(box_.output().sends.empty());
}

TEST_F(PageFetchTest, AWrongPageSendsItToTheNextSource) {
  delivery::PageImage wrong = image_;
  wrong.put(0, "evil");
  EXPECT_FALSE(serve_all(3, wrong).pages);
  expect_pages_from(4);
}

TEST_F(PageFetchTest, ASourceMayNotTrickle) {
  wire::PagesAnswer answer = answer_of(3, image_);
  answer.mutable_pages()->RemoveLast();
  (void)fetch_.on_answer(3, answer);
  expect_pages_from(4);
}

TEST_F(PageFetchTest, ASourceMayNotRepeatPages) {
  wire::PagesAnswer answer = answer_of(3, image_);
  (void)fetch_.on_answer(3, answer);
  answer.set_number(take_sent_to(3).pages_request().number());
  (void)fetch_.on_answer(3, answer);
  expect_pages_from(4);
}

TEST_F(PageFetchTest, ASourceMayNotExceedTheAgreedSize) {
  wire::PagesAnswer answer = answer_of(3, image_);
  answer.mutable_pages(0)->set_content(Bytes(image_.bytes(), 'x'));
  (void)fetch_.on_answer(3, answer);
  expect_pages_from(4);
}

TEST_F(PageFetchTest, ALateAnswerToARepeatedRequestCounts) {
  const wire::PagesAnswer late = answer_of(3, image_);
  (void)fetch_.on_timer();
  EXPECT_EQ(take_sent_to(3).pages_request().number(), late.number());
  (void)fetch_.on_answer(3, late);
  EXPECT_GT(take_sent_to(3).pages_request().first(), 0U);
}

TEST_F(PageFetchTest, GrowsMorePatientAndFailsWhenNoSourceIsLeft) {
  const auto patience = take_timer(step::TimerClass::kFetch);
  (void)fetch_.on_timer();
  box_.output().sends.clear();
  EXPECT_FALSE(fetch_.on_timer().has_failed);
  EXPECT_GT(take_timer(step::TimerClass::kFetch), patience);
  EXPECT_TRUE(fetch_.on_answer(4, answer_of(4, {})).has_failed);
  EXPECT_FALSE(fetch_.is_active());
  EXPECT_FALSE(fetch_.on_timer().has_failed);
}

}  // namespace
}  // namespace steward::trusted
