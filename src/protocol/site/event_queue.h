// Events that wait to be ordered by the site: one queue per incoming link, one per client, one for
// timers, served round robin so that none can starve another: one entry of each in turn, whatever
// its size, and links and clients begin a batch alternately. Every server keeps the queues; the
// local leader draws batches from them. Bounded per queue and in total, the total being large
// enough for all links: a site that lies and fills its queue takes no room from others, and a
// client gets no more than it leaves free to the next one. What does not fit is dropped, and is
// asked for when its sender names it.
//
// Not thread-safe. No order depends on hashing or addresses.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/time.h"
#include "protocol/signing/renewal_slot.h"
#include "protocol/site/application.h"
#include "protocol/site/link_range.h"
#include "protocol/site/update_window.h"
#include "wire/site.pb.h"

namespace steward::site {

class EventQueue {
 public:
  struct Limits {
    std::size_t batch_items = 1024;
    std::size_t batch_bytes = 256 << 10;  // a batch that has reached this is full
    std::size_t client_bytes = 4 << 20;   // waiting updates of one client
    std::size_t total_bytes = 64 << 20;
    std::size_t link_bytes = 64 << 20;  // waiting SiteData of one link
    std::size_t link_entries = 512;
  };

  explicit EventQueue(Limits limits, SiteId self = 0) : limits_(limits), self_(self) {}

  // False when it is already waiting or does not fit.
  bool add_update(const UpdateKey& key, Bytes signed_update);
  // Server `by` demands this update of the leader. It goes before all others of its client that
  // nobody has demanded, and takes the place of the newest if the queue is full. Each server may
  // demand kOldest updates of a client at a time, so that none can displace the demands of others.
  // Without a `version`, it demands the one that waits.
  void hurry_update(const UpdateKey& key, std::optional<Bytes> version, ServerIndex by);
  bool add_site_data(std::shared_ptr<const wire::SiteData> data);
  bool add_timeout(wire::LmTimeout timeout);
  // A message or an order of a key renewal, as an encoded LmEvent. False when one is known for
  // this slot already.
  bool add_renewal(const RenewalSlot& slot, Bytes event);

  bool empty() const;
  // Returns whether something waits that the site has to order. That excludes what is held back or
  // spare, and an acknowledgement alone, which comes again if somebody misses it. The leader still
  // may not pass over the last two while it orders other events (waiting()).
  bool has_work() const;
  // Returns whether anything but updates and spare data could be drawn.
  bool has_urgent_event() const;
  bool has_demanded_update() const;
  bool has_site_data() const;  // that could be drawn
  std::size_t waiting_updates() const;
  // Is there an update, waiting or drawn, of which this is true?
  bool has_update(const std::function<bool(const UpdateKey&)>& what) const;
  bool knows(const UpdateKey& key) const { return known_updates_.contains(key); }
  // Returns the update if it waits, and null if it is unknown or drawn.
  const Bytes* waiting_update(const UpdateKey& key) const;
  bool has_room(const Bytes& client, std::size_t bytes) const {
    const auto found = clients_.find(client);
    return found == clients_.end() ? fits({}, bytes) : fits(found->second, bytes);
  }
  // Returns the first link sequence from that site that is neither drawn nor waiting.
  std::uint64_t first_missing(SiteId from) const;
  bool has_only_spare_data(SiteId from) const {
    return links_.contains(from) && has_next(links_.at(from)) && !first_urgent(links_.at(from));
  }
  bool has_acknowledgement(SiteId from) const {
    return links_.contains(from) && links_.at(from).ack_only != nullptr;
  }
  bool has_spare_acknowledgement(SiteId from) const {
    return has_acknowledgement(from) && is_spare_(*links_.at(from).ack_only);
  }
  std::size_t size() const;
  std::size_t bytes() const { return bytes_; }

  // The leader's next batch: encoded LmEvents, in the order in which they are to be executed.
  // What is drawn is remembered until it is executed, so that it is not drawn twice. Of updates
  // only those that have room in `window`, where there is one.
  std::vector<Bytes> take(UpdateWindow* window = nullptr);
  std::vector<Bytes> take_without_updates();
  // The same of nothing but the time-outs of this timer.
  std::vector<Bytes> take_timeouts(std::uint64_t timer);

