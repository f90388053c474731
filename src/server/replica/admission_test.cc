#include "server/replica/admission.h"

#include <gtest/gtest.h>

#include "wire/inquiries.h"

namespace steward::replica {
namespace {

using Stage = Admission::Stage;

std::size_t frames_admitted(Admission& admission, const Bytes& source, std::size_t bytes) {
  std::size_t frames = 0;
  while (admission.admit(source, bytes)) ++frames;
  return frames;
}

TEST(Admission, ASourceThatFloodsIsRefusedAndTakesNothingFromOthers) {
  Admission admission({.source_bytes = 100 << 10});
  EXPECT_EQ(frames_admitted(admission, "flood", 10 << 10), 9U);
  EXPECT_EQ(frames_admitted(admission, "empty frames", 0), 100U);
  EXPECT_EQ(frames_admitted(admission, "one large frame", 1 << 20), 1U);
  admission.release("flood", 10 << 10);
  EXPECT_EQ(frames_admitted(admission, "flood", 10 << 10), 1U);
}

TEST(Admission, NamesARefusedUpdateFromItsFirstBytesAlone) {
  wire::Update update;
  update.set_client(Bytes(32, 'k'));
  update.set_session(std::uint64_t{1} << 40);
  update.set_timestamp(300);
  update.set_payload(Bytes(1 << 20, 'x'));
  wire::ClientMessage message;
  message.mutable_update()->set_update(update.SerializeAsString());
  const Bytes frame = message.SerializeAsString();
  EXPECT_EQ(Admission::notice_for(frame.substr(0, 64)).value().SerializeAsString(),
            wire::notice_of_full(update.session(), 300).SerializeAsString());
  EXPECT_FALSE(Admission::notice_for(frame.substr(0, 20)));
  message.mutable_inquiry()->set_id(1);
  EXPECT_FALSE(Admission::notice_for(message.SerializeAsString()));
}

TEST(Admission, ManySourcesStayWithinTheTotalAndLeaveRoom) {
  Admission admission({.source_bytes = 1 << 20, .total_bytes = 2 << 20});
  for (char source = 'a'; source <= 'z'; ++source) frames_admitted(admission, {source}, 50 << 10);
  EXPECT_LE(admission.bytes(), 2U << 20);
  EXPECT_TRUE(admission.admit("other", 200));
}

// Returns the sources of the next tasks. Those of "s" are slow.
Bytes served_in_turn(Admission& admission, int count) {
  Bytes order;
  for (int i = 0; i < count; ++i) {
    const Admission::Lane lane = admission.take(Stage::kVerify, 0s).value().lane;
    admission.finished(Stage::kVerify, lane, 0s, lane.source == "s" ? 3ms : 1ms);
    order += lane.source;
  }
  return order;
}

TEST(Admission, ALaneThatKeepsItsOrderRunsOneTaskAtATime) {
  Admission admission({.keeps_order = true});
  for (const char* source : {"a", "a", "b"}) admission.add(Stage::kVerify, {source}, [] {});
  EXPECT_EQ(admission.backlog(Stage::kVerify, 0s).ready, 2U);
  EXPECT_EQ(admission.take(Stage::kVerify, 0s).value().lane.source, "a");
  EXPECT_EQ(admission.take(Stage::kVerify, 0s).value().lane.source, "b");
  EXPECT_FALSE(admission.take(Stage::kVerify, 0s).has_value());
  EXPECT_EQ(admission.backlog(Stage::kVerify, 0s).ready, 0U);
  admission.finished(Stage::kVerify, {"a"}, 0s, 1ms);
  EXPECT_EQ(admission.take(Stage::kVerify, 1ms).value().lane.source, "a");
}

TEST(Admission, TimeIsSharedAndNotSavedUp) {
  Admission admission({});
  for (int i = 0; i < 1000; ++i) admission.add(Stage::kVerify, {"s"}, [] {});
  served_in_turn(admission, 100);
  for (int i = 0; i < 1000; ++i) admission.add(Stage::kVerify, {"q"}, [] {});
  EXPECT_EQ(served_in_turn(admission, 8), "qqqsqqqs");
}

TEST(Admission, SlowReadsPauseOnlyWhileAnotherKeyWrites) {
  Admission admission({});
  const Admission::Lane reads{"a", true};
  admission.add(Stage::kStep, reads, [] {});
  admission.answered({"a", 1, 1}, true, 0s);
  admission.finished(Stage::kStep, reads, 0ms, 4ms);
  admission.answered({"b", 1, 1}, true, 4ms);
  admission.finished(Stage::kStep, reads, 4ms, 4100us);
  EXPECT_EQ(admission.backlog(Stage::kStep, 5ms).ready, 1U);
  admission.finished(Stage::kStep, reads, 6ms, 10ms);
  EXPECT_EQ(admission.backlog(Stage::kStep, 10ms).resume, 22ms);
  admission.finished(Stage::kStep, reads, 300ms, 304ms);
  EXPECT_TRUE(admission.take(Stage::kStep, 304ms));
}

// The key "a" always has an update that waits to be verified.
class AdmissionOfUpdates : public ::testing::Test {
 protected:
  AdmissionOfUpdates() {
    admission_.add(Stage::kVerify, {"a"}, [] {});
  }
  Duration next_after(Duration now) const {
    return admission_.backlog(Stage::kVerify, now).resume.value_or(now);
  }

