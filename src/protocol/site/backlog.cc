#include "protocol/site/backlog.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/site/counters.h"
#include "protocol/site/wide_status.h"

namespace steward::site {
namespace {

using Body = wire::AgreementMessage;

constexpr Duration kBacklogTick = 250ms;
constexpr std::uint32_t kLongestBacklogPatience = 8 * Backlog::kFirstPatience;
// One batch of events executes so much of the backlog in addition to what it has brought. The
// limits keep the step as short as an ordinary one.
constexpr std::size_t kReplayBytes = 256 << 10;
constexpr Sequence kReplayBatches = 64;
// A correct site's votes for one batch take less than this.
constexpr std::uint64_t kBytesOfVotes = 16 << 10;
// The names and the index of a message and its batch take less memory than this.
constexpr std::uint64_t kBytesAroundMessage = 320;

// Whether Byzantine sites can add to a backlog that is in memory.
bool is_backlog_scarce(const ClusterConfig& config, SiteId self) {
  return config.sites[self].has_executors() && config.quorums().byzantine;
}

Bytes entry_name(Sequence sequence, Body::MessageCase kind, SiteId from) {
  Bytes name;
  append_u64(name, sequence);
  append_u8(name, static_cast<std::uint8_t>(kind));
  append_u32(name, from);
  return name;
}

Bytes batch_name(Sequence sequence, Body::MessageCase kind, SiteId from) {
  return entry_name(sequence, kind, from) + "b";
}

template <class Vote>
wire::Committed as_committed(const Vote& vote) {
  wire::Committed committed;
  committed.set_view(vote.view());
  committed.set_sequence(vote.sequence());
  committed.set_digest(vote.digest());
  return committed;
}

// Returns the view, sequence number and digest of a message that helps to commit a batch.
std::optional<wire::Committed> subject_of(const Body& body) {
  if (body.has_pre_prepare()) return as_committed(body.pre_prepare());
  if (body.has_commit()) return as_committed(body.commit());
  if (body.has_proposal()) return as_committed(body.proposal());
  if (body.has_accept()) return as_committed(body.accept());
  if (body.has_committed()) return as_committed(body.committed());
  return std::nullopt;
}

// Returns 0 for a message that is about no checkpoint.
Sequence checkpoint_of(const Body& body) {
  return body.has_checkpoint() ? body.checkpoint().sequence() : body.stable_checkpoint().sequence();
}

void keep_if_newest(const wire::StableCheckpoint& shown, SiteId from, wire::BacklogPage& page) {
  wire::StableCheckpoint newest;
  (void)newest.ParseFromString(page.newest());
  if (!crypto::Digest::from(shown.digest()) || shown.sequence() <= newest.sequence()) return;
  page.set_newest(shown.SerializeAsString());
  page.set_newest_from(from);
}

// An answer has its batches before its checkpoint, so this one had none.
void note_refusal(const agreement::Message& message, wire::BacklogPage& page) {
  if (message.from == page.asked() && page.asked_for() == page.next() &&
      message.body.stable_checkpoint().sequence() >= page.next()) {
    page.add_lacking(message.from);
  }
}

bool is_among(const google::protobuf::RepeatedField<std::uint32_t>& sites, SiteId site) {
  return std::ranges::count(sites, site) > 0;
}

bool is_vote_for(const Body& vote, const wire::Committed& batch) {
  const auto subject = subject_of(vote);
  return subject && subject->view() == batch.view() && subject->digest() == batch.digest();
}

}  // namespace

bool Backlog::is_possible() const {
  return application_.rules().has(Feature::kBacklog) && application_.backlog() != nullptr;
}

std::uint64_t Backlog::bytes() const { return is_possible() ? application_.backlog()->bytes() : 0; }

bool Backlog::is_full() const {
  return config_.sites[self_].has_executors() && bytes() > kMaxBytesInMemory;
}

// The Byzantine sites together get a quarter of a backlog that is in memory.
std::uint64_t Backlog::most_unproven_bytes() const {
  if (!is_backlog_scarce(config_, self_)) return kMaxUnprovenBytes;
  return kMaxBytesInMemory / 4 / std::max(config_.site_faults, 1U);
}

bool Backlog::concerns_replayed_checkpoint(const agreement::Message& message) const {
  const Sequence checkpoint = checkpoint_of(message.body);
  return checkpoint > 0 && checkpoint <= replayed();
}

// --- following

// What was kept for an earlier checkpoint stays, because the batches after a gap are among it.
void Backlog::follow(Sequence checkpoint, View view) {
  if (checkpoint <= replayed() || !is_possible()) return;
  if (!is_active()) {
    probe<"site follows the order while it fetches the state">();
    page_.mutable_highest_vote()->Resize(static_cast<int>(config_.sites.size()), 0);
    page_.set_patience(kFirstPatience);
    page_.set_view(view);
    page_.set_asked(self_);
  }
  page_.clear_unproven_bytes();
  page_.mutable_unproven_bytes()->Resize(static_cast<int>(config_.sites.size()), 0);
  page_.set_replayed(checkpoint);
  page_.set_next(std::max(page_.next(), checkpoint + 1));
  page_.set_stalls(0);
  advance(false);
  if (followed() == checkpoint) ask_next_site(page_.view());
}

void Backlog::on_message(const agreement::Message& message, bool has_state) {
  const Body& body = message.body;
  if (message.from >= config_.sites.size() || message.from == self_ || !is_possible()) return;
  note_heard(message.from);
  // A site that has more batches to give ends its answer with a Status.
  if (body.has_status() && message.from == page_.asked() && !has_asked_ &&
      body.status().committed() >= page_.next() && needs_answers()) {
    return ask(page_.view());
  }
  const Sequence checkpoint = checkpoint_of(body);
  if (!lacks_next(message.from)) note_refusal(message, page_);
  if (checkpoint > replayed() && checkpoint % config_.ordering.wide_checkpoint_interval == 0) {
    if (config_.wide == WideProtocol::kPbft) store(message, checkpoint);
    return keep_if_newest(body.stable_checkpoint(), message.from, page_);
  }
  const auto subject = subject_of(body);
  if (!subject) return;
  if (body.has_proposal() || body.has_pre_prepare()) page_.set_lacks_leader(false);
  if (subject->sequence() < page_.next()) return;
  if (message.batch && message.batch->digest.view() != subject->digest()) return;
  const int site = static_cast<int>(message.from);
  if (!body.has_committed() && !body.has_pre_prepare()) {
    page_.set_highest_vote(site, std::max(page_.highest_vote(site), subject->sequence()));
  }
  if (store(message, subject->sequence()) && subject->sequence() == page_.next())
    advance(has_state);
}

// A site's later message of the same kind replaces its earlier one. The next batch is always
// taken, so that a site that has sent too much can still end the wait. A backlog in memory keeps
// what was replaced, so it takes that batch from such a site only with its certificate.
bool Backlog::store(const agreement::Message& message, Sequence sequence) {
  const Kind kind = message.body.message_case();
  wire::BacklogEntry entry;
  entry.set_body(message.body.SerializeAsString());
  if (kind == Body::kCommit || kind == Body::kCheckpoint) entry.set_header(message.header);
  if (message.batch) entry.set_batch_bytes(message.batch->encoded.size());
  const Bytes value = entry.SerializeAsString();
  const int site = static_cast<int>(message.from);
  const bool is_scarce = is_backlog_scarce(config_, self_);
  const bool is_awaited = sequence == page_.next() && (!is_scarce || kind == Body::kCommitted);
  const bool is_flood = page_.unproven_bytes(site) > most_unproven_bytes() && !is_awaited;
  if (is_flood ||
      std::max<std::size_t>(value.size(), entry.batch_bytes()) > BacklogStore::kMaxValueBytes) {
    rejections_.increment(counters::kBacklogFlood);
    return false;
  }
  const std::uint64_t around = is_scarce ? kBytesAroundMessage : 0;
  page_.set_unproven_bytes(
      site, page_.unproven_bytes(site) + value.size() + entry.batch_bytes() + around);
  BacklogStore& records = *application_.backlog();
  records.put(entry_name(sequence, kind, message.from), value);
  if (message.batch) records.put(batch_name(sequence, kind, message.from), message.batch->encoded);
  return true;
}

std::optional<Backlog::Entry> Backlog::find(Sequence sequence, Kind kind, SiteId from) const {
  if (from == self_) return std::nullopt;
  const auto value = application_.backlog()->get(entry_name(sequence, kind, from));
  if (!value) return std::nullopt;
  Entry entry{from, {}, {}};
  const bool parsed =
      entry.stored.ParseFromString(*value) && entry.body.ParseFromString(entry.stored.body());
  STEWARD_CHECK(parsed);
  return entry;
}

// The verifier has checked the proofs of a Committed message.
std::optional<Backlog::Decision> Backlog::decide(Sequence sequence) const {
  const Kind proposal = config_.wide == WideProtocol::kPbft ? Body::kPrePrepare : Body::kProposal;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    auto entry = find(sequence, proposal, site);
    if (auto decision = entry ? count_votes(sequence, std::move(*entry)) : std::nullopt) {
      return decision;
    }
  }
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    if (auto entry = find(sequence, Body::kCommitted, site)) {
      return Decision{entry->body.committed(), std::move(*entry)};
    }
  }
  return std::nullopt;
}

