#include "server/state/record_repair.h"

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "storage/records/damage.h"
#include "wire/limits.h"

namespace steward::state {
namespace {

constexpr Duration kRepairPause = 500ms;  // between two attempts
constexpr Duration kLeastRepairPatience = 500ms;
constexpr Duration kMostRepairPatience = 8s;
constexpr std::uint32_t kWaysToAsk = 2;  // Source::any_snapshot, or not
// After so many failed requests an attempt makes way for one with a newer snapshot, although a
// source may still give a little now and then.
constexpr std::size_t kMostInVain = 64;

// The other holders of the state in the site, beginning with the next one. A sole holder asks
// those of the other sites.
std::vector<ServerId> sources_of(const ClusterConfig& config, ServerId self) {
  std::vector<ServerId> sources;
  const ServerIndex first = config.sites[self.site].first_holder();
  const ServerIndex holders = config.sites[self.site].holders().peers;
  for (ServerIndex i = 1; i < holders; ++i) {
    sources.push_back({self.site, first + (self.server - first + i) % holders});
  }
  for (SiteId site = 0; holders == 1 && site < config.sites.size(); ++site) {
    const SiteConfig& there = config.sites[site];
    for (ServerIndex i = there.first_holder(); site != self.site && i < there.members(); ++i) {
      sources.push_back({site, i});
    }
  }
  return sources;
}

}  // namespace

RecordRepair::RecordRepair(const ClusterConfig& config, std::uint64_t nonce, Snapshots& snapshots,
                           step::Outbox& box)
    : snapshots_(snapshots),
      box_(box),
      wide_(config.wide != WideProtocol::kSteward &&
            config.sites[box.self().site].holders().peers == 1),
      interval_(wide_ || config.sites[box.self().site].has_executors()
                    ? config.ordering.wide_checkpoint_interval
                    : config.ordering.checkpoint_interval),
      faults_(config.sites[box.self().site].holders().faults),
      number_(nonce << 32 | 1U << 31),  // apart from those of state transfers
      patience_(kLeastRepairPatience) {
  for (const ServerId id : sources_of(config, box.self())) sources_.push_back({id});
}

std::size_t RecordRepair::failed_sources() const {
  const auto has_failed = [](const Source& source) { return source.in_vain >= kWaysToAsk; };
  return static_cast<std::size_t>(std::ranges::count_if(sources_, has_failed));
}

void RecordRepair::review() {
  std::vector<records::Pin> stored;
  for (const auto& [key, page] : snapshots_.stored().records) stored.push_back(page.records);
  records::review_suspects(snapshots_.forest(), stored);
  if (!snapshots_.forest().suspects().empty()) return;
  for (Source& source : sources_) source = {source.id};
}

// A state transfer mends what it can by itself, and a source serves one request at a time.
void RecordRepair::follow() {
  if (snapshots_.forest().suspects().empty() || attempt_ || paused_) return;
  if (snapshots_.fetching()) return;
  review();
  if (snapshots_.forest().suspects().empty()) return;
  const Snapshots::Stored& stored = snapshots_.stored();
  const Sequence position = wide_ ? stored.executed : stored.sequence;
  const bool is_initial = snapshots_.stores_initial_state();
  if (is_initial) probe<"initial state of an epoch is repaired">();
  attempt_.emplace(Attempt{
      stored.sequence, is_initial ? StateDonor::kInitialState : position / interval_ * interval_,
      records::RangeFetch(snapshots_.pages().forest(), records::RangeFetch::Purpose::kRepair)});
  for (const auto& [key, page] : stored.records) {
    attempt_->trees.push_back(static_cast<std::uint8_t>(key));
    attempt_->ranges.want(attempt_->trees.back(), *page.content, page.records);
  }
  // Damage to nodes that are newer than the snapshot has to wait for the next one.
  attempt_->ranges.complete() || sources_.empty() ? pause() : ask();
}

void RecordRepair::ask() {
  // At most f of the sources are ignored.
  for (; box_.ignores(sources_[source_].id); source_ = (source_ + 1) % sources_.size()) {
    sources_[source_].in_vain = kWaysToAsk;
  }
  Attempt& attempt = *attempt_;
  attempt.asked = attempt.ranges.draw(limits::kMaxRangesPerMessage);
  wire::StateRequest request;
  request.set_sequence(sources_[source_].any_snapshot ? 0 : attempt.checkpoint);
  request.set_number(++number_);
  request.set_wide(wide_);
  request.set_ranges(attempt.ranges.request(attempt.asked));
  attempt.ranges.give_back(attempt.asked);
  snapshots_.routes().send(sources_[source_].id, std::move(request));
  box_.set_timer(step::timer_id(step::TimerClass::kRepair), patience_);
}

// Sources take turns, so that one which gives little and late cannot draw the repair out.
bool RecordRepair::on(ServerId from, const wire::StateAnswer& answer) {
  if (!attempt_ || from != sources_[source_].id || answer.number() != number_) return false;
  const std::size_t taken = attempt_->ranges.take(answer.ranges(), attempt_->asked).value_or(0);
  if (taken == 0) {
    ask_another();
    return true;
  }
  probe<"damaged range fetched">();
  repaired_bytes_ += taken;
  attempt_->in_vain = sources_[source_].in_vain = 0;
  source_ = (source_ + 1) % sources_.size();
  attempt_->ranges.complete() ? finish() : ask();
  return true;
}

void RecordRepair::on_timer() {
  paused_ = false;
  if (!attempt_) return;
  if (snapshots_.fetching()) return attempt_.reset();
  timed_out_ = true;
  ask_another();
}

void RecordRepair::ask_another() {
  Source& source = sources_[source_];
  source.in_vain = std::min(source.in_vain + 1, kWaysToAsk);
  source.any_snapshot = !source.any_snapshot;
  source_ = (source_ + 1) % sources_.size();
  const bool outdated =
      ++attempt_->all_in_vain >= kMostInVain && attempt_->stored != snapshots_.stored().sequence;
  if (++attempt_->in_vain < kWaysToAsk * sources_.size() && !outdated) return ask();
  if (std::exchange(timed_out_, false)) patience_ = std::min(2 * patience_, kMostRepairPatience);
  finish();
}

// What has come is kept even if some holes are left.
void RecordRepair::finish() {
  const bool complete = attempt_->ranges.complete();
  for (const std::uint8_t tree : attempt_->trees) attempt_->ranges.mend(tree);
  attempt_.reset();
  review();
  if (std::exchange(saved_bytes_, repaired_bytes_) != repaired_bytes_) {
    snapshots_.forest().save(box_.output().write);
    box_.output().sync = true;
  }
  if (!complete) return pause();
  patience_ = kLeastRepairPatience;
}

void RecordRepair::pause() {
  attempt_.reset();
  paused_ = true;
  box_.set_timer(step::timer_id(step::TimerClass::kRepair), kRepairPause);
}

void RecordRepair::add_to(wire::RecordHealth& health) const {
  health.damaged = snapshots_.forest().suspects().size();
  health.repaired_bytes = repaired_bytes_;
  health.without_source = health.damaged > 0 && failed_sources() == sources_.size() ? 1 : 0;
}

void RecordRepair::check_invariants() const {
  STEWARD_CHECK(patience_ >= kLeastRepairPatience && patience_ <= kMostRepairPatience);
  STEWARD_CHECK(saved_bytes_ <= repaired_bytes_);
  if (!attempt_) return;
  STEWARD_CHECK(!paused_ && source_ < sources_.size());
  STEWARD_CHECK(attempt_->in_vain < kWaysToAsk * sources_.size());
}

}  // namespace steward::state
