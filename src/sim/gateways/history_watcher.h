// A user of a gateway that follows the history of one prefix, and resumes on each new connection.
// It is a violation if it misses an entry without an error, if it gets that error although no entry
// has left, or if it sleeps beside a new entry while its gateway has nothing left to do.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "sim/checks/history_check.h"
#include "sim/gateways/redis_user.h"
#include "sim/workloads/collection_site.h"

namespace steward::sim {

class HistoryWatcher final : public RedisUser {
 public:
  static constexpr const char* kPrefix = "%a";

  // `check` outlives it. After the load, it waits until `is_quiet` holds and it has read
  // everything.
  HistoryWatcher(GatewayProcess& gateway, const std::string& label, Random draws,
                 const CollectionSite& site, const HistoryCheck& check,
                 std::function<bool()> is_quiet)
      : RedisUser(gateway, label, draws),
        site_(site),
        check_(check),
        is_quiet_(std::move(is_quiet)) {}

 private:
  bool is_active() const override { return site_.is_active() && site_.has_history(); }
  void on_connected() override;
  void on_beat() override;
  void on_reply(const CommandWords& command, const kv::Value& reply) override;
  std::string kind_of_violation() const override { return "history"; }

  void read();
  bool has_news() const;

  const CollectionSite site_;
  const HistoryCheck& check_;
  const std::function<bool()> is_quiet_;
  NaiveHistory::Id last_;  // It is 0-0 while the watcher begins anew.
  bool has_slept_ = false;
  Duration overslept_{0};
};

}  // namespace steward::sim
