#include "sim/checks/vote_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "sim/cluster/stores.h"

namespace steward::sim {
namespace {

// A server announces the end of its recovery once it has computed that from its witnesses' answers.
// It tells each peer in a message of its own. One that only catches up asks all at once for a
// checkpoint, in the same words.
bool announces_bounds(const step::Outgoing& sent) {
  wire::Introduction body;
  return sent.kind == wire::KIND_INTRODUCTION && sent.to.size() == 1 &&
         body.ParseFromString(sent.body) && body.has_awaited() && !body.awaited().heard();
}

}  // namespace

void VoteCheck::open(const replica::Server::Options& options, const Disk::Image& store,
                     Checker& checker) {
  wait_.reset();
  const epochs::Chain& chain = options.chain.value();
  const Bytes key = options.signer->public_key();
  const SiteConfig& site = options.config.sites[options.self.site];
  if (!chain.current().has_member(key) || site.is_executor(options.self.server) ||
      site.servers.size() == 1) {
    return;
  }
  const replica::Run& own = options.memory->run;
  const auto is_listed = [&](const auto& tickets) {
    return std::ranges::any_of(tickets, [&](const wire::Ticket& one) {
      return one.key() == key && one.token() == own.token && one.run() == own.nonce;
    });
  };
  const auto lists_it = [&](const auto& epoch) { return is_listed(epoch->link.tickets()); };
  const RunInEpoch run{own.nonce, chain.current().number};
  wait_ = Wait{.self = options.self,
               .site = site.quorums(),
               .checker = &checker,
               .run = run,
               .nonce = options.nonce,
               .is_admitted = is_admitted(store),
               .is_confirmed = confirmed_ == run || is_listed(founding_in(store).tickets()) ||
                               std::ranges::any_of(chain.epochs(), lists_it),
               .has_bounds = own_life_in(store).value_or(wire::OwnLife()).bounded(),
               .operators_needed = chain.current().keys->operators_needed};
}

void VoteCheck::before_step(const replica::Input& input) {
  if (!wait_) return;
  if (const auto* client = std::get_if<replica::FromClient>(&input)) {
    const auto* gone = std::get_if<verify::DeclaredGone>(&*client->message);
    if (gone != nullptr && gone->request.has_server()) {
      std::set<Bytes>& signers = wait_->said_gone_by[gone->request.server()];
      signers.insert(gone->client);
      if (signers.size() >= wait_->operators_needed)
        wait_->confirmers_or_gone.insert(gone->request.server());
    }
  }
  const auto* peer = std::get_if<replica::FromServer>(&input);
  if (peer == nullptr || peer->from.site != wait_->self.site) return;
  const auto* in = std::get_if<verify::Introduced>(&*peer->message);
  if (in == nullptr || !in->body.has_answer()) return;
  const wire::HelloAnswer& answer = in->body.answer();
  if (answer.nonce() != wait_->nonce || answer.refused()) return;
  // A witness has the loss on record. An admitted store can only have announced that in this run.
  const wire::Life& known = answer.known();
  const bool knows_of_loss =
      known.since() > 0 && (!wait_->is_admitted || known.since() == known.incarnation());
  if (answer.votes() && knows_of_loss) wait_->witnesses.insert(peer->from.server);
  if (answer.learns() && !answer.votes()) return;
  wait_->confirmers.insert(peer->from.server);
  wait_->confirmers_or_gone.insert(peer->from.server);
}

void VoteCheck::after_step(const step::Output& output, const replica::Server& server) {
  if (!wait_) return;
  if (!wait_->has_bounds && !wait_->has_witnesses() &&
      std::ranges::any_of(output.sends, announces_bounds)) {
    wait_->violation("computes the end of its recovery");
  }
  if (!server.voting()) return;
  if (!wait_->allows_vote()) wait_->violation("votes");
  confirmed_ = wait_->run;
  wait_.reset();
}

bool VoteCheck::Wait::allows_vote() const {
  if (has_witnesses()) return true;
  if (!is_admitted || confirmers.size() + 1 < site.quorum()) return false;
  return is_confirmed || confirmers.size() >= site.knowers() ||
         confirmers_or_gone.size() + 1 >= site.peers;
}

void VoteCheck::Wait::violation(const std::string& what) const {
  checker->violation(fmt::format(
      "right to vote: server {} {} in epoch {} with {} store, {} confirmations and {} witnesses",
      to_string(self), what, run.epoch, is_admitted ? "an admitted" : "an unadmitted",
      confirmers.size(), witnesses.size()));
}

}  // namespace steward::sim
