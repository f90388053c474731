#include "protocol/signing/epoch_notes.h"

#include "protocol/signing/counters.h"
#include "protocol/signing/testing/dealt_epochs.h"

namespace steward::site::renewing {
namespace {

class EpochNotesTest : public DealtEpochsTest {
 protected:
  static Bytes note_of(crypto::ShareEpoch epoch) {
    wire::RefreshPage page;
    page.set_confirmed_epoch(epoch);
    return page.SerializeAsString();
  }
  bool add(ServerIndex from, crypto::ShareEpoch epoch) {
    return notes_.add(from, note_of(epoch), epoch, rules_);
  }

  EpochNotes notes_{epochs_};
};

TEST_F(EpochNotesTest, AsManyServersAsSignMustSendTheSameNote) {
  EXPECT_FALSE(add(0, 5));
  EXPECT_FALSE(add(1, 5));
  EXPECT_FALSE(add(2, 4));
  EXPECT_TRUE(add(2, 5));
  EXPECT_EQ(notes_.count_of(2), 2U);
}

TEST_F(EpochNotesTest, ANoteMustBeLaterThanTheSiteAndTheSendersLastNote) {
  EXPECT_EQ(notes_.refuse(0, "\xff"), &counters::kBadNote);
  EXPECT_EQ(notes_.refuse(0, note_of(0)), &counters::kLateNote);
  add(0, 5);
  wire::RefreshPage page;
  notes_.collect(page);
  EpochNotes loaded(epochs_);
  loaded.load(page);
  EXPECT_EQ(loaded.refuse(0, note_of(5)), &counters::kLateNote);
  EXPECT_EQ(loaded.refuse(0, note_of(6)), nullptr);
  EXPECT_EQ(loaded.refuse(1, note_of(5)), nullptr);
}

}  // namespace
}  // namespace steward::site::renewing
