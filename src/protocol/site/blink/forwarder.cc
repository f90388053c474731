#include "protocol/site/blink/forwarder.h"

#include <algorithm>
#include <functional>

#include "common/check.h"
#include "common/probe.h"
#include "wire/bulk.h"
#include "wire/windows.h"

namespace steward::site::blink {
namespace {

constexpr std::size_t kInitialWindowBytes = 1 << 20;
constexpr std::size_t kMinWindowBytes = 64 << 10;
// A new pair sends so much without asking, which keeps a round trip out of most failovers.
constexpr std::size_t kMostUnaskedBytes = 16 << 10;
constexpr std::size_t kBytesIfRateIsUnknown = 8 << 20;
constexpr std::size_t kMaxDataBytes = 1 << 20;  // leaves in one SiteData
constexpr Duration kAckRepeat = 100ms;
// After more failed virtual links in a row, the receiver is more likely to be slow or away.
constexpr std::uint64_t kUsualFailures = 2;

}  // namespace

// Acknowledgements may take half a second. More data would only wait in the network, and so would
// its copies after a change of the pair, until that pair looked slow too.
std::size_t bytes_that_fill(const LinkConfig& link) {
  if (link.rate_bits_per_s == 0) return kBytesIfRateIsUnknown;
  const auto milliseconds = static_cast<std::uint64_t>((2 * link.latency + 500ms) / 1ms);
  return std::max<std::size_t>(link.rate_bits_per_s / 8000 * milliseconds, 2 * kMinWindowBytes);
}

VirtualLink Forwarder::current(SiteId site, const Link& link) const {
  return virtual_link(config_.sites[self_.site], config_.sites[site], link.replaced());
}

void Forwarder::pump(SiteId site, const LogicalMachine& machine, const ThresholdSign& signing,
                     ForwarderActions& actions) {
  const Link& link = machine.links().at(site);
  Outgoing& state = outgoing_[site];
  state.failing = link.failures() > kUsualFailures;
  follow_acknowledgements(link, state);
  follow_queue(site, link, state);
  if (follow_virtual_link(site, link, state, actions)) {
    if (!state.paused) {
      if (!state.awaits_report) send_messages(site, machine, signing, state, actions);
    } else if (!link.unacknowledged().empty()) {
      probe<"messages wait until a restarted site is confirmed">();
    }
    send_ack(site, machine, signing, state, actions);
  }
  set_timer(site, link, state, actions);
}

Duration Forwarder::extra_delay() const {
  std::vector<std::uint32_t> periods(config_.sites.size(), 1);
  for (const auto& [site, state] : outgoing_) {
    if (!state.failing) periods.at(site) = state.backoff.delay().periods();
  }
  std::ranges::sort(periods, std::greater());
  return config_.timeouts.retransmit * (periods.at(config_.quorums().one_correct() - 1) - 1);
}

void Forwarder::follow_acknowledgements(const Link& link, Outgoing& state) const {
  if (link.acknowledged() <= state.acknowledged) return;
  state.backoff.answered();
  state.acknowledged = link.acknowledged();
  state.sent_up_to = std::max(state.sent_up_to, state.acknowledged);
  if (state.acknowledged >= state.repeats_up_to) state.awaits_report = false;
  state.window_bytes = std::min(2 * state.window_bytes, wire::link_window_bytes(config_));
}

void Forwarder::follow_queue(SiteId site, const Link& link, Outgoing& state) const {
  if (link.acknowledged() < state.milestone) return;
  if (std::exchange(state.milestone, 0) > 0) state.has_drained = true;
  if (link.unacknowledged().empty()) state.has_drained = false;
  const std::uint64_t rate = config_.topology.between(self_.site, site).rate_bits_per_s;
  std::uint64_t portion =
      wire::rate_or_fallback(rate) / 8000 * static_cast<std::uint64_t>(config_.timeouts.link / 2ms);
  if (link.queued_bytes() <= portion) return;
  for (const OutMessage& message : link.unacknowledged()) {
    state.milestone = message.link_sequence;
    if (message.bytes() >= portion) return;
    portion -= message.bytes();
  }
}

// Returns false if another server is the forwarder.
bool Forwarder::follow_virtual_link(SiteId site, const Link& link, Outgoing& state,
                                    ForwarderActions& actions) const {
  const bool was_active =
      std::exchange(state.active, current(site, link).forwarder == self_.server);
  if (!state.active || (was_active && state.replaced == link.replaced())) return state.active;
  state.replaced = link.replaced();
  state.sent_up_to = link.acknowledged();
  state.repeats_up_to = link.next_out() - 1;
  state.outdated_inquiries = state.inquiries;
  state.window_bytes = kInitialWindowBytes;
  state.ack_sent = 0;
  state.backoff.repeated();
  // Nobody has sent anything before the link's first pair.
  const bool follows_another = link.acknowledged() > 0 || link.replaced() != Replaced();
  state.awaits_report = follows_another && link.queued_bytes() > kMostUnaskedBytes;
  if (state.awaits_report) inquire(site, link, state, actions);
  return true;
}

void Forwarder::inquire(SiteId site, const Link& link, Outgoing& state,
                        ForwarderActions& actions) const {
  wire::LinkInquiry inquiry;
  inquiry.set_site(self_.site);
  inquiry.set_id(++state.inquiries);
  inquiry.set_last(state.sent_up_to);
  inquiry.set_acknowledged(link.acknowledged());
  actions.inquiries.emplace_back(ServerId{site, current(site, link).peer}, std::move(inquiry));
}

// A peer that lies gains nothing that it could not have by dropping the messages, apart from one
// small window of copies for each inquiry.
void Forwarder::on_report(ServerId from, const wire::LinkReport& report, const Link& link) {
  Outgoing& state = outgoing_[from.site];
  const bool is_current = state.active && from.server == current(from.site, link).peer &&
                          report.id() > state.outdated_inquiries && report.id() <= state.inquiries;
  if (!is_current) return;
  const std::uint64_t arrived =
      std::clamp(report.next(), link.acknowledged() + 1, link.next_out()) - 1;
  if (std::exchange(state.awaits_report, false)) {
    if (arrived > state.sent_up_to) probe<"new pair leaves out what has arrived">();
    state.sent_up_to = arrived;
  } else if (arrived < std::min(report.last(), state.sent_up_to)) {
    probe<"forwarder goes back to a reported gap">();
    go_back(arrived, state);
  }
}

void Forwarder::send_messages(SiteId site, const LogicalMachine& machine,
                              const ThresholdSign& signing, Outgoing& state,
                              ForwarderActions& actions) {
  const Link& link = machine.links().at(site);
  const ServerId peer{site, current(site, link).peer};
  const std::uint64_t last_allowed = link.acknowledged() + config_.ordering.link_window;
  const std::size_t filling = bytes_that_fill(config_.topology.between(self_.site, site));
  std::size_t in_flight = 0;
  std::size_t largest = 0;  // The link would stand idle while the other site stores this message.
  std::optional<wire::SiteData> data;
  std::size_t data_bytes = 0;
  const auto flush = [&] {
    if (data) actions.sends.push_back({peer, std::move(*data)});
    data.reset();
    data_bytes = 0;
  };
  for (const OutMessage& message : link.unacknowledged()) {
    const std::size_t bytes = message.bytes();
    if (message.link_sequence <= state.sent_up_to) {
      in_flight += bytes;
      largest = std::max(largest, bytes);
      continue;
    }
    const bool skip = message.type == wire::LEAF_SKIP;
    if (message.link_sequence > last_allowed && !skip) break;
    if (in_flight > 0 && in_flight + bytes > state.window_bytes) break;
    if (in_flight - largest >= filling) break;
    const Bytes* signature = signing.signature(message.batch);
    if (signature == nullptr) {
      actions.wanted.push_back(message.batch);
      break;
    }
    if (data && (data->batch() != message.batch || data_bytes + bytes > kMaxDataBytes)) flush();
    if (!data) data = data_for(message, *signature);
    *data->add_leaves() = to_leaf(message, site);
    data_bytes += bytes;
    in_flight += bytes;
    largest = std::max(largest, bytes);
    state.sent_up_to = message.link_sequence;
    // The batch's acknowledgement rides along; it is the last leaf of its tree.
    const auto& ack = machine.latest_ack();
    if (ack && ack->batch == message.batch && state.ack_sent < ack->batch) {
      *data->add_leaves() = to_leaf(*ack, kEverySite);
      state.ack_sent = ack->batch;
    }
  }
  flush();
}

void Forwarder::send_ack(SiteId site, const LogicalMachine& machine, const ThresholdSign& signing,
                         Outgoing& state, ForwarderActions& actions) {
  const auto& ack = machine.latest_ack();
  if (!ack || state.ack_sent >= ack->batch) return;
  const Bytes* signature = signing.signature(ack->batch);
  if (signature == nullptr) {
    actions.wanted.push_back(ack->batch);
    return send_kept_ack(site, machine, signing, state, actions);
  }
  const Link& link = machine.links().at(site);
  actions.sends.push_back({ServerId{site, current(site, link).peer}, alone(*ack, *signature)});
  state.ack_sent = ack->batch;
}

// While signing lags behind execution, the machine replaces each acknowledgement before it is
// signed. Once the forwarder has skipped one, it therefore keeps the next until it can send it.
void Forwarder::send_kept_ack(SiteId site, const LogicalMachine& machine,
                              const ThresholdSign& signing, Outgoing& state,
                              ForwarderActions& actions) {
  std::optional<OutMessage>& kept = state.kept_ack;
  // Restarted peers never sign a replaced acknowledgement, so the wait for one has a limit.
  if (kept && (kept->batch <= state.ack_sent ||
               kept->batch + ThresholdSign::kReplacedAcks < machine.latest_ack()->batch)) {
    kept.reset();
  }
  if (const Bytes* signature = kept ? signing.signature(kept->batch) : nullptr) {
    probe<"forwarder sends an acknowledgement that a newer one has replaced">();
    const ServerId peer{site, current(site, machine.links().at(site)).peer};
    actions.sends.push_back({peer, alone(*kept, *signature)});
    state.ack_sent = kept->batch;
    kept = machine.latest_ack();
  }
  const BatchNumber before = std::exchange(state.ack_awaited, machine.latest_ack()->batch);
  if (!kept && before > state.ack_sent && before < state.ack_awaited) kept = machine.latest_ack();
}

void Forwarder::repeat_ack(ServerId to, const LogicalMachine& machine, const ThresholdSign& signing,
                           ForwarderActions& actions) {
  const auto& ack = machine.latest_ack();
  if (!ack || ack_repeated_.contains(to)) return;
  const Bytes* signature = signing.signature(ack->batch);
  if (signature == nullptr) {
    actions.wanted.push_back(ack->batch);
    return;
  }
  ack_repeated_.insert(to);
  actions.ack_timers.emplace_back(to, kAckRepeat);
  actions.sends.push_back({to, alone(*ack, *signature)});
}

void Forwarder::go_back(std::uint64_t arrived, Outgoing& state) {
  state.sent_up_to = arrived;
  state.outdated_inquiries = state.inquiries;
  state.window_bytes = kMinWindowBytes;
}

void Forwarder::on_new_route(SiteId site, const Link& link) {
  Outgoing& state = outgoing_[site];
  state.ack_sent = 0;
  state.awaits_report = false;
  if (!state.active || state.sent_up_to <= link.acknowledged()) return;
  probe<"forwarder repeats its messages when a detour opens">();
  go_back(link.acknowledged(), state);
  state.backoff.repeated();
}

void Forwarder::on_retransmit_timer(SiteId site, const LogicalMachine& machine,
                                    const ThresholdSign& signing, ForwarderActions& actions) {
  Outgoing& state = outgoing_[site];
  if (!std::exchange(state.timer, false)) return;
  const Link& link = machine.links().at(site);
  const bool is_due = state.backoff.tick();
  pump(site, machine, signing, actions);
  if (is_due && state.active && state.timer && !state.paused) inquire(site, link, state, actions);
}

// The timer runs while a message is not acknowledged, and any progress restarts it. The forwarder
// does not count the time in which it waits for a signature.
void Forwarder::set_timer(SiteId site, const Link& link, Outgoing& state,
                          ForwarderActions& actions) {
  const bool waiting = state.active && !state.awaits_report ? state.sent_up_to > link.acknowledged()
                                                            : !link.unacknowledged().empty();
  if (!waiting) {
    if (std::exchange(state.timer, false))
      actions.retransmit_timers.push_back({site, std::nullopt});
    return;
  }
  if (state.timer && state.timer_at == state.acknowledged) return;
  state.timer = true;
  state.timer_at = state.acknowledged;
  actions.retransmit_timers.push_back({site, config_.timeouts.retransmit});
}

wire::SiteData Forwarder::alone(const OutMessage& ack, const Bytes& signature) const {
  wire::SiteData data = data_for(ack, signature);
  *data.add_leaves() = to_leaf(ack, kEverySite);
  return data;
}

wire::SiteData Forwarder::data_for(const OutMessage& message, const Bytes& signature) const {
  wire::SiteData data;
  data.set_site(self_.site);
  data.set_batch(message.batch);
  data.set_leaf_count(message.leaf_count);
  data.set_root(message.root.str());
  data.set_signature(signature);
  return data;
}

void Forwarder::check_invariants() const {
  for (const auto& [site, state] : outgoing_) {
    STEWARD_CHECK(state.window_bytes <= wire::link_window_bytes(config_));
    STEWARD_CHECK(!state.active || state.window_bytes >= kMinWindowBytes);
    STEWARD_CHECK(!state.timer || state.timer_at == state.acknowledged);
  }
}

}  // namespace steward::site::blink
