#include "protocol/site/site_links.h"

#include <algorithm>
#include <utility>

#include "common/backoff.h"
#include "common/check.h"
#include "common/probe.h"
#include "protocol/site/counters.h"
#include "wire/limits.h"

namespace steward::site {
namespace {

// A link may exceed its bound by this much while the far end acknowledges, because an answer to a
// site that catches up is larger than the smallest bound.
constexpr std::size_t kMoreWhileAcknowledged = limits::kMaxBatchBytes;

// A longer timeout helps only while the copy that a new pair sends may still be on its way. That is
// the first message, or a small window (blink/forwarder.cc). Servers may differ on the link's rate,
// so this function assumes a low one.
Duration longest_useful_timeout(const blink::Link& link, Duration first) {
  constexpr Duration kLongRoundTrip = 3s;
  constexpr std::size_t kFirstWindowBytes = 64 << 10;
  constexpr std::size_t kBytesPerMs = 8;
  const std::size_t bytes = std::max(link.unacknowledged().front().bytes(),
                                     std::min(link.queued_bytes(), kFirstWindowBytes));
  return std::max(first, kLongRoundTrip) + 1ms * static_cast<std::int64_t>(bytes / kBytesPerMs);
}

// An acknowledgement has an entry for each site and goes to each site. Among many sites it is
// several times as large as a vote, so one with every vote would fill the links.
bool spaces_acknowledgements(const ClusterConfig& config, Rules rules) {
  constexpr std::size_t kManySites = 7;
  return config.sites.size() >= kManySites && rules.has(Feature::kPostponedRepeats);
}

// On fast links, the senders' windows of bytes and of messages must not wait for the timer.
constexpr std::size_t kBytesWorthAnAck = 16 << 10;
constexpr std::uint64_t kMessagesForEachAck = 32;

// A site sends about as many votes on each link as it receives, so one link serves to count them.
bool is_turn_of_ack(const std::vector<SiteLinks::Output>& outputs) {
  return std::ranges::any_of(outputs, [&outputs](const SiteLinks::Output& one) {
    return one.destination == outputs.front().destination &&
           one.message.link_sequence % kMessagesForEachAck == 0;
  });
}

}  // namespace

SiteLinks::SiteLinks(const ClusterConfig& config, SiteId self, const SiteMemory& memory,
                     MachineTimers& timers, metrics::Counters& rejections)
    : config_(config), self_(self), memory_(memory), timers_(timers), rejections_(rejections) {
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (site != self) links_[site];
  }
}

bool SiteLinks::take_message(SiteId from, const wire::Leaf& leaf, LmOutputs& out) {
  const auto refuse = [this](const metrics::Counter& reason) {
    rejections_.increment(reason);
    return false;
  };
  blink::Link& link = links_.at(from);
  if (leaf.destination() != self_) return refuse(counters::kOtherDestination);
  if (leaf.link_sequence() < link.next_in()) return refuse(counters::kLinkDuplicate);
  if (!listens_to(from)) {
    out.not_taken.insert(from);
    return refuse(counters::kLinkClosed);
  }
  const bool skip = leaf.type() == wire::LEAF_SKIP;
  if (leaf.link_sequence() > link.next_in() && !skip) return refuse(counters::kLinkGap);
  link.received(leaf.link_sequence());
  out.taken.emplace_back(from, leaf.link_sequence());
  if (!has_ack_changed_) timers_.arm(kAckTimer, config_.timeouts.acknowledge, out);
  has_ack_changed_ = true;
  const bool is_large = leaf.body().size() + leaf.attachment().size() >= kBytesWorthAnAck;
  if ((skip || is_large) && spaces_acknowledgements(config_, rules_)) is_ack_due_ = true;
  if (skip) rejections_.increment(counters::kLinkSkipped);
  return true;
}

bool SiteLinks::take_ack_number(SiteId from, std::uint64_t number) {
  blink::Link& link = links_.at(from);
  if (number <= link.last_ack_number()) {
    rejections_.increment(counters::kOldAck);
    return false;
  }
  link.saw_ack_number(number);
  return true;
}

SiteLinks::Acknowledged SiteLinks::acknowledge(SiteId from, std::uint64_t cumulative,
                                               LmOutputs& out) {
  blink::Link& link = links_.at(from);
  const bool was_silent = link.silent();
  if (!link.acknowledge(cumulative)) return Acknowledged::kNothingNew;
  out.changed_links.insert(from);
  return was_silent && !link.silent() ? Acknowledged::kResumed : Acknowledged::kMore;
}

