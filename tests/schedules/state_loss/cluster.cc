#include "cluster.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "exits.h"

namespace steward::schedules::state_loss {
namespace {

enum class Action : std::uint8_t {
  // `who` is a command.
  kContinueFounding,
  // `who` is a member.
  kDeliverFounding,  // `number` is a command.
  kEnter,            // `number` is an epoch.
  kAsk,              // `number` is a set of members.
  kAskAboutSite,     // `number` is a set of members.
  kAssure,
  // `who` is a quorum.
  kOrderBatch,
  kChangeView,
  kEndEpoch,  // `number` is the set of members whose tickets the link lists.
  // `who` is a site.
  kDeclareGone,
  kStartSite,  // `number` is an epoch.
  kAskSite,    // `number` is an epoch times kMostSites, plus the other site.
  kGiveUp,     // `number` is an epoch.
  // The rest are faults.
  kRestart,      // `who` is a member, and `number` a Loss.
  kRestartSite,  // `who` is a site, and `number` a Loss.
  kWait,         // `who` is a site.
  kCopyDisks,
};
using Choice = Step<Action>;

constexpr std::array kLosses = {" restarts.", " starts with nothing stored.",
                                " starts from the copy with --restored.", " starts from the copy."};

auto stage_of(const Machine& machine) { return std::tuple(machine.phase, machine.waits_for_sites); }

class Cluster final : public System {
 public:
  Cluster(const Bounds& bounds, std::set<std::string>& reached)
      : moves_(bounds), exits_(moves_, reached), reached_(reached) {}

  State initial() override {
    World world = moves_.unfounded();
    if (bounds().beginning != Beginning::kUnfounded) {
      for (unsigned step = 0; step < 2 * size_of(deployment().of_epoch(0)); ++step) {
        moves_.continue_founding(world, 0);
      }
      for (const unsigned member : Members(moves_.correct())) {
        moves_.deliver_founding(world, 0, member);
      }
    }
    if (bounds().beginning == Beginning::kRunning) exits_.settle(world);
    moves_.copy_disks(world);
    world.faults_left = static_cast<std::uint8_t>(bounds().faults);
    return pack(world);
  }

  std::vector<Move> free_moves(const State& state) override {
    const auto world = unpack<World>(state);
    if (bounds().beginning == Beginning::kUnfounded) offer_foundings(world);
    for (const unsigned member : Members(moves_.correct())) offer_to_member(world, member);
    offer_decisions(world);
    for (unsigned site = 0; site < deployment().sites(); ++site) offer_to_site(world, site);
    return std::exchange(offered_, {});
  }

  // Copies multiply the states, so they are made only if a later fault uses them.
  std::vector<Move> faults(const State& state) override {
    const auto world = unpack<World>(state);
    const bool must_use_copies = world.has_unused_copies != 0 && world.faults_left == 1;
    const bool has_copies = bounds().losses.contains(Loss::kCopy);
    if (has_copies && world.faults_left > 1 && world.has_unused_copies == 0) offer(kCopyDisks, 0);
    for (unsigned site = 0; site < deployment().sites(); ++site) {
      offer_losses(world, site, Loss::kCopy);
      offer_losses(world, site, Loss::kDeclaredCopy);
      if (must_use_copies) continue;
      offer_losses(world, site, Loss::kWipe);
      offer_losses(world, site, Loss::kNone);
      if (bounds().losses.contains(Loss::kNone)) offer(kWait, site);
    }
    return std::exchange(offered_, {});
  }

  std::optional<State> apply(const State& state, Move move) override {
    const auto before = unpack<World>(state);
    World world = before;
    const Choice choice = Choice::of(move);
    if (!take(world, choice)) return std::nullopt;
    if (choice.action >= kRestart && --world.faults_left == 0) world.copies = {};
    note_cases(before, world, choice);
    moves_.note_voters(world);
    return pack(world);
  }