// A quorum's Commits in one view decide under PBFT. Under Paxos its Accepts do, and the proposal
// counts as its sender's.
std::optional<Backlog::Decision> Backlog::count_votes(Sequence sequence, Entry proposal) const {
  const bool is_pbft = config_.wide == WideProtocol::kPbft;
  wire::Committed committed = subject_of(proposal.body).value();
  std::uint32_t votes = 0;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    if (is_pbft || site != proposal.from) {
      const auto vote = find(sequence, is_pbft ? Body::kCommit : Body::kAccept, site);
      if (!vote || !is_vote_for(vote->body, committed)) continue;
      if (is_pbft) committed.add_proofs(vote->stored.header());
    }
    if (++votes == config_.quorums().quorum()) {
      return Decision{std::move(committed), std::move(proposal)};
    }
  }
  return std::nullopt;
}

// The batches that have waited behind a gap do not count as new, or one step would replay them all.
void Backlog::advance(bool has_state) {
  const Sequence most_arrived = arrived_ + config_.ordering.wide_window;
  while (const auto decision = decide(page_.next())) {
    // A site that has sent too much could otherwise add a false proposal to every batch.
    for (SiteId site = 0; site < config_.sites.size(); ++site) {
      const bool is_used = site == decision->source.from && decision->source.body.has_pre_prepare();
      if (is_used || page_.unproven_bytes(static_cast<int>(site)) <= most_unproven_bytes())
        continue;
      if (!find(page_.next(), Body::kPrePrepare, site)) continue;
      application_.backlog()->put(batch_name(page_.next(), Body::kPrePrepare, site), {});
    }
    page_.set_next(page_.next() + 1);
    page_.set_view(decision->committed.view());
    arrived_ = std::min(arrived_ + 1, most_arrived);
    note_progress(has_state && followed() - replayed() <= arrived_,
                  decision->source.body.has_committed());
    const std::uint64_t proven = decision->source.stored.batch_bytes() + kBytesOfVotes;
    for (std::uint64_t& bytes : *page_.mutable_unproven_bytes()) bytes -= std::min(bytes, proven);
  }
}

