// LinkArrivals records when the messages of other sites have reached this server, and tells their
// servers whether that was in time (docs/protocols/pace.md#links). It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "protocol/site/logical_machine.h"
#include "server/ordering/pace/beats.h"
#include "server/ordering/pace/timeline.h"
#include "server/step/outbox.h"
#include "wire/pace.pb.h"

namespace steward::ordering {

class LinkArrivals {
 public:
  // The peer may take so many of this server's beats to pass a message on.
  static constexpr std::uint32_t kBeatsOfPeer = 12;

  // All references outlive this object.
  LinkArrivals(const site::LogicalMachine& machine, const Beats& beats, step::Outbox& box)
      : machine_(machine), beats_(beats), box_(box) {}

  void on_site_data(const wire::SiteData& data);
  // A message may also reach this server in a batch that its site has ordered.
  void follow_machine();
  // This step has executed a batch. The server measures how long that keeps it busy.
  void on_executed();
  void on_timer();  // TimerClass::kLinkArrivals
  void answer(ServerId to, const wire::LinkQuestion& question);

 private:
  struct Incoming {
    Timeline messages;  // The value is the last link sequence before the first gap.
    Timeline acknowledgements;
    std::map<std::uint64_t, std::uint64_t> beyond_gap;  // from first to last link sequence
  };

  Duration after_execution(Duration time) const;
  void advance(Incoming& link, std::uint64_t last);

  const site::LogicalMachine& machine_;
  const Beats& beats_;
  step::Outbox& box_;
  std::map<SiteId, Incoming> links_;
  std::optional<Duration> executes_since_;
  Timeline executions_;  // Each point has the beginning of a long one, and its end in microseconds.
};

}  // namespace steward::ordering
