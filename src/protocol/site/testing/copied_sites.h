// For tests: the logical machines of all sites of a cluster, each in two copies that have to stay
// equal, and what they say to each other, delivered when the test wants it.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "protocol/agreement/status_exchange.h"
#include "protocol/site/logical_machine.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/testing/sites.h"

namespace steward::site::testing {

using PageMap = std::map<PageKey, Bytes>;

inline void update_pages(PageMap& pages, const PageChanges& changes) {
  for (const auto& [key, content] : changes) {
    if (content) {
      pages[key] = *content;
    } else {
      pages.erase(key);
    }
  }
}

// Everything a step asks for, to be compared between copies.
inline std::string describe(const LmOutputs& out) {
  std::string text;
  if (out.signing) {
    text += "sign " + std::to_string(out.signing->batch) + "/" +
            std::to_string(out.signing->leaf_count) + " " + out.signing->root.hex();
  }
  for (const LmTimerArm& arm : out.timers) {
    text += " timer " + std::to_string(arm.timer) + ":" + std::to_string(arm.generation) +
            (arm.after ? "+" + std::to_string(arm.after->count()) : " off");
  }
  for (const SiteId site : out.changed_links) text += " changed " + std::to_string(site);
  for (const UpdateKey& key : out.updates) text += " update " + std::to_string(key.session);
  for (const auto& [timer, generation] : out.timeouts) {
    text += " timeout " + std::to_string(timer) + ":" + std::to_string(generation);
  }
  for (const SiteId site : out.heard_from) text += " heard " + std::to_string(site);
  return text;
}

// One copy of a site's machine with its application and its snapshot.
struct Copy {
  Copy(const ClusterConfig& config, const wire::Domain& domain, SiteId self)
      : machine(std::make_unique<LogicalMachine>(config, domain, self, nullptr, application)) {}
  Copy(const Copy&) = delete;

  LmOutputs execute(const std::vector<Bytes>& items) {
    LmOutputs out;
    machine->execute(machine->executed() + 1, *wire::make_batch(items), out);
    machine->check_invariants();
    return out;
  }
  void collect() {
    PageChanges changes;
    machine->collect(changes);
    update_pages(pages, changes);
  }

  testing::RecordingApplication application;
  std::unique_ptr<LogicalMachine> machine;
  PageMap pages;
};

// All sites, each in two copies that have to stay equal.
class Sites {
 public:
  Sites(std::uint32_t sites, WideProtocol wide, ClusterConfig changed = {})
      : config(changed.sites.empty() ? testing::cluster(sites, 4, LocalProtocol::kPbft, wide)
                                     : std::move(changed)),
        keys(testing::make_keys(config)) {
    for (SiteId site = 0; site < config.sites.size(); ++site) {
      first_.push_back(std::make_unique<Copy>(config, keys.domain, site));
      second_.push_back(std::make_unique<Copy>(config, keys.domain, site));
    }
  }

  LmOutputs execute(SiteId site, const std::vector<Bytes>& items) {
    LmOutputs out = first_[site]->execute(items);
    const LmOutputs other = second_[site]->execute(items);
    EXPECT_EQ(describe(out), describe(other));
    return out;
  }
  template <class Change>
  void change_application(SiteId site, const Change& change) {
    for (Copy* copy : {first_[site].get(), second_[site].get()}) change(copy->application);
  }
  // Both snapshots are equal, and nothing depends on how often one was taken.
  void compare(SiteId site) {
    first_[site]->collect();
    second_[site]->collect();
    EXPECT_EQ(first_[site]->pages, second_[site]->pages) << "site " << site;
  }
  // Puts a machine made from the snapshot in the place of the second copy.
  void renew(SiteId site) {
    compare(site);
    Copy& copy = *second_[site];
    copy.machine =
        std::make_unique<LogicalMachine>(config, keys.domain, site, nullptr, copy.application);
    ASSERT_TRUE(copy.machine->load(copy.pages));
    PageChanges changes;
    copy.machine->collect(changes);
    PageMap again = copy.pages;
    update_pages(again, changes);
    EXPECT_EQ(again, copy.pages);
  }

  std::vector<wire::SiteData> from_to(SiteId from, SiteId to) const {
    return testing::outgoing(*first_[from]->machine, keys, from, to);
  }
  std::vector<Bytes> events_from_to(SiteId from, SiteId to) const {
    std::vector<Bytes> events;
    for (const wire::SiteData& data : from_to(from, to)) events.push_back(testing::event(data));
    return events;
  }
  // Everything on its way arrives, until nothing new is said and all follow one leader site.
  void settle() {
    deliver();
    for (int times = 0; times < 40 && !agree(); ++times) {
      expire_wide_timers();
      deliver();
    }
    EXPECT_TRUE(agree());
    expire_wide_timers(kWideTimer | agreement::StatusExchange::kTimer);
    deliver();
  }
  // A quorum is in one view, and all have executed the same. One that left its view alone waits.
  bool agree() {
    std::map<View, std::uint32_t> installed;
    for (SiteId site = 0; site < size(); ++site) {
      const agreement::Progress wide = machine(site).wide();
      if (!wide.changing) ++installed[wide.view];
      if (application(site).executed() != application(0).executed()) return false;
    }
    return std::any_of(installed.begin(), installed.end(), [this](const auto& entry) {
      return entry.second >= config.quorums().quorum();
    });
  }
  void expire(SiteId site, LmTimerId timer) {
    for (const LmTimerArm& arm : machine(site).armed_timers()) {
      if (arm.timer != timer) continue;
      execute(site, {testing::event_of_timeout(arm.timer, arm.generation)});
    }
  }
  void expire_wide_timers(LmTimerId only = 0) {
    for (SiteId site = 0; site < size(); ++site) {
      std::vector<Bytes> items;
      for (const LmTimerArm& arm : machine(site).armed_timers()) {
        const bool wide = arm.timer >> 32 == kWideTimer >> 32;
        if (!wide || (only != 0 && arm.timer != only)) continue;
        items.push_back(testing::event_of_timeout(arm.timer, arm.generation));
      }
      execute(site, items);
    }
  }
  void deliver() {
    for (int round = 0; round < 12; ++round) {
      for (SiteId to = 0; to < size(); ++to) {
        std::vector<Bytes> items;
        for (SiteId from = 0; from < size(); ++from) {
          if (from == to) continue;
          for (Bytes& item : events_from_to(from, to)) items.push_back(std::move(item));
        }
        for (const LmTimerArm& arm : machine(to).armed_timers()) {
          if (arm.timer == kAckTimer) {
            items.push_back(testing::event_of_timeout(arm.timer, arm.generation));
          }
        }
        execute(to, items);
      }
    }
  }
  Bytes update(std::uint64_t session) const {
    return testing::signed_update(keys, *keys.client, session, 1, "payload");
  }
  LogicalMachine& machine(SiteId site) { return *first_[site]->machine; }
  const testing::RecordingApplication& application(SiteId site) const {
    return first_[site]->application;
  }
  const testing::RecordingApplication& second_application(SiteId site) const {
    return second_[site]->application;
  }
  std::set<Bytes> waiting(SiteId site) const {
    const std::vector<Bytes> all = first_[site]->machine->pending_updates().waiting();
    return {all.begin(), all.end()};
  }
  SiteId size() const { return static_cast<SiteId>(first_.size()); }

  const ClusterConfig config;
  const testing::Keys keys;

 private:
  std::vector<std::unique_ptr<Copy>> first_;
  std::vector<std::unique_ptr<Copy>> second_;
};

}  // namespace steward::site::testing
