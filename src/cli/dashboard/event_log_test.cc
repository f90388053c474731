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

TEST(EventLog, RecordsEachChangeOnce) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  EventLog log;
  log.add(1, config, view_cluster(config, statuses));
  EXPECT_TRUE(log.events().empty());
  statuses.erase({0, 0});
  log.add(2, config, view_cluster(config, statuses));
  for (auto& [id, status] : statuses) status.set_local_view(1);
  log.add(3, config, view_cluster(config, statuses));
  log.add(4, config, view_cluster(config, statuses));
  const std::vector<std::string> expected{"The leader of a is now server 0.1",
                                          "The cluster works, with problems", "Site a is degraded",
                                          "Server 0.0 in a does not answer"};
  EXPECT_EQ(sentences(log), expected);
  EXPECT_EQ(log.events().front().unix_ms, 3);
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
