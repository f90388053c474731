// Updates that a site knows of and that are not executed yet
// (docs/protocols/sites.md#replacing-the-leader-site): in the leader site those to be proposed, in
// any other those that the leader site is late with. Part of the replicated state of a logical
// machine: changed only by executing ordered events.
//
// Late ones come first. Bounded in number and bytes, in all and for each site.
// Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "protocol/site/application.h"
#include "protocol/site/update_window.h"
#include "wire/site.pb.h"

namespace steward::site {

class PendingUpdates {
 public:
  enum class Added { kNew, kKnown, kFull };
  struct Load {
    std::size_t updates = 0;
    std::size_t bytes = 0;
  };
  // Beyond them new ones are dropped, and whoever told of them tries again. One update is taken in
  // any case.
  struct Limits {
    Load all{65536, 8 << 20};  // of a logical machine: one page of a snapshot, with their keys
    Load own{65536, 8 << 20};  // from clients of this site
    Load other{256, 4 << 20};  // told of by each other site: four times as much as it tells at once
    std::optional<Load> client = {};  // of one, and no more than it leaves free of its site's
  };

  explicit PendingUpdates(SiteId self) : PendingUpdates(self, Limits()) {}
  PendingUpdates(SiteId self, const Limits& limits) : self_(self), limits_(limits) {}

  // `late`: the site that it comes `from` has waited for it already.
  Added add(const UpdateKey& key, Bytes update, SiteId from, bool late);
  // Server `by` of this site has it among the oldest of its client (Tick::overdue). It comes first,
  // and has room whatever else that client has sent here. False: there cannot be so many.
  bool hurry(const UpdateKey& key, Bytes update, ServerIndex by);
  // If this site took it to propose it: perhaps nobody does any more, so it waits again.
  void put_back(const UpdateKey& key, const Bytes& update);
  void forget(const UpdateKey& key);  // it is executed
  void forget_if(const std::function<bool(const UpdateKey&)>& settled);

  // The next to propose, at least one where one waits; they are known until they are executed.
  // With a window only those that have room in it.
  std::vector<Bytes> take(std::size_t max_items, std::size_t max_bytes,
                          UpdateWindow* window = nullptr);
  // The same, but if the batch overtakes older updates, as many of those as fill the next batch
  // become late too. A steady stream of late updates therefore cannot starve the others.
  std::vector<Bytes> take_in_turns(std::size_t max_items, std::size_t max_bytes);

  // Own ones of which the other sites are to be told now: so many at a time as make them expect
  // work, and cannot burden them.
  std::vector<Bytes> to_tell();
  std::vector<Bytes> told() const;  // for one site that may have lost them
  void tell_again();                // for all sites

  // Some time has passed in which this site did not lead. What waits for more than one tick, and
  // then each fourth, is for the leader site, whoever told of it.
  struct Tick {
    std::vector<Bytes> to_leader;
    // Where clients have limits, the leader may lack room for what waits here. Then it is only held
    // to the oldest of each, and is told of them.
    std::vector<Bytes> overdue;
    bool starved = false;  // something has waited for `patience` ticks while others were executed
  };
  // Bulk begins to wait `for_bulk` ticks later; that is not kept in pages.
  // If `is_link_busy` and nothing was executed, only the first update starts another round of
  // ticks, because repeats would delay the votes that the leader site waits for.
  Tick tick(Sequence committed, std::uint32_t patience, std::uint32_t for_bulk = 0,
            bool is_link_busy = false);
  void new_leader();  // all begin to wait anew

  bool empty() const { return waiting_.empty(); }
  std::size_t size() const { return waiting_.size(); }
  std::size_t bytes() const { return bytes_; }
  // Waiting, or large and proposed since the last load(): no replicated decision may rest on it.
  std::size_t bytes_of(const Bytes& client) const;
  bool knows(const UpdateKey& key) const { return known_.contains(key); }
  const Bytes* find(const UpdateKey& key) const;  // It is null unless the update waits.
  // Is there one, waiting or proposed, of which this is true?
  bool has_update(const std::function<bool(const UpdateKey&)>& what) const;
  std::vector<Bytes> waiting() const;

  void collect(wire::MachinePage& page) const;
  bool load(const wire::MachinePage& page);

 private:
  using Place = std::pair<bool, std::uint64_t>;  // not late, and in the order of arrival
  struct Waiting {
    Bytes update;
    SiteId from = 0;
    bool told = false;
    std::uint32_t age = 0;  // ticks, from 1 again where one of them saw nothing executed
    Sequence since = 0;     // committed at the last tick
    UpdateKey key = {};
    std::uint32_t travelled = 0;     // ticks
    std::uint32_t among_oldest = 0;  // ticks
    std::optional<ServerIndex> hurried_by = {};
  };
  struct Line {
    std::set<Place> places;
    std::size_t bytes = 0;
    std::map<ServerIndex, Load> hurried;
  };

  void insert(Place place, const UpdateKey& key, Waiting one);
  Waiting remove(std::map<Place, Waiting>::iterator at);
  void make_late(std::map<Place, Waiting>::iterator at, std::uint64_t number);
  bool fits(const Waiting& one) const;
  std::set<Place> heads_of_lines() const;
  std::vector<Bytes> tick_oldest();

  SiteId self_;
  Limits limits_;
  std::map<Place, Waiting> waiting_;
  std::map<UpdateKey, std::optional<Place>> known_;  // no place: proposed
  std::uint64_t next_ = 1;
  std::size_t bytes_ = 0;           // waiting
  std::map<SiteId, Load> by_site_;  // waiting, by where they came from
  std::map<Bytes, Line> by_client_;
  std::map<UpdateKey, std::size_t> large_proposed_;
  Load told_;  // own ones that others were told of
};

}  // namespace steward::site
