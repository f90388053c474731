// For tests: the chain of a cluster of PBFT sites with four servers each, and all its secret keys.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/features.h"
#include "common/rules_field.h"
#include "crypto/ed25519.h"
#include "crypto/ed25519_multi.h"
#include "protocol/epochs/draft.h"
#include "protocol/epochs/safety.h"
#include "protocol/epochs/tickets.h"
#include "wire/signing.h"

namespace steward::epochs {

class ChangingCluster {
 public:
  // Its clients are the operator "first", the operator "second" and "gateway".
  explicit ChangingCluster(std::uint32_t sites = 3, Rules version = Rules::newest())
      : chain_(first_epoch(sites, version)) {}

  Chain& chain() { return chain_; }
  const Epoch& now() const { return chain_.current(); }
  const crypto::Signer& signer(const Bytes& key) const { return *signers_.at(key); }
  const Bytes& client(std::size_t number) const {
    return chain_.epochs().front()->keys->clients.at(number);
  }
  Bytes new_key() {
    std::shared_ptr<const crypto::Signer> made = crypto::Ed25519Signer::generate();
    return signers_.emplace(made->public_key(), made).first->first;
  }
  ServerConfig new_address() { return {"127.0.0.1", ++last_port_}; }

  static Result<crypto::SitePublicKeyPtr> site_key(const ClusterConfig& config, SiteId site,
                                                   const std::vector<Bytes>& servers) {
    const std::uint32_t threshold = threshold_for(config.sites[site]);
    return crypto::SitePublicKeyPtr(
        crypto::Ed25519MultiPublicKey::from_keys(threshold, servers).value());
  }
  wire::Configuration with_replaced(ServerId server) {
    Draft draft(now());
    draft.replace_server(server, new_key(), new_address());
    return draft.finish(site_key).value();
  }
  wire::SignedChange sign(const wire::Configuration& next, const std::set<Bytes>& absent = {},
                          std::size_t by = 0) const {
    return sign_change(chain_, encode_change(chain_, 0, &next, absent), signer(client(by)));
  }

  // Those of the current and the next configuration.
  std::set<Bytes> members_around(const wire::SignedChange& change) const {
    std::set<Bytes> keys;
    for (const EpochPtr& epoch : {chain_.epochs().back(), chain_.read(change).value().next}) {
      for (const Member& member : epoch->members()) keys.insert(member.key);
    }
    return keys;
  }
  // Later links list this ticket. They give every other voter one that no store has.
  void list(const wire::Ticket& ticket) { tickets_[ticket.key()] = ticket; }
  wire::EpochLink link(const wire::SignedChange& change, const std::set<Bytes>& voters,
                       BytesView state = "state") const {
    wire::EpochLink out;
    *out.mutable_change() = change;
    wire::EpochEnd& end = *out.mutable_end();
    end.set_epoch_id(now().id());
    end.set_change_digest(crypto::sha256(change.change()).str());
    end.mutable_state()->set_position(now().initial_state().position() + kEpochLength);
    end.mutable_state()->set_digest(crypto::sha256(state).str());
    end.set_rules(kRulesFieldLimit.number());
    if (const auto proposal = chain_.read(change))
      *out.mutable_tickets() = tickets(*proposal->next);
    end.set_tickets_digest(wire::digest_of(out.tickets()));
    for (const Bytes& key : voters) {
      wire::KeySignature& vote = *out.add_votes();
      vote.set_key(key);
      vote.set_signature(signer(key).sign(wire::end_statement(chain_.cluster_id(), end)));
    }
    return out;
  }
  Status bring_into_force(const wire::Configuration& next) {
    const wire::SignedChange change = sign(next);
    return chain_.append(link(change, members_around(change)));
  }

  static constexpr Sequence kEpochLength = 10;

 private:
  wire::Tickets tickets(const Epoch& next) const {
    constexpr std::uint64_t kUnknown = 0x7777777777777777;
    wire::Tickets all;
    for (const Member& member : next.members()) {
      if (!needs_ticket(next, member)) continue;
      *all.Add() = tickets_.contains(member.key) ? tickets_.at(member.key)
                                                 : make_ticket(member.key, kUnknown, kUnknown);
    }
    return all;
  }

  Chain first_epoch(std::uint32_t sites, Rules version) {
    ClusterConfig config;
    config.name = "changing";
    config.site_faults = (sites - 1) / 2;
    auto keys = std::make_shared<crypto::KeyDirectory>();
    for (SiteId id = 0; id < sites; ++id) {
      SiteConfig& site = config.sites.emplace_back();
      site.name = "site" + std::to_string(id);
      site.protocol = LocalProtocol::kPbft;
      site.faults = 1;
      std::vector<Bytes> servers;
      while (servers.size() < 4) {
        servers.push_back(new_key());
        site.servers.push_back(new_address());
      }
      keys->sites.push_back({servers, site_key(config, id, servers).value()});
    }
    keys->clients = {new_key(), new_key(), new_key()};
    keys->client_names = {"first", "second", "gateway"};
    keys->operators = {keys->clients[0], keys->clients[1]};
    keys->rules = version.number();
    keys->signatures = std::make_shared<crypto::Ed25519Verifier>();
    return {std::move(config), std::move(keys)};
  }

  std::map<Bytes, std::shared_ptr<const crypto::Signer>> signers_;
  std::map<Bytes, wire::Ticket> tickets_;
  std::uint16_t last_port_ = 7000;
  Chain chain_;
};

}  // namespace steward::epochs
