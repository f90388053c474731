#include "replica/server.h"

#include "common/check.h"
#include "replica/composed_server.h"
#include "replica/steward_server.h"
#include "wire/limits.h"
#include "wire/signing.h"

namespace steward::replica {
namespace {

// Empty batches come at least as often, in parts of the time-out after which a leader is replaced:
// well before one of them would be late.
constexpr int kSlowestEmptyPart = 16;

agreement::Options local_options(const ClusterConfig& config, ServerId self,
                                 const ordering::Readmission& readmission) {
  agreement::Options options;
  options.self = self.server;
  options.quorums = config.sites[self.site].quorums();
  options.window = config.ordering.local_window;
  options.checkpoint_interval = config.ordering.checkpoint_interval;
  options.status_interval = config.timeouts.status_interval;
  options.idle_status_interval = config.timeouts.idle_status_interval;
  options.view_change_timeout = config.timeouts.view_change;
  options.view_change_cap = config.timeouts.view_change_cap;
  options.adapts_lateness = true;
  options.voting = readmission.voting();
  options.since = readmission.life().since();
  options.born = readmission.births();
  return options;
}

// Each site stores and forwards a whole batch. If a batch takes long on a link, the clients that it
// answers form the next one, and the link stands idle while the sites verify it. A batch therefore
// holds about as many small updates as a link carries in 50 ms.
std::size_t local_batch_items(const ClusterConfig& config) {
  constexpr std::uint64_t kBitsPerSecondForEachItem = 80'000;
  constexpr std::uint64_t kLeastItems = 128;
  if (!config.ordering.optimised) return 1;
  const std::uint64_t rate = config.topology.wide.rate_bits_per_s;
  if (config.sites.size() == 1 || rate == 0) return config.ordering.max_batch_items;
  return std::min<std::uint64_t>(config.ordering.max_batch_items,
                                 std::max(rate / kBitsPerSecondForEachItem, kLeastItems));
}

site::EventQueue::Limits queue_limits(const ClusterConfig& config) {
  site::EventQueue::Limits limits;
  limits.batch_items = local_batch_items(config);
  limits.batch_bytes = config.ordering.max_batch_bytes;
  limits.link_entries = 2 * config.ordering.link_window;
  limits.link_bytes = 16 << 20;
  limits.total_bytes += (config.sites.size() - 1) * limits.link_bytes;
  return limits;
}

}  // namespace

ComposedServer::ComposedServer(Options options)
    : CommonServer(options, {false,
                             {ordering::Readmission::kIntervals *
                                  options.config.ordering.checkpoint_interval,
                              options.config.timeouts.view_change / kSlowestEmptyPart}}),
      signs_(site_.protocol == LocalProtocol::kPbft),
      machine_(config_, domain_, self_.site, keys_->sites[self_.site].site, execution_),
      proposals_(false, site_.servers.size(), evidence_, *this),
      site_proposals_(true, config_.sites.size(), evidence_, *this),
      queue_(queue_limits(config_), self_.site),
      keeper_(self_.server, std::move(options.share), execution_.rules()),
      forwarder_(config_, self_) {
  queue_.hold_back_unless([this](const wire::SiteData& data) { return is_ready(data); });
}

Status ComposedServer::open_core(const std::vector<agreement::Record>& records) {
  const auto protocol = site_.protocol == LocalProtocol::kPbft ? agreement::Protocol::kPbft
                                                               : agreement::Protocol::kPaxos;
  agreement::Options options = local_options(config_, self_, *readmission_);
  options.has_terms = term_.is_enabled();
  auto core = agreement::open_core(protocol, options, records);
  if (!core) return core.error();
  core_ = std::move(*core);
  return {};
}

void ComposedServer::replay() {
  agreement::Actions actions;
  core_->start(actions);
  apply(std::move(actions));
  report_checkpoints();
}

void ComposedServer::resume() {
  const auto newest = snapshots_.newest();
  const bool certified = newest && newest->first % config_.ordering.checkpoint_interval == 0;
  if (certified && newest->first > core_->progress().stable) {
    step_core(agreement::CheckpointTaken{newest->first, newest->second});
  }
  resume_from_state();
  others_lagged_ = execution_.executed();
  start_.doubted_at_once = doubts();
}

void ComposedServer::hear(FromServer input) {
  std::visit([&](const auto& message) { on(input.from, message); }, *input.message);
}

void ComposedServer::hear(FromClient input) {
  std::visit([&](const auto& message) { on(input.connection, message); }, *input.message);
}

void ComposedServer::signing_done(const site::SigningResult& result) {
  CommonServer::signing_done(result);
  site::KeeperActions renewal;
  keeper_.on_result(machine_.key_refresh(), result, renewal);
  apply(std::move(renewal));
}

void ComposedServer::fired(step::TimerClass timer_class, std::uint64_t number) {
  const auto site = static_cast<SiteId>(number);
  if (timer_class == step::TimerClass::kCore) {
    step_core(agreement::TimerFired{static_cast<agreement::TimerId>(number)});
  } else if (timer_class == step::TimerClass::kLogicalMachine) {
    on_lm_timer(number);
  } else if (timer_class == step::TimerClass::kRetransmit) {
    site::blink::ForwarderActions actions;
    forwarder_.on_retransmit_timer(site, machine_, signing_, actions);
    apply(std::move(actions));
  } else if (timer_class == step::TimerClass::kAckRepeat) {
    forwarder_.on_ack_timer({static_cast<SiteId>(number >> 32), static_cast<ServerIndex>(number)});
  } else if (timer_class == step::TimerClass::kRefresh) {
    on_refresh_timer();
  } else if (timer_class == step::TimerClass::kForward) {
    forward_timer_ = false;
    flush_forward();
  } else if (timer_class == step::TimerClass::kLate) {
    late_timer_ = false;
    watch_forwarded();
  } else if (timer_class == step::TimerClass::kDoubt) {
    start_.timer = false;
  } else if (timer_class == step::TimerClass::kGreeting) {
    on_greeting_timer();
  } else {
    STEWARD_CHECK(timer_class == step::TimerClass::kWatch);  // else a timer nobody set
    watch_timer_ = false;
    watch_queues();
  }
}

void ComposedServer::settle() {
  ordering::Readmission::Actions readmission;
  readmission_->observe(standing(), readmission);
  apply(std::move(readmission));
  follow_start();
  follow_greetings();
  follow_start_wait();
  follow_term();
  follow_view();
  follow_leader_site();
  ask_for_checkpoints();
  follow_awaited();
  follow_wanted_state();
  answer_clients();
  propose();
  expect_work();
  ask_for_shares();
}

wire::StatusReply ComposedServer::status() {
  wire::StatusReply reply;
  add_common_status(reply);
  const agreement::Progress local = core_->progress();
  reply.set_local_view(local.view);
  reply.set_local_leader(local.leader);
  reply.set_local_changing(local.changing);
  reply.set_local_committed(local.committed);
  reply.set_local_stable(local.stable);
  reply.set_wide_view(machine_.wide().view);
  reply.set_wide_changing(machine_.wide().changing);
  reply.set_leader_site(machine_.leader_site());
  reply.set_site_silence(site_silence());
  reply.set_queued_events(queue_.size() + machine_.pending_updates().size());
  reply.set_updates_wait(updates_wait());
  for (const auto& [site, link] : machine_.links()) {
    wire::LinkStatus* out = reply.add_links();
    const site::blink::VirtualLink current = forwarder_.current(site, link);
    out->set_site(site);
    out->set_forwarder(current.forwarder);
    out->set_peer(current.peer);
    out->set_next_out(link.next_out());
    out->set_acked(link.acknowledged());
    out->set_next_in(link.next_in());
    out->set_failures(link.failures());
  }
  wire::add_counters(reply, "local.", core_->rejections());
  wire::add_counters(reply, "machine.", machine_.rejections());
  wire::add_counters(reply, "wide.", machine_.wide_core().rejections());
  add_key_status(reply);
  return reply;
}

void ComposedServer::check_invariants() const {
  if (waits_for_repair()) return;
  core_->check_invariants();
  machine_.check_invariants();
  STEWARD_CHECK(machine_.executed() >= core_->progress().stable);
  STEWARD_CHECK(machine_.executed() <= core_->progress().committed || snapshots_.fetching());
}

// --- the public face

Result<std::unique_ptr<Server>> Server::open(Options options, const storage::Store& store) {
  const auto opened = [&store](auto server) -> Result<std::unique_ptr<Server>> {
    const Status status = server->open(store);
    if (!status) return status.error();
    return std::unique_ptr<Server>(std::move(server));
  };
  if (options.config.wide == WideProtocol::kSteward) {
    return opened(std::make_unique<StewardServer>(std::move(options)));
  }
  return opened(std::make_unique<ComposedServer>(std::move(options)));
}

}  // namespace steward::replica