// The timer covers all that was outstanding when it was armed, and not only the first message. A
// forwarder therefore cannot buy time by delivering one message in each timeout.
void SiteLinks::restart_timer_if_covered(SiteId site, LmOutputs& out) {
  blink::Link& link = links_.at(site);
  if (!link.monitored() || !link.covered_all()) return;
  link.stop_monitoring();
  timers_.disarm(kLinkTimer | site, out);
  monitor(site, link, out);
}

bool SiteLinks::catch_up(SiteId site, const wire::LinkAck& ack) {
  return links_.at(site).catch_up(ack.cumulative(), ack.memory().acknowledged());
}

bool SiteLinks::lacks_forwarder(const wire::LmTimeout& timeout) const {
  const auto site = static_cast<SiteId>(timeout.timer());
  if (timer_kind(timeout.timer()) != kLinkTimer || !links_.contains(site)) return false;
  const SiteConfig& own = config_.sites[self_];
  if (!blink::benign(own, config_.sites[site])) return false;
  const blink::VirtualLink current =
      blink::virtual_link(own, config_.sites[site], links_.at(site).replaced());
  return !signers_of(timeout).contains(current.forwarder);
}

void SiteLinks::on_link_timeout(const wire::LmTimeout& timeout, LmOutputs& out) {
  probe<"virtual link replaced">();
  const auto site = static_cast<SiteId>(timeout.timer());
  blink::Link& link = links_.at(site);
  if (lacks_forwarder(timeout)) {
    link.replace_forwarder();
  } else {
    link.replace_virtual_link();
  }
  link.stop_monitoring();
  monitor(site, link, out);
  out.changed_links.insert(site);
}

// A timer that an older version has armed can be far longer than the new version allows.
void SiteLinks::follow_raise(Rules rules, LmOutputs& out) {
  if (rules_.has(Feature::kEndingBackOffs) || !rules.has(Feature::kEndingBackOffs)) return;
  rules_ = rules;
  for (const LmTimerArm& armed : timers_.all()) {
    if (timer_kind(armed.timer) != kLinkTimer || armed.after <= config_.timeouts.link) continue;
    probe<"raise restarts the doubled timer of a link">();
    links_.at(static_cast<SiteId>(armed.timer)).stop_monitoring();
    timers_.disarm(armed.timer, out);
  }
}

void SiteLinks::monitor_all(LmOutputs& out) {
  for (auto& [site, link] : links_) monitor(site, link, out);
}

void SiteLinks::monitor(SiteId site, blink::Link& link, LmOutputs& out) {
  if (link.monitored() || link.unacknowledged().empty()) return;
  link.monitor();
  // The timeout doubles after each full cycle through the virtual links, up to 32-fold.
  const std::uint64_t links = blink::virtual_links(config_.sites[self_], config_.sites[site]);
  Duration timeout =
      doubled(config_.timeouts.link, link.failures() / links, 32 * config_.timeouts.link);
  if (rules_.has(Feature::kEndingBackOffs)) {
    timeout = std::min(timeout, longest_useful_timeout(link, config_.timeouts.link));
  }
  timers_.arm(kLinkTimer | site, timeout, out);
}

void SiteLinks::send(SiteId to, wire::LeafType type, Bytes body, wire::BatchPtr attachment) {
  Output& output = outputs_.emplace_back();
  output.destination = to;
  output.message.type = type;
  output.message.body = std::move(body);
  output.message.attachment = std::move(attachment);
}

bool SiteLinks::holds_update(SiteId to) const {
  return std::ranges::any_of(links_.at(to).unacknowledged(), [](const blink::OutMessage& message) {
    return message.type == wire::LEAF_UPDATE;
  });
}

bool SiteLinks::holds(SiteId to, const Bytes& body) const {
  return std::ranges::contains(links_.at(to).unacknowledged(), body, &blink::OutMessage::body);
}

std::vector<SiteLinks::Output> SiteLinks::take_outputs() {
  for (auto& [site, link] : links_) prune(site, link);
  for (auto& [site, message] : outputs_) {
    if (message.type != wire::LEAF_SKIP) message.link_sequence = links_.at(site).allocate();
  }
  const bool may_ride =
      spaces_acknowledgements(config_, rules_) ? is_turn_of_ack(outputs_) : !outputs_.empty();
  // The acknowledgement comes last, so that it covers everything that this batch received.
  if (has_ack_changed_ && (is_ack_due_ || may_ride)) {
    add_acknowledgement();
  } else if (has_ack_changed_ && !outputs_.empty()) {
    probe<"one of many sites postpones its acknowledgement">();
  }
  is_ack_due_ = false;
  return std::exchange(outputs_, {});
}

