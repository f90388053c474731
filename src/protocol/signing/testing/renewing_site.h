// The replicated and the private side of a renewal together, over real BLS keys; for tests.
#pragma once

#include <gtest/gtest.h>

#include <functional>

#include "crypto/bls.h"
#include "crypto/testing/lying_deal.h"
#include "protocol/signing/share_keeper.h"

namespace steward::site::renewing {

using Phase = KeyRenewal::Phase;

// One site. Messages of servers are ordered as they come; each server executes the log when told.
class Site {
 public:
  Site(std::uint32_t servers, std::uint32_t faults)
      : quorums_{servers, faults, true},
        deal_(crypto::deal_bls(quorums_.quorum(), servers).value()) {
    for (ServerIndex self = 0; self < servers; ++self) {
      servers_.push_back(fresh_server(self, deal_.shares[self], deal_.shares[self]->encoded()));
      follow(self);
    }
  }

  void order(std::uint64_t epoch) {
    log_.emplace_back([epoch](KeyRenewal& refresh) { return refresh.on_order(epoch); });
  }
  void set_rules(std::uint32_t rules) {
    log_.emplace_back([rules](KeyRenewal& refresh) -> Refusal {
      refresh.set_rules(Rules(rules));
      return nullptr;
    });
  }
  void renew() {
    order(refresh().key()->epoch());
    settle();
  }
  void renew_on_schedule() {
    log_.emplace_back([](KeyRenewal& refresh) { return refresh.on_interval(); });
    settle();
  }
  void phase_timer() {
    log_.emplace_back([](KeyRenewal& refresh) { return refresh.on_phase_timer(); });
  }
  void say(ServerIndex from, wire::RefreshMessage message) {
    log_.emplace_back([from, message = std::move(message)](KeyRenewal& refresh) {
      return refresh.on_message(from, message);
    });
  }

  // Everybody who is not away executes all there is, and what follows from it.
  void run() {
    for (bool any = true; any;) {
      any = false;
      for (ServerIndex self = 0; self < servers_.size(); ++self) {
        if (!away.contains(self)) any = execute(self) || any;
      }
    }
  }
  // With those who never answer, each phase ends by its timer.
  void settle() {
    run();
    for (int phase = 0; phase < 3 && refresh().phase() != Phase::kIdle; ++phase) {
      phase_timer();
      run();
    }
  }
  bool execute(ServerIndex self) {
    if (servers_[self]->executed == log_.size()) return false;
    while (servers_[self]->executed < log_.size()) {
      Server& server = *servers_[self];
      Refusal rejected = log_[server.executed++](server.refresh);
      if (rejected != nullptr && self == 0) rejections.emplace_back(rejected->status_key);
      server.refresh.check_invariants();
      follow(self);
      // Not for ever: a restarted server deals anew, which is one more thing to execute.
      const bool due = restart_every != 0 && ++executions_ % restart_every == 0;
      if (due && executions_ < 60) restart(self);
    }
    return true;
  }
  void follow(ServerIndex self) {
    KeeperActions actions;
    servers_[self]->keeper.follow(servers_[self]->refresh, actions);
    apply(self, std::move(actions));
  }

  const crypto::BlsPublicKey& key() const { return *deal_.key; }
  const KeyRenewal& refresh(ServerIndex self = 0) const { return servers_[self]->refresh; }
  crypto::ShareEpoch epoch(ServerIndex self) const { return servers_[self]->keeper.epoch(); }

