#include "server/state/fork_watch.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "server/step/store_layout.h"

namespace steward::state {
namespace {

// A site that is further behind than this cannot be compared with.
constexpr std::size_t kKeptDigests = 4096;
constexpr Duration kRound = 1s;

}  // namespace

void ForkWatch::open(const std::optional<wire::ForkStatus>& stored,
                     std::map<Sequence, Bytes> digests) {
  own_ = std::move(digests);
  if (!stored) return;
  if (stored->stopped()) stopped_ = stored;
  // Their digests are not stored, so these sites have to vouch again to stop the server.
  for (const SiteId site : stored->sites()) differences_[site] = {stored->sequence(), {}};
}

void ForkWatch::start() {
  if (own_.empty() || std::exchange(has_timer_, true)) return;
  box_.set_timer(step::timer_id(step::TimerClass::kForkWatch), kRound);
}

void ForkWatch::on_checkpoint(Sequence sequence, const crypto::Digest& digest) {
  newest_ = {sequence, digest.str()};
  // Trusted nodes compare the digests for their executors.
  const ServerId self = box_.self();
  if (config_.sites.size() == 1 || config_.sites[self.site].is_executor(self.server)) return;
  own_[sequence] = digest.str();
  answered_.clear();
  alarmed_.clear();
  if (own_.size() > kKeptDigests) own_.erase(own_.begin());
  const OrderingConfig& ordering = config_.ordering;
  const Sequence interval = config_.wide == WideProtocol::kSteward
                                ? ordering.checkpoint_interval
                                : ordering.wide_checkpoint_interval;
  const auto slot = static_cast<std::uint32_t>(sequence / interval % kKeptDigests);
  step::layout::put_digest(slot, sequence, digest, box_.output().write);
  start();
}

void ForkWatch::on_transfer(bool is_running) {
  if (std::exchange(is_transferring_, is_running) || !is_running || own_.empty()) return;
  if (differences_.empty()) forget_confirmations();
  ask(true);
}

// A site that has confirmed a checkpoint may since have been restored to a point before it.
void ForkWatch::forget_confirmations() {
  answered_.clear();
  std::erase_if(answers_, [this](const auto& entry) { return !differs(entry.second); });
  start();
}

void ForkWatch::on_timer() {
  ++rounds_;
  has_asked_all_ = false;
  has_timer_ = !has_stopped() && ask(false);
  if (has_timer_) box_.set_timer(step::timer_id(step::TimerClass::kForkWatch), kRound);
}

// Asks one server, or all, of each site that has not confirmed the newest checkpoint. False if
// there is no such site.
bool ForkWatch::ask(bool all) {
  if (all && std::exchange(has_asked_all_, true)) return true;
  const Checkpoint newest{own_.rbegin()->first, own_.rbegin()->second};
  std::vector<ServerId> to;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    const Quorums quorums = config_.sites[site].quorums();
    if (site == box_.self().site || servers_with(site, newest) >= quorums.one_correct()) continue;
    const ServerIndex next = (box_.self().server + rounds_) % quorums.peers;
    for (ServerIndex server = 0; server < quorums.peers; ++server) {
      if (all || differences_.contains(site) || server == next) to.push_back({site, server});
    }
  }
  wire::Introduction out;
  out.mutable_digest_question()->set_sequence(newest.sequence);
  box_.send(to, wire::KIND_INTRODUCTION, out);
  return !to.empty();
}

void ForkWatch::on_question(ServerId from, const wire::DigestQuestion& question) {
  wire::Introduction out;
  wire::DigestAnswer& answer = *out.mutable_digest_answer();
  if (const auto above = own_.upper_bound(question.sequence()); above != own_.begin()) {
    answer.set_sequence(std::prev(above)->first);
    answer.set_digest(std::prev(above)->second);
  }
  box_.send({from}, wire::KIND_INTRODUCTION, out);
}

void ForkWatch::on_answer(ServerId from, const wire::DigestAnswer& answer) {
  if (from.site == box_.self().site || has_stopped()) return;
  const Checkpoint checkpoint{answer.sequence(), answer.digest()};
  if (!differs(checkpoint)) answered_.insert(from);
  if (!own_.contains(checkpoint.sequence) || !crypto::Digest::from(checkpoint.digest)) return;
  answers_[from] = checkpoint;
  if (servers_with(from.site, checkpoint) >= config_.sites[from.site].quorums().one_correct()) {
    judge(from.site, checkpoint);
  }
  if (differs(checkpoint) && !has_stopped()) ask(true);
}

void ForkWatch::judge(SiteId site, const Checkpoint& checkpoint) {
  const auto known = differences_.find(site);
  if (known != differences_.end() && known->second.sequence > checkpoint.sequence) return;
  if (!differs(checkpoint)) {
    probe<"another site confirms a checkpoint">();
    if (differences_.erase(site) > 0) step::layout::put_fork(alarm(), box_.output().write);
    return;
  }
  if (differences_.insert_or_assign(site, checkpoint).second) {
    step::layout::put_fork(alarm(), box_.output().write);
    if (alarmed_.insert(site).second) forget_confirmations();
  }
  wire::ForkStatus fork;
  for (const auto& [other, theirs] : differences_) {
    if (theirs == checkpoint) fork.add_sites(other);
  }
  if (static_cast<std::uint32_t>(fork.sites_size()) < config_.quorums().quorum()) return;
  fork.set_sequence(checkpoint.sequence);
  fork.set_stopped(true);
  step::layout::put_fork(fork, box_.output().write);
  box_.output().sync = true;
  stopped_ = std::move(fork);
}

bool ForkWatch::differs(const Checkpoint& other) const {
  const auto own = own_.find(other.sequence);
  return own != own_.end() && own->second != other.digest;
}

std::uint32_t ForkWatch::servers_with(SiteId site, const Checkpoint& checkpoint) const {
  const auto matches = [&checkpoint](const auto& entry) { return entry.second == checkpoint; };
  return static_cast<std::uint32_t>(
      std::count_if(answers_.lower_bound({site, 0}), answers_.lower_bound({site + 1, 0}), matches));
}

// Sites that may all be Byzantine must not block a transfer for good. Against them it is enough
// that the others have no objection, because those may no longer know our checkpoint.
bool ForkWatch::is_disputed() const {
  if (differences_.empty() || own_.empty()) return false;
  const bool may_be_lies = differences_.size() < config_.quorums().one_correct();
  const Checkpoint newest{own_.rbegin()->first, own_.rbegin()->second};
  std::uint32_t sites = 1;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    if (differences_.contains(site)) continue;
    const auto answered = static_cast<std::uint32_t>(
        std::distance(answered_.lower_bound({site, 0}), answered_.lower_bound({site + 1, 0})));
    const std::uint32_t servers = may_be_lies ? answered : servers_with(site, newest);
    if (servers >= config_.sites[site].quorums().one_correct()) ++sites;
  }
  return sites < config_.quorums().quorum();
}

wire::ForkStatus ForkWatch::alarm() const {
  wire::ForkStatus fork;
  for (const auto& [site, checkpoint] : differences_) {
    fork.set_sequence(std::max<Sequence>(fork.sequence(), checkpoint.sequence));
    fork.add_sites(site);
  }
  return fork;
}

void ForkWatch::add_status(wire::StatusReply& reply) const {
  reply.set_checkpoint_sequence(newest_.sequence);
  reply.set_checkpoint_digest(newest_.digest);
  if (!differences_.empty()) *reply.mutable_fork() = stopped_.value_or(alarm());
}

}  // namespace steward::state
