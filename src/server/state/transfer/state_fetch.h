// Fetching a certified snapshot from the other servers of the site (SPEC 2.7), in four steps, each
// checked against the one before, so that no source need be trusted: the list of groups against the
// certificate's digest, the digests of the pages of a group against the list, contents against
// those, ranges of records against the pages that sum them up. What this server has already is not
// fetched.
//
// Sources. Each other server has one request outstanding, for a part of its own. One whose content
// does not match a digest is not asked again during this fetch, unless all have been found so. One
// that says that it has no such snapshot is asked for it again only where no newer one is known of:
// then it may take that checkpoint yet. One that is late, after
// two ticks, loses its part to the others; its answer is welcome until it is asked again, after a
// time that doubles. From then on it gets single pieces that the others are asked for as well,
// until it has answered in time often enough, twice as often for each time that it was late: a
// server that stalls now and then delays few of the rounds. That holds while there are others.
// A source that takes a tick to give only a little of its part is treated in the same way.
// Answers that nothing outstanding asked for change nothing. Sources that are far away are asked
// while no near one seems to have the snapshot, in turns with these. If an attempt is given up
// although answers did arrive, too late, all these times double.
//
// Targets. Donors keep a snapshot that is being fetched (state_donor.h), so a fetch stays with its
// certificate as long as a correct source may have it: as more of some site are left than may be
// faulty there. It goes to the newest one that it was told of when there are not, when nothing came
// for long, or when it is complete. What was fetched stays and is used wherever it fits a later
// target. A round thus transfers what differs from what this server had before, and the next one
// what has changed during the round. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/quorum.h"
#include "common/time.h"
#include "server/state/counters.h"
#include "server/state/page_set.h"
#include "storage/records/range_fetch.h"
#include "wire/agreement.pb.h"
#include "wire/state.pb.h"

namespace steward::state {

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
             std::shared_ptr<records::Forest> forest = std::make_shared<records::Forest>());

  bool active() const { return target_.has_value(); }

  // Pages fetched for some target before a restart.
  void resume(PageMap fetched) { fetched_ = std::move(fetched); }

  // Starts on this certificate, or keeps it for later while an older one is being fetched. `from`
  // is asked first.
  void begin(const wire::StableCheckpoint& certificate, ServerIndex from, Actions& actions);

  void on_answer(ServerIndex from, const wire::StateAnswer& answer, const Pages& own,
                 Actions& actions);

  // Each kTick while active().
  static constexpr Duration kTick{250'000};
  void on_tick(Actions& actions);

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

  struct Progress {
    Sequence sequence = 0;
    std::size_t pages = 0;    // known to differ from what this server had; a KiB of records is one
    std::size_t missing = 0;  // of them
    bool all_known = false;   // no more of them will turn up
    std::uint64_t bytes = 0;  // of contents fetched in this run, for all targets
  };
  Progress progress() const;

 private:
  enum class Step { kList, kGroups, kPages, kRanges };
  struct Part {
    std::uint64_t number = 0;
    Step step = Step::kList;
    std::set<std::uint32_t> keys;  // of groups or pages
    std::set<records::Place> places;
    std::uint32_t age = 0;  // in ticks
    bool probe = false;     // others may be asked for the same at once
  };
  struct Source {
    bool lies = false;
    bool lacks = false;
    std::uint32_t lacked_for = 0;  // ticks since it said so
    std::optional<Part> asked;
    std::uint32_t patience = 0;  // ticks that it was given in vain the last time; 0: it answered
    std::uint32_t times_late = 0;
    std::uint32_t probes_due = 0;  // answers in time until it is trusted with a part again
  };

  bool usable(ServerIndex server) const;
  bool may_have(ServerIndex server) const;
  std::size_t usable_sources() const;
  bool correct_one_may_have_it() const;
  std::optional<std::size_t> site_that_lacks() const;
  bool doubtful(ServerIndex server) const;
  std::vector<ServerIndex> in_order() const;
  void start(wire::StableCheckpoint target);
  void clear();
  void move_on();
  void schedule(Actions& actions);
  void wish(Actions& actions);
  std::optional<Part> next_part(ServerIndex server);
  bool give_back(const Part& part);  // true if some of it is still missing
  static void doubt(Source& source);
  // False: it does not match what is certified.
  bool take(const Part& part, const wire::StateAnswer& answer, const Pages& own, Actions& actions);
  bool take_list(const wire::StateAnswer& answer, const Pages& own);
  bool take_groups(const Part& part, const wire::StateAnswer& answer, const Pages& own);
  bool take_pages(const Part& part, const wire::StateAnswer& answer, Actions& actions);
  void take_group(GroupKey group, const PageDigests& digests, const Pages& own);
  void want_records(const Pages& own);
  bool take_ranges(const Part& part, const wire::StateAnswer& answer);

  const std::shared_ptr<records::Forest> forest_;
  const ServerIndex self_;
  const std::uint32_t near_;
  struct Site {
    ServerIndex end;  // behind its last server
    std::uint32_t faults;
    Sequence lacked = 0;  // the last target that was begun because it lacked the one before
  };
  std::vector<Site> sites_;
  std::vector<Source> sources_;
  ServerIndex first_ = 0;  // asked first
  bool far_next_ = false;  // it is the turn of another site to be asked for the list
  std::uint64_t number_;   // of the next request
  std::uint64_t bytes_ = 0;
  std::uint32_t ticks_in_vain_ = 0;  // since anything came, or it began
  std::uint32_t wish_due_ = 0;       // in so many ticks
  std::uint32_t ticks_ = 0;
  std::uint32_t slowness_ = 1;  // Only one tick in so many counts against a source.
  bool answered_late_ = false;  // since the last attempt that was given up

  std::optional<wire::StableCheckpoint> target_;
  std::optional<wire::StableCheckpoint> next_;
  std::optional<GroupDigests> list_;
  Pages done_;                            // groups that this server has
  std::set<GroupKey> unknown_;            // whose pages' digests are to come
  std::map<GroupKey, PageMap> building_;  // the pages that are here, of the groups in between
  PageDigests missing_;                   // pages to come
  std::set<std::uint32_t> free_groups_;   // unknown, and not part of what is outstanding
  std::set<std::uint32_t> free_pages_;
  std::optional<records::RangeFetch> ranges_;  // once all pages are here
  std::size_t differing_ = 0;                  // pages that were missing at first
  PageMap fetched_;                            // for this target and earlier ones
};

}  // namespace steward::state