// --- asking for missed batches

std::optional<agreement::FetchSnapshot> Backlog::on_timer(std::optional<View> core_view) {
  if (!is_active()) return std::nullopt;
  page_.set_stalls(page_.stalls() + 1);
  agreement::FetchSnapshot newer{page_.newest_from(), {}};
  (void)newer.certificate.ParseFromString(page_.newest());
  if (page_.stalls() > 2 * page_.patience() && newer.certificate.sequence() >= page_.next()) {
    page_.set_patience(std::min(2 * page_.patience(), kLongestBacklogPatience));
    return newer;
  }
  const bool is_refused = lacks_next(page_.asked()) && newer.certificate.sequence() >= page_.next();
  if (is_refused && std::cmp_equal(page_.lacking_size() + 1, config_.sites.size())) {
    probe<"all other sites have discarded a batch that a backlog lacks">();
    return newer;
  }
  // The asked site may be down, and the others may then need this site's vote.
  const bool is_silent = page_.heard_size() > 0 && !is_among(page_.heard(), page_.asked());
  if (is_silent && !is_among(page_.skipped(), page_.asked())) {
    probe<"backlog turns away from a silent site">();
    page_.add_skipped(page_.asked());
    page_.set_stalls(page_.stalls() - 1);  // This tick is not taken from the next turn.
  }
  if (is_refused || is_silent || page_.stalls() % page_.patience() == 0) {
    ask_next_site(core_view.value_or(page_.view()));
  }
  return std::nullopt;
}

bool Backlog::lacks_next(SiteId site) const {
  return page_.asked_for() == page_.next() && is_among(page_.lacking(), site);
}

