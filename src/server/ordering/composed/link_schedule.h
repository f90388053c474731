// LinkSchedule works out when a correct forwarder would have sent each message and acknowledgement
// of one link (docs/protocols/pace.md#links). Every server of the sending site keeps one. All times
// are real. It is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "protocol/signing/threshold_sign.h"
#include "protocol/site/blink/link.h"
#include "server/ordering/pace/timeline.h"
#include "steward/cluster_config.h"
#include "wire/pace.pb.h"

namespace steward::ordering {

class LinkSchedule {
 public:
  struct Inputs {
    const site::blink::Link& link;
    const std::optional<site::blink::OutMessage>& latest_ack;
    const site::ThresholdSign& signing;
    Duration now{0};
    Duration grace{0};  // The forwarder may take so long to send what it could send now.
    std::size_t filling = SIZE_MAX;  // It keeps about so many bytes in flight.
  };

  // `config` outlives this object. The link leads to `site`.
  LinkSchedule(const ClusterConfig& config, SiteId site) : config_(&config), site_(site) {}

  // Adds what has become ready to be sent.
  void follow(const Inputs& in);
  // Returns whether anything was due at or after this time.
  bool has_work_since(Duration time) const;
  // Adds what was due at this time to the question.
  void add_sample(Duration time, wire::LinkQuestion& question) const;

 private:
  void follow_messages(const Inputs& in);
  Duration due_time(std::size_t bytes, const Inputs& in);

  const ClusterConfig* config_;
  SiteId site_;
  Timeline messages_;
  Timeline acknowledgements_;
  site::BatchNumber scheduled_ack_ = 0;
  bool is_unacknowledged_ = false;  // This says it of the messages in the timeline.
  std::optional<Duration> last_due_;
  Duration busy_until_{0};  // The network has carried the scheduled bytes by then.
};

}  // namespace steward::ordering
