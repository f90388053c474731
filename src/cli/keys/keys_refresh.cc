#include <fmt/core.h>

#include <chrono>
#include <memory>
#include <thread>

#include "cli/client/operator_client.h"
#include "cli/keys/keys.h"
#include "cli/status/epoch_status.h"
#include "cli/status/key_shares.h"
#include "cli/status/reach.h"
#include "process/cluster_keys.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "wire/signing.h"

namespace steward::cli {
namespace {

struct KeysRefreshFlags {
  OperatorOptions connection;
  std::uint32_t site = 0;
  std::uint32_t wait_s = 60;
};

class Refresh {
 public:
  Refresh(const KeysRefreshFlags& flags, ClusterConfig config)
      : flags_(flags), config_(std::move(config)), faults_(config_.sites[flags.site].faults) {
    const SiteConfig& site = config_.sites[flags_.site];
    for (ServerIndex server = 0; server < site.servers.size(); ++server) {
      servers_.push_back({flags_.site, server});
    }
  }

  Result<Renewals> look() {
    wire::ClientMessage request;
    request.mutable_status_request()->set_id(1);
    const auto heard = ask(request, [](const auto& message) { return message.has_status_reply(); });
    if (!heard) return heard.error();
    statuses_.clear();
    for (const auto& [id, answer] : heard->answers) {
      if (answer.status_reply().site_key_scheme() == "bls12-381")
        statuses_[id] = answer.status_reply();
    }
    if (statuses_.size() > faults_) return renewals_of(statuses_, faults_);
    if (heard->answers.size() - statuses_.size() > faults_) {
      return bad_input(
          "this site's key is of another scheme; its servers can renew the shares of bls12-381 "
          "keys only. For rsa-shoup see 'steward keys redeal'");
    }
    return Error{ErrorCode::kUnavailable, fmt::format("only {} of the site's {} servers answer",
                                                      heard->answers.size(), servers_.size())};
  }

  // It looks until `enough` or until the time is over, and returns what it saw last. A site that
  // has answered once may be silent for a while.
  Result<Renewals> wait(const std::function<bool(const Renewals&)>& enough) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(flags_.wait_s);
    for (std::string shown;;) {
      auto now = look();
      if (now) has_answered_ = true;
      const bool is_done =
          now ? enough(*now) : !has_answered_ || now.error().code != ErrorCode::kUnavailable;
      if (is_done || std::chrono::steady_clock::now() >= deadline) return now;
      const std::string state = now ? now->phase : now.error().message;
      if (std::exchange(shown, state) != state) {
        process::remark("site {}: {}…\n", config_.sites[flags_.site].name, state);
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
  }

  Status order(std::uint64_t epoch) {
    const auto own = own_client(flags_.connection);
    if (!own) return own.error();
    if (!(*own)->keys().is_operator((*own)->signer->public_key())) {
      return bad_input("client '" + flags_.connection.client + "' is not an operator");
    }
    // Older cluster versions renew shares less safely, or not at all.
    if (Status upgraded = check_upgraded((*own)->chain.current(), statuses_); !upgraded) {
      return upgraded;
    }
    const wire::Domain domain = wire::domain_of((*own)->keys(), config_.epoch);
    wire::ClientMessage request;
    request.mutable_refresh_request()->set_id(1);
    wire::RefreshOrder* order = request.mutable_refresh_request()->mutable_order();
    order->set_site(flags_.site);
    order->set_share_epoch(epoch);
    order->set_client((*own)->signer->public_key());
    order->set_signature((*own)->signer->sign(wire::refresh_statement(domain, flags_.site, epoch)));
    const auto heard =
        ask(request, [](const auto& message) { return message.has_refresh_reply(); });
    return heard ? Status() : Status(heard.error());
  }

  // Who has not said, at the last look, that it took part in a renewal after this epoch.
  std::set<ServerId> unconfirmed(std::uint64_t epoch) const {
    std::set<ServerId> left(servers_.begin(), servers_.end());
    for (const ServerId id : renewed_after(statuses_, epoch)) left.erase(id);
    return left;
  }

  void tell(const Renewals& before, const Renewals& now) const {
    const std::set<ServerId> left = unconfirmed(before.epoch);
    fmt::print("site {}: epoch {}, ", config_.sites[flags_.site].name, now.epoch);
    if (left.empty()) {
      fmt::print("all {} servers hold new shares\n", servers_.size());
    } else {
      fmt::print(
          "{} of {} servers hold new shares; not confirmed by {}. What was stolen from a server "
          "counts until it takes part: renew again when all are back\n",
          servers_.size() - left.size(), servers_.size(), labels_of(flags_.connection, left));
    }
  }

 private:
  Result<Heard> ask(const wire::ClientMessage& request,
                    const std::function<bool(const wire::ClientMessage&)>& is_answer) {
    return ask_servers(flags_.connection, config_, servers_, request, is_answer);
  }

  const KeysRefreshFlags& flags_;
  const ClusterConfig config_;
  const std::uint32_t faults_;
  bool has_answered_ = false;
  std::vector<ServerId> servers_;
  Statuses statuses_;
};

int run(const KeysRefreshFlags& flags) {
  auto config = config_as_named(flags.connection);
  if (!config) return process::report(config.error());
  if (Status site = process::check_site(*config, flags.site); !site)
    return process::report(site.error());
  Refresh refresh(flags, std::move(*config));
  // One that is under way may use keys that were made before a server was cleaned.
  const auto before = refresh.wait([](const Renewals& seen) { return seen.phase == "idle"; });
  if (!before) return process::report(before.error());
  if (before->phase != "idle") {
    return process::report(
        {ErrorCode::kUnavailable, fmt::format("an earlier renewal has not ended after {} s, and no "
                                              "order was given: see 'steward status'",
                                              flags.wait_s)});
  }
  if (const Status status = refresh.order(before->epoch); !status)
    return process::report(status.error());
  const auto now =
      refresh.wait([&](const Renewals&) { return refresh.unconfirmed(before->epoch).empty(); });
  if (!now) {
    return process::report(
        {now.error().code,
         now.error().message +
             "; the order was sent, and 'steward status' shows what comes of it"});
  }
  if (now->renewed <= before->epoch) {
    return process::report(
        {ErrorCode::kUnavailable,
         fmt::format("no shares are renewed after {} s (epoch {}, the servers are {}); "
                     "the order stands, and 'steward status' shows what comes of it",
                     flags.wait_s, now->epoch, now->phase)});
  }
  refresh.tell(*before, *now);
  return process::kExitOk;
}

}  // namespace

void add_keys_refresh(process::Verb keys, int& exit_code) {
  auto flags = std::make_shared<KeysRefreshFlags>();
  const process::Verb verb = keys.add_subcommand(
      "refresh",
      "Renew the shares of a site's BLS key while the cluster runs.\n"
      "The site's key does not change, and an attacker cannot combine old shares with\n"
      "new ones. Each server replaces its site.share file and overwrites the old one. A\n"
      "server that is down gets its new share when it returns. If it has missed more\n"
      "than 16 renewals, that takes a quorum of other servers. The site must use the\n"
      "scheme bls12-381. To renew on a schedule, set refresh_interval in the cluster\n"
      "file. This command also resumes a schedule that has paused for an absent server.");
  add_operator_options(verb, flags->connection);
  process::add_site_option(verb, flags->connection.cluster, flags->site,
                           "The site whose shares to renew")
      .required();
  verb.add_option("--wait", flags->wait_s, "Seconds to wait for the renewal to finish")
      .between(1, 3600)
      .show_default();
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
