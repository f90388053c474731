// A client that publishes, writes and reads without regard to its rules, in pipelines, transactions
// and scripts. As an operator it also keeps changing the rules of all sites' keys and of the users.
// No rule hinders the other workloads. NaiveStore judges its updates. It does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "service/exchange/provenance.h"
#include "sim/checks/naive_store.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {

// What the writer and the subscribers of one site share. All references outlive them.
struct MessageSite {
  const Environment& env;
  SiteClients& clients;
  const NaiveStore& order;
  std::string name;  // of its client key

  bool is_active() const {
    return clients.are_asking() && env.checker.rules().has(Feature::kMessageLog);
  }
};

kv::Login draw_login(Random& random);

class ConfinedWriter {
 public:
  ConfinedWriter(MessageSite site, Random random, bool shrinks_log);

  bool is_waiting() const { return is_waiting_; }

 private:
  void pause();
  void act();
  CommandWords draw_command();
  CommandWords draw_script();
  kv::Request draw_commands();
  kv::Request draw_rule_change();
  void submit(const kv::Request& request);
  void order_untracked(const kv::Request& request);
  void read();
  void search_as_old_sender();

  const MessageSite site_;
  Random random_;
  std::vector<kv::Request> preparations_;
  audit::Provenance provenance_;
  bool is_waiting_ = false;
  Sequence seen_ = 0;
  std::size_t seen_version_ = 0;  // The rules had at least this version at that sequence number.
};

}  // namespace steward::sim