// A link that holds too much falls silent. A signed skip stands for all that it held, and it sends
// nothing else until the far end has that skip. The dropped messages would be of little use to a
// site that was away for so long, and would delay those that it needs.
void SiteLinks::prune(SiteId site, blink::Link& link) {
  // Each message has a page of the snapshot to itself, so this batch's outputs must find room too.
  constexpr std::size_t kFull = blink::kMaxQueuedMessages - limits::kMaxLeavesPerBatch;
  // The core keeps two intervals of batches for sites that ask for them
  // (protocol/agreement/ordered_log.cc). Each batch took one message, or two if it was prepared
  // first.
  const std::size_t kept = std::size_t{2} * config_.ordering.wide_checkpoint_interval *
                           (config_.wide == WideProtocol::kPbft ? 2 : 1);
  // The far site counts as away once more virtual links have failed than may be faulty.
  const std::uint32_t faults = std::max(config_.sites[self_].faults, config_.sites[site].faults);
  const bool away = link.failures() > std::uint64_t{3} * faults;
  const std::size_t messages = link.unacknowledged().size();
  const bool full = link.queued_bytes() >
                        config_.ordering.link_queue_bytes + (away ? 0 : kMoreWhileAcknowledged) ||
                    messages >= (away ? kept : kFull);
  const bool anew = to_renumber_.erase(site) > 0;
  if (!full && !anew && !link.silent() && !memory_.closed(site)) return;
  std::erase_if(outputs_, [site](const Output& output) { return output.destination == site; });
  if (!full && !anew) return;
  if (full) probe<"link pruned">();
  if (anew) link.renumber();
  send(site, wire::LEAF_SKIP, {});
  outputs_.back().message.link_sequence = link.drop_all();
  rejections_.increment(anew ? counters::kLinkRenumbered : counters::kLinkPruned);
}

void SiteLinks::add_acknowledgement() {
  wire::AckVector vector;
  vector.set_number(++ack_number_);
  for (const auto& [site, link] : links_) {
    wire::LinkAck* ack = vector.add_links();
    ack->set_site(site);
    ack->set_cumulative(link.next_in() - 1);
    if (memory_.starts() == 0) continue;
    wire::LinkMemory& memory = *ack->mutable_memory();
    memory.set_heard(link.last_ack_number());
    memory.set_acknowledged(link.acknowledged());
    memory_.describe(site, memory);
  }
  send(blink::kEverySite, wire::LEAF_ACK, vector.SerializeAsString());
}

void SiteLinks::push(Output output, LmOutputs& out) {
  if (output.message.type != wire::LEAF_ACK) {
    links_.at(output.destination).push(std::move(output.message));
    out.changed_links.insert(output.destination);
    return;
  }
  latest_ack_ = std::move(output.message);
  has_ack_changed_ = false;
  timers_.disarm(kAckTimer, out);
  for (const auto& [site, link] : links_) out.changed_links.insert(site);
}

void SiteLinks::collect(wire::MachinePage& page, PageChanges& changes, PageKey base) {
  page.set_ack_number(ack_number_);
  page.set_ack_changed(has_ack_changed_);
  if (latest_ack_) {
    (void)page.mutable_latest_ack()->ParseFromString(blink::encode_out_message(*latest_ack_));
  }
  for (auto& [site, link] : links_) link.collect(changes, base + site * blink::kPagesPerLink);
}

bool SiteLinks::load(const wire::MachinePage& page, const std::map<PageKey, Bytes>& pages,
                     PageKey base) {
  ack_number_ = page.ack_number();
  has_ack_changed_ = page.ack_changed();
  latest_ack_.reset();
  if (page.has_latest_ack()) {
    latest_ack_ = blink::decode_out_message(page.latest_ack().SerializeAsString());
    if (!latest_ack_) return false;
  }
  return std::ranges::all_of(links_, [&](auto& entry) {
    return entry.second.load(pages, base + entry.first * blink::kPagesPerLink);
  });
}

void SiteLinks::check_invariants() const {
  for (const auto& [site, link] : links_) {
    STEWARD_CHECK(link.acknowledged() < link.next_out());
    STEWARD_CHECK(link.queued_bytes() <= config_.ordering.link_queue_bytes +
                                             kMoreWhileAcknowledged + limits::kMaxBatchBytes);
  }
  STEWARD_CHECK(outputs_.empty());
}

}  // namespace steward::site
