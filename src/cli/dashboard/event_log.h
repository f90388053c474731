// The recent changes between successive views of a cluster. It reads no clock. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "cli/dashboard/cluster_view.h"

namespace steward::cli::dashboard {

struct Event {
  std::int64_t unix_ms = 0;
  std::string subject;
  Condition condition;  // completes the sentence that `subject` begins
};

class EventLog {
 public:
  static constexpr std::size_t kMaxEvents = 200;
  // A server that keeps changing its answer cannot push out the events of the others.
  static constexpr std::size_t kMaxEventsOfSubject = 10;

  void add(std::int64_t unix_ms, const ClusterConfig& config, const ClusterView& view);

  // Records an event if the subject's condition has changed, or is not good when it is first seen.
  // The number of subjects must be bounded.
  void note(std::int64_t unix_ms, const std::string& subject, const Condition& condition);

  const std::deque<Event>& events() const { return events_; }  // the newest first

 private:
  std::map<std::string, Condition> conditions_;
  std::deque<Event> events_;
};

}  // namespace steward::cli::dashboard
