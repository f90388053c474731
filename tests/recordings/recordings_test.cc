// Replays the logs that releases have recorded (README.md).

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/testing/forced_feature.h"
#include "recordings/needs.h"
#include "recordings/ordering/features.h"
#include "recordings/player.h"

namespace steward::recordings {
namespace {

const std::vector<Recording>& recordings_of(Rules version) {
  static std::map<std::uint32_t, std::vector<Recording>> read;
  const auto [entry, is_new] = read.try_emplace(version.number());
  if (!is_new) return entry->second;
  if (auto recordings = read_recordings(path_of(STEWARD_RECORDINGS, version))) {
    entry->second = std::move(*recordings);
  } else {
    ADD_FAILURE() << recordings.error().message;
  }
  return entry->second;
}

std::string describe(const Answer& answer) {
  return fmt::format("session {}, outcome {}, {} bytes: {}", answer.session, answer.outcome,
                     answer.result.size(), testing::PrintToString(answer.result.substr(0, 200)));
}

testing::AssertionResult is_as_recorded(const Outcome& computed, const Outcome& recorded) {
  if (computed == recorded) return testing::AssertionSuccess();
  const auto [ours, theirs] = std::ranges::mismatch(computed.answers, recorded.answers);
  const bool we_have_one = ours != computed.answers.end();
  const bool they_have_one = theirs != recorded.answers.end();
  if (!we_have_one && !they_have_one) {
    return testing::AssertionFailure() << "The answers are equal, but the checkpoint differs.";
  }
  return testing::AssertionFailure()
         << "Answer " << ours - computed.answers.begin() << " differs."
         << "\n  recorded: " << (they_have_one ? describe(*theirs) : "none")
         << "\n  computed: " << (we_have_one ? describe(*ours) : "none");
}

void expect_replay(Rules version, const Recording& recording, bool restarts) {
  Player player(version, recording.settings);
  int number = 0;
  for (const Batch& batch : recording.batches) {
    SCOPED_TRACE(fmt::format("recording '{}', batch {}", recording.name, ++number));
    ASSERT_TRUE(is_as_recorded(player.play(batch.updates), batch.outcome));
    ASSERT_TRUE(!restarts || player.restart());
  }
}

class RecordedVersion : public testing::TestWithParam<std::uint32_t> {};

TEST_P(RecordedVersion, HasTheAnswersAndDigestsOfItsRelease) {
  const Rules version(GetParam());
  ASSERT_FALSE(recordings_of(version).empty());
  for (const Recording& recording : recordings_of(version)) {
    expect_replay(version, recording, /*restarts=*/false);
    // A server replays from its last checkpoint, which can be any of them.
    SCOPED_TRACE("with a restart after each batch");
    expect_replay(version, recording, /*restarts=*/true);
  }
}

// The newest version is recorded once it is released, and so before a later one exists.
INSTANTIATE_TEST_SUITE_P(Execution, RecordedVersion, testing::Range(0U, kNewestRules));

std::string name_of(Feature feature) {
  const FeatureRow& row = kFeatures.at(static_cast<std::size_t>(feature));
  return fmt::format("the feature \"{}\" of cluster version {}", row.effect, row.since);
}

TEST(GatesOfExecution, EachFeatureNamesARecording) {
  for (const FeatureRow& row : kFeatures) {
    EXPECT_TRUE(std::ranges::count(kNeeds, row.feature, &Need::feature) > 0 ||
                std::ranges::count(kFeaturesOfOrdering, row.feature) > 0)
        << "No recording needs " << name_of(row.feature)
        << ". Record one as tests/recordings/README.md says, or delete the gate.";
  }
}

bool differs_if_forced(const Need& need, Rules version, const Recording& recording) {
  const ForcedFeature forced(need.feature);
  Player player(version, recording.settings);
  Outcome last;
  for (const Batch& batch : recording.batches) last = player.play(batch.updates);
  const Outcome& recorded = recording.batches.back().outcome;
  return need.difference == Difference::kLastAnswer ? last.answers != recorded.answers
                                                    : last != recorded;
}

TEST(GatesOfExecution, ForcingAFeatureChangesItsRecordings) {
  for (const Need& need : kNeeds) {
    SCOPED_TRACE(fmt::format("recording '{}' and {}", need.recording, name_of(need.feature)));
    const Rules before = need.version.value_or(Rules(Rules::first_with(need.feature).number() - 1));
    const std::vector<Recording>& recordings = recordings_of(before);
    const auto recording = std::ranges::find(recordings, need.recording, &Recording::name);
    ASSERT_NE(recording, recordings.end()) << "That version has no such recording.";
    EXPECT_TRUE(differs_if_forced(need, before, *recording));
  }
}

}  // namespace
}  // namespace steward::recordings
