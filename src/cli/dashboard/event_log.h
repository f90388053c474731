// The recent changes between successive views of a cluster. It reads no clock. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/dashboard/cluster_view.h"

namespace steward::cli::dashboard {

struct Event {
  std::int64_t unix_ms = 0;
  std::string subject;
  Condition condition;  // completes the sentence that `subject` begins
  std::vector<std::string> details;
  std::string key;  // It identifies the subject in all epochs.
};

class EventLog {
 public:
  static constexpr std::size_t kMaxEvents = 200;
  // A server that keeps changing its answer cannot push out the events of the others.
  static constexpr std::size_t kMaxEventsOfSubject = 10;
  static constexpr std::size_t kMaxDetails = 12;

  void add(std::int64_t unix_ms, const epochs::Epoch& epoch, const ClusterView& view);

  // `changes` has a line for each difference from the epoch before.
  void begin_epoch(std::int64_t unix_ms, std::uint32_t number, std::vector<std::string> changes);

  // Records an event if the subject's condition has changed, or is not good when it is first seen.
  // The number of subjects must be bounded.
  void note(std::int64_t unix_ms, const std::string& subject, const Condition& condition);

  // Records an event if the graph has counted more adoptions than at the last call.
  void note_adoptions(std::int64_t unix_ms, std::uint64_t adoptions);

  const std::deque<Event>& events() const { return events_; }  // the newest first

 private:
  void add_site(std::int64_t unix_ms, const epochs::Epoch& epoch, SiteId site,
                const SiteView& view);
  void add_change(std::int64_t unix_ms, const ChangeStatus& change);
  // It is like `note`, but compares `state`, which must not hold the number of a server.
  void note_state(Event event, const std::string& state);
  void record(Event event);

  std::map<std::string, std::string> states_;  // by key
  std::optional<std::uint64_t> adoptions_;
  std::deque<Event> events_;
};

}  // namespace steward::cli::dashboard
