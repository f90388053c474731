// What a site does with its links and its wide core while it asks whether it has forgotten, while
// it learns, and for another one that does: site_memory.h.

#include <algorithm>

#include "common/probe.h"
#include "site/leaf_header.h"
#include "site/logical_machine.h"
#include "site/machine_timers.h"
#include "wire/limits.h"

namespace steward::site {
namespace {

// Parts of the time-out of wide views, both well below what makes a leader site late.
constexpr int kRemindPart = 8;
constexpr int kEmptyPart = 16;
constexpr Duration kSlowestEmpty = 100ms;

}  // namespace

// --- asking

// The proofs hold what their servers drew for this run.
void LogicalMachine::on_start(const wire::LmTimeout& start, LmOutputs& out) {
  for (const Bytes& proof : start.proofs()) {
    wire::SignedHeader header;
    wire::TimerExpired said;
    if (!header.ParseFromString(proof) || !said.ParseFromString(header.body())) continue;
    out.started.emplace(header.server(), said.nonce());
  }
  const std::uint64_t nonce = read_u64(crypto::sha256(start.SerializeAsString()).view(), 0);
  if (memory_.starts() > 0) probe<"site restarts as a whole">();
  memory_.start(nonce);
  next_generation_ += nonce >> 32;  // what servers said of timers in a forgotten life is void
  disarm(kPatienceTimer, out);
  ack_changed_ = ack_due_ = true;
}

void LogicalMachine::compare_memory(SiteId from, const wire::LinkAck& ack, LmOutputs& out) {
  if (memory_.starts() == 0) return;
  const wire::LinkMemory& theirs = ack.memory();
  if (std::max({ack.cumulative(), theirs.acknowledged(), theirs.heard()}) >
      limits::kMaxClaimedNumber) {
    return reject(counters::kImpossibleAck);
  }
  if (memory_.hear_question(from, theirs, ack_number_)) {
    ack_changed_ = ack_due_ = true;
    link_lost(from, out);
  }
  const bool opened = memory_.open(from, theirs);
  if (memory_.closed(from)) return;
  const bool behind = links_.at(from).catch_up(ack.cumulative(), theirs.acknowledged());
  const bool known = memory_.take_tainted(from);
  if (behind || known) to_renumber_.insert(from);
  if (behind && !known && memory_.knows_better(from)) lose_memory(out);
  if (opened) resume_link(from, out);
  if (memory_.recognised()) memory_.stop_asking();
}

void LogicalMachine::lose_memory(LmOutputs& out) {
  reject(counters::kSiteStateLost);
  memory_.forget();
  step_wide(agreement::MemoryLost{}, out);
  for (const auto& [site, link] : links_) {
    if (!memory_.closed(site) && memory_.take_tainted(site)) to_renumber_.insert(site);
  }
}

// What was said on this link, either way, may be missing.
void LogicalMachine::link_lost(SiteId site, LmOutputs& out) {
  memory_.link_lost(site);
  step_wide(agreement::LinkSkipped{site}, out);
}

// --- learning

void LogicalMachine::on_life(const wire::SiteData& data, const wire::Leaf& leaf, LmOutputs& out) {
  wire::SiteLife life;
  if (memory_.starts() == 0 || !life.ParseFromString(leaf.body())) {
    return reject(counters::kBadSiteRecovery);
  }
  auto birth = memory_.hear(data.site(), life, wide_->progress());
  if (!birth) return;
  if (config_.wide == WideProtocol::kPbft) birth->said = leaf_header(data, leaf);
  step_wide(agreement::PeerReborn{data.site(), std::move(*birth)}, out);
}

void LogicalMachine::on_memory_timer(LmTimerId timer, LmOutputs& out) {
  if (timer == kPatienceTimer) {
    reject(counters::kSilentSitesGone);
    memory_.stop_asking();
  } else if (timer == kRemindTimer) {
    for (const auto& [site, link] : links_) {
      if (link.failures() == 0) memory_.remind(site);  // else it would pile up
    }
  } else {
    propose_pending(out);
    while (may_propose() && memory_.awaits(wide_->progress().committed)) {
      step_wide(agreement::Propose{wire::make_batch({})}, out);
    }
  }
}

// After each batch of events.
void LogicalMachine::settle_memory(LmOutputs& out) {
  if (memory_.starts() == 0) return;
  const auto birth = memory_.advance(wide_->progress());
  if (birth) {
    reject(counters::kSiteRecovered);
    step_wide(agreement::PeerReborn{self_, *birth}, out);
    step_wide(agreement::StartVoting{}, out);
  }
  const agreement::Progress wide = wide_->progress();
  for (const auto& [site, link] : links_) {
    const auto word = memory_.take_word(site, wide);
    if (!word) continue;
    // Who does not vote has to ask for what is committed; who does again, for what is proposed.
    if (word->asks() != 0 || birth) step_wide(agreement::LinkSkipped{site}, out);
    outputs_.push_back({site, wire::LEAF_LIFE, 0, word->SerializeAsString(), nullptr});
  }
  const Duration timeout = wide_view_change(config_);
  const bool awaited = memory_.awaits(wide.committed) && !memory_.learns();
  keep_armed(kPatienceTimer, memory_.asks() && memory_.answered(), timeout, out);
  keep_armed(kRemindTimer, awaited || memory_.learns(), timeout / kRemindPart, out);
  keep_armed(kEmptyTimer, awaited && may_propose(), std::min(timeout / kEmptyPart, kSlowestEmpty),
             out);
}

}  // namespace steward::site
