// Impatience lets the servers of a site leave a slow leader together
// (docs/protocols/pace.md#leaving-a-leader-together). A server that leaves its view cannot return,
// so Byzantine servers must not be able to make one leave alone. It is not thread-safe.
#pragma once

#include <map>
#include <optional>

#include "common/complaints.h"
#include "common/ids.h"
#include "common/quorum.h"
#include "common/time.h"
#include "server/step/outbox.h"
#include "wire/pace.pb.h"

namespace steward::ordering {

class Impatience {
 public:
  // `box` outlives this object. An earlier run has agreed to leave the view `stored`.
  Impatience(const Quorums& quorums, std::optional<View> stored, step::Outbox& box)
      : quorums_(quorums), box_(box), stored_(stored) {}

  // This is the last view that the server has installed. It says nothing unless it `votes`.
  void follow(View view, bool votes);
  // The server has promised to vote in no view below this one, which it has not installed. It then
  // agrees with each complaint of a leader before that, or the others could lack a quorum.
  void await(View promised) { promised_ = promised; }
  // The server finds the leader too slow. That lapses unless the owner repeats it.
  void complain();
  void on_message(ServerIndex from, const wire::Impatient& message);

  // Enough servers have complained of this view's leader.
  bool agrees() const { return agrees_; }
  // A quorum agrees, so all correct servers will.
  bool should_leave() const { return agrees_ && complaints().to_leave_for() > view_; }

 private:
  struct Heard {
    View view = 0;
    bool agrees = false;
    Duration at{0};
  };

  Complaints complaints() const;
  bool has_enough_complaints() const { return complaints().to_agree_on() > view_; }
  void agree();
  void speak();
  void agree_from_later_view(ServerIndex asker, View view);
  void send(View view, bool agrees);

  const Quorums quorums_;
  step::Outbox& box_;
  const std::optional<View> stored_;
  View view_ = 0;
  View promised_ = 0;
  bool votes_ = false;
  bool agrees_ = false;
  std::optional<Duration> spoke_at_;
  std::map<ServerIndex, Heard> heard_;  // It includes this server.
  std::map<ServerIndex, Duration> answered_at_;
};

}  // namespace steward::ordering
