#include "server/ordering/composed/shown_events.h"

#include <memory>

#include "server/ordering/testing/part_test.h"
#include "wire/body_size.h"

namespace steward::ordering {
namespace {

class ShownEventsTest : public PartTest {
 protected:
  static constexpr ServerId kPeer{0, 2};

  void add_update(std::size_t bytes) {
    const verify::CheckedUpdate one = update(1, Bytes(bytes, 'x'));
    queue_.add_update(key_of(one), one.encoded);
  }
  void add_data(std::uint64_t sequence) {
    auto data = std::make_shared<wire::SiteData>();
    data->set_site(1);
    data->add_leaves()->set_link_sequence(sequence);
    data->mutable_leaves(0)->set_body(Bytes(wire::kLeastNamedBytes, 'x'));
    queue_.add_site_data(data);
  }
  void show() { shown_.show(queue_.waiting(1).at(0), {kPeer}, true); }
  wire::Forward sent() { return body_of<wire::Forward>(take_sent(wire::KIND_FORWARD).at(0)); }
  wire::LinkNames sent_names() {
    return body_of<wire::LinkNames>(take_sent(wire::KIND_LINK_NAMES).at(0));
  }
  // Returns how many messages this server sends for that answer.
  std::size_t copies_for(const wire::Inquiry& inquiry, ServerId from = kPeer) {
    const auto yes = [](const auto&) { return true; };
    shown_.on_holdings(from, wire::holdings_for(inquiry, yes, yes));
    return take_sent(wire::KIND_FORWARD).size();
  }
  std::size_t copies_for(const wire::LinkInquiry& inquiry, std::uint64_t next) {
    wire::LinkReport report;
    report.set_site(inquiry.site());
    report.set_id(inquiry.id());
    report.set_last(inquiry.last());
    report.set_next(next);
    shown_.on_report(kPeer, report);
    return take_sent(wire::KIND_SITE_DATA).size();
  }
  void ask(ServerId from, std::uint64_t last) {
    wire::LinkInquiry inquiry;
    inquiry.set_site(1);
    inquiry.set_last(last);
    shown_.on_inquiry(from, inquiry, 1);
  }

  site::EventQueue queue_{{}};
  ShownEvents shown_{queue_, box_};
};

TEST_F(ShownEventsTest, ASmallUpdateIsShownAsItIs) {
  add_update(100);
  show();
  EXPECT_EQ(sent().updates_size(), 1);
}

TEST_F(ShownEventsTest, ALargeUpdateIsSentOnceToAPeerThatAsks) {
  add_update(wire::kLeastNamedBytes);
  show();
  const wire::Forward first = sent();
  EXPECT_TRUE(first.updates().empty() && first.overdue());
  show();
  const wire::Inquiry second = sent().inquiry();
  EXPECT_EQ(copies_for(first.inquiry(), {0, 3}), 0U) << "That peer was offered nothing.";
  EXPECT_EQ(copies_for(first.inquiry()), 1U);
  EXPECT_EQ(copies_for(first.inquiry()), 0U);
  show();
  const wire::Inquiry third = sent().inquiry();
  EXPECT_EQ(copies_for(second), 0U) << "It has left before the copy.";
  EXPECT_EQ(copies_for(third), 1U);
}

TEST_F(ShownEventsTest, ALinksMessageIsSentOnceToAPeerThatAsks) {
  add_data(1);
  show();
  EXPECT_TRUE(take_sent(wire::KIND_SITE_DATA).empty());
  const wire::LinkInquiry inquiry = sent_names().inquiry();
  EXPECT_EQ(copies_for(inquiry, 1), 1U);
  EXPECT_EQ(copies_for(inquiry, 1), 0U);
}

TEST_F(ShownEventsTest, EachMessageThatARoundHasNamedIsSent) {
  for (const std::uint64_t sequence : {1U, 2U, 3U}) add_data(sequence);
  for (const auto& data : queue_.data_until(1, Duration::max(), 3))
    shown_.show_data(*data, {kPeer});
  const auto names = take_sent(wire::KIND_LINK_NAMES);
  ASSERT_EQ(names.size(), 3U);
  for (const step::Outgoing& name : names) {
    const wire::LinkInquiry inquiry = body_of<wire::LinkNames>(name).inquiry();
    EXPECT_EQ(copies_for(inquiry, 1), 1U);
    EXPECT_EQ(copies_for(inquiry, 1), 0U);
  }
}

TEST_F(ShownEventsTest, AnUpdateStaysOverdueWhenItIsNamedAmongLaterOnes) {
  add_update(wire::kLeastNamedBytes);
  show();
  const wire::Inquiry demand = sent().inquiry();
  shown_.show_updates(queue_.waiting(1).at(0).updates, {kPeer});
  EXPECT_FALSE(sent().overdue());
  const auto yes = [](const auto&) { return true; };
  shown_.on_holdings(kPeer, wire::holdings_for(demand, yes, yes));
  EXPECT_TRUE(sent().overdue());
}

TEST_F(ShownEventsTest, TheForwarderLearnsTheFirstGapAndTheSiteWhatHasArrived) {
  for (const std::uint64_t sequence : {1U, 2U, 4U}) add_data(sequence);
  ask({1, 0}, 4);
  const auto names = take_sent(wire::KIND_LINK_NAMES);
  EXPECT_EQ(body_of<wire::LinkNames>(names.at(0)).report().next(), 3U);
  EXPECT_EQ(names.at(1).to, box_.others());
  EXPECT_EQ(copies_for(body_of<wire::LinkNames>(names.at(1)).inquiry(), 2), 1U);
}

TEST_F(ShownEventsTest, APeerIsAskedForItsVersionOfWhatIsSpareHere) {
  add_data(1);
  ask(kPeer, 1);
  EXPECT_TRUE(box_.output().sends.empty());
  queue_.spare_if([](const wire::SiteData&) { return true; });
  ask(kPeer, 1);
  EXPECT_EQ(sent_names().report().next(), 1U);
}

}  // namespace
}  // namespace steward::ordering