  void check(const State& state) override {
    const auto world = unpack<World>(state);
    for (unsigned epoch = 0; epoch <= world.newest; ++epoch) {
      const Set voters = moves_.voters(world, epoch);
      for (const Set quorum : moves_.quorums()) {
        if ((quorum & voters) == quorum) check_memory(world, epoch, quorum);
      }
    }
    const bool is_within_model =
        bounds().mistake == Mistake::kNone && bounds().allowed == Undetectable::kNone;
    if (is_within_model) exits_.check(world);
  }

  std::string describe_move(const State& /*before*/, Move move) const override {
    const auto [action, who, number] = Choice::of(move);
    const std::string server = "Server " + std::to_string(who);
    const std::string site = "Site " + std::to_string(who);
    const std::string quorum = "Servers {" + list(who) + "}";
    switch (action) {
      case kContinueFounding:
        return "Command " + std::to_string(who) + " continues its founding.";
      case kDeliverFounding:
        return server + " gets the founding of command " + std::to_string(number) + ".";
      case kEnter:
        return server + " enters epoch " + std::to_string(number) + ".";
      case kAsk:
        return server + " asks servers {" + list(number) + "}.";
      case kAskAboutSite:
        return server + " asks servers {" + list(number) + "} whether its site may vote.";
      case kAssure:
        return server + " is assured that its site needs no start event.";
      case kRestart:
        return server + kLosses.at(number);
      case kOrderBatch:
        return quorum + " order a batch.";
      case kChangeView:
        return quorum + " change the view.";
      case kEndEpoch:
        return quorum + " end the epoch, and the link lists {" + list(number) + "}.";
      case kDeclareGone:
        return site + " is told that all whom it awaits are gone.";
      case kWait:
        return site + " waits until its timeouts expire.";
      case kRestartSite:
        return site + kLosses.at(number);
      case kStartSite:
        return site + " orders a start event.";
      case kAskSite:
        return site + " asks site " + std::to_string(number % kMostSites) + ".";
      case kGiveUp:
        return site + " gives up on the silent site.";
      case kCopyDisks:
        return "All disks are copied.";
    }
    return {};
  }

  std::string describe_state(const State& state) const override {
    return moves_.describe(unpack<World>(state));
  }

  std::size_t process_states() const { return moves_.machines().size(); }

 private:
  using enum Action;

  const Bounds& bounds() const { return moves_.bounds(); }
  const Deployment& deployment() const { return moves_.deployment(); }

  // --- which moves there are

  void offer(Action action, unsigned who, unsigned number = 0) {
    offered_.push_back(Choice{action, who, number}.move());
  }

  // The two commands are alike, so the second does not begin before the first.
  void offer_foundings(const World& world) {
    for (unsigned command = 0; command < (world.foundings[0] == kNoMessage ? 1U : 2U); ++command) {
      if (!moves_.is_complete(world.foundings.at(command))) {
        offer(kContinueFounding, command);
        continue;
      }
      for (const unsigned one : Members(moves_.correct())) offer(kDeliverFounding, one, command);
    }
  }

  void offer_questions(Action action, unsigned member, unsigned others) {
    others &= static_cast<Set>((moves_.correct() | bounds().byzantine) ^ only(member));
    for (unsigned set = others; set != 0; set = (set - 1) & others) {
      if (bounds().is_coarse || size_of(set) == 1) offer(action, member, set);
    }
  }

  void offer_to_member(const World& world, unsigned member) {
    const Machine& machine = moves_.of(world, member);
    const Set site = deployment().of_site(moves_.site_of(member));
    for (unsigned epoch = machine.epoch + 1; epoch <= world.newest; ++epoch) {
      offer(kEnter, member, epoch);
    }
    if (machine.phase != Phase::kVoting) offer_questions(kAsk, member, site);
    if (machine.waits_for_sites) {
      offer_questions(kAskAboutSite, member, bounds().is_steward ? ~0U : site);
    }
    if (moves_.is_composed() && !machine.is_sure) offer(kAssure, member);
  }