  // From its share file and its state, saved and loaded.
  void restart(ServerIndex self) {
    Server& server = *servers_[self];
    PageChanges changes;
    server.refresh.collect(changes, 100);
    std::map<PageKey, Bytes> pages = server.pages;
    for (const auto& [key, content] : changes) {
      pages.erase(key);
      if (content) pages[key] = *content;
    }
    const crypto::SiteKeySharePtr share = stored(self);
    auto fresh = fresh_server(self, share, std::move(server.file));
    fresh->executed = server.executed;
    fresh->pages = pages;
    ASSERT_TRUE(fresh->refresh.load(pages, 100));
    servers_[self] = std::move(fresh);
    follow(self);
  }
  // Skips the log, as a server does that fetches a snapshot.
  void install(ServerIndex self, ServerIndex source) {
    PageChanges changes;
    servers_[source]->refresh.collect(changes, 100);
    std::map<PageKey, Bytes> pages;
    for (const auto& [key, content] : changes) {
      if (content) pages[key] = *content;
    }
    ASSERT_TRUE(servers_[self]->refresh.load(pages, 100));
    servers_[self]->executed = servers_[source]->executed;
    follow(self);
  }
  // With this in its file, and all of the log to be executed again.
  void replay(ServerIndex self, const crypto::SiteKeySharePtr& share) {
    servers_[self] = fresh_server(self, share, share->encoded());
    follow(self);
  }
  // All keep their files, and only so many events of the log.
  void forget(std::size_t kept = 0) {
    log_.resize(kept);
    for (ServerIndex self = 0; self < servers_.size(); ++self) replay(self, stored(self));
  }
  std::size_t events() const { return log_.size(); }
  crypto::SiteKeySharePtr stored(ServerIndex self) const {
    return deal_.key->decode_share(self, servers_[self]->file.view());
  }

  // Do these servers sign with what they hold now?
  bool sign(const std::vector<ServerIndex>& signers) const {
    std::vector<crypto::SignatureShare> shares;
    for (const ServerIndex self : signers) {
      const SigningKeysPtr& keys = servers_[self]->keys;
      if (!keys->share) return false;
      shares.push_back({self, keys->share->share("message")});
      if (!keys->key->verify_share("message", shares.back())) return false;
    }
    const auto signature = deal_.key->combine("message", shares);
    return signature.ok() && deal_.key->verify("message", *signature);
  }

  // What a server says may be changed on its way, or (nullopt) kept back.
  std::function<std::optional<wire::RefreshMessage>(ServerIndex, wire::RefreshMessage)> tamper;
  std::set<ServerIndex> away;
  std::size_t restart_every = 0;        // executions, of all servers together; 0: never
  std::vector<std::string> rejections;  // of server 0

 private:
  struct Server {
    Server(const Site& site, ServerIndex self, crypto::SiteKeySharePtr share,
           crypto::SecretBytes stored)
        : refresh(site.deal_.key, site.quorums_, site.domain_, 0, Rules::newest()),
          keeper(self, std::move(share), Rules::newest()),
          file(std::move(stored)) {}

    KeyRenewal refresh;
    ShareKeeper keeper;
    crypto::SecretBytes file;
    SigningKeysPtr keys;
    std::size_t executed = 0;
    std::map<PageKey, Bytes> pages = {};  // as last saved
  };

  std::unique_ptr<Server> fresh_server(ServerIndex self, crypto::SiteKeySharePtr share,
                                       crypto::SecretBytes file) {
    return std::make_unique<Server>(*this, self, std::move(share), std::move(file));
  }

  void apply(ServerIndex self, KeeperActions actions) {
    Server& server = *servers_[self];
    if (actions.new_share) server.file = std::move(*actions.new_share);
    if (actions.keys) server.keys = *actions.keys;
    for (wire::RefreshMessage& message : actions.messages) {
      std::optional<wire::RefreshMessage> sent = std::move(message);
      if (tamper) sent = tamper(self, std::move(*sent));
      if (sent) say(self, std::move(*sent));
    }
    for (const SigningJob& job : actions.jobs) {
      Bytes entropy(32, static_cast<char>(self));
      append_u64(entropy, ++jobs_);
      KeeperActions more;
      server.keeper.on_result(server.refresh, run_signing_job(job, entropy), more);
      apply(self, std::move(more));
    }
  }

  const Quorums quorums_;
  const wire::Domain domain_{"cluster", 0};
  const crypto::BlsKeyDeal deal_;
  std::vector<std::unique_ptr<Server>> servers_;
  std::vector<std::function<Refusal(KeyRenewal&)>> log_;
  std::uint64_t jobs_ = 0;
  std::size_t executions_ = 0;
};

// `dealer` cheats `holder`.
inline auto cheat(const Site& site, ServerIndex dealer, ServerIndex holder) {
  return [=, &site](ServerIndex from, wire::RefreshMessage message) {
    if (from == dealer && message.has_deal()) {
      const crypto::Deal blank = site.refresh(dealer).deals().blank_deal(dealer);
      message.mutable_deal()->set_deal(crypto::testing::lying_deal(site.key(), blank, holder).deal);
    }
    return std::optional(std::move(message));
  };
}

}  // namespace steward::site::renewing
