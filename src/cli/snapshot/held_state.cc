#include "cli/snapshot/held_state.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "cli/client/own_rule.h"
#include "cli/snapshot/progress.h"
#include "process/backend.h"
#include "process/output.h"
#include "wire/restore.pb.h"

namespace steward::cli {
namespace {

constexpr Duration kPatienceWithSigners = 5s;
// How far ahead of the cluster each attempt asks for a state, in sequence numbers.
constexpr std::array<Sequence, 6> kLeads = {0, 4, 16, 64, 256, 1024};

Error uncertified(const ClusterConfig& config) {
  return {
      ErrorCode::kUnavailable,
      fmt::format(
          "too few servers{} certify one state: see `steward status`, and try another "
          "--site. No server makes a snapshot for a key that may not read everything, unless the "
          "required operators have agreed with `steward approve --snapshot-by`",
          needs_several_sites(config) ? " or sites" : "")};
}

// An empty restore step changes nothing, and tells where the order stands.
Status order_nothing(SiteClient& client) {
  const auto ordered = client.restore({});
  return ordered ? Status() : ordered.error();
}

// Servers ignore the requests of a key that may not read everything. `progress` is the answer to an
// empty restore step. During a restore a read would wait, and the snapshot is refused anyway.
Status check_may_take_snapshot(SiteClient& client, SnapshotServers& servers,
                               const ClusterConfig& config, const Bytes& progress) {
  wire::RestoreProgress restore;
  if (restore.ParseFromString(progress) && restore.phase() == wire::RestoreProgress::UNDER_WAY) {
    return {};
  }
  Status may_read =
      OwnRule::ask_any_service(client, config.accountability.enabled).check_reads_everything();
  if (may_read || !client.needs_approval()) return may_read;
  const Bytes own = client.signer().public_key();
  const std::uint32_t consents = servers.consents(own);
  if (consents >= client.keys().operators_needed) return {};
  return Error{
      ErrorCode::kUnhealthy,
      fmt::format("a snapshot shows all data, and {} of {} operators have agreed to it. Use an "
                  "auditor's key (`steward client add --auditor`), or repeat this command after "
                  "the next operator has run `steward approve --snapshot-by {}`",
                  consents, client.keys().operators_needed, client.keys().with_names(to_hex(own)))};
}

// The client has just had an update ordered. The servers must hear of a position before they pass
// it, and the client's updates then take the cluster there even if all others fall silent.
Result<SnapshotCertificate> certify_recent(const ClusterConfig& config, SiteClient& client,
                                           SnapshotServers& servers, const bool& has_epoch_ended) {
  const Sequence first = client.seen();
  for (const Sequence lead : kLeads) {
    // The code of this error tells the caller that no other site would do better.
    if (has_epoch_ended) {
      return Error{ErrorCode::kUnhealthy,
                   "the configuration has changed while the servers certified a state: see "
                   "`steward status`, and repeat the command"};
    }
    const Sequence target = client.seen() + lead;
    servers.hold(target);
    while (client.seen() < target) {
      if (Status ordered = order_nothing(client); !ordered) return ordered.error();
      (void)servers.certificate(Duration(0));
    }
    const auto certificate = servers.certificate(kPatienceWithSigners);
    if (certificate && certificate->sequence >= first) return *certificate;
    if (Status ordered = order_nothing(client); !ordered) return ordered.error();
  }
  return uncertified(config);
}

Result<SnapshotCertificate> certify_present(const ClusterConfig& config, SnapshotServers& servers) {
  servers.hold(0);
  const auto certificate = servers.newest_certificate(kPatienceWithSigners);
  if (!certificate) return uncertified(config);
  if (certificate->sequence > 0) return *certificate;
  return Error{ErrorCode::kUnavailable,
               "the cluster cannot order updates, and the servers that answer have executed "
               "nothing: try another --site"};
}

}  // namespace

Result<std::unique_ptr<HeldState>> HeldState::open(const process::OwnClient& own,
                                                   const Options& options) {
  std::unique_ptr<HeldState> held(new HeldState());
  if (Status certified = held->certify(own, options); !certified) return certified.error();
  return held;
}

Status HeldState::certify(const process::OwnClient& own, const Options& options) {
  connect::ClusterBackendOptions backend = process::backend_of(own, options.site);
  const ClusterConfig& config = backend.config;
  backend.deadline = options.deadline;
  backend.needs_several_sites = !options.trusts_site && needs_several_sites(config);
  backend.on_new_epoch = [this](const epochs::Chain&) { has_epoch_ended_ = true; };
  auto client = SiteClient::open(backend);
  if (!client) return client.error();
  client_ = *std::move(client);
  is_recent_ = options.age == Age::kRecent;
  const Result<Bytes> ordered = is_recent_ ? client_->restore({}) : Bytes();
  if (!ordered) return ordered.error();
  auto servers = SnapshotServers::open(own, options.site, options.trusts_site);
  if (!servers) return servers.error();
  servers_ = *std::move(servers);
  if (is_recent_) {
    Status allowed = check_may_take_snapshot(*client_, *servers_, config, *ordered);
    if (!allowed) return allowed;
  }
  auto certificate = is_recent_ ? certify_recent(config, *client_, *servers_, has_epoch_ended_)
                                : certify_present(config, *servers_);
  if (!certificate) return certificate.error();
  certificate_ = *std::move(certificate);
  return {};
}

Status HeldState::read(state::SnapshotWalk::Visitor visitor,
                       const std::function<Status()>& after_part) {
  state::SnapshotWalk walk(certificate_.digest, std::move(visitor));
  WalkProgress progress("fetching");
  while (!walk.is_complete()) {
    Status status = servers_->advance(certificate_.sequence, walk);
    if (status && after_part) status = after_part();
    if (!status) return status;
    progress.show(walk);
  }
  return {};
}

bool follow_to_next_epoch(process::OwnClient& own, SiteId& site) {
  const std::string name = own.config().sites[site].name;
  const std::uint32_t before = own.chain.current().number;
  (void)own.files.extend(own.chain);  // All members that it knows may have retired.
  process::follow_cluster(own);
  if (own.chain.current().number == before) return false;
  process::remark("the configuration has changed; going on with the state of epoch {}\n",
                  own.chain.current().number);
  site = epochs::find_site(own.config(), name).value_or(0);
  return true;
}

}  // namespace steward::cli
