#include "protocol/site/logical_machine.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/check.h"
#include "crypto/merkle.h"
#include "protocol/site/blink/acknowledgement.h"
#include "protocol/site/wide_ballot.h"

namespace steward::site {
namespace {

// These keys divide the pages of a snapshot among the parts. All parts share the first page.
constexpr PageKey kMachinePage = 0;
constexpr PageKey kWidePages = 1;
constexpr PageKey kWidePagesEnd = 1 << 16;
constexpr PageKey kKeyRenewalPages = 1 << 17;
constexpr PageKey kLinkPages = 1 << 19;

// No window of a link is full with so few bytes (blink/forwarder.cc).
constexpr std::size_t kBytesOfCalmLink = 32 << 10;

bool is_calm(const blink::Link& link) {
  return link.queued_bytes() < kBytesOfCalmLink && link.failures() == 0 && !link.silent();
}

bool is_signed_by_quorum(const wire::LmTimeout& timeout, const SiteConfig& site) {
  return signers_of(timeout).size() >= site.quorums().quorum();
}

void count_new_bytes(const wire::LmEvent& event, const Bytes& item, LmOutputs& out) {
  (event.has_site_data() ? out.taken_bytes : out.update_bytes.emplace_back()) += item.size();
}

// Until this raise, the core has ignored that other sites agree to leave their view.
bool begins_to_agree(Rules before, Rules now) {
  return !before.has(Feature::kJointViewChanges) && now.has(Feature::kJointViewChanges);
}

void note_renewal(const std::optional<RenewalSlot>& slot, LmOutputs& out) {
  out.renews = true;
  if (slot) out.filled.push_back(*slot);
}

}  // namespace

LogicalMachine::LogicalMachine(const ClusterConfig& config, wire::Domain domain, SiteId self,
                               crypto::SitePublicKeyPtr key, Application& application)
    : config_(config),
      domain_(std::move(domain)),
      self_(self),
      application_(application),
      memory_(self, config.quorums(), config.ordering.wide_checkpoint_interval),
      links_(config, self, memory_, timers_, rejections_),
      wanted_(self, config.ordering.wide_checkpoint_interval, application, timers_, rejections_),
      wide_(config, self, application, memory_, timers_, links_, wanted_, rejections_),
      incarnation_(config, self, memory_, timers_, links_, wide_, rejections_),
      renewal_(std::move(key), config.sites[self].quorums(), domain_, self, application.rules()) {
  LmOutputs unused;  // The server finds these timers through armed_timers().
  if (renewal_.possible() && config.crypto.refresh_interval > Duration(0)) {
    timers_.arm(kRenewalIntervalTimer, config.crypto.refresh_interval, unused);
  }
  if (application.initial_state()) wanted_.want_initial_state(unused);
}

void LogicalMachine::execute(Sequence local, const wire::Batch& batch, LmOutputs& out) {
  STEWARD_CHECK(local == executed_ + 1);
  renewal_.set_rules(refresh_rules());
  const Rules first_rules = application_.rules();
  links_.set_rules(first_rules);
  bool is_spare = true;
  for (const Bytes& item : batch.items) {
    wire::LmEvent event;
    if (!event.ParseFromString(item)) {
      rejections_.increment(counters::kBadEvent);
      continue;
    }
    is_spare = is_spare && event.has_site_data() && decides_nothing(event.site_data());
    const std::size_t taken = out.updates.size() + out.taken.size();
    if (event.has_client_update()) wide_.on_client_update(event.client_update(), out);
    if (event.has_site_data()) on_site_data(event.site_data(), out);
    if (out.updates.size() + out.taken.size() > taken) count_new_bytes(event, item, out);
    if (event.has_timeout()) on_timeout(event.timeout(), out);
    if (event.has_refresh() || event.has_refresh_order()) note_renewal(renewal_slot(item), out);
    if (event.has_refresh()) on_renewal_message(event.refresh(), out);
    if (event.has_refresh_order()) on_renewal_command(event.refresh_order(), out);
  }
  // The leader has postponed these votes, so their acknowledgement must not wait a second time.
  if (is_spare && !out.taken.empty()) links_.send_acknowledgement();
  // The order of these stages is replicated state, since it numbers the messages and the timers.
  const auto& target = wanted_.target();
  if (target && wide_.has_reached(target->certificate.sequence())) wanted_.forget(out);
  if (wide_.catch_up(out) || begins_to_agree(first_rules, application_.rules())) {
    ask_all_sites_again(out);
  }
  wide_.propose_pending(out);
  if (application_.is_changing() && renewal_.yield_to_change()) {
    out.renews = true;
    follow_renewal(nullptr, out);
  }
  incarnation_.finish_batch(out);
  wide_.finish_batch(out);
  sign_outputs(local, out);
  links_.follow_raise(application_.rules(), out);
  links_.monitor_all(out);
  executed_ = local;
}

// --- data of other sites

bool LogicalMachine::decides_nothing(const wire::SiteData& data) const {
  const auto link = links().find(data.site());
  const bool may_postpone = application_.rules().has(Feature::kPostponedBatches) &&
                            updates_per_proposal(config_.ordering) > 1;
  if (!may_postpone || link == links().end()) return false;
  // The questions and answers of a site that may have lost its state travel in acknowledgements.
  const bool is_in_doubt = wide_.is_held() || memory_.learns() || !links_.listens_to(data.site());
  if (is_in_doubt || blink::acknowledgement_for(self_, data).link.memory().asks() != 0)
    return false;
  return std::ranges::all_of(data.leaves(), [&](const wire::Leaf& leaf) {
    if (leaf.type() == wire::LEAF_ACK) return is_calm(link->second);
    wire::AgreementMessage body;
    return leaf.type() == wire::LEAF_MESSAGE && leaf.attachment().empty() &&
           body.ParseFromString(leaf.body()) && is_late_vote(body, wide());
  });
}

void LogicalMachine::on_site_data(const wire::SiteData& data, LmOutputs& out) {
  if (!links().contains(data.site())) return rejections_.increment(counters::kUnknownSite);
  out.heard_from.insert(data.site());
  for (const wire::Leaf& leaf : data.leaves()) {
    if (leaf.type() == wire::LEAF_ACK) {
      on_acknowledgement(data.site(), leaf, out);
    } else {
      on_message(data, leaf, out);
    }
  }
}

void LogicalMachine::on_message(const wire::SiteData& data, const wire::Leaf& leaf,
                                LmOutputs& out) {
  if (!links_.take_message(data.site(), leaf, out)) return;
  if (leaf.type() == wire::LEAF_SKIP) return incarnation_.on_messages_lost(data.site(), out);
  if (leaf.type() == wire::LEAF_LIFE) return incarnation_.on_message(data, leaf, out);
  if (leaf.type() == wire::LEAF_UPDATE) return wide_.on_site_update(data.site(), leaf.body());
  if (leaf.type() == wire::LEAF_NAMES) return wide_.on_late_names(data.site(), leaf.body());
  wide_.on_message(data, leaf, out);
}

void LogicalMachine::on_acknowledgement(SiteId from, const wire::Leaf& leaf, LmOutputs& out) {
  wire::AckVector vector;
  if (!vector.ParseFromString(leaf.body())) return rejections_.increment(counters::kBadAck);
  const blink::Acknowledgement ours = blink::acknowledgement_for(self_, vector);
  if (!links_.take_ack_number(from, memory_.starts() > 0 ? ours.number : vector.number())) return;
  incarnation_.on_acknowledgement(from, ours.link, out);
  for (const wire::LinkAck& ack : vector.links()) {
    if (ack.site() != self_) continue;
    const SiteLinks::Acknowledged result = links_.acknowledge(from, ack.cumulative(), out);
    if (result == SiteLinks::Acknowledged::kNothingNew) continue;
    if (result == SiteLinks::Acknowledged::kResumed) incarnation_.on_link_resumed(from, out);
    links_.restart_timer_if_covered(from, out);
  }
}

// --- timeouts and votes

bool LogicalMachine::has_timer(LmTimerId timer) const {
  const auto number = static_cast<std::uint32_t>(timer);
  const auto vote = vote_of(timer);
  const bool has_executors = config_.sites[self_].has_executors();
  if (timer_kind(timer) == kWideTimer) return number <= kMaxWideTimer;
  if (timer_kind(timer) == kLinkTimer) return links().contains(number);
  if (timer == kRenewalPhaseTimer || timer == kRenewalIntervalTimer) return renewal_.possible();
  if (vote == SiteVote::kStart || (timer >= kSilentSitesTimer && timer <= kEmptyTimer)) {
    return !links().empty();
  }
  if (vote == SiteVote::kCheckpoint) return !links().empty() || has_executors;
  if (vote == SiteVote::kDigest || timer == kExecutorsTimer) return has_executors;
  if (vote == SiteVote::kSlowLeaderSite || timer == kBacklogTimer || timer == kReplayTimer) {
    return !links().empty();
  }
  return timer == kAckTimer || timer == kPendingTimer || is_state_vote(timer);
}

bool LogicalMachine::armed(LmTimerId timer, std::uint64_t generation) const {
  const auto vote = vote_of(timer);
  if (vote == SiteVote::kStart) return has_timer(timer) && generation == memory_.starts() + 1;
  if (vote == SiteVote::kCheckpoint) {
    return application_.rules().has(Feature::kRequestedWideCheckpoint) && has_timer(timer) &&
           wide_.may_propose() && generation == wide().committed + 1;
  }
  if (vote == SiteVote::kDigest) return wide_.awaits_digest(generation);
  if (vote == SiteVote::kSlowLeaderSite) return wide_.slowness_vote() == generation;
  return timers_.is_armed(timer, generation);
}

bool LogicalMachine::installs(const wire::Batch& batch) const {
  if (!wanted_.target()) return false;
  return std::ranges::any_of(batch.items, [this](const Bytes& item) {
    wire::LmEvent event;
    if (!event.ParseFromString(item)) return false;
    const wire::LmTimeout& vote = event.timeout();
    return vote_of(vote.timer()) == SiteVote::kStateHeld &&
           armed(vote.timer(), vote.generation()) &&
           is_signed_by_quorum(vote, config_.sites[self_]);
  });
}

void LogicalMachine::on_timeout(const wire::LmTimeout& timeout, LmOutputs& out) {
  const LmTimerId timer = timeout.timer();
  const LmTimerId kind = timer_kind(timer);
  const bool is_armed = armed(timer, timeout.generation());
  const bool has_quorum = is_signed_by_quorum(timeout, config_.sites[self_]);
  // The vote must stay in the queues. Otherwise a Byzantine leader could end each wait for it by
  // ordering it with too few signatures, and would never be suspected.
  if (is_armed && !has_quorum && is_state_vote(timer)) {
    return rejections_.increment(counters::kFewForState);
  }
  out.timeouts.emplace_back(timer, timeout.generation());
  if (!is_armed) return rejections_.increment(counters::kTimerNotArmed);
  // This rule holds only between sites whose servers can only crash, so no leader abuses it.
  if (!has_quorum && links_.lacks_forwarder(timeout)) {
    return rejections_.increment(counters::kFewForLink);
  }
  // A site that is held promises nothing, and cannot blame a leader site to which it does not
  // listen. A renewal must not be under way when an epoch ends.
  const bool is_put_off = (wide_.is_held() && (kind == kWideTimer || kind == kPendingTimer)) ||
                          (kind == kRenewalIntervalTimer && application_.is_changing());
  if (is_put_off) return timers_.arm_again(timer, out);
  timers_.expire(timer);
  if (const auto vote = vote_of(timer)) return on_vote(*vote, timeout, out);
  if (kind == kWideTimer) wide_.step(agreement::TimerFired{static_cast<std::uint32_t>(timer)}, out);
  if (kind == kPendingTimer) wide_.on_pending_timer(out);
  if (kind == kBacklogTimer) wide_.on_backlog_timer(out);
  if (kind == kExecutorsTimer && wide_.on_executors_timer()) ask_all_sites_again(out);
  if (kind == kAckTimer) links_.on_ack_timer();
  if (kind == kLinkTimer) links_.on_link_timeout(timeout, out);
  if (kind == kIncarnationTimers) incarnation_.on_timer(timer, out);
  if (kind == kRenewalPhaseTimer) follow_renewal(renewal_.on_phase_timer(), out);
  if (kind == kRenewalIntervalTimer) follow_renewal(renewal_.on_interval(), out);
}

void LogicalMachine::on_vote(SiteVote vote, const wire::LmTimeout& timeout, LmOutputs& out) {
  switch (vote) {
    case SiteVote::kStart:
      return incarnation_.on_start_vote(timeout, out);
    case SiteVote::kCheckpoint:
      return wide_.propose_up_to_checkpoint(out);
    case SiteVote::kDigest:
      return wide_.on_digest_vote(timeout, out);
    case SiteVote::kSlowLeaderSite:
      return wide_.step(agreement::SuspectLeader{wide().view}, out);
    case SiteVote::kStateHeld:
    case SiteVote::kStateGone:
      if (wide_.on_state_vote(vote, out)) ask_all_sites_again(out);
  }
}

// The others answer with what this site has dropped, and with their stable checkpoints.
void LogicalMachine::ask_all_sites_again(LmOutputs& out) {
  for (const auto& [site, link] : links()) incarnation_.on_messages_lost(site, out);
}

// --- key renewal

// A start shows that the cluster version has the restart handshake. A site that has lost its state
// could not learn that in any other way before it signs.
Rules LogicalMachine::refresh_rules() const {
  const Rules known = application_.rules();
  if (memory_.starts() == 0 || known.has(Feature::kRestartHandshake)) return known;
  return Rules::first_with(Feature::kRestartHandshake);
}

void LogicalMachine::on_renewal_message(const Bytes& signed_header, LmOutputs& out) {
  wire::SignedHeader header;
  wire::RefreshMessage message;
  const bool parsed = header.ParseFromString(signed_header) && header.site() == self_ &&
                      message.ParseFromString(header.body());
  if (!parsed) return rejections_.increment(counters::kBadRenewal);
  follow_renewal(renewal_.on_message(header.server(), message), out);
}

void LogicalMachine::on_renewal_command(const Bytes& encoded, LmOutputs& out) {
  wire::RefreshOrder command;
  if (!command.ParseFromString(encoded) || command.site() != self_ || application_.is_changing()) {
    return rejections_.increment(counters::kBadRenewalCommand);
  }
  const Refusal refusal = renewal_.on_order(command.share_epoch());
  if (refusal == nullptr) out.renewals.emplace_back(command.client(), command.share_epoch());
  follow_renewal(refusal, out);
}

// The phase timer runs while a renewal is under way. Otherwise the interval timer runs, if the
// configuration has an interval.
void LogicalMachine::follow_renewal(Refusal refusal, LmOutputs& out) {
  if (refusal != nullptr) rejections_.increment(*refusal);
  if (!renewal_.take_timer_change()) return;
  const bool idle = renewal_.phase() == KeyRenewal::Phase::kIdle;
  timers_.disarm(idle ? kRenewalPhaseTimer : kRenewalIntervalTimer, out);
  if (!idle) {
    timers_.arm(kRenewalPhaseTimer, config_.timeouts.link, out);
  } else if (config_.crypto.refresh_interval > Duration(0)) {
    timers_.arm(kRenewalIntervalTimer, config_.crypto.refresh_interval, out);
  }
}

// --- signing batches

void LogicalMachine::sign_outputs(Sequence local, LmOutputs& out) {
  std::vector<SiteLinks::Output> outputs = links_.take_outputs();
  if (outputs.empty()) return;
  const auto leaf_count = static_cast<std::uint32_t>(outputs.size());
  std::vector<crypto::Digest> leaves;
  for (auto& [destination, message] : outputs) {
    message.batch = local;
    message.index = static_cast<std::uint32_t>(leaves.size());
    message.leaf_count = leaf_count;
    const wire::Leaf leaf = blink::to_leaf(message, destination);
    leaves.push_back(crypto::merkle_leaf(wire::leaf_statement(domain_, self_, leaf)));
  }
  const crypto::MerkleTree tree(std::move(leaves));
  for (SiteLinks::Output& output : outputs) {
    output.message.root = tree.root();
    output.message.path = tree.path(output.message.index);
    links_.push(std::move(output), out);
  }
  out.signing = LmOutputs::Signing{local, leaf_count, tree.root()};
}

std::map<BatchNumber, LmOutputs::Signing> LogicalMachine::unacknowledged_batches() const {
  std::map<BatchNumber, LmOutputs::Signing> batches;
  const auto add = [&](const blink::OutMessage& message) {
    batches[message.batch] = {message.batch, message.leaf_count, message.root};
  };
  for (const auto& [site, link] : links()) {
    for (const blink::OutMessage& message : link.unacknowledged()) add(message);
  }
  if (latest_ack()) add(*latest_ack());
  return batches;
}

BatchNumber LogicalMachine::first_needed_batch() const {
  BatchNumber first = executed_ + 1;
  for (const auto& [site, link] : links()) first = std::min(first, link.first_batch(first));
  return first;
}

// --- snapshots

void LogicalMachine::collect(PageChanges& changes) {
  wire::MachinePage page;
  page.set_executed(executed_);
  timers_.collect(page);
  memory_.collect(page);
  wanted_.collect(page);
  wide_.collect(page, changes, kWidePages, kWidePagesEnd);
  renewal_.collect(changes, kKeyRenewalPages);
  links_.collect(page, changes, kLinkPages);
  changes[kMachinePage] = page.SerializeAsString();
}

bool LogicalMachine::load(const std::map<PageKey, Bytes>& pages) {
  const auto found = pages.find(kMachinePage);
  wire::MachinePage page;
  if (found == pages.end() || !page.ParseFromString(found->second)) return false;
  executed_ = page.executed();
  timers_.load(page);
  return memory_.load(page) && wanted_.load(page) &&
         wide_.load(page, pages, kWidePages, kWidePagesEnd) &&
         renewal_.load(pages, kKeyRenewalPages) && links_.load(page, pages, kLinkPages);
}

void LogicalMachine::check_invariants() const {
  wide_.core().check_invariants();
  renewal_.check_invariants();
  links_.check_invariants();
  wanted_.check_invariants();
}

}  // namespace steward::site