  // Links run ahead of each other, above all to a site that was away: what `ready` says no to is
  // not drawn yet, nor what is behind it on its link.
  void hold_back_unless(std::function<bool(const wire::SiteData&)> ready) {
    ready_ = std::move(ready);
  }
  // The next of each link that is held back, and of which `may` says yes, is drawn all the same.
  void let_through(const std::function<bool(const wire::SiteData&)>& may);
  // So is all of it up to the first that is `awaited`, if that waits here, too.
  void let_through_to(const std::function<bool(const wire::SiteData&)>& awaited);

  // Data of which this function says yes is spare. It is drawn as usual, but is not urgent unless
  // much of it waits on one link.
  void spare_if(std::function<bool(const wire::SiteData&)> is_spare) {
    is_spare_ = std::move(is_spare);
  }

  // Each event that begins to wait is marked with the result of this function, which never falls.
  void mark_arrivals_with(std::function<Duration()> clock) { clock_ = std::move(clock); }

  // The logical machine has executed this: it need not be ordered (again), and its client was
  // served, unless others of its updates wait here since long before.
  void forget_update(const UpdateKey& key);
  // It need not be ordered any more, and that is not the leader's doing: what its client asks next
  // goes on to wait where this one stopped.
  void drop_update(const UpdateKey& key);
  void forget_timeout(std::uint64_t timer, std::uint64_t generation);
  void forget_renewal(const RenewalSlot& slot);
  // What else need not be ordered any more, as the caller judges; updates are dropped.
  void forget_timeouts_unless(const std::function<bool(std::uint64_t, std::uint64_t)>& armed);
  void forget_renewals_unless(const std::function<bool(const Bytes& event)>& fits);
  void forget_updates_if(const std::function<bool(const UpdateKey&)>& settled);

  // What could be ordered now: a client's queue, a link's data, its acknowledgement, a time-out,
  // an event of a key renewal.
  // The stamp is a new one whenever it begins to wait or something of it has been executed. Of a
  // client all must have been executed that waited when it got the stamp, or the first kOldest of
  // them: it has many users where it is a gateway, and a leader may not serve some in place of the
  // others. The queue of a client whose updates were all dropped keeps its stamp, and is listed.
  static constexpr std::size_t kOldest = 8;
  struct Waiting {
    std::uint64_t stamp = 0;
    std::vector<Bytes> updates;
    std::shared_ptr<const wire::SiteData> data;
    bool held_back = false;       // so that no leader is to blame for it
    bool dropped = false;         // nothing waits, but what came next would have waited before
    std::size_t first_bytes = 0;  // of the update that comes next
    Bytes renewal = {};
    Bytes timeout = {};  // This is an encoded LmTimeout.
    Bytes client = {};   // It is empty for all other queues.
    // The oldest event that is not spare has this mark, or the oldest of all if they are spare.
    Duration since{0};
    bool is_spare = false;
    // `data` is the first that is not spare, if there is such. The leader needs these before it.
    std::vector<std::shared_ptr<const wire::SiteData>> spare_before = {};
  };
  // With at most so many updates of each client.
  std::vector<Waiting> waiting(std::size_t max_updates) const;
  // Returns the first updates of this client, up to the first that is marked later than `until`.
  std::vector<Bytes> updates_until(const Bytes& client, Duration until, std::size_t most) const;
  // Returns the data of this link that could be drawn in order, with the same two limits.
  std::vector<std::shared_ptr<const wire::SiteData>> data_until(SiteId site, Duration until,
                                                                std::size_t most) const;

  // Everything from `site` below link sequence `next_in`, and acks up to `ack_number`.
  void forget_site_data(SiteId site, std::uint64_t next_in, std::uint64_t ack_number);

  // What was drawn of this link from here on was not taken, and comes again.
  void rewind(SiteId site, std::uint64_t next_in) { links_[site].next = next_in; }

  // After a snapshot or a change of leader: what was drawn may have been executed or may be lost,
  // and nobody will say which. It may come and be drawn again; the caller then tells for each link
  // with forget_site_data how far it has come.
  void forget_drawn();

