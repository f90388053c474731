// ShownEvents tells the peers of this site of events that wait here. It only names the large ones,
// and sends each to the peers that then ask for it (docs/protocols/repeats.md#followers). It also
// answers the names of a link's messages. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "protocol/site/event_queue.h"
#include "server/step/outbox.h"

namespace steward::ordering {

class ShownEvents {
 public:
  // Both references outlive this object.
  ShownEvents(const site::EventQueue& queue, step::Outbox& box) : queue_(queue), box_(box) {}

  // With `overdue`, the leader orders the updates first.
  void show(const site::EventQueue::Waiting& waiting, const std::vector<ServerId>& to,
            bool overdue);
  void show_updates(const std::vector<Bytes>& updates, const std::vector<ServerId>& to,
                    bool overdue = false);
  void show_data(const wire::SiteData& data, const std::vector<ServerId>& to);

  // The inquiry may be a forwarder's. This site has executed that link's messages below `next_in`.
  void on_inquiry(ServerId from, const wire::LinkInquiry& inquiry, std::uint64_t next_in);
  // These two take the answers of a peer of this site.
  void on_report(ServerId from, const wire::LinkReport& report);
  void on_holdings(ServerId from, const wire::Holdings& holdings);

  // Forgets the names of the updates that no longer wait.
  void forget_ordered();

 private:
  // A peer gets a body once for each offer, so it cannot multiply this server's traffic.
  struct Offer {
    std::uint64_t first_inquiry = 0;  // Answers to earlier ones may not know of the last copy.
    bool overdue = false;             // It concerns an update.
    std::uint64_t last = 0;  // It concerns a link, whose messages were named up to this one,
    std::uint64_t sent = 0;  // and have been sent up to this one.
  };

  void name_data(SiteId site, std::uint64_t last, const std::vector<ServerId>& to);

  const site::EventQueue& queue_;
  step::Outbox& box_;
  std::uint64_t inquiries_ = 0;
  std::map<std::pair<ServerIndex, site::UpdateKey>, Offer> updates_;
  std::map<std::pair<ServerIndex, SiteId>, Offer> links_;
  std::map<SiteId, Duration> quiet_until_;  // No inquiry of that site is passed on before then.
};

}  // namespace steward::ordering
