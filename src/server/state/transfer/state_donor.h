// Giving snapshots to servers of the site that lag: which are kept, and how fast they are given.
//
// Kept are those of the last checkpoints, and longer than that one that somebody is fetching: it
// stays until nothing was asked of it for kIdle, at most kLongest, for at most `faults` + 1 of
// them, so that servers that lie cannot keep a correct one from it. A snapshot costs the pages that
// have changed since, at worst as much memory as the state. A large state is thus fetched from one
// snapshot, however many checkpoints go by meanwhile. The one that another site wants (wishes.h)
// stays too, without these limits. Peers are also given what this server has of a snapshot that it
// is fetching itself.
//
// All together are given `rate` bytes per second: answers begin while the account is not empty, and
// it is refilled each tick with what a tick's time brings, up to that much. An answer may overdraw
// it by itself. Requests wait their turn, one for each server, of which a newer one takes the
// place. Those of another site's servers wait until that site wants it (wishes.h). Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "server/state/page_set.h"
#include "server/state/transfer/partial_snapshot.h"
#include "server/state/transfer/recent_states.h"
#include "server/state/transfer/wishes.h"
#include "storage/records/ranges.h"
#include "wire/state.pb.h"

namespace steward::state {

class StateDonor {
 public:
  static constexpr Duration kTick{20'000};
  static constexpr Duration kIdle{10'000'000};
  static constexpr Duration kLongest{1'800'000'000};
  static constexpr std::size_t kKept = 3;
  // A repair asks for this sequence number to get ranges of the epoch's initial state.
  static constexpr Sequence kInitialState = ~Sequence{0};
  // An answer ends with the piece beyond so many bytes, or beyond what kAnswerTime brings: who asks
  // gives a slow source's part to others.
  static constexpr std::size_t kAnswerBytes = 512 << 10;
  static constexpr std::size_t kLeastAnswerBytes = 64 << 10;
  static constexpr Duration kAnswerTime{200'000};

  // As `near`: the askers may be of any site, and each is served as if it were of this one.
  static constexpr std::uint32_t kAnywhere = ~0U;

  using Answers = std::vector<std::pair<ServerIndex, wire::StateAnswer>>;

  // `rate_bytes_per_s` 0: as fast as asked. Who asks is numbered through the servers of this site,
  // `near`, and then those of the sites in `far`.
  StateDonor(std::uint32_t faults, std::uint64_t rate_bytes_per_s, std::uint32_t near = kAnywhere,
             std::vector<Quorums> far = {});

  // `partial` returns what this server has of a snapshot that it is fetching, or null.
  void share(std::function<PartialSnapshot*(Sequence)> partial) { partial_ = std::move(partial); }
  void set_time(Duration now) { now_ = now; }  // before each event
  // After a site has wished for a discarded state, the recent ones stay while any site wants one.
  void allow_for_late_wishes() { allows_for_late_wishes_ = true; }

  void keep(Sequence sequence, Pages pages);  // of a checkpoint newer than those before
  // A repair may ask for the sequence 0, and is given ranges of these records, whichever they are.
  void keep_stored(Pages records) { stored_ = std::move(records); }
  void keep_initial(Pages records) { initial_ = std::move(records); }
  // The two oldest snapshots from `first` on stay, however many follow them.
  void retain_from(std::optional<Sequence> first);
  void forget_before(Sequence sequence);  // but for those that somebody is fetching
  void forget_all();
  const std::map<Sequence, Pages>& snapshots() const { return snapshots_; }

  void on_request(ServerIndex from, const wire::StateRequest& request, Answers& answers);
  // Each kTick while ticking().
  void on_tick(Answers& answers);
  bool ticking() const {
    return !waiting_.empty() || !pins_.empty() || !wishes_.empty() || account_ < full_;
  }

  // Whether this server would be given what it asks for (wishes.h).
  bool may_have(ServerIndex server) const { return wishes_.granted(server); }
  std::uint64_t given_bytes() const { return given_bytes_; }  // of all answers

 private:
  struct Pin {
    Sequence sequence = 0;
    std::int64_t idle = 0;  // ticks
    std::int64_t age = 0;
  };

  const Pages* find(const wire::StateRequest& request) const;
  PartialSnapshot* find_partial(ServerIndex asker, Sequence sequence) const;
  void on_wish(ServerIndex from, Sequence sequence);
  void pin(ServerIndex server, Sequence sequence);
  std::map<ServerIndex, wire::StateRequest>::iterator next_in_turn();
  void serve(Answers& answers);
  void forget_old();

  const std::size_t max_pinned_;
  const std::uint32_t near_;
  const std::int64_t full_;  // bytes of one tick; 0: unlimited
  const std::size_t answer_bytes_;
  std::int64_t account_;
  Wishes wishes_;
  bool allows_for_late_wishes_ = false;
  RecentStates recent_;
  std::function<PartialSnapshot*(Sequence)> partial_;
  Duration now_{0};
  std::map<Sequence, Pages> snapshots_;
  std::optional<Sequence> retained_from_;
  Pages stored_;
  Pages initial_;
  std::map<ServerIndex, Pin> pins_;
  std::map<ServerIndex, wire::StateRequest> waiting_;
  ServerIndex last_served_ = 0;
  std::uint64_t given_bytes_ = 0;
};

// Some of what is asked for, at least a piece of it where there is one.
wire::StateAnswer answer_request(const wire::StateRequest& request, const Pages& snapshot,
                                 std::size_t max_bytes = StateDonor::kAnswerBytes,
                                 records::Guess guess = records::Guess::kFreely);

}  // namespace steward::state
