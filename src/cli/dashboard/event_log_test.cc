#include "cli/dashboard/event_log.h"

#include <gtest/gtest.h>

#include "cli/dashboard/test_cluster.h"

namespace steward::cli::dashboard {
namespace {

std::vector<std::string> sentences(const EventLog& log) {
  std::vector<std::string> out;
  for (const Event& event : log.events()) out.push_back(event.subject + " " + event.condition.text);
  return out;
}

TEST(EventLog, RecordsEachAdoptionSinceTheStart) {
  EventLog log;
  for (const std::uint64_t adoptions : {2U, 2U}) log.note_adoptions(1, adoptions);
  EXPECT_TRUE(log.events().empty());
  for (const std::uint64_t adoptions : {3U, 3U, 0U, 1U}) log.note_adoptions(2, adoptions);
  EXPECT_EQ(sentences(log), std::vector<std::string>(2, "A regenerated state has been adopted"));
}

TEST(EventLog, RecordsEachChangeOnce) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  EventLog log;
  log.add(1, epoch_of(config), view_cluster(epoch_of(config), statuses));
  EXPECT_TRUE(log.events().empty());
  statuses.erase({0, 0});
  log.add(2, epoch_of(config), view_cluster(epoch_of(config), statuses));
  for (auto& [id, status] : statuses) status.set_local_view(1);
  log.add(3, epoch_of(config), view_cluster(epoch_of(config), statuses));
  log.add(4, epoch_of(config), view_cluster(epoch_of(config), statuses));
  const std::vector<std::string> expected{named("The leader of a is now <0.1>"),
                                          "The cluster works, with problems", "Site a is degraded",
                                          named("Server <0.0> does not answer")};
  EXPECT_EQ(sentences(log), expected);
  EXPECT_EQ(log.events().front().unix_ms, 3);
}

TEST(EventLog, ServersThatOnlyGetOtherNumbersCauseNoEvents) {
  ClusterConfig config = pbft_sites(1);
  config.sites[0].servers.resize(5);
  EventLog log;
  const auto add = [&log](const epochs::Epoch& epoch, ServerIndex leader, ServerIndex down) {
    Statuses statuses = healthy_statuses(epoch.config);
    statuses.erase({0, down});
    for (auto& [id, status] : statuses) {
      status.set_epoch(epoch.number);
      status.set_sequence(7);
      status.set_local_view(leader);
      status.set_change_is_pending(epoch.number == 0);
    }
    log.add(0, epoch, view_cluster(epoch, statuses));
  };
  add(epoch_of(config), 2, 3);
  std::vector<std::string> expected = sentences(log);
  EXPECT_EQ(expected.front(), "A change of the configuration is pending");
  EXPECT_EQ(expected.back(), named("Server <0.3> does not answer"));

  log.begin_epoch(1, 1, std::vector<std::string>(30, "a difference"));
  add(without_server(epoch_of(config), {0, 1}), 1, 2);
  expected.insert(expected.begin(), "Epoch 1 is in force");
  EXPECT_EQ(sentences(log), expected);
  EXPECT_EQ(log.events().front().details.size(), EventLog::kMaxDetails);
  EXPECT_TRUE(log.events().front().details.back().starts_with("19 more"));
}

TEST(EventLog, OneSubjectCannotPushOutTheOthers) {
  EventLog log;
  log.note(0, "One", {Level::kBad, "fails"});
  for (int i = 0; i < 1000; ++i) log.note(i, "Another", {Level::kBad, std::to_string(i)});
  EXPECT_EQ(log.events().size(), EventLog::kMaxEventsOfSubject + 1);
  EXPECT_EQ(sentences(log).front(), "Another 999");
  EXPECT_EQ(sentences(log).back(), "One fails");
}

TEST(EventLog, IsBounded) {
  EventLog log;
  for (int i = 0; i < 1000; ++i) log.note(i, std::to_string(i), {Level::kBad, "fails"});
  EXPECT_EQ(log.events().size(), EventLog::kMaxEvents);
}

}  // namespace
}  // namespace steward::cli::dashboard
