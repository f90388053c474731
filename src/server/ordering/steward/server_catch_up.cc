#include "server/ordering/steward/server_catch_up.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/steward/context.h"
#include "protocol/steward/reconciliation.h"

namespace steward::ordering {
namespace {

constexpr std::uint64_t kCatchUpTick = 1;
constexpr std::uint64_t kRecalledAreDurable = 2;
constexpr int kAsksBeforeLeaderSite = 3;
constexpr int kTurnsOfSource = 4;  // for each part of a gap

// One step executes so much. The leader site needs more than one sync for a window of batches.
constexpr Sequence kRecalledWindows = 4;
constexpr std::size_t kRecalledBytes = 1 << 20;

Sequence checkpoint_of(const hierarchy::SiteWordPtr& message) {
  return message ? message->body.site_checkpoint().sequence() : 0;
}

}  // namespace

Sequence ServerCatchUp::followed() const {
  const Sequence base = std::max(target_, executed());
  return kept_ ? kept_->followed_from(base) : base;
}

Sequence ServerCatchUp::window_end() const {
  return executed() + epoch_.cluster.ordering.wide_window + hierarchy::kWindowSlack;
}

// After the fetch, the backlog begins no batch that the core can take, and so it runs out.
bool ServerCatchUp::keeps(Sequence n) const {
  return kept_ && n > std::max(floor_, executed()) &&
         (target_ > 0 || n > window_end() || n <= kept_->highest());
}

// Each core would ask for a copy of its own. Copies of large batches delay the votes behind them on
// the link, which makes the cores ask again, so the servers take turns instead.
bool ServerCatchUp::is_asking() const {
  return kept_ || (heard_ > executed() && answer_time() > Duration(0) && store_ != nullptr);
}

// --- inputs

void ServerCatchUp::note(Sequence n, const wire::BatchPtr& batch) {
  const bool was_asking = is_asking();
  heard_ = std::max(heard_, n);
  const bool is_outdated = was_asking && n <= executed();
  if (batch && !is_outdated) {
    largest_batch_bytes_ = std::max(was_asking ? largest_batch_bytes_ : 0, batch->encoded.size());
  }
  if (!was_asking) await_more();
  // A Proposal may arrive a window of batches before its Accepts, and so before its part begins.
  if (batch && n > part_begin_ && n <= awaited_ + window_end() - executed()) {
    part_bytes_[n] = batch->encoded.size();
  }
}

void ServerCatchUp::on_fetch_target(Sequence target) {
  if (store_ == nullptr) return;
  if (target <= executed()) target = 0;
  if (std::exchange(target_, target) == target) return;
  target_proof_ = nullptr;
  most_behind_ = 2 * (behind() + epoch_.cluster.ordering.checkpoint_interval);
  if (target == 0) {
    // If the fetch was given up, the batches before its checkpoint are missing too.
    floor_ = std::min(floor_, executed());
    return await_more();
  }
  floor_ = kept_ ? std::min(floor_, target) : target;
  if (!kept_) kept_.emplace(*store_, epoch_.cluster.sites.size());
  for (const hierarchy::SiteWordPtr& shown : {last_shown_, newest_shown_}) {
    if (checkpoint_of(shown) == target) target_proof_ = shown;
  }
  // The batches after a checkpoint are discarded soon, so there is no reason to wait for them.
  await_part(followed(), followed() + 1, box_.now() - grace());
  next_showing_ = box_.now();
  next_asking_ = box_.now() + epoch_.cluster.timeouts.status_interval;
  on_tick();
}

void ServerCatchUp::on_checkpoint(const hierarchy::SiteWordPtr& checkpoint) {
  last_shown_ = checkpoint;
  if (checkpoint_of(checkpoint) > checkpoint_of(newest_shown_)) newest_shown_ = checkpoint;
  // Later batches may still be on a slow link, but these are about to be discarded.
  const Sequence sequence = checkpoint_of(checkpoint);
  const Sequence interval = epoch_.cluster.ordering.checkpoint_interval;
  overdue_ = std::max(overdue_, sequence - std::min(sequence, interval));
}

// A link that brings Proposals in their order is only slow. A request would add to its queue.
// Without a fetch this is not enough, or a faulty representative could stop all requests.
void ServerCatchUp::on_proposal(Sequence n) {
  if (n <= proposed_) return;
  proposed_ = n;
  proposed_at_ = box_.now();
  if (target_ > 0 && awaited_ > std::max(proposed_, overdue_)) awaited_since_ = box_.now();
}

// The core drops this vote and all that follow, so each batch would have to cross the wide area
// again. A Proposal shows that there is a gap, but an Accept may only have overtaken a slow link.
void ServerCatchUp::begin_beyond_window(Sequence n, bool is_proposal) {
  probe<"server of Steward begins a backlog beyond its window">();
  kept_.emplace(*store_, epoch_.cluster.sites.size());
  floor_ = executed();
  most_behind_ = 2 * (n - executed() + epoch_.cluster.ordering.checkpoint_interval);
  await_part(executed(), executed() + 1, is_proposal ? box_.now() - grace() : box_.now());
  has_new_gap_ = is_proposal;
}

// The core distributes what lies within its window, and the same rule applies beyond that.
void ServerCatchUp::on_site_message(ServerId from, const hierarchy::SiteWordPtr& message) {
  const wire::hierarchy::SiteMessage& body = message->body;
  if (body.has_site_checkpoint()) return on_checkpoint(message);
  const Sequence n = body.has_accept() ? body.accept().sequence() : body.proposal().sequence();
  note(n, message->batch);
  if (message->batch) on_proposal(n);
  if (!kept_ && n > window_end() && store_ != nullptr) begin_beyond_window(n, body.has_proposal());
  if (!kept_ || !keeps(n) || !kept_->add_vote(n, message)) return;
  const bool distributes = from.site != epoch_.self.site ||
                           executor_.core().progress().representative == epoch_.self.server;
  if (distributes && n > window_end() && message->site != epoch_.self.site) {
    executor_.send(hierarchy::SendWord{box_.others(), message});
  }
}

// A full answer that ends with a new batch has probably not closed the gap.
void ServerCatchUp::on_ordered(const hierarchy::Message& ordered) {
  const Sequence n = ordered.sites.front()->body.proposal().sequence();
  const bool is_far = ordered.from.site != epoch_.self.site;
  note(n, ordered.batch);
  if (!is_asking() || (!is_far && !keeps(n))) return;
  const bool is_new = keeps(n) ? kept_->add_ordered(n, ordered) : n == executed() + 1;
  if (is_new && is_far && (n > window_end() || asks_for_core())) {
    probe<"server of Steward shares a batch that its backlog lacked">();
    executor_.send(hierarchy::Send{box_.others(), ordered.body, ordered.batch});
  }
  if (is_far && ordered.from != source_) return;
  if (is_far) {
    next_asking_ = box_.now() + grace();
    has_source_helped_ = has_source_helped_ || is_new;
  }
  Answer& answer = answers_[ordered.from];
  ++answer.batches;
  answer.bytes += ordered.batch->encoded.size();
  const Sequence most = is_far ? window_end() - executed() : hierarchy::kOrderedItems;
  if (answer.batches < most && answer.bytes < hierarchy::kOrderedBytes) return;
  answer = {};
  if (is_far && is_new) ask_source();
  if (is_far && !is_new) source_ = std::nullopt;  // It cannot delay the next request any further.
  if (!is_far && followed() > asked_from_) ask(box_.others());
}

void ServerCatchUp::on_timer(std::uint64_t number) {
  (number == kCatchUpTick ? is_ticking_ : waits_for_disk_) = false;
  if (number == kCatchUpTick && is_asking()) on_tick();
}

// --- asking for missing batches

void ServerCatchUp::on_tick() {
  const Duration now = box_.now();
  if (target_proof_ && now >= next_showing_) {
    next_showing_ = now + epoch_.cluster.timeouts.retransmit;
    executor_.send(hierarchy::SendWord{box_.others(), target_proof_});
  }
  // The last answers to the cores may have shortened a new gap, but nothing will bring the rest.
  const bool is_unasked = std::exchange(has_new_gap_, false) && followed() < proposed_;
  if (has_awaited_part() && !is_unasked) await_more();
  if (followed() > executed()) ask(box_.others());  // Otherwise the core asks them the same.
  // A faulty source could delay the next request for ever, with batches that do not close the gap.
  if (now > std::max(source_since_, awaited_since_) + kTurnsOfSource * turn_time()) source_.reset();
  const std::optional<ServerId> source = take_turn();
  if (!source) return;
  source_ = source;
  source_since_ = now;
  has_source_helped_ = false;
  ask_source();
}

// A long gap is awaited in parts of half an answer, and each part has the time of a whole answer.
// Nobody else asks while one server's requests bring that much, and a slower one loses its turn.
void ServerCatchUp::await_more() {
  const Sequence known = std::max({proposed_, overdue_, target_ == 0 ? heard_ : 0});
  const Sequence begin = followed();
  const Sequence window = window_end() - executed();
  const Sequence fitting = std::min(window, hierarchy::kOrderedBytes / (largest_batch_bytes_ + 1));
  const bool is_long = known > begin + std::max<Sequence>(fitting / 2, 1);
  await_part(begin, std::max(std::min(known, begin + window / 2), begin + 1),
             box_.now() + (is_long ? answer_time() : Duration(0)));
}

void ServerCatchUp::await_part(Sequence after, Sequence last, Duration since) {
  part_begin_ = after;
  awaited_ = last;
  awaited_since_ = since;
  part_bytes_.erase(part_bytes_.begin(), part_bytes_.upper_bound(after));
  round_ = 0;
}

// Only bytes that have closed the gap count. An estimate from the largest batch would let a faulty
// server complete each part with one empty batch.
bool ServerCatchUp::has_awaited_part() const {
  const Sequence end = followed();
  std::size_t bytes = 0;
  for (const auto& [n, size] : part_bytes_) bytes += n <= end ? size : 0;
  return end >= awaited_ || bytes >= hierarchy::kOrderedBytes / 2;
}

// A batch that is on its way arrives within this time.
Duration ServerCatchUp::grace() const {
  return epoch_.cluster.timeouts.retransmit + times_.across(2 * largest_batch_bytes_);
}

Duration ServerCatchUp::answer_time() const {
  return times_.across(std::min<std::size_t>(hierarchy::kOrderedBytes,
                                             (window_end() - executed()) * largest_batch_bytes_));
}

// The servers take turns, so that few copies cross the wide area and no faulty one holds up the
// others. The representative begins, and so does a server whose last request has brought batches.
// Each turn goes to the next source, and each round of turns begins one source later. A round that
// a source has made this server miss does not count, so that no source can make it skip another.
std::optional<ServerId> ServerCatchUp::take_turn() {
  const Duration late = box_.now() - awaited_since_ - grace();
  if (late < Duration(0) || box_.now() < next_asking_) return std::nullopt;
  const auto turn = static_cast<std::uint64_t>(late / turn_time());
  const ServerIndex first = executor_.core().progress().representative;
  std::uint64_t servers = 0;  // that take turns, which convicts do not
  std::uint64_t own_turn = 0;
  for (ServerIndex i = 0; i < epoch_.servers_of(epoch_.self.site); ++i) {
    const ServerId server = box_.in_site((first + i) % epoch_.servers_of(epoch_.self.site));
    if (server == epoch_.self) own_turn = servers;
    if (!box_.ignores(server)) ++servers;
  }
  STEWARD_CHECK(servers > 0);
  const bool is_due = turn % servers == own_turn || (turn == 0 && has_source_helped_);
  const std::vector<ServerId> all = is_due ? sources() : std::vector<ServerId>();
  if (all.empty()) return std::nullopt;
  round_ = std::min(turn / servers, round_ + 1);
  return all[(turn % servers + round_) % all.size()];
}

// These are the counterparts. The leader site's link is the fullest, and what is added to its queue
// delays all later Proposals, so the others are asked several times before it.
std::vector<ServerId> ServerCatchUp::sources() const {
  const auto [own_site, own_index] = epoch_.self;
  const SiteId leader_site = executor_.core().progress().leader_site;
  const auto sites = static_cast<SiteId>(epoch_.cluster.sites.size());
  std::vector<ServerId> all;
  for (SiteId after = 1; after <= sites; ++after) {
    const SiteId site = (leader_site + after) % sites;
    if (site == leader_site) {
      const std::vector<ServerId> once = all;
      for (int i = 1; i < kAsksBeforeLeaderSite; ++i)
        all.insert(all.end(), once.begin(), once.end());
    }
    if (site == own_site) continue;
    const ServerIndex servers = epoch_.servers_of(site);
    const ServerIndex smaller = std::min(servers, epoch_.servers_of(own_site));
    for (ServerIndex server = own_index % smaller; server < servers; server += smaller) {
      all.push_back({site, server});
    }
  }
  return all;
}

// The answer may wait behind others on the link, so the request is not repeated within a turn.
void ServerCatchUp::ask_source() {
  next_asking_ = box_.now() + turn_time();
  if (source_) ask({*source_});
}

// The request is the core's own report, with the end of the backlog as the position.
void ServerCatchUp::ask(std::vector<ServerId> servers) {
  if (servers.empty()) return;
  for (const ServerId server : servers) answers_.erase(server);
  const hierarchy::Progress now = executor_.core().progress();
  wire::hierarchy::ServerMessage message;
  wire::hierarchy::Standing& standing = *message.mutable_standing();
  hierarchy::set_view(now.view, standing);
  standing.set_global_installed(now.global_installed);
  // The core asks for the constraint by itself.
  standing.set_constrained_global(now.view.global);
  standing.set_constrained_local(now.view.local);
  standing.set_wanted_local(now.view.local + (now.waits_for_local ? 1 : 0));
  asked_from_ = followed();
  standing.set_aru(asked_from_);
  standing.set_attempt(++attempt_);
  executor_.send(hierarchy::Send{std::move(servers), std::move(message), nullptr});
}

// --- executing

// The next portion waits for the disk, so that writes do not pile up in memory.
void ServerCatchUp::execute_some() {
  if (!kept_ || waits_for_disk_ || !has_next()) return;
  Sequence left = kRecalledWindows * epoch_.cluster.ordering.wide_window;
  for (std::size_t bytes = 0; has_next() && left > 0 && bytes < kRecalledBytes; --left) {
    hierarchy::Recalled recalled = kept_->read(executed() + 1);
    bytes += recalled.batch->encoded.size();
    executor_.step(std::move(recalled));
  }
  probe<"server of Steward executes batches of its backlog">();
  waits_for_disk_ = true;
  box_.output().when_durable.push_back(
      step::timer_id(step::TimerClass::kCatchUp, kRecalledAreDurable));
}

// While Proposals queue on their link, Accepts arrive beyond the window and keep the backlog alive.
// The last votes may never order anything, or their batches may be lost. Reconciliation settles
// those, but not before an answer has had time to pass, because Accepts may wait behind it. Beyond
// the window, the backlog stays for the next checkpoint.
bool ServerCatchUp::is_finished() const {
  if (!kept_ || target_ > 0 || has_next() || kept_->highest() > window_end()) return false;
  return kept_->highest() <= executed() ||
         box_.now() - awaited_since_ > grace() + 2 * answer_time();
}

void ServerCatchUp::finish_step() {
  execute_some();
  if (kept_) kept_->release_some(executed());
  if (is_finished()) kept_.reset();
  if (!is_asking()) {
    answers_.clear();
    source_ = std::nullopt;
    has_source_helped_ = false;
  }
  executor_.withhold_far_requests(asks_for_core());
  if (!is_asking() || std::exchange(is_ticking_, true)) return;
  box_.set_timer(step::timer_id(step::TimerClass::kCatchUp, kCatchUpTick),
                 epoch_.cluster.timeouts.status_interval);
}

void ServerCatchUp::add_status(wire::StatusReply& reply) const {
  if (!kept_) return;
  wire::BacklogStatus& status = *reply.mutable_backlog();
  status.set_executed(std::max(target_, executed()));
  status.set_followed(followed());
  status.set_bytes(kept_->bytes());
  status.set_is_fetching(target_ > 0);
}

}  // namespace steward::ordering