 private:
  struct QueuedUpdate {
    UpdateKey key;
    Bytes encoded;
    Duration since{0};
    std::optional<ServerIndex> demanded_by = {};
  };
  struct QueuedData {
    std::shared_ptr<const wire::SiteData> data;
    Duration since{0};  // Nothing before it on its link has been missing since then.
  };
  struct ClientQueue {
    std::deque<QueuedUpdate> waiting;
    std::size_t bytes = 0;
    std::uint64_t stamp = 0;
    std::size_t oldest = 0;  // so many from the front have the stamp; some, if any wait
  };
  struct LinkQueue {
    std::map<std::uint64_t, QueuedData> waiting;  // by first sequence
    std::size_t bytes = 0;                        // of those
    // The newest, also that of data: a leader might order the one without the other.
    std::shared_ptr<const wire::SiteData> ack_only;
    std::uint64_t next = 1;        // first link sequence not yet drawn
    std::uint64_t drawn_ack = 0;   // highest ack number drawn
    std::uint64_t newest_ack = 0;  // highest ack number waiting in ack_only
    std::uint64_t stamp = 0;       // of the data
    std::uint64_t ack_stamp = 0;
    Duration ack_since{0};
    std::uint64_t stamped_ack = 0;      // This was the newest when it got that stamp and mark.
    std::uint64_t let_through = 0;      // up to this link sequence, ready or not
    bool refused_urgent = false;        // Since the last batch, urgent data came that is not kept.
    std::uint32_t data_before_ack = 0;  // So many were drawn while `ack_only` has waited.
  };

  bool fits(const ClientQueue& client, std::size_t size) const;
  using WaitingUpdate = std::deque<QueuedUpdate>::iterator;
  Bytes take_out(ClientQueue& client, WaitingUpdate update);
  static WaitingUpdate find(ClientQueue& client, const UpdateKey& key);
  // When the oldest are gone it is the turn of the next.
  static void appoint_oldest(ClientQueue& client);

  class Drawer;
  void draw_timeouts(Drawer& drawer, std::optional<std::uint64_t> only = std::nullopt);
  void draw_renewals(Drawer& drawer);
  bool draw_links(Drawer& drawer);
  bool draw_clients(Drawer& drawer);
  bool draw_link(LinkQueue& link, Drawer& drawer);
  bool draw_client(ClientQueue& client, Drawer& drawer);
  static WaitingUpdate first_with_room(ClientQueue& client, Drawer& drawer);
  // Is what comes next in the order of this link here?
  static bool has_next(const LinkQueue& link);
  bool is_ready(const LinkQueue& link) const;
  bool may_draw(const LinkQueue& link) const;  // what comes next
  // Returns null if all data before the first gap is spare.
  const QueuedData* first_urgent(const LinkQueue& link) const;
  bool has_urgent_data(const LinkQueue& link) const {
    return may_draw(link) && first_urgent(link) != nullptr;
  }
  void stamp_acknowledgement(LinkQueue& link);
  // False when it is old.
  bool keep_acknowledgement(LinkQueue& link, const wire::SiteData& data);
  void drop_site_data(LinkQueue& link, std::map<std::uint64_t, QueuedData>::iterator entry);

  const Limits limits_;
  const SiteId self_;
  std::function<bool(const wire::SiteData&)> ready_;
  std::function<bool(const wire::SiteData&)> is_spare_ = [](const auto&) { return false; };
  std::function<Duration()> clock_ = [] { return Duration(0); };
  std::map<Bytes, ClientQueue> clients_;
  std::map<SiteId, LinkQueue> links_;
  struct WaitingTimeout {
    wire::LmTimeout timeout;
    std::uint64_t stamp = 0;
    Duration since{0};
  };
  std::map<std::pair<std::uint64_t, std::uint64_t>, WaitingTimeout> timeouts_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> drawn_timeouts_;
  struct WaitingRenewal {
    Bytes event;
    std::uint64_t stamp = 0;
    Duration since{0};
  };
  std::map<RenewalSlot, WaitingRenewal> renewals_;
  std::map<RenewalSlot, Bytes> drawn_renewals_;
  std::set<UpdateKey> known_updates_;  // waiting or drawn
  std::size_t bytes_ = 0;
  std::uint64_t last_stamp_ = 0;
  Bytes last_client_;  // served last, for the round robin
  SiteId last_link_ = 0;
  bool clients_first_ = false;
};

}  // namespace steward::site
