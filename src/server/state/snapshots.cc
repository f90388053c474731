#include "server/state/snapshots.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/probe.h"
#include "server/state/backlog_records.h"
#include "server/state/counters.h"
#include "server/state/execution.h"
#include "wire/bulk.h"

namespace steward::state {
namespace {

constexpr Duration kMoveInterval = 100ms;
constexpr std::uint64_t kDraftBytes = 256 << 10;  // of fetched records, that a restart may lose

Pages records_group(const Pages& pages) {
  return {pages.lower_bound(kRecordsGroup), pages.upper_bound(kRecordsGroup)};
}

// The holders of the state in this site, then those of so many others.
Transfer::Options options_for(const ClusterConfig& config, ServerId self, std::uint64_t nonce,
                              std::size_t other_sites) {
  Transfer::Options options;
  options.near = config.sites[self.site].holders().peers;
  options.faults = config.sites[self.site].holders().faults;
  options.rate_bytes_per_s = config.ordering.transfer_rate_bits_per_s / 8;
  options.first_number = nonce << 32;
  options.far_options.link_rate_bytes_per_s = wire::BulkTimes(config).rate() / 8;
  options.far_options.peers_may_lie = config.sites[self.site].holders().byzantine;
  for (std::size_t i = 0; i <= other_sites; ++i) {
    const auto site = static_cast<SiteId>((self.site + i) % config.sites.size());
    const SiteConfig& there = config.sites[site];
    options.liars += there.holders().faults;
    if (i > 0) options.far.push_back(there.holders());
    for (ServerIndex server = there.first_holder(); server < there.members(); ++server) {
      options.peers.push_back({site, server});
    }
  }
  return options;
}

Transfer::Options own_options(const ClusterConfig& config, ServerId self, std::uint64_t nonce) {
  const bool same_pages = config.wide == WideProtocol::kSteward;
  return options_for(config, self, nonce, same_pages ? config.sites.size() - 1 : 0);
}

Transfer::Options wide_options(const ClusterConfig& config, ServerId self, std::uint64_t nonce) {
  Transfer::Options options = options_for(config, self, nonce, config.sites.size() - 1);
  options.wide = true;
  // An executor also fetches such a state when it lags alone.
  options.far_options.wishes_at_once = !config.sites[self.site].has_executors();
  if (config.wide == WideProtocol::kPbft) {
    const auto larger = [](const SiteConfig& a, const SiteConfig& b) {
      return a.holders().peers < b.holders().peers;
    };
    const auto& largest = *std::max_element(config.sites.begin(), config.sites.end(), larger);
    options.liars += config.site_faults * largest.holders().peers;
  }
  return options;
}

std::set<Sequence> kept_between(const Transfer& transfer, std::optional<Sequence> first,
                                Sequence end) {
  std::set<Sequence> found;
  for (const auto& [sequence, state] : transfer.kept()) {
    if (first && sequence >= *first && sequence > 0 && sequence < end) found.insert(sequence);
  }
  return found;
}

}  // namespace

Snapshots::Snapshots(const ClusterConfig& config, ServerId self, std::uint64_t nonce,
                     const RecordOptions& records, step::Outbox& box)
    : box_(box),
      is_executor_(config.sites[self.site].is_executor(self.server)),
      checkpoint_interval_(config.ordering.checkpoint_interval),
      wide_interval_(config.ordering.wide_checkpoint_interval),
      routes_(config, box),
      pages_(std::make_shared<records::Forest>(records.cache_bytes, records.slack_bytes)),
      own_(own_options(config, self, nonce), pages_.forest(), routes_, box),
      wide_(wide_options(config, self, nonce), pages_.forest(), routes_, box) {}

bool Snapshots::open(step::layout::Stored& stored) {
  PageMap fetched = staging_.open(stored);
  wide_.resume(fetched);
  own_.resume(std::move(fetched));
  own_.retain_from(0);  // The replay of the log must not displace the stable checkpoint.
  if (stored.snapshot == 0) return true;
  pages_.load(std::move(stored.pages));
  if (auto state = stored_wide_.open(stored.wide, pages_)) {
    if (is_executor_) own_.keep(stored_wide_.sequence(), *state);
    wide_.keep(stored_wide_.sequence(), std::move(*state));
  }
  const auto is_held = [](const auto& entry) { return entry.second.records != nullptr; };
  for (auto& [sequence, state] : stored_older_.open(stored.older, pages_)) {
    own_.keep(sequence, std::move(state));
  }
  for (auto& [sequence, state] : stored_older_wide_.open(stored.older_wide, pages_)) {
    wide_.keep(sequence, std::move(state));
  }
  note_stored(stored.snapshot);
  // Nobody asks for a snapshot between two checkpoints, and it would displace the stable one.
  if (is_executor_ || stored.snapshot % checkpoint_interval_ == 0) {
    own_.keep(stored.snapshot, pages_.pages());
  }
  if (is_executor_) wide_.keep(stored.snapshot, pages_.pages());
  return pages_.root() == stored.snapshot_digest && std::ranges::all_of(stored_.records, is_held);
}

void Snapshots::note_stored(Sequence sequence) {
  wire::ExecutionPage execution;
  const StoredPage* page = find_page(pages_.pages(), kExecutionPage);
  if (page != nullptr) execution.ParseFromString(*page->content);
  stored_ = {sequence, execution.sequence(), {}};
  stored_pages_ = pages_.pages();
  snapshot_has_state_ = execution.base() > 0;
  choose_stored_records();
}

void Snapshots::inherit(const Pages& initial) {
  initial_ = initial;
  own_.keep_initial(records_group(initial));
  wide_.keep_initial(records_group(initial));
  choose_stored_records();
}

void Snapshots::choose_stored_records() {
  const Pages records = records_group(initial_ && !snapshot_has_state_ ? *initial_ : stored_pages_);
  stored_.records = records_pages(records);
  if (const StoredPage* backlog = find_page(stored_pages_, kBacklogPage)) {
    stored_.records[kBacklogPage] = *backlog;
  }
  // An older state may have the only intact copy of a range that peers have to repair.
  PageMap intact = stores_no_state() && awaits_state() ? records_pages(*older_) : PageMap();
  for (const auto& [key, page] : stored_.records) intact[key] = page;
  Pages given;
  if (!intact.empty()) given[kRecordsGroup] = make_group(kRecordsGroup, std::move(intact));
  own_.keep_stored(given);
  wide_.keep_stored(given);
}

void Snapshots::await_state(const Pages* older) {
  if (std::exchange(older_, older) != older) choose_stored_records();
}

// The pages as they are now go to the store in this step.
void Snapshots::save_records(Sequence sequence) {
  note_stored(sequence);
  reported_.on_snapshot_stored();
  forest().forget_loaded();
  forest().save(box_.output().write);
}

std::optional<std::pair<Sequence, crypto::Digest>> Snapshots::newest() const {
  if (own_.kept().empty()) return std::nullopt;
  const auto& [sequence, pages] = *own_.kept().rbegin();
  return std::pair{sequence, pages_root(pages)};
}

// --- given

void Snapshots::on(ServerId from, const wire::StateRequest& in) {
  if (!transfer(in.wide()).knows(from)) return box_.count(counters::kTransferForeignPeer);
  transfer(in.wide()).on(from, in);
}

void Snapshots::on_donor_timer(bool wide) { transfer(wide).on_donor_timer(); }

// --- kept

void Snapshots::keep(Sequence sequence, const crypto::Digest& digest, bool replaying) {
  step::Output& out = box_.output();
  staging_.save_changes(pages_, out.write);
  step::layout::put_marker(sequence, digest, staging_.overlay(), out.write);
  out.sync = true;
  own_.keep(sequence, pages_.pages());
  // It has come so far by itself: nothing is to be fetched, now or after the restart before.
  if (!replaying && sequence >= own_.newest()) forget_fetched();
  save_records(sequence);
}

void Snapshots::store_wide(Sequence sequence) {
  const auto state = wide_.kept().find(sequence);
  if (state == wide_.kept().end()) return stored_wide_.erase(box_.output().write);
  stored_wide_.save(sequence, state->second, pages_.pages(), box_.output().write);
}

void Snapshots::store_older(std::optional<Sequence> first) {
  own_.retain_from(first);
  const std::set<Sequence> needed = kept_between(own_, first, stored_.sequence);
  if (stored_older_.store(own_.kept(), needed, stored_.sequence, stored_pages_,
                          box_.output().write)) {
    probe<"older checkpoint stored for a lagging server">();
  }
}

// A restart reaches the later checkpoints again by replaying the log.
void Snapshots::store_older_wide(std::optional<Sequence> first) {
  const Sequence newest = stored_.executed / wide_interval_ * wide_interval_;
  std::set<Sequence> needed = kept_between(wide_, first, newest);
  needed.erase(stored_wide_.sequence());
  if (stored_older_wide_.store(wide_.kept(), needed, stored_.sequence, stored_pages_,
                               box_.output().write)) {
    probe<"older checkpoint stored for a lagging site">();
  }
}

void Snapshots::forget_fetched() {
  own_.abandon();
  if (wants_wide()) return;
  wide_.abandon();
  if (!awaits_state()) forest().drafts().clear();
  staging_.discard(box_.output().write);
}

void Snapshots::set_move_timer() {
  if (move_timer_ || staging_.overlay() == 0) return;
  move_timer_ = true;
  box_.set_timer(step::timer_id(step::TimerClass::kMovePages), kMoveInterval);
}

void Snapshots::on_move_timer() {
  move_timer_ = false;
  if (staging_.move_some(pages_, box_.output().write)) set_move_timer();
}

// --- taken

void Snapshots::fetch(const wire::StableCheckpoint& certificate, ServerIndex from) {
  own_.fetch(certificate, box_.in_site(from));
}

Snapshots::Outcome Snapshots::on(ServerId from, const wire::StateAnswer& in) {
  if (!transfer(in.wide()).knows(from)) {
    box_.count(counters::kTransferForeignPeer);
    return {};
  }
  return follow(in.wide(),
                transfer(in.wide()).on(from, in, awaits_state() ? *older_ : pages_.pages()));
}

Snapshots::Outcome Snapshots::on_fetch_timer(bool wide) {
  return follow(wide, transfer(wide).on_fetch_timer());
}

Snapshots::Outcome Snapshots::follow(bool wide, Transfer::Outcome outcome) {
  staging_.stage(outcome.fetched, box_.output().write);
  reported_.on_staged(outcome.fetched);
  const bool much = transfer(wide).fetching() && forest().unsaved_bytes() >= kDraftBytes;
  if (much || outcome.snapshot) forest().save_unsynced(box_.output().write);
  return {wide, outcome.gone, std::move(outcome.snapshot)};
}

void Snapshots::fetch_wide(const wire::StableCheckpoint& certificate, ServerId from) {
  wants_wide_ = true;
  wide_.fetch(certificate, from);
}

// The next one may want much of the same.
void Snapshots::stop_wide() {
  wants_wide_ = false;
  wide_.stop();
}

Pages Snapshots::replace(Pages pages) {
  Pages before = pages_.pages();
  pages_.replace(std::move(pages));
  return before;
}

void Snapshots::installed(Sequence sequence, const crypto::Digest& digest) {
  store_installed(sequence, digest);
  own_.forget_all();
  own_.keep(sequence, pages_.pages());
}

void Snapshots::store_installed(Sequence sequence, const crypto::Digest& digest) {
  step::Output& out = box_.output();
  staging_.install(pages_, out.write);
  forest().drafts().clear();
  save_records(sequence);
  step::layout::put_marker(sequence, digest, staging_.overlay(), out.write);
  out.sync = true;
  set_move_timer();
  if (!is_executor_) return;
  own_.keep(sequence, pages_.pages());
  wide_.keep(sequence, pages_.pages());
}

// --- shown

void Snapshots::add_status(wire::StatusReply& reply) const {
  const StateFetch::Progress progress = (own_.fetching() ? own_ : wide_).progress();
  wire::TransferStatus& out = *reply.mutable_transfer();
  out.set_sequence(progress.sequence);
  out.set_pages(progress.pages);
  out.set_missing(progress.missing);
  out.set_all_known(progress.all_known);
  out.set_bytes_per_s(progress.bytes_per_s);
  out.set_fetched_bytes(own_.progress().bytes + wide_.progress().bytes);
  out.set_given_bytes(own_.given_bytes() + wide_.given_bytes());
}

}  // namespace steward::state
