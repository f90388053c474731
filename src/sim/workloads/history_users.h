// The workload of the history of keys: a writer and a watcher at each site, with the model that
// judges them. The writers are operators too. They begin, change and remove the histories of their
// own strings, and that of the collections of other users. It does not move.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "sim/checks/history_check.h"
#include "sim/gateways/history_watcher.h"

namespace steward::sim {

class HistoryUsers {
 public:
  HistoryUsers(const Environment& environment, Random random);

  // They ask for as long as the other users of the site do.
  void add(GatewayProcess& gateway, const CollectionSite& site);

  bool are_idle() const;

 private:
  struct Writer {
    CollectionSite site;
    bool is_waiting = false;
  };

  bool are_writers_quiet() const;
  void pause(Writer& writer);
  void act(Writer& writer);
  void enlarge_crowd(Writer& writer);
  void update(Writer& writer);
  void query(Writer& writer);
  void give_order(Writer& writer);
  Bytes draw_key();
  Bytes draw_revision(const Bytes& key);
  CommandWords draw_write();
  kv::HistoryOrder draw_order();

  const Environment& env_;
  Random random_;
  const bool wants_crowd_;   // of many keys that begin with "%d"
  std::uint64_t crowd_ = 0;  // how many of them have been sent
  HistoryCheck check_;
  std::uint64_t values_ = 0;
  std::deque<Writer> writers_;
  std::deque<HistoryWatcher> watchers_;
};

}  // namespace steward::sim