  void offer_decisions(const World& world) {
    const World::Epoch& epoch = world.epochs.at(world.newest);
    const Set voters = moves_.voters(world, world.newest);
    for (const Set quorum : moves_.quorums()) {
      if ((quorum & voters) != quorum) continue;
      if (epoch.batch < bounds().batches) offer(kOrderBatch, quorum);
      if (epoch.view + 1U < bounds().views) offer(kChangeView, quorum);
      if (world.newest + 1U == bounds().epochs) continue;
      // A joining server is ready, and so listed, unless its whole site can be absent.
      auto listed = quorum;
      if (deployment().sites() == 1) {
        listed |= static_cast<Set>(moves_.correct() & ~deployment().of_epoch(0));
      }
      offer(kEndEpoch, quorum, listed);
      offer(kEndEpoch, quorum, moves_.correct());
    }
  }

  void offer_to_site(const World& world, unsigned site) {
    offer(kDeclareGone, site);
    for (unsigned epoch = 0; moves_.is_composed() && epoch <= world.newest; ++epoch) {
      offer(kStartSite, site, epoch);
      const Set silent = world.epochs.at(epoch).sites.at(site).silent;
      for (const unsigned other : Members(silent))
        offer(kAskSite, site, epoch * kMostSites + other);
      if (silent != 0) offer(kGiveUp, site, epoch);
    }
  }

  void offer_losses(const World& world, unsigned site, Loss loss) {
    if (!bounds().losses.contains(loss)) return;
    const Set servers = deployment().of_site(site) & moves_.correct();
    const Set victims = servers & bounds().victims;
    const auto number = static_cast<unsigned>(loss);
    if (victims == servers && may_strike_site(world, site, loss)) offer(kRestartSite, site, number);
    for (const unsigned member : Members(victims)) {
      if (may_strike(world, member, loss)) offer(kRestart, member, number);
    }
  }

  bool may_strike(const World& world, unsigned member, Loss loss) const {
    const unsigned site = moves_.site_of(member);
    if (bounds().sites[site].peers == 1) return false;  // The move of its whole site does that.
    if (loss == Loss::kNone) return true;
    const bool is_last_disk = (world.lost | only(member)) == moves_.correct();
    if (is_last_disk && bounds().beginning == Beginning::kUnfounded) {
      return bounds().allowed == Undetectable::kAllDisksLost;
    }
    if (loss != Loss::kCopy || bounds().allowed == Undetectable::kTooManyCopies) return true;
    const Set faulty = world.on_copies | bounds().byzantine | only(member);
    return size_of(faulty & deployment().of_site(site)) <= bounds().sites[site].faults &&
           !has(world.copied_sites, site);
  }

  bool may_strike_site(const World& world, unsigned site, Loss loss) const {
    if (deployment().sites() == 1) return false;
    return loss != Loss::kCopy || bounds().allowed == Undetectable::kTooManyCopies ||
           size_of(world.copied_sites | only(site)) <= deployment().wide().faults;
  }

  // --- what they do

  bool take(World& world, const Choice& choice) {
    const auto [action, who, number] = choice;
    const World::Epoch epoch = world.epochs.at(world.newest);
    const Set liars = bounds().byzantine;
    switch (action) {
      case kAsk:
      case kAskAboutSite:
        return ask(world, choice);
      case kOrderBatch:
        return moves_.decide(world, static_cast<Set>(who), {epoch.view, epoch.batch + 1U});
      case kChangeView:
        return moves_.decide(world, static_cast<Set>(who), {epoch.view + 1U, epoch.batch});
      case kEndEpoch:
        if (!moves_.decide(world, static_cast<Set>(who), {epoch.view, kFinalBatch})) return false;
        moves_.add_link(world, static_cast<Set>(number));
        break;
      case kContinueFounding:
        continue_founding(world, who);
        break;
      case kDeliverFounding:
        moves_.deliver_founding(world, number, who);
        break;
      case kEnter:
        moves_.enter(world, who, number);
        break;
      case kAssure:
        moves_.assure(world, who, liars);
        break;
      case kRestart:
        moves_.restart(world, who, static_cast<Loss>(number));
        break;
      case kDeclareGone:
        moves_.declare_gone(world, who);
        break;
      case kWait:
        moves_.wait(world, who);
        break;
      case kRestartSite:
        restart_site(world, who, static_cast<Loss>(number));
        break;
      case kStartSite:
        moves_.start_site(world, who, number, liars);
        break;
      case kAskSite:
        moves_.ask_site(world, who, number / kMostSites, number % kMostSites, liars);
        break;
      case kGiveUp:
        moves_.give_up_on_sites(world, who, number, liars);
        break;
      case kCopyDisks:
        moves_.copy_disks(world);
        world.has_unused_copies = 1;
        break;
    }
    return true;
  }

