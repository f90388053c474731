// Fetches a certified snapshot (docs/protocols/storage.md#state-transfer). This class chooses the
// target, and which source is asked for what; partial_snapshot.h checks and holds what arrives.
// Each source has at most one request outstanding, and other answers change nothing.
//
// Near sources are the other servers of this site. While enough of them seem to have the snapshot,
// each is asked for a part of its own. One whose content does not match a digest is not asked again
// during this fetch, unless all have been found so. One that lacks the snapshot is asked again only
// while no newer one is known, since it may take that checkpoint yet. One that is late, after two
// ticks, loses its part to the others; its answer is welcome until it is asked again, after a time
// that doubles. From then on it gets single pieces that the others are asked for as well, until it
// has answered in time often enough, twice as often for each time that it was late. That holds
// while there are others. A source that takes a tick to give only a little of its part is treated
// in the same way. If an attempt is given up although answers did arrive, all these times double.
//
// Otherwise the server fetches its share (sharing.h) from far sources, within a window for each
// site (link_window.h), and asks its peers for what they have fetched. A far source gets parts only
// after it has given the list of groups, and has to give it again after it was late. Sources and
// sites that have failed their last part come after the others, so they cannot keep a piece for
// ever.
//
// Sources keep a snapshot that is being fetched (state_donor.h), so a fetch stays with its target
// as long as a correct source may have it. It goes to the newest one that it was told of when none
// may, when nothing came for long, or when it is complete. What was fetched is used wherever it
// fits a later target. Not thread-safe.
#pragma once

#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/quorum.h"
#include "common/time.h"
#include "server/state/counters.h"
#include "server/state/page_set.h"
#include "server/state/transfer/link_window.h"
#include "server/state/transfer/partial_snapshot.h"
#include "server/state/transfer/sharing.h"
#include "wire/agreement.pb.h"
#include "wire/state.pb.h"

namespace steward::state {

// How a server fetches from other sites.
struct FarOptions {
  std::uint64_t link_rate_bytes_per_s = 0;  // 0: unknown
  bool peers_may_lie = true;
  bool wishes_at_once = false;  // The whole site wants each target, even if peers supply it here.
  std::uint32_t sharers = 0;    // The first so many near servers share the work; 0: all do.
};

class StateFetch {
 public:
  struct Actions {
    std::vector<std::pair<ServerIndex, wire::StateRequest>> requests;
    PageMap fetched;                                  // checked, to be staged
    std::vector<const metrics::Counter*> rejections;  // to be counted
    Sequence gone = 0;  // nobody gives any snapshot up to this one: inactive. 0: that is not so
  };

  // `faults`: how many of the near servers may fail. `first_number`: of the first request,
  // different in each run. `far`: other sites, whose servers are numbered after them.
  StateFetch(ServerIndex self, std::uint32_t servers, std::uint32_t faults,
             std::uint64_t first_number, const std::vector<Quorums>& far = {},
             std::shared_ptr<records::Forest> forest = std::make_shared<records::Forest>(),
             FarOptions options = {});

  bool active() const { return target_.has_value(); }
  Sequence target() const { return target_ ? target_->sequence() : 0; }
  void set_time(Duration now) { now_ = now; }  // before each event

  // This source is treated like one whose content did not match a digest.
  void distrust(ServerIndex source) { sources_.at(source).lies = true; }

  // Pages fetched for some target before a restart.
  void resume(PageMap fetched) { state_.set_fetched(std::move(fetched)); }

  // Starts on this certificate, or keeps it for later while an older one is being fetched. `from`
  // is asked first.
  void begin(const wire::StableCheckpoint& certificate, ServerIndex from, Actions& actions);

  void on_answer(ServerIndex from, const wire::StateAnswer& answer, const Pages& own,
                 Actions& actions);

