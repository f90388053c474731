#include "moves.h"

#include <algorithm>
#include <tuple>

namespace steward::schedules::state_loss {
namespace {

using Kind = Input::Kind;

constexpr std::array kPhases = {"is outside", "is in quarantine", "leaves quarantine", "recovers",
                                "asks",       "is confirmed"};

bool runs_ordering(const Machine& machine) { return machine.phase > Phase::kInQuarantine; }
bool votes_in_site(const Machine& machine) { return machine.phase == Phase::kVoting; }
bool is_sure(const Machine& machine) { return machine.is_sure; }

}  // namespace

Moves::Moves(const Bounds& bounds)
    : deployment_(bounds),
      machines_(deployment_),
      correct_(static_cast<Set>(all_below(deployment_.size()) & ~bounds.byzantine & ~bounds.dead)) {
  const auto is_quorum = [&](unsigned members) {
    const Set sites = sites_with_quorum(static_cast<Set>(members | bounds.byzantine));
    return size_of(sites) >= deployment_.wide().quorum();
  };
  for (Set set = correct_; set != 0; set = static_cast<Set>((set - 1) & correct_)) {
    bool is_smallest = is_quorum(set);
    for (const unsigned member : Members(set)) is_smallest &= !is_quorum(set ^ only(member));
    if (is_smallest) quorums_.push_back(set);
  }
}

Set Moves::sites_with_quorum(Set members) const {
  Set sites = 0;
  for (unsigned site = 0; site < deployment_.sites(); ++site) {
    const unsigned present = size_of(members & deployment_.of_site(site));
    if (present >= bounds().sites[site].quorum()) sites |= only(site);
  }
  return sites;
}

Set Moves::voters(const World& world, unsigned epoch) const {
  return select(world, epoch, [&](const Machine& machine) {
    if (!votes_in_site(machine)) return false;
    if (!is_composed()) return !machine.waits_for_sites;
    return machine.is_sure && world.epochs.at(epoch).sites.at(site_of(machine.member)).silent == 0;
  });
}

const Transition& Moves::give(World& world, unsigned member, const Input& input) {
  const Transition& transition = machines_.step(world.machines.at(member), input);
  world.machines.at(member) = transition.next;
  return transition;
}

void Moves::note_voters(World& world) const {
  const Set voting = voters(world, world.newest);
  world.lost &= static_cast<Set>(~voting);
  world.on_copies &= static_cast<Set>(~voting);
  world.copied_sites &= static_cast<Set>(~sites_with_quorum(voting));
}

// A position is an epoch, a view and a batch.
std::string Moves::describe(const World& world) const {
  std::string text;
  for (const unsigned member : Members(correct_)) {
    const Machine& machine = of(world, member);
    text += "[" + std::to_string(member) + " " + kPhases.at(static_cast<unsigned>(machine.phase)) +
            (machine.waits_for_sites ? " and waits" : "") + " at " + std::to_string(machine.epoch) +
            "." + std::to_string(machine.log.known.view) + "." +
            std::to_string(machine.log.known.sequence) + "]";
  }
  return text;
}

// --- the founding

World Moves::unfounded() {
  World world;
  for (const unsigned member : Members(correct_ | bounds().dead)) {
    world.machines.at(member) = machines_.start(member, kEmptyDisk, 0, false);
  }
  world.lost = static_cast<Set>(correct_ & ~deployment_.of_epoch(0));
  return world;
}

bool Moves::is_complete(Id founding) const {
  return machines_.next_voter(founding) == size_of(deployment_.of_epoch(0));
}

void Moves::continue_founding(World& world, unsigned command) {
  Id& founding = world.foundings.at(command);
  Id& machine = world.machines.at(machines_.next_voter(founding));
  std::tie(founding, machine) = machines_.continue_founding(founding, machine);
}

void Moves::deliver_founding(World& world, unsigned command, unsigned member) {
  const Id founding = world.foundings.at(command);
  if (!is_complete(founding) || of(world, member).phase != Phase::kInQuarantine) return;
  give(world, member, {Kind::kFound, 0, founding});
}

// --- single servers

void Moves::restart(World& world, unsigned member, Loss loss) {
  Id& machine = world.machines.at(member);
  if (loss == Loss::kCopy && bounds().allowed == Undetectable::kRollbackWithMemory) {
    machine = world.copies.at(member);
  } else {
    Id disk = loss == Loss::kNone ? machines_[machine].disk : world.copies.at(member);
    if (loss == Loss::kWipe) disk = kEmptyDisk;
    const unsigned number = ++world.processes.at(member);
    machine = machines_.start(member, disk, number, loss == Loss::kDeclaredCopy);
  }
  if (loss == Loss::kNone) return;
  if (loss != Loss::kWipe) world.has_unused_copies = 0;
  world.lost |= only(member);
  world.on_copies &= static_cast<Set>(~only(member));
  if (loss == Loss::kCopy) world.on_copies |= only(member);
}

void Moves::copy_disks(World& world) const {
  const bool has_memory = bounds().allowed == Undetectable::kRollbackWithMemory;
  for (const unsigned member : Members(correct_ & bounds().victims)) {
    world.copies.at(member) = has_memory ? world.machines.at(member) : of(world, member).disk;
  }
}

void Moves::enter(World& world, unsigned member, unsigned epoch) {
  if (of(world, member).epoch >= epoch || !has(deployment_.of_epoch(epoch), member)) return;
  give(world, member, {Kind::kEnter, 0, world.epochs.at(epoch).chain});
}

void Moves::exchange(World& world, unsigned member, unsigned other, Id question) {
  const Machine& asker = of(world, member);
  if (question == kNoMessage || other == member || has(bounds().dead, other) ||
      !has(deployment_.of_epoch(asker.epoch), other)) {
    return;
  }
  const bool is_spared =
      bounds().mistake == Mistake::kOneWitnessFewer && other == 1 && asker.phase < Phase::kAsking;
  if (has(bounds().byzantine, other) || is_spared) {
    give(world, member, {Kind::kReceive, other, machines_.lie_to(question)});
  } else if (of(world, other).epoch == asker.epoch) {
    for (const Id reply : give(world, other, {Kind::kReceive, member, question}).replies) {
      give(world, member, {Kind::kReceive, other, reply});
    }
  }
}

// A server that recovers because its patience has ended gives up its vote as if it had lost state.
void Moves::ask(World& world, unsigned member, unsigned peer) {
  const Machine& asker = of(world, member);
  exchange(world, member, peer, asker.questions.at(deployment_[peer].id.server));
  const bool is_tired = asker.phase == Phase::kAsking && asker.has_waited;
  if (is_tired && of(world, member).phase == Phase::kRecovering) world.lost |= only(member);
}

void Moves::ask_about_site(World& world, unsigned member, unsigned other) {
  if (is_composed() && site_of(member) != site_of(other)) return;
  exchange(world, member, other, of(world, member).start_question);
}

void Moves::wait(World& world, unsigned site) {
  for (const unsigned member : Members(correct_ & deployment_.of_site(site))) {
    const Machine& machine = of(world, member);
    if (machine.phase != Phase::kAsking && !machine.waits_for_sites) continue;
    give(world, member, {Kind::kWait});
  }
}

void Moves::declare_gone(World& world, unsigned site) {
  for (const unsigned member : Members(correct_ & deployment_.of_site(site))) {
    const bool is_true = !has(world.on_copies, member) && !has(world.copied_sites, site);
    if (!is_true && bounds().allowed != Undetectable::kFalseGone) continue;
    if (runs_ordering(of(world, member))) give(world, member, {Kind::kDeclareAllGone});
  }
}

// --- agreement

bool Moves::register_reach(World& world, unsigned member, Set quorum, Position position) {
  give(world, member, {.kind = Kind::kExtendReach, .position = position});
  const Set peers = (quorum | bounds().byzantine) & deployment_.of_site(site_of(member));
  for (const unsigned peer : Members(peers)) ask(world, member, peer);
  return of(world, member).has_reach;
}

bool Moves::decide(World& world, Set quorum, Position position) {
  World::Epoch& epoch = world.epochs.at(world.newest);
  for (const unsigned member : Members(bounds().is_steward ? quorum : 0)) {
    if (!register_reach(world, member, quorum, position)) return false;
  }
  if ((voters(world, world.newest) & quorum) != quorum) return false;
  const Set sites = sites_with_quorum(quorum | bounds().byzantine);
  std::array<Id, kMostMembers> lives{};
  for (const unsigned member : Members(quorum)) {
    give(world, member, {Kind::kVote, sites, 0, position, epoch.batch});
    lives.at(member) = of(world, member).life;
  }
  for (const unsigned member : Members(quorum)) {
    const Set peers = (quorum & deployment_.of_site(site_of(member))) ^ only(member);
    for (const unsigned peer : Members(peers)) {
      const bool is_dropped = give(world, member, {Kind::kHear, peer, lives.at(peer)}).is_dropped;
      if (is_dropped || !votes_in_site(of(world, member))) return false;
    }
    if (bounds().allowed != Undetectable::kUnrecordedVotes) give(world, member, {Kind::kSync});
  }
  epoch.view = static_cast<std::uint8_t>(position.view);
  epoch.batch = static_cast<std::uint8_t>(position.sequence);
  return true;
}

void Moves::add_link(World& world, Set listed) {
  Tickets tickets{};
  for (const unsigned member : Members(listed)) tickets.at(member) = of(world, member).ticket;
  const Id chain = deployment_.extend(world.epochs.at(world.newest).chain, tickets);
  world.epochs.at(++world.newest).chain = chain;
}

// --- the composable architecture

// Returns the correct servers with which the site's logical machine takes a step, or none.
Set Moves::running_site(const World& world, unsigned site, unsigned epoch, Set liars) const {
  const Set running = select(world, epoch, votes_in_site) & select(world, epoch, is_sure);
  return has(sites_with_quorum(running | liars), site) ? running & deployment_.of_site(site) : 0;
}

void Moves::follow_site(World& world, unsigned site, unsigned epoch, Set reporters) {
  const World::Site& now = world.epochs.at(epoch).sites.at(site);
  const Set followers = select(world, epoch, is_sure) & deployment_.of_site(site);
  for (const unsigned member : Members(followers | reporters)) {
    const unsigned flags =
        (now.silent != 0 ? Input::kAsks : 0) | (has(reporters, member) ? Input::kHasOwnReport : 0);
    give(world, member, {Kind::kFollowSite, flags, now.starts});
  }
}

void Moves::assure(World& world, unsigned member, Set liars) {
  const Machine& machine = of(world, member);
  if (machine.is_sure || !runs_ordering(machine)) return;
  const unsigned site = site_of(member);
  const Set sure = (select(world, machine.epoch, is_sure) | liars) & deployment_.of_site(site);
  if (size_of(sure) < bounds().sites[site].one_correct()) return;
  const World::Site& now = world.epochs.at(machine.epoch).sites.at(site);
  give(world, member, {Kind::kFollowSite, now.silent != 0 ? Input::kAsks : 0, now.starts});
}

void Moves::start_site(World& world, unsigned site, unsigned epoch, Set liars) {
  const Set voting = (select(world, epoch, votes_in_site) | liars) & deployment_.of_site(site);
  const auto reports = static_cast<Set>(voting & ~select(world, epoch, is_sure));
  if (size_of(voting) < bounds().sites[site].quorum() ||
      size_of(reports) < bounds().sites[site].one_correct()) {
    return;
  }
  World::Site& now = world.epochs.at(epoch).sites.at(site);
  ++now.starts;
  now.silent = all_below(deployment_.sites()) ^ only(site);
  follow_site(world, site, epoch, reports & correct_);
}

// Among three sites, a site needs the confirmations of both others, and one can contradict it.
void Moves::ask_site(World& world, unsigned site, unsigned epoch, unsigned other, Set liars) {
  World::Site& now = world.epochs.at(epoch).sites.at(site);
  const Set askers = running_site(world, site, epoch, liars);
  const Set asked = running_site(world, other, epoch, liars);
  if (!has(now.silent, other) || askers == 0 || asked == 0) return;
  Position known;
  Position heard;
  for (const unsigned one : Members(askers)) known = std::max(known, of(world, one).log.known);
  for (const unsigned one : Members(asked)) {
    heard = std::max(heard, of(world, one).log.heard.at(site));
  }
  if (heard <= known) {
    now.silent ^= only(other);
    return follow_site(world, site, epoch, 0);
  }
  for (const unsigned one : Members(select(world, epoch, is_sure) & deployment_.of_site(site))) {
    give(world, one, {Kind::kContradict});
  }
}

// This is the rule of SiteRecovery::may_give_up_on_sites, whose timeout may expire at any time.
void Moves::give_up_on_sites(World& world, unsigned site, unsigned epoch, Set liars) {
  World::Site& now = world.epochs.at(epoch).sites.at(site);
  const Set running = running_site(world, site, epoch, liars);
  if (running == 0 || now.silent == 0 ||
      deployment_.sites() - size_of(now.silent) < deployment_.wide().quorum()) {
    return;
  }
  const auto gives_up = [&now](const Machine& one) {
    return (one.awaited_sites & now.silent) == 0;
  };
  const Set reports =
      (running & select(world, epoch, gives_up)) | (liars & deployment_.of_site(site));
  if (size_of(reports) < bounds().sites[site].one_correct()) return;
  now.silent = 0;
  follow_site(world, site, epoch, 0);
}

}  // namespace steward::schedules::state_loss