  bool ask(World& world, const Choice& choice) {
    const auto before = stage_of(moves_.of(world, choice.who));
    for (const unsigned other : Members(choice.number)) {
      choice.action == kAsk ? moves_.ask(world, choice.who, other)
                            : moves_.ask_about_site(world, choice.who, other);
      if (stage_of(moves_.of(world, choice.who)) != before) return true;
    }
    return !bounds().is_coarse;
  }

  void continue_founding(World& world, unsigned command) {
    const Id& founding = world.foundings.at(command);
    for (Id before = founding;; before = founding) {
      moves_.continue_founding(world, command);
      const bool pauses =
          before == kNoMessage || founding == before || moves_.machines().next_voter(founding) == 0;
      if (!bounds().is_coarse || pauses || moves_.is_complete(founding)) return;
    }
  }

  void restart_site(World& world, unsigned site, Loss loss) {
    for (const unsigned member : Members(deployment().of_site(site) & moves_.correct())) {
      moves_.restart(world, member, loss);
    }
    if (loss == Loss::kCopy) world.copied_sites |= only(site);
  }

  // --- checks

  void check_memory(const World& world, unsigned epoch, Set quorum) const {
    bool knows_view = false;
    bool knows_batch = false;
    for (const unsigned member : Members(quorum)) {
      const Position known = moves_.of(world, member).log.known;
      knows_view |= known.view >= world.epochs.at(epoch).view;
      knows_batch |= known.sequence >= world.epochs.at(epoch).batch;
    }
    if (knows_view && knows_batch) return;
    throw Violation("A quorum has forgotten a decision: servers {" + list(quorum) + "} lack a " +
                    (knows_view ? "batch" : "view") + " of epoch " + std::to_string(epoch) + ".");
  }

  void note_cases(const World& before, const World& after, const Choice& choice) {
    if (choice.action == kOrderBatch) note("a batch is ordered");
    if (choice.action == kRestart || choice.action == kRestartSite) return;
    for (const unsigned member : Members(moves_.correct())) {
      const Phase from = moves_.of(before, member).phase;
      const Phase to = moves_.of(after, member).phase;
      if (from == to) continue;
      const bool is_copy = has(before.on_copies, member);
      if (from == Phase::kRecovering && to == Phase::kVoting) note("a server recovers");
      if (is_copy && from == Phase::kAsking && to == Phase::kVoting) note("a copy is confirmed");
      if (is_copy && to == Phase::kRecovering) note("a copy is refused");
      if (choice.action == kAskSite) note("a site is contradicted");
      if (choice.action == kEnter && from <= Phase::kInQuarantine && to >= Phase::kAsking) {
        note("a link admits a store");
      }
    }
  }

  void note(const char* name) {
    if (noted_.insert(name).second) reached_.insert(name);
  }

  Moves moves_;
  Exits exits_;
  std::set<std::string>& reached_;
  std::set<const char*> noted_;
  std::vector<Move> offered_;
};

}  // namespace

Findings explore(const Bounds& bounds) {
  Findings findings;
  Cluster cluster(bounds, findings.reached);
  findings.outcome = search(cluster, {.faults = bounds.faults});
  findings.process_states = cluster.process_states();
  return findings;
}

}  // namespace steward::schedules::state_loss
