#include "server/ordering/composed/site_sender.h"

#include <algorithm>

#include "wire/bulk.h"

namespace steward::ordering {

SiteSender::SiteSender(const EpochConfig& epoch, const site::LogicalMachine& machine,
                       site::ThresholdSign& signing, SiteSigner& signer, step::Outbox& box)
    : machine_(machine),
      signing_(signing),
      signer_(signer),
      box_(box),
      forwarder_(epoch.cluster, epoch.self) {}

void SiteSender::sign(const site::LmOutputs::Signing& batch) {
  box_.output().marks.push_back({step::Mark::Kind::kSigningStarted, batch.batch});
  signer_.sign(batch.batch, batch.root, batch.leaf_count);
}

void SiteSender::flush(SiteId site) {
  site::blink::ForwarderActions actions;
  forwarder_.pump(site, machine_, signing_, actions);
  perform(actions);
}

void SiteSender::flush_all() {
  for (const auto& [site, link] : machine_.links()) flush(site);
}

void SiteSender::set_paused(SiteId site, bool paused) {
  if (paused == forwarder_.is_paused(site)) return;
  forwarder_.set_paused(site, paused);
  if (!paused) flush(site);
}

void SiteSender::on_detour(SiteId site) {
  forwarder_.on_new_route(site, machine_.links().at(site));
  flush(site);
}

void SiteSender::release_signatures() {
  const auto& ack = machine_.latest_ack();
  signing_.release_below(machine_.first_needed_batch(), ack ? ack->batch : 0);
}

void SiteSender::repeat_ack(ServerId to) {
  site::blink::ForwarderActions actions;
  forwarder_.repeat_ack(to, machine_, signing_, actions);
  perform(actions);
}

void SiteSender::on_report(ServerId from, const wire::LinkReport& report) {
  forwarder_.on_report(from, report, machine_.links().at(from.site));
  flush(from.site);
}

void SiteSender::on_timer(step::TimerName timer) {
  if (timer.timer_class == step::TimerClass::kAckRepeat) {
    return forwarder_.on_ack_timer(
        {static_cast<SiteId>(timer.number >> 32), static_cast<ServerIndex>(timer.number)});
  }
  site::blink::ForwarderActions actions;
  forwarder_.on_retransmit_timer(static_cast<SiteId>(timer.number), machine_, signing_, actions);
  perform(actions);
}

void SiteSender::perform(const site::blink::ForwarderActions& actions) {
  for (const auto& one : actions.sends) box_.send({one.to}, wire::KIND_SITE_DATA, one.data);
  for (const auto& [to, inquiry] : actions.inquiries) {
    wire::LinkNames message;
    *message.mutable_inquiry() = inquiry;
    box_.send({to}, wire::KIND_LINK_NAMES, message);
  }
  for (const auto& timer : actions.retransmit_timers) {
    box_.output().timers.push_back(
        {step::timer_id(step::TimerClass::kRetransmit, timer.link), timer.after});
  }
  for (const auto& [to, after] : actions.ack_timers) {
    const std::uint64_t number = std::uint64_t{to.site} << 32 | to.server;
    box_.set_timer(step::timer_id(step::TimerClass::kAckRepeat, number), after);
  }
  if (!actions.wanted.empty()) signer_.want({actions.wanted.begin(), actions.wanted.end()});
}

// Messages for a site that is down only pile up, so they do not count.
std::size_t SiteSender::large_bytes_to(SiteId site) const {
  const site::blink::Link& link = machine_.links().at(site);
  if (link.failures() > 1) return 0;
  std::size_t bytes = 0;
  for (const site::blink::OutMessage& message : link.unacknowledged()) {
    if (message.bytes() >= wire::kBulkBytes) bytes += message.bytes();
  }
  return bytes;
}

bool SiteSender::are_all_links_busy() {
  const bool are_busy = std::ranges::all_of(machine_.links(), [this](const auto& entry) {
    const auto& [site, link] = entry;
    const std::uint64_t last = awaited_.try_emplace(site, link.next_out() - 1).first->second;
    return !link.unacknowledged().empty() && link.acknowledged() < last;
  });
  if (!are_busy) awaited_.clear();
  return are_busy;
}

void SiteSender::add_status(wire::StatusReply& reply) const {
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
}

}  // namespace steward::ordering
