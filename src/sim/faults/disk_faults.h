// DiskFaults backs up, wipes, damages and rolls back the disks of a simulated run. It tracks which
// servers have lost state, so that drawn faults stay within what the cluster tolerates. One thread
// uses it, and it does not move.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/attacks/corruption.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/supervisor.h"
#include "sim/faults/fault_plan.h"

namespace steward::sim {

// These figures count the disks whose contents were removed, damaged or replaced by older ones.
struct LostDisks {
  std::uint32_t wiped = 0;
  std::uint32_t damaged = 0;
  std::uint32_t rolled_back = 0;
  std::uint32_t rotted = 0;  // These disks keep their log.
};

class DiskFaults {
 public:
  enum class Disks { kEmpty, kBackups, kDeclaredBackups };
  using Fate = LoseDisks::Fate;
  using Fates = std::map<ServerId, Fate>;  // A server that is not listed keeps its disk.

  // All references outlive it.
  DiskFaults(const Environment& environment, Random& random, const Cluster& cluster,
             Supervisor& supervisor, const Corruption& corruption)
      : env_(environment),
        random_(random),
        cluster_(cluster),
        supervisor_(supervisor),
        corruption_(corruption) {}

  // sim/faults/fault_plan.h describes these faults. They enter the trace in FaultInjector::inject.
  void apply(const Backup& fault);
  void apply(const Wipe& fault);
  void apply(const Rollback& fault);
  void apply(const LoseDisk& fault);
  void apply(const Rot& fault);
  void apply(const BackUpSite& fault);
  void apply(const LoseSite& fault);
  void apply(const LoseDisks& fault);

  // All servers of the site start again at once, on empty disks or on their backups.
  // `executors_too` is false if only the trusted nodes lose theirs. Virtual time passes meanwhile.
  void lose_site(SiteId site, Disks disks, bool executors_too = true);
  // The present members of the site start on clean machines, with their stored key folders. Virtual
  // time passes meanwhile.
  void rebuild_site(SiteId site);

  // These two give a stopped server another disk, whatever its site tolerates.
  void replace_disk(ServerId server, Fate fate);
  void return_disk(ServerId server, Disk::Image original);
  // The result holds the undeclared copies in this site that enough peers would confirm, if the
  // stopped servers met these fates.
  std::vector<ServerId> unexposed_copies(SiteId site, const Fates& fates) const;

  // The fault plan will lose disks of this site together, so its servers lose none on their own.
  void doom(SiteId site) { doomed_ = Doomed{site}; }
  bool is_doomed(SiteId site) const { return doomed_ && doomed_->site == site; }
  std::optional<SiteId> lost_site() const;  // This is the doomed site, once it has lost over f.
  // A site is lost between these two calls, and DeclareGone does not reach it meanwhile.
  void note_lost(SiteId site);
  void note_all_vote_in(SiteId site) { lost_sites_.erase(site); }
  bool is_lost(SiteId site) const { return lost_sites_.contains(site); }
  // Whether this server or its whole site has lost state, and is not known to have recovered.
  bool may_lack_writes(ServerId server);
  // Whether an operator may have to readmit this site at any time, and whether that is so now.
  bool may_need_readmission(SiteId site) const;
  bool awaits_readmission(SiteId site) const;
  // Whether the site's servers that are Byzantine, in quarantine or recovering are more than it
  // tolerates.
  bool is_site_in_quarantine(SiteId site) const;

  // The result holds the site's servers that have not yet recovered from state loss, or whose
  // records are not repaired yet. The call unmarks the servers of any site that have recovered.
  std::set<ServerId> lost_of(SiteId site);
  void unmark_recovered();  // Only a server that runs shows that it has recovered.
  // Whether none of the site's servers is Byzantine, in quarantine, or recovering from a loss.
  bool has_no_faulty_server(SiteId site);
  // A marked server has lost state, and may have recovered since.
  bool is_marked_lost(ServerId server) const { return lost_.contains(server); }
  // The result lacks the servers of `outside` that must be healthy while others of their site
  // recover from state loss. At most f servers of a site remain, unless all of them are outside.
  std::set<ServerId> tolerable(std::set<ServerId> outside);
  const LostDisks& lost_disks() const { return lost_disks_; }

 private:
  struct Doomed {
    SiteId site = 0;
    Sequence backed_up = 0;
    bool is_tolerated = false;
    bool is_lost = false;
    Fates victims = {};  // of LoseDisks
  };

  std::set<ServerId> quarantined_of(SiteId site) const;
  std::set<ServerId> byzantine_of(SiteId site) const;
  std::size_t count_alike(const std::set<ServerId>& servers, ServerId like) const;
  bool tolerates_loss_of(ServerId server);
  bool tolerates_loss_of(SiteId site) const;
  bool is_loss_noticed(SiteId site) const;
  void stop_victims(const LoseDisks& fault);
  void replace_disks_of_victims(SiteId site);
  void watch_quarantine(const std::set<ServerId>& servers, std::uint32_t epoch);
  bool would_confirm(const epochs::Member& peer, Fate fate, ServerId copy) const;
  // It compares the faulty members of the same kind as `like` (trusted nodes, executors or servers)
  // with the number that their site tolerates.
  bool are_tolerated(const std::set<ServerId>& faulty, ServerId like) const;
  bool has_silent_site() const;
  void replace_disks(SiteId site, Disks disks, bool executors_too);
  void draw_loss_of_chain_file(Machine& host);
  void reload(ServerId server);

  const Environment& env_;
  Random& random_;
  const Cluster& cluster_;
  Supervisor& supervisor_;
  const Corruption& corruption_;
  std::set<ServerId> lost_;
  std::set<SiteId> lost_sites_;
  std::set<SiteId> ever_lost_sites_;
  std::optional<Doomed> doomed_;
  LostDisks lost_disks_;
};

}  // namespace steward::sim
