#include "cli/snapshot/snapshot_servers.h"

#include <algorithm>
#include <chrono>

namespace steward::cli {
namespace {

constexpr Duration kPatienceWithSource = 20s;
constexpr Duration kPatienceWithConnection = 3s;
constexpr std::uint32_t kMostSourceFailures = 3;
constexpr int kMostReadyHandlers = 1024;
constexpr int kWeightOfFarTime = 16;

}  // namespace

Result<std::unique_ptr<SnapshotServers>> SnapshotServers::open(
    const gateway::ClusterBackendOptions& client) {
  std::unique_ptr<SnapshotServers> servers(new SnapshotServers(client));
  const ClusterConfig& config = client.config;
  for (SiteId id = 0; id < config.sites.size(); ++id) {
    if (id != client.site && !needs_several_sites(config)) continue;
    for (ServerIndex i = config.sites[id].first_holder(); i < config.sites[id].members(); ++i) {
      if (Status opened = servers->connect({id, i}, client.seed); !opened) return opened.error();
    }
  }
  const auto is_settled = [](const auto& entry) {
    return entry.second.is_down || entry.second.channel->connected();
  };
  servers->run_until([&] { return std::ranges::all_of(servers->sources_, is_settled); },
                     kPatienceWithConnection);
  return servers;
}

Status SnapshotServers::connect(ServerId id, const Bytes& seed) {
  net::ClientChannelOptions options;
  options.host = config_.sites[id.site].member(id.server).host;
  options.port = config_.sites[id.site].member(id.server).port;
  options.server_key = keys_.sites[id.site].member(id.server);
  options.seed = seed;
  Source& source = sources_[id];
  net::ClientChannelCallbacks callbacks;
  callbacks.on_up = [this, &source] {
    source.is_down = false;
    if (hold_ && !source.reply) (void)source.channel->send(hold_);
  };
  callbacks.on_down = [&source](const std::string&) { source.is_down = true; };
  callbacks.on_frame = [this, &source](const Bytes& frame) {
    wire::ClientMessage message;
    if (source.reply || !message.ParseFromString(frame) || !message.has_snapshot_reply()) return;
    if (message.snapshot_reply().id() != request_) return;
    source.reply = std::move(*message.mutable_snapshot_reply());
  };
  auto channel = net::ClientChannel::open(context_, std::move(options), std::move(callbacks));
  if (!channel) return channel.error();
  source.channel = *std::move(channel);
  return {};
}

std::shared_ptr<const Bytes> SnapshotServers::new_request(Sequence sequence,
                                                          const wire::StateRequest* part) {
  for (auto& [id, source] : sources_) source.reply.reset();
  wire::ClientMessage message;
  wire::SnapshotRequest& request = *message.mutable_snapshot_request();
  request.set_id(++request_);
  request.set_sequence(sequence);
  if (part != nullptr) *request.mutable_part() = *part;
  return std::make_shared<const Bytes>(message.SerializeAsString());
}

void SnapshotServers::run_until(const std::function<bool()>& is_done, Duration patience) {
  const auto end = std::chrono::steady_clock::now() + patience;
  context_.restart();
  // A server that floods the connection always has something ready.
  for (int i = 0; i < kMostReadyHandlers && context_.poll_one() > 0; ++i) {
  }
  while (!is_done() && context_.run_one_until(end) > 0) {
  }
}

// --- certifying

void SnapshotServers::hold(Sequence sequence) {
  hold_ = new_request(sequence, nullptr);
  signed_.clear();
  for (auto& [id, source] : sources_) (void)source.channel->send(hold_);
  run_until([] { return true; }, Duration(0));
}

bool SnapshotServers::have_all_answered() const {
  return std::ranges::all_of(
      sources_, [](const auto& entry) { return entry.second.reply || entry.second.is_down; });
}

std::optional<SnapshotCertificate> SnapshotServers::certificate(Duration patience) {
  run_until([this] { return best_certificate() || have_all_answered(); }, patience);
  return best_certificate();
}

std::optional<SnapshotCertificate> SnapshotServers::newest_certificate(Duration patience) {
  run_until([this] { return have_all_answered(); }, patience);
  return best_certificate();
}

// Each signature is checked once, and then taken out of its reply.
std::optional<SnapshotCertificate> SnapshotServers::best_certificate() {
  for (auto& [id, source] : sources_) {
    if (!source.reply || source.reply->signature().empty()) continue;
    const Bytes signature = std::exchange(*source.reply->mutable_signature(), {});
    const auto digest = crypto::Digest::from(source.reply->digest());
    if (!digest) continue;
    const SnapshotCertificate claim{source.reply->sequence(), *digest, {}};
    if (!is_signed_by(config_, keys_, claim, id, signature)) continue;
    signed_.try_emplace({claim.sequence, claim.digest}, claim).first->second.signatures[id] =
        signature;
  }
  std::optional<SnapshotCertificate> newest;
  for (const auto& [state, certificate] : signed_) {
    if (has_enough_signers(config_, certificate)) newest = certificate;
  }
  return newest;
}

// --- fetching

// The servers share the time, so that a slow one gets few requests and all keep holding the state.
// Those of other sites get a smaller share.
SnapshotServers::Source* SnapshotServers::next_source() {
  Source* best = nullptr;
  Duration best_rank{0};
  for (auto& [id, source] : sources_) {
    const Duration rank = source.spent * (id.site == site_ ? 1 : kWeightOfFarTime);
    if (source.failures >= kMostSourceFailures || (best != nullptr && best_rank <= rank)) continue;
    best = &source;
    best_rank = rank;
  }
  return best;
}

Status SnapshotServers::advance(Sequence sequence, state::SnapshotWalk& walk) {
  hold_.reset();
  const wire::StateRequest part = walk.request();
  while (Source* source = next_source()) {
    const auto begun = std::chrono::steady_clock::now();
    run_until([&] { return source->channel->connected(); }, kPatienceWithConnection);
    if (source->channel->send(new_request(sequence, &part))) {
      run_until([&] { return source->reply || source->is_down; }, kPatienceWithSource);
    }
    const auto took =
        std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - begun);
    const bool has_given = source->reply && walk.take(source->reply->part());
    source->spent += has_given ? took : std::max<Duration>(took, 1s);
    source->failures = has_given ? 0 : source->failures + 1;
    if (has_given) return {};
  }
  return Error{ErrorCode::kUnavailable,
               "no server supplies the snapshot any more: see `steward status`, and try again or "
               "with another --site"};
}

}  // namespace steward::cli