  // Each kTick while active().
  static constexpr Duration kTick{250'000};
  void on_tick(Actions& actions);

  // What the peers can be given of this snapshot so far. Null: it is not the target, or there is no
  // other site whose links that would spare.
  PartialSnapshot* shared(Sequence sequence);

  // The whole snapshot, once; then inactive. `next`: a newer certificate that came meanwhile.
  struct Snapshot {
    wire::StableCheckpoint certificate;
    Pages pages;
    std::optional<wire::StableCheckpoint> next;
  };
  std::optional<Snapshot> take_complete();

  // The target is not wanted any more; what was fetched may be of use for the next one.
  void stop() { clear(); }
  // Gives up: the server has come beyond every target by itself.
  void abandon();

  // The newest certificate it was told of; 0: inactive.
  Sequence newest() const;

  struct Progress : PartialSnapshot::Progress {
    Sequence sequence = 0;
    std::uint64_t bytes = 0;        // of contents fetched in this run, for all targets
    std::uint64_t bytes_per_s = 0;  // by which `missing` has lately fallen, at a KiB for each
  };
  Progress progress() const;

 private:
  using Part = PartialSnapshot::Part;
  using Step = PartialSnapshot::Step;

  static constexpr std::uint32_t kLate = 2;        // ticks after which others get a near part
  static constexpr std::uint32_t kLacksAgain = 4;  // and one that lacked it is asked again

  struct Request {
    Part part = {};
    bool is_reserved = false;  // Otherwise others may be asked for the same at once.
    std::uint32_t late_at = kLate;
    std::uint32_t age = 0;  // in ticks
    std::uint64_t number = 0;
    Duration sent{0};

    bool is_late() const { return age >= late_at; }
  };
  struct Source {
    bool lies = false;
    bool lacks = false;
    std::uint32_t lacked_for = kLacksAgain;  // ticks since it said so, up to that many
    std::optional<Request> asked;
    std::uint32_t patience = 0;  // ticks that it was given in vain the last time; 0: it answered
    std::uint32_t times_late = 0;
    std::uint32_t lists_asked = 0;      // since a fetch was last completed or abandoned
    std::uint32_t probes_due = 0;       // answers in time until it is trusted with a part again
    bool has_given = false;             // Its last answer was good, and it has not been late since.
    std::optional<double> bytes_per_s;  // of its last part, if it is far
    std::uint64_t failure = 0;  // The place of that part among all failed ones; 0: it was given.
  };
  struct Site {
    ServerIndex begin = 0;
    ServerIndex end = 0;
    std::uint32_t faults = 0;
    LinkWindow link;            // of no use for the own site
    Sequence lacked = 0;        // the last target that was begun because it lacked the one before
    std::uint64_t failure = 0;  // as in Source, for the last part of any of its servers
  };

  void start(wire::StableCheckpoint target);
  void clear();
  void move_on();
  bool is_in_vain();
  void age(ServerIndex server);

  bool may_have(ServerIndex server) const;
  bool correct_one_may_have_it() const;
  std::optional<std::size_t> site_that_lacks() const;
  bool needs_other_sites() const;
  bool usable(ServerIndex server) const;
  bool doubtful(ServerIndex server) const;
  static void doubt(Source& source);
  std::vector<ServerIndex> in_order() const;
  Site& site_of(ServerIndex server);
  std::vector<Site*> far_sites_by_speed();
  void note_failure(ServerIndex far);

  void measure(ServerIndex from, const Request& request, std::optional<std::uint64_t> bytes);
  void schedule(Actions& actions);
  void wish(Actions& actions);
  void ask_for_list(Actions& actions);
  ServerIndex least_asked_like(ServerIndex far) const;
  void ask_site(Actions& actions);
  void ask_peers(Actions& actions);
  void ask_far(Site& site, Actions& actions);
  void send(ServerIndex server, Request request, Actions& actions);

  const ServerIndex self_;
  const std::uint32_t near_;
  const FarOptions options_;
  std::vector<Site> sites_;
  std::vector<Source> sources_;
  ServerIndex first_ = 0;       // asked first
  bool far_next_ = false;       // it is the turn of another site to be asked for the list
  std::uint64_t number_;        // of the next request
  std::uint64_t failures_ = 0;  // parts that far sources have refused, or not given in time
  Duration now_{0};
  std::uint32_t ticks_in_vain_ = 0;  // since anything came, or it began
  std::uint32_t extra_ticks_ = 0;    // that a far source has been allowed in that time
  std::uint32_t wish_due_ = 0;       // in so many ticks
  bool is_wishing_ = false;
  std::uint32_t ticks_ = 0;
  std::uint32_t slowness_ = 1;  // Only one tick in so many counts against a source.
  bool answered_late_ = false;  // since the last attempt that was given up

  std::optional<wire::StableCheckpoint> target_;
  std::optional<wire::StableCheckpoint> next_;
  PartialSnapshot state_;
  Sharing sharing_;
  std::deque<std::size_t> done_;  // how many pages were here at each of the target's last ticks
};

}  // namespace steward::state
