#include "exits.h"

#include <algorithm>

namespace steward::schedules::state_loss {

void Exits::ask_all(World& world, unsigned member) {
  const Set peers = moves_.correct() & moves_.deployment().of_site(moves_.site_of(member));
  moves_.enter(world, member, world.newest);
  for (unsigned command = 0; command < world.foundings.size(); ++command) {
    moves_.deliver_founding(world, command, member);
  }
  for (const unsigned peer : Members(peers)) {
    if (moves_.of(world, member).phase != Phase::kVoting) moves_.ask(world, member, peer);
  }
  for (const unsigned other : Members(moves_.correct())) {
    moves_.ask_about_site(world, member, other);
  }
  if (moves_.is_composed()) moves_.assure(world, member, 0);
}

void Exits::run_sites(World& world) {
  const unsigned sites = moves_.deployment().sites();
  for (unsigned site = 0; site < sites; ++site) {
    moves_.start_site(world, site, world.newest, 0);
    for (unsigned other = 0; other < sites; ++other) {
      moves_.ask_site(world, site, world.newest, other, 0);
    }
    moves_.give_up_on_sites(world, site, world.newest, 0);
  }
}

void Exits::settle(World& world) {
  for (State before; before != pack(world);) {
    before = pack(world);
    for (const unsigned member : Members(moves_.correct())) ask_all(world, member);
    if (moves_.is_composed()) run_sites(world);
    moves_.note_voters(world);
  }
}

bool Exits::has_quorum(Set members) const {
  return size_of(moves_.sites_with_quorum(members)) >= moves_.deployment().wide().quorum();
}

void Exits::check_recovery(const World& world) const {
  const Set voters = moves_.voters(world, world.newest);
  const Set all = moves_.correct() & moves_.deployment().of_epoch(world.newest);
  for (const unsigned member : Members(all ^ voters)) {
    if (!has(moves_.sites_with_quorum(voters), moves_.site_of(member))) continue;
    throw Violation(
        "Server " + std::to_string(member) +
        " never votes, although a quorum of its peers votes: " + moves_.describe(world));
  }
}

void Exits::check(World world) {
  const auto is_complete = [this](Id founding) { return moves_.is_complete(founding); };
  if (std::ranges::none_of(world.foundings, is_complete)) return;
  const Deployment& deployment = moves_.deployment();
  const Set all = moves_.correct() & deployment.of_epoch(world.newest);
  auto intact = static_cast<Set>(all & ~world.lost);
  for (const unsigned site : Members(world.copied_sites)) {
    intact &= static_cast<Set>(~deployment.of_site(site));
  }
  const auto voters = [&] { return moves_.voters(world, world.newest); };

  world.copies = {};
  settle(world);
  if (voters() == all) return;
  if (!checked_.insert(pack(world) + Id{intact}).second) return;
  for (unsigned site = 0; site < deployment.sites(); ++site) moves_.wait(world, site);
  settle(world);
  check_recovery(world);
  if (voters() == all) reached_.insert("a timeout begins a recovery");
  if (voters() == all || !has_quorum(intact)) return;

  if (!has_quorum(voters())) {
    for (unsigned site = 0; site < deployment.sites(); ++site) moves_.declare_gone(world, site);
    settle(world);
    if (!has_quorum(voters()))
      throw Violation("No true statement lets an intact quorum vote: " + moves_.describe(world));
    reached_.insert("gone is needed");
  }
  if (voters() == all) return;
  moves_.add_link(world, moves_.correct());
  settle(world);
  if (voters() != (moves_.correct() & deployment.of_epoch(world.newest))) {
    throw Violation("A readmission does not let all servers vote: " + moves_.describe(world));
  }
  reached_.insert("a readmission is needed");
}

}  // namespace steward::schedules::state_loss
