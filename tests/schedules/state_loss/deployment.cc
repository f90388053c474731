#include "deployment.h"

#include <string>

#include "common/check.h"
#include "protocol/epochs/testing/changing_cluster.h"
#include "protocol/epochs/tickets.h"

namespace steward::schedules::state_loss {
namespace {

// Nothing listens there.
ServerConfig address_of(unsigned member) {
  return {"127.0.0.1", static_cast<std::uint16_t>(7000 + member)};
}

LocalProtocol protocol_of(Quorums site) {
  if (site.peers == 1) return LocalProtocol::kSingle;
  return site.byzantine ? LocalProtocol::kPbft : LocalProtocol::kPaxos;
}

}  // namespace

Deployment::Deployment(Bounds bounds)
    : bounds_(std::move(bounds)), operator_(crypto::Ed25519Signer::generate()) {
  chains_.push_back(first_chain());
  if (bounds_.replaces_member) add_member(members_.back().id);
  STEWARD_CHECK(size() <= kMostMembers && bounds_.epochs < kMostEpochs);
}

void Deployment::add_member(ServerId id) {
  of_site_.at(id.site) |= only(size());
  members_.push_back({id, crypto::Ed25519Signer::generate()});
}

epochs::Chain Deployment::first_chain() {
  ClusterConfig config;
  config.name = "searched";
  config.site_faults = wide().faults;
  auto keys = std::make_shared<crypto::KeyDirectory>();
  for (SiteId id = 0; id < sites(); ++id) {
    SiteConfig& site = config.sites.emplace_back();
    site.name = "site" + std::to_string(id);
    site.protocol = protocol_of(bounds_.sites[id]);
    site.faults = bounds_.sites[id].faults;
    std::vector<Bytes> servers;
    for (ServerIndex server = 0; server < bounds_.sites[id].peers; ++server) {
      site.servers.push_back(address_of(size()));
      add_member({id, server});
      servers.push_back(members_.back().signer->public_key());
    }
    keys->sites.push_back(
        {servers, epochs::ChangingCluster::site_key(config, id, servers).value()});
  }
  keys->clients = keys->operators = {operator_->public_key()};
  keys->client_names = {"operator"};
  keys->rules = Rules::newest().number();
  keys->signatures = std::make_shared<crypto::Ed25519Verifier>();
  return {std::move(config), std::move(keys)};
}

Set Deployment::of_epoch(unsigned epoch) const {
  if (!bounds_.replaces_member) return all_below(size());
  return all_below(size()) ^ only(size() - (epoch == 0 ? 1 : 2));
}

wire::Configuration Deployment::next_configuration(const epochs::Chain& chain) const {
  epochs::Draft draft(chain.current());
  if (bounds_.replaces_member && chain.current().number == 0) {
    draft.replace_server(members_.back().id, members_.back().signer->public_key(),
                         address_of(size()));
  }
  auto next = draft.finish(epochs::ChangingCluster::site_key);
  if (!next) throw Violation("The bounds are no valid configuration: " + next.error().message);
  return std::move(*next);
}

// The search decides whether a quorum has ended the epoch, so all members sign here.
Id Deployment::extend(Id id, const Tickets& tickets) {
  const auto [known, is_new] = extensions_.try_emplace({id, tickets}, chains_.size());
  if (!is_new) return known->second;
  epochs::Chain& chain = chains_.emplace_back(chains_[id]);
  const Set next = of_epoch(chain.current().number + 1);
  const wire::Configuration listed = next_configuration(chain);
  wire::EpochLink link;
  *link.mutable_change() =
      epochs::sign_change(chain, epochs::encode_change(chain, 0, &listed, {}), *operator_);
  for (unsigned member = 0; member < size(); ++member) {
    const auto [token, run] = tickets.at(member);
    if (token == 0 || !has(next, member)) continue;
    *link.add_tickets() = epochs::make_ticket(members_[member].signer->public_key(), token, run);
  }
  wire::EpochEnd& end = *link.mutable_end();
  end.set_epoch_id(chain.current().id());
  end.set_change_digest(crypto::sha256(link.change().change()).str());
  end.mutable_state()->set_position(chain.current().initial_state().position() + 1);
  end.mutable_state()->set_digest(crypto::sha256("state").str());
  end.set_rules(kRulesFieldLimit.number());
  end.set_tickets_digest(wire::digest_of(link.tickets()));
  for (unsigned member = 0; member < size(); ++member) {
    if (!has(next, member)) continue;
    wire::KeySignature& vote = *link.add_votes();
    vote.set_key(members_[member].signer->public_key());
    vote.set_signature(members_[member].signer->sign(wire::end_statement(chain.cluster_id(), end)));
  }
  const Status appended = chain.append(link);
  if (!appended) throw Violation("The chain refuses a link: " + appended.error().message);
  return known->second;
}

}  // namespace steward::schedules::state_loss