// A site that has lost its turn by silence may only have been slow, so it gets the turn back when
// it first speaks. The sites that were asked after it then have to wait for their turns again.
void Backlog::note_heard(SiteId site) {
  if (!is_active() || site == self_ || is_among(page_.heard(), site)) return;
  if (!application_.rules().has(Feature::kSilentSources)) return;
  page_.add_heard(site);
  const auto skipped = std::ranges::find(page_.skipped(), site);
  if (skipped == page_.skipped().end()) return;
  page_.mutable_skipped()->Truncate(static_cast<int>(skipped - page_.skipped().begin()));
  page_.set_asked(site);
}

// Returns false if the next batch is probably on the leader's link. Even then, the votes of fewer
// sites than a quorum could not commit it here.
bool Backlog::needs_answers() const {
  const bool lacks_voters = application_.rules().has(Feature::kSilentSources) &&
                            std::cmp_less(page_.heard_size(), config_.quorums().quorum());
  return page_.lacks_leader() || has_gap() || lacks_voters;
}

// Returns how far the votes of so many sites are ahead of the backlog.
Sequence Backlog::lag_behind(std::uint32_t sites) const {
  std::vector<Sequence> votes(page_.highest_vote().begin(), page_.highest_vote().end());
  std::ranges::sort(votes, std::greater());
  return std::max(votes.at(sites - 1), page_.next()) - page_.next();
}

// Byzantine sites may give this site just enough to keep it from stalling, and a slow link may keep
// it just too far behind to end the backlog. In both cases, a batch counts as progress only if it
// brings the site closer to the others than it has been.
void Backlog::note_progress(bool is_replayed, bool is_answer) {
  const Quorums sites = config_.quorums();
  const Sequence lag = lag_behind(sites.one_correct());
  const bool hovers = is_replayed && (sites.byzantine || !is_answer);
  if ((is_passed_by() || hovers) && lag >= page_.least_lag()) return;
  page_.set_least_lag(lag);
  page_.set_stalls(0);
}

bool Backlog::is_passed_by() const {
  const Quorums sites = config_.quorums();
  return sites.byzantine &&
         lag_behind(sites.one_correct()) > 2 * Sequence{config_.ordering.wide_window};
}

// Links keep their order, so a quorum that has voted for later batches will not repeat this one.
// Otherwise the leader's link may only be slow, and an answer would carry its batches twice.
bool Backlog::has_gap() const {
  const Quorums sites = config_.quorums();
  return lag_behind(sites.byzantine ? sites.one_correct() : sites.quorum()) > 0;
}

// Only one site is asked at a time, so that each batch crosses the wide area once. The leader site
// comes last, because an answer would hold up its proposals.
void Backlog::ask_next_site(View view) {
  const auto sites = static_cast<SiteId>(config_.sites.size());
  if (is_passed_by()) page_.set_least_lag(lag_behind(config_.quorums().one_correct()));
  const auto leader = static_cast<SiteId>(page_.view() % sites);
  const bool are_others_silent = page_.heard_size() == 1 && is_among(page_.heard(), leader);
  const bool spares_leader = !lacks_next(page_.asked()) && !are_others_silent &&
                             page_.stalls() < page_.patience() * (sites - 2);
  do {
    page_.set_asked((page_.asked() + 1) % sites);
  } while (page_.asked() == self_ || (spares_leader && page_.asked() == leader));
  ask(view);
}

// The site has dropped every proof of a view during its fetch, and under PBFT it cannot vote
// without one. The next question of the timer may be as far away as a whole answer takes on a slow
// link.
void Backlog::ask_for_view(View installed) {
  if (!config_.quorums().byzantine || installed >= page_.view()) return;
  if (!application_.rules().has(Feature::kRequestedViewProof)) return;
  probe<"site asks for the proof of a view that it dropped during its fetch">();
  ask(installed, /*has_missed=*/true);
}

// The site claims to have all open proposals, because it has no use for them. The checkpoint that
// it names is not stable here, but it keeps the others from showing older ones.
void Backlog::ask(View view, bool has_missed) {
  has_asked_ = true;
  if (page_.asked_for() != page_.next()) page_.clear_lacking();
  if (application_.rules().has(Feature::kDiscardedBatches)) page_.set_asked_for(page_.next());
  page_.set_lacks_leader(true);
  Body body;
  wire::Status& status = *body.mutable_status();
  status.set_view(view);
  status.set_committed(followed());
  status.set_stable(followed() - followed() % config_.ordering.wide_checkpoint_interval);
  status.set_proposed(~std::uint64_t{0});
  status.set_has_missed(has_missed);
  links_.send(page_.asked(), wire::LEAF_MESSAGE, encode_for_sites(body, application_.rules()));
}

