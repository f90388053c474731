#include "protocol/site/site_incarnation.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "common/probe.h"
#include "protocol/site/counters.h"
#include "protocol/site/leaf_header.h"
#include "wire/limits.h"

namespace steward::site {
namespace {

// The timeout of wide-area views is divided by these. Both results are well below the delay that
// makes a leader site late.
constexpr int kRemindPart = 8;
constexpr int kEmptyPart = 16;
constexpr Duration kSlowestEmpty = 100ms;

}  // namespace

// The proofs hold the nonces that their servers drew for this incarnation.
void SiteIncarnation::on_start_vote(const wire::LmTimeout& start, LmOutputs& out) {
  for (const Bytes& proof : start.proofs()) {
    wire::SignedHeader header;
    wire::TimerExpired said;
    if (!header.ParseFromString(proof) || !said.ParseFromString(header.body())) continue;
    out.started.emplace(header.server(), said.nonce());
  }
  const std::uint64_t nonce = read_u64(crypto::sha256(start.SerializeAsString()).view(), 0);
  if (memory_.starts() > 0) probe<"site restarts as a whole">();
  memory_.start(nonce);
  timers_.skip_generations(nonce >> 32);  // This voids the timeouts of a lost incarnation.
  timers_.disarm(kSilentSitesTimer, out);
  links_.send_acknowledgement();
}

void SiteIncarnation::on_acknowledgement(SiteId from, const wire::LinkAck& ack, LmOutputs& out) {
  if (memory_.starts() == 0) return;
  const wire::LinkMemory& theirs = ack.memory();
  if (std::max({ack.cumulative(), theirs.acknowledged(), theirs.heard()}) >
      limits::kMaxClaimedNumber) {
    return rejections_.increment(counters::kImpossibleAck);
  }
  if (memory_.hear_question(from, theirs, links_.ack_number())) {
    links_.send_acknowledgement();
    on_messages_lost(from, out);
  }
  const bool opened = memory_.open(from, theirs);
  if (memory_.closed(from)) return;
  const bool behind = links_.catch_up(from, ack);
  const bool known = memory_.take_tainted(from);
  if (behind || known) links_.renumber(from);
  if (behind && !known && memory_.knows_better(from)) begin_recovery(out);
  if (opened) on_link_resumed(from, out);
  if (memory_.recognised()) memory_.stop_asking();
}

void SiteIncarnation::begin_recovery(LmOutputs& out) {
  rejections_.increment(counters::kSiteStateLost);
  memory_.forget();
  wide_.step(agreement::MemoryLost{}, out);
  for (const auto& [site, link] : links_.all()) {
    if (!memory_.closed(site) && memory_.take_tainted(site)) links_.renumber(site);
  }
}

void SiteIncarnation::on_messages_lost(SiteId site, LmOutputs& out) {
  memory_.link_lost(site);
  wide_.step(agreement::LinkSkipped{site}, out);
}

void SiteIncarnation::on_link_resumed(SiteId site, LmOutputs& out) {
  wide_.resend_late_updates(site);
  on_messages_lost(site, out);
}

void SiteIncarnation::on_message(const wire::SiteData& data, const wire::Leaf& leaf,
                                 LmOutputs& out) {
  wire::SiteLife message;
  if (memory_.starts() == 0 || !message.ParseFromString(leaf.body())) {
    return rejections_.increment(counters::kBadSiteRecovery);
  }
  auto incarnation = memory_.hear(data.site(), message, wide_.progress());
  if (!incarnation) return;
  if (config_.wide == WideProtocol::kPbft) incarnation->said = leaf_header(data, leaf);
  wide_.step(agreement::PeerReborn{data.site(), std::move(*incarnation)}, out);
}

void SiteIncarnation::on_timer(LmTimerId timer, LmOutputs& out) {
  if (timer == kSilentSitesTimer) {
    rejections_.increment(counters::kSilentSitesGone);
    memory_.stop_asking();
  } else if (timer == kRemindTimer) {
    for (const auto& [site, link] : links_.all()) {
      if (link.failures() == 0) memory_.remind(site);  // Reminders would pile up on a failing link.
    }
  } else {
    wide_.propose_pending(out);
    while (wide_.may_propose() && memory_.awaits(wide_.progress().committed)) {
      wide_.step(agreement::Propose{wire::make_batch({})}, out);
    }
  }
}

void SiteIncarnation::finish_batch(LmOutputs& out) {
  if (memory_.starts() == 0) return;
  const auto incarnation = memory_.advance(wide_.progress());
  if (incarnation) {
    rejections_.increment(counters::kSiteRecovered);
    wide_.step(agreement::PeerReborn{self_, *incarnation}, out);
    wide_.step(agreement::StartVoting{}, out);
  }
  const agreement::Progress wide = wide_.progress();
  for (const auto& [site, link] : links_.all()) {
    const auto message = memory_.take_word(site, wide);
    if (!message) continue;
    // A site that does not vote must ask for what is committed. One that votes again must ask for
    // what is proposed.
    if (message->asks() != 0 || incarnation) wide_.step(agreement::LinkSkipped{site}, out);
    links_.send(site, wire::LEAF_LIFE, message->SerializeAsString());
  }
  const Duration timeout = wide_view_change(config_);
  const bool awaited = memory_.awaits(wide.committed) && !memory_.learns();
  timers_.keep_armed(kSilentSitesTimer, memory_.asks() && memory_.answered(), timeout, out);
  timers_.keep_armed(kRemindTimer, awaited || memory_.learns(), timeout / kRemindPart, out);
  timers_.keep_armed(kEmptyTimer, awaited && wide_.may_propose(),
                     std::min(timeout / kEmptyPart, kSlowestEmpty), out);
}

}  // namespace steward::site
