#include "sim/workloads/founding.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "protocol/epochs/tickets.h"
#include "sim/cluster/stores.h"
#include "sim/exemptions.h"
#include "sim/faults/lost_site.h"

namespace steward::sim {
namespace {

constexpr Duration kFoundingRound = 100ms;
constexpr Duration kTimeForTickets = 250ms;  // A store signs only one list.
constexpr Duration kLongestFounding = 300s;  // It includes the recovery of a wiped store.
constexpr Duration kLongestLateStart = 1s;
constexpr std::uint64_t kMostDisturbances = 5;

std::vector<epochs::Member> first_voters(const World& world) {
  return epochs::voters_of(*world.chain().epochs().front());
}

bool have_same_tickets(const wire::Founding& one, const wire::Founding& other) {
  const auto bytes = [](const wire::Ticket& ticket) { return ticket.SerializeAsString(); };
  return std::ranges::equal(one.tickets(), other.tickets(), {}, bytes, bytes);
}

FaultPlan draw_late_starts(const std::vector<epochs::Member>& voters, Random& random) {
  FaultPlan late;
  for (const epochs::Member& voter : voters) {
    if (random.below(voters.size()) != 0) continue;
    late.episodes.push_back({0s, random.between(0s, kLongestLateStart), false, Crash{voter.id}});
  }
  return late;
}

}  // namespace

// --- FoundingCommand

FoundingCommand::FoundingCommand(World& world, SiteId site) : world_(world), site_(site) { tick(); }

void FoundingCommand::interrupt() {
  ++attempt_;
  list_.Clear();
  replies_.clear();
  signatures_.clear();
}

void FoundingCommand::tick() {
  if (has_stopped_) return;
  world_.after(kFoundingRound, [this] { tick(); });
  decide();
  for (const epochs::Member& voter : first_voters(world_)) {
    world_.epoch_driver().ask_to_found(
        site_, voter.key, list_, [this, key = voter.key, attempt = attempt_](auto reply) {
          if (attempt != attempt_) return;
          if (!reply.signature().empty() && have_same_tickets(reply.founding(), list_)) {
            signatures_[key] = reply.signature();
          }
          replies_[key] = std::move(reply);
        });
  }
}

void FoundingCommand::decide() {
  for (const auto& [key, reply] : replies_) {
    const bool resumes = list_.tickets().empty() && reply.has_founding();
    if (resumes || !reply.founding().signatures().empty()) list_ = reply.founding();
  }
  const std::vector<epochs::Member> voters = first_voters(world_);
  if (list_.tickets().empty() && replies_.size() == voters.size()) {
    for (const epochs::Member& voter : voters) *list_.add_tickets() = replies_[voter.key].ticket();
  }
  if (list_.signatures().empty() && signatures_.size() == voters.size()) {
    for (const epochs::Member& voter : voters) list_.add_signatures(signatures_[voter.key]);
  }
}

bool FoundingCommand::has_split() const {
  if (list_.tickets().empty() || !list_.signatures().empty()) return false;
  return std::ranges::any_of(replies_, [this](const auto& entry) {
    const auto& [key, reply] = entry;
    const bool has_other_list = reply.has_founding() && !have_same_tickets(reply.founding(), list_);
    return !signatures_.contains(key) &&
           (has_other_list || !epochs::admits(list_.tickets(), reply.ticket()));
  });
}

// --- SlowFounding

SlowFounding::SlowFounding(World& world) : world_(world) { tick(); }

void SlowFounding::tick() {
  world_.after(kFoundingRound, [this] { tick(); });
  const std::vector<epochs::Member> voters = first_voters(world_);
  const bool has_list =
      tickets_.size() == voters.size() && world_.now() >= changed_at_ + kTimeForTickets;
  for (const epochs::Member& voter : voters) {
    const Disk::Image& store = world_.cluster().host(voter.key).disk().image();
    const wire::Founding stored = founding_in(store);
    if (replaced_.contains(voter.key) && !stored.signatures().empty() &&
        epochs::admits(stored.tickets(), tickets_[voter.key])) {
      replaced_.erase(voter.key);
      world_.checker().violation("founding: a second one has admitted the wiped store of server " +
                                 to_string(voter.id));
    }
    const bool is_wiped = !is_held_up_ && quarantine_in(store) == wire::QUARANTINE_EMPTY;
    if (tickets_.contains(voter.key) && !is_wiped) continue;
    wire::Founding list;
    for (std::size_t i = 0; has_list && i < voters.size(); ++i) {
      *list.add_tickets() = tickets_[voters[i].key];
    }
    ask(voter.key, list);
    if (!has_list || signatures_.empty()) continue;
    probe<"slow founding offers its list to a wiped store">();
    for (const epochs::Member& signer : voters) {
      list.add_signatures(signatures_.contains(signer.key) ? signatures_[signer.key] : Bytes());
    }
    ask(voter.key, list);
  }
}

void SlowFounding::ask(const Bytes& voter, const wire::Founding& list) {
  world_.epoch_driver().ask_to_found(0, voter, list,
                                     [this, voter](const auto& reply) { hear(voter, reply); });
}

void SlowFounding::hear(const Bytes& voter, const wire::FoundingReply& reply) {
  const auto [known, is_first] = tickets_.try_emplace(voter, reply.ticket());
  if (is_first || is_held_up_ || world_.cluster().host(voter).is_corrupt()) return;
  if (known->second.token() == reply.ticket().token()) {
    if (!reply.signature().empty()) signatures_[voter] = reply.signature();
  } else if (reply.is_unused() &&
             exemptions::second_founding_may_list(replaced_.size() + 1, tickets_.size())) {
    known->second = reply.ticket();
    replaced_.insert(voter);
    signatures_.clear();
    changed_at_ = world_.now();
  }
}

// --- Founders

Founders::Founders(World& world, Random random)
    : world_(world), random_(random), command_(world, 0), slow_(world) {}

void Founders::found() {
  const std::vector<epochs::Member> voters = first_voters(world_);
  world_.faults().schedule(draw_late_starts(voters, random_));
  // The other stores then need the list from the first one that has it.
  const bool is_abandoned = random_.below(3) == 0;
  const Duration end = world_.now() + kLongestFounding;
  std::uint64_t disturbances = random_.below(kMostDisturbances);
  const auto is_done = [&] {
    const std::size_t admitted = admitted_stores();
    return admitted > 0 && (is_abandoned || admitted + (has_wiped_ ? 1 : 0) >= voters.size());
  };
  while (!is_done() && world_.now() < end) {
    world_.run_for(random_.between(1ms, kFoundingRound));
    if (disturbances > 0 && random_.below(6) == 0) {
      --disturbances;
      disturb();
    }
    const bool has_split = command_.has_split() || (rival_ && rival_->has_split());
    if (has_split && admitted_stores() == 0) erase_all_stores();
  }
  command_.stop();
  if (rival_) rival_->stop();
  for (SiteId site = 0; site < world_.config().sites.size(); ++site) {
    if (!demand_votes_in(world_, site, end - world_.now())) return;
  }
  slow_.go_on();
}

void Founders::disturb() {
  const std::vector<epochs::Member> voters = first_voters(world_);
  const ServerId server = voters[random_.below(voters.size())].id;
  const std::uint64_t kind = random_.below(5);
  if (kind == 0) {
    world_.tell("OPERATOR interrupts the founding, and runs the command again");
    command_.interrupt();
  } else if (kind == 1 && !rival_) {
    world_.tell("OPERATOR runs a second founding at the same time");
    rival_.emplace(world_, server.site);
  } else if (kind == 2) {
    wipe(server);
  } else {
    world_.faults().schedule({{{0s, random_.between(1ms, 500ms), false, Crash{server}}}, {}});
  }
}

// A store that is wiped after it has signed may miss the founding, and has to recover.
void Founders::wipe(ServerId server) {
  if (has_wiped_ || admitted_stores() > 0) return;
  world_.inject(Crash{server});
  const bool has_signed = !founding_in(world_.machine(server).disk().image()).tickets().empty();
  if (exemptions::site_tolerates(world_.config().sites[server.site], false, has_signed ? 1 : 0)) {
    world_.tell("FAULT the disk of server " + to_string(server) + " is wiped");
    world_.machine(server).wipe();
    has_wiped_ = true;
  }
  world_.inject(Restart{server});
}

void Founders::erase_all_stores() {
  probe<"operator erases the stores after a split founding">();
  world_.tell("OPERATOR erases all stores, and founds the cluster again");
  for (const epochs::Member& voter : first_voters(world_)) {
    world_.inject(Crash{voter.id});
    world_.machine(voter.id).wipe();
    world_.inject(Restart{voter.id});
  }
  command_.interrupt();
  if (rival_) rival_->interrupt();
}

std::size_t Founders::admitted_stores() const {
  const auto has_admitted_store = [this](const epochs::Member& voter) {
    return is_admitted(world_.cluster().host(voter.key).disk().image());
  };
  return static_cast<std::size_t>(std::ranges::count_if(first_voters(world_), has_admitted_store));
}

}  // namespace steward::sim