// --- replaying

void Backlog::replay(const Give& give, View view, std::optional<Sequence> last) {
  if (!is_possible()) return end();
  const Sequence least = replayed() + arrived_;
  std::size_t bytes = 0;
  while (replayed() < followed()) {
    if (replayed() >= least + kReplayBatches || bytes >= kReplayBytes) return;
    if (last && replayed() >= *last) return;
    std::size_t more = 0;
    if (!replay_batch(replayed() + 1, give, more)) return end();
    page_.set_replayed(replayed() + 1);
    if (replayed() > least) bytes += more;
  }
  if (!may_end(view)) return;
  probe<"site executes its backlog to the end">();
  end();
}

// A core that is far behind asks all sites at once, and under load falls further behind. One that
// lacks the view holds back all votes, and the proof of the view is behind them on the links. Each
// wait has a limit, because the others may need this site's vote.
bool Backlog::may_end(View view) const {
  const Quorums sites = config_.quorums();
  if (sites.byzantine && view < page_.view()) return page_.stalls() >= 2 * page_.patience();
  const Sequence lag = lag_behind(sites.one_correct());
  // The core's window reaches at least one interval beyond its next batch.
  const Sequence interval = config_.ordering.wide_checkpoint_interval;
  if (lag <= std::min<Sequence>(config_.ordering.wide_window, interval)) return true;
  // The core could only ask for a newer state, and would lack the votes that are kept here. Just
  // before this limit, on_timer() may turn to that state and keep them.
  const bool needs_state = lag > 2 * interval || (!sites.byzantine && has_gap());
  if (needs_state) return page_.stalls() > 2 * page_.patience() + 1;
  return page_.stalls() >= 2 * kFirstPatience;
}

// Under PBFT, the core's window moves only with the votes of others for its checkpoints. If too
// few have arrived here, the core has to ask for a certificate.
bool Backlog::replay_batch(Sequence sequence, const Give& give, std::size_t& bytes) {
  const auto message_of = [](SiteId from, Body body) {
    auto message = std::make_shared<agreement::Message>();
    message->from = from;
    message->body = std::move(body);
    return message;
  };
  const Decision decision = decide(sequence).value();
  const Entry& source = decision.source;
  auto committed = message_of(source.from, {});
  *committed->body.mutable_committed() = decision.committed;
  const Bytes name = batch_name(sequence, source.body.message_case(), source.from);
  committed->batch = wire::decode_batch(application_.backlog()->get(name).value()).value();
  bytes = committed->batch->encoded.size();
  if (give(std::move(committed)) < sequence || !is_possible()) return false;
  if (sequence % config_.ordering.wide_checkpoint_interval != 0) return true;
  for (const Kind kind : {Body::kCheckpoint, Body::kStableCheckpoint}) {
    for (SiteId site = 0; site < config_.sites.size(); ++site) {
      auto entry = find(sequence, kind, site);
      if (!entry) continue;
      auto message = message_of(site, std::move(entry->body));
      message->header = entry->stored.header();
      (void)give(std::move(message));
    }
  }
  return true;
}

void Backlog::end() {
  if (is_active() && is_possible()) application_.backlog()->clear();
  page_.Clear();
}

void Backlog::finish_batch(bool replays, LmOutputs& out) {
  arrived_ = 0;
  has_asked_ = false;
  timers_.keep_armed(kBacklogTimer, is_active(), kBacklogTick, out);
  timers_.keep_armed(kReplayTimer, is_active() && replays && replayed() < followed(), 1ms, out);
}

// --- snapshots

void Backlog::collect(wire::MachinePage& page) const {
  if (is_active()) *page.mutable_backlog() = page_;
}

bool Backlog::load(const wire::MachinePage& page) {
  page_ = page.backlog();
  const std::size_t sites = is_active() ? config_.sites.size() : 0;
  return (!is_active() || page_.patience() > 0) &&
         std::cmp_equal(page_.highest_vote_size(), sites) &&
         std::cmp_equal(page_.unproven_bytes_size(), sites);
}

}  // namespace steward::site
