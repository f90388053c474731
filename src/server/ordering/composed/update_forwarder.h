// Passes clients' updates on to the leader of the site, or to the leader site. It keeps those for
// the leader site until they are executed, notices which are late, and hands them to the next
// leader site (docs/protocols/sites.md#replacing-the-leader-site). Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "server/ordering/composed/forward_inquiries.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/transit.h"
#include "server/step/replicated_state.h"
#include "server/step/timer.h"
#include "server/verify/inbound.h"

namespace steward::ordering {

// The update in these bytes, which were verified before they were queued.
std::optional<verify::CheckedUpdate> queued_update(const Bytes& encoded);

class UpdateForwarder {
 public:
  struct Leaders {
    SiteId site = 0;
    ServerIndex local = 0;
  };
  // A client may hold no more than it leaves free to the next one.
  static constexpr std::size_t kMaxBytes = 64 << 20;
  static constexpr std::size_t kMaxBytesOfClient = 5 << 20;  // for each wire::window_scale
  // This many late updates suffice to make all sites expect work, and more would burden a slow
  // cluster. Each client may have one beyond the limit, so that no client takes all places. An
  // update that was ordered before its turn starts no timer. If all late updates are of that kind,
  // one update that is due may therefore exceed the limit too.
  static constexpr std::size_t kMaxLate = 64;
  // A cluster of one site gathers updates only while more than these come in kGatherUpdatesFor.
  static constexpr std::size_t kMostAtOnce = 4;

  // All references outlive this object.
  UpdateForwarder(const EpochConfig& epoch, const step::OrderState& order, const Transit& transit,
                  step::Outbox& box);

  // Sends the first updates at once, and gathers those that follow shortly after.
  void forward(const verify::CheckedUpdate& update, Leaders leaders);
  // Returns the gathered updates if this server has become the leader meanwhile.
  [[nodiscard]] std::vector<Bytes> on_gather_timer(Leaders leaders);  // TimerClass::kForward
  // Returns the updates that have now become late, and which this site therefore has to order.
  // `extra_delay` is that of slow links. In a stall, the first late update is exempt from it.
  [[nodiscard]] std::vector<verify::CheckedUpdate> on_late_timer(  // TimerClass::kLate
      Leaders leaders, Duration extra_delay);
  // If this update comes soon, the leader site is asked about it as soon as it is forwarded.
  void expect_copy(const site::UpdateKey& key);
  // Takes the answer of a server of the leader site.
  void on_holdings(ServerId from, const wire::Holdings& holdings);
  void forget(const site::UpdateKey& key);
  // These servers of other sites are convicted, and get no updates from now on.
  void avoid(std::set<ServerId> servers) { avoided_ = std::move(servers); }

  // --- For LeaderSitePace, whose filter says which updates it times. Large ones are left out.

  using Filter = std::function<bool(const site::UpdateKey&)>;
  // Returns whether an update was forwarded before this time and is not executed. Its receiver may
  // be at fault, so the update is sent once more, to the next one.
  bool reroute_overdue(Duration before, Leaders leaders, const Filter& is_timed);
  // Marks the newest update as late and returns it, unless one is late already.
  std::optional<verify::CheckedUpdate> mark_newest_late(const Filter& is_timed);

  // --- When the leader site changes:

  // This site leads now, and orders these itself.
  [[nodiscard]] std::vector<verify::CheckedUpdate> take_all();
  // This site led until now, and held this update.
  void adopt(const verify::CheckedUpdate& update) { (void)keep(update); }
  // Sends `handed_over`, and the kept updates that are not late, to the new leader site.
  void resend(std::vector<Bytes> handed_over, Leaders leaders,
              const std::function<bool(const site::UpdateKey&)>& is_ordered_here);

  bool empty() const { return kept_.empty(); }
  bool knows(const site::UpdateKey& key) const { return kept_.contains(key); }
  bool has_room(const Bytes& client, std::size_t bytes) const;
  // Whether a client waits for one of the updates that are not late.
  bool has_awaited_update() const;
  void check_invariants() const;

 private:
  struct Kept {
    verify::CheckedUpdate update;
    std::uint32_t shift = 0;  // of its client, when it was last sent
    Duration since{0};        // the time of the step in which it was kept
    Duration sent{0};         // its age at that time
    Duration age{0};
    Duration asked{0};      // its age at the last inquiry
    Duration confirmed{0};  // Up to this age, the leader site is taken to hold it.
    bool late = false;
    bool rerouted = false;
    bool is_previewed = false;
    bool out_of_turn = false;  // when it was kept, or at the last tick
  };

  bool keep(const verify::CheckedUpdate& update);  // false if its client has too many
  bool can_be_timed(const site::UpdateKey& key, const Kept& one) const;
  void flush(Leaders leaders);
  ServerIndex first_heard(SiteId site, ServerIndex from) const;
  std::uint32_t shift_of(const Bytes& client) const;
  void avoid_receiver_of(const Kept& one);
  Duration late_after(const Kept& one, Duration extra_delay) const;
  bool trusts_leader_site() const { return !epoch_.cluster.quorums().byzantine; }
  Duration time_for_second_holder() const;
  void inquire(SiteId leader_site);
  void send_preview(const verify::CheckedUpdate& update, SiteId leader_site);
  std::vector<verify::CheckedUpdate> mark_late(Duration extra_delay);
  bool is_awaited(const site::UpdateKey& key, const Kept& one) const;
  bool reveals_stall(const site::UpdateKey& key, const Kept& one) const;

  const EpochConfig& epoch_;
  const step::OrderState& order_;
  const Transit& transit_;
  step::Outbox& box_;
  ForwardInquiries inquiries_;
  std::vector<Bytes> gathered_;
  std::map<Bytes, std::set<site::UpdateKey>> expected_;  // by client
  std::vector<site::UpdateKey> doubted_;                 // These expected ones are being gathered.
  step::Timer gather_timer_;
  std::size_t in_period_ = 0;  // updates since that timer last fired
  bool was_busy_ = false;      // The period before had more than kMostAtOnce.
  std::map<site::UpdateKey, Kept> kept_;
  std::size_t bytes_ = 0;
  std::map<Bytes, std::size_t> bytes_by_client_;
  step::Timer late_timer_;
  Sequence executed_ = 0;    // at the last tick of that timer
  Duration stalled_for_{0};  // The ticks have found nothing new executed for so long.
  // From this server's index to that of the receiver. Each client has its own, or a faulty one
  // would steer all.
  std::map<Bytes, std::uint32_t> shifts_;
  std::set<ServerId> avoided_;
};

}  // namespace steward::ordering