  Admission admission_{{.open_updates = 2, .open_bytes = 100, .repeats = 10, .lease = 1s}};
};

TEST_F(AdmissionOfUpdates, AKeyWaitsForAnAnswerOrForTheEndOfTheLease) {
  admission_.opened({"a", 1, 1}, 1, 0s);
  admission_.opened({"b", 1, 1}, 1, 0s);
  EXPECT_EQ(next_after(0s), 0s);
  admission_.opened({"a", 2, 1}, 1, 0s);
  admission_.answered({"a", 9, 1}, true, 0s);
  EXPECT_EQ(next_after(0s), 1s);
  admission_.add(Stage::kVerify, {"a", true}, [] {});
  EXPECT_TRUE(admission_.take(Stage::kVerify, 0s).value().lane.reads);
  EXPECT_FALSE(admission_.take(Stage::kVerify, 0s));
  admission_.answered({"a", 1, 1}, true, 0s);
  EXPECT_EQ(next_after(0s), 0s);
  admission_.opened({"a", 3, 1}, 1, 0s);
  admission_.opened({"a", 4, 1}, 1, 1s);
  EXPECT_EQ(next_after(1s), 1s);
}

TEST_F(AdmissionOfUpdates, RepeatsAndBytesCountToo) {
  admission_.opened({"a", 1, 1}, 40, 0s);
  admission_.opened({"a", 1, 1}, 40, 0s);
  EXPECT_EQ(next_after(0s), 1s);
  admission_.answered({"a", 1, 1}, true, 0s);
  admission_.opened({"a", 1, 2}, 99, 0s);
  EXPECT_EQ(next_after(0s), 0s) << "one answer ends all copies";
  admission_.opened({"a", 1, 3}, 100, 1s);
  EXPECT_EQ(next_after(1s), 2s);
}

TEST_F(AdmissionOfUpdates, RepeatsThatAreAnsweredAtOnceHaveARate) {
  for (std::uint64_t timestamp = 1; timestamp < 100; ++timestamp) {
    admission_.opened({"a", 1, timestamp}, 1, 0s);
    admission_.answered({"a", 1, timestamp}, true, 0s);
  }
  Duration now = 0s;
  for (int copy = 0; copy <= 30; ++copy) {
    admission_.opened({"a", 1, 99}, 1, now);
    now = next_after(now);
    admission_.answered({"a", 1, 99}, false, now);
  }
  EXPECT_EQ(now, 2s) << "ten at once, then ten a second";
}

}  // namespace
}  // namespace steward::replica
