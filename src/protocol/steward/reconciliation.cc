#include "protocol/steward/reconciliation.h"

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/steward/assign_global_order.h"

namespace steward::hierarchy {
namespace {

// To one server, between two ticks.
constexpr std::uint32_t kAnswers = 8;
// So many checkpoint intervals stay below the stable checkpoint, for those that lag.
constexpr Sequence kRetainedIntervals = 2;
// Short ones go by before another site has asked, so at least so many windows stay; and so many
// sequences for a while after somebody was sent for a snapshot, which has to cross first.
constexpr Sequence kRetainedWindows = 4;
constexpr Sequence kRetainedForFetch = 256;
constexpr std::uint32_t kFetchTicks = 30;
constexpr std::size_t kRetainedBytes = 32 << 20;  // for these two reasons
// While something is unfinished, another site is asked once in so many ticks.
constexpr std::uint32_t kElsewherePart = 5;

Sequence sequence_of(const SiteWordPtr& word) {
  return word ? word->body.site_checkpoint().sequence() : 0;
}

}  // namespace

Sequence Reconciliation::stable() const { return sequence_of(stable_); }

bool Reconciliation::behind() const {
  const auto& slots = context_.history.slots();
  const Sequence aru = context_.history.aru();
  return seen_ > aru || !context_.missing.empty() || slots.upper_bound(aru) != slots.end();
}

bool Reconciliation::load(const agreement::Record& record) {
  stable_ = read_certificate(record.data, nullptr);
  return stable_ != nullptr && stable_->body.has_site_checkpoint();
}

// --- where this server stands

proto::ServerMessage Reconciliation::standing() {
  proto::ServerMessage message;
  proto::Standing* out = message.mutable_standing();
  const Views& views = context_.views;
  set_view(views.now, *out);
  out->set_global_installed(views.global_installed);
  out->set_constrained_global(views.constrained.global);
  out->set_constrained_local(views.constrained.local);
  out->set_aru(context_.history.aru());
  out->set_attempt(++attempt_);
  out->set_wanted_local(context_.wanted.local);
  return message;
}

void Reconciliation::ask_elsewhere(ServerId server) {
  asked_elsewhere_at_ = context_.history.aru();
  context_.send({server}, standing());
}

ServerId Reconciliation::next_elsewhere() {
  const SiteId others = context_.site_count() - 1;
  const std::uint64_t round = asked_elsewhere_ / others;
  const auto site = static_cast<SiteId>(
      (context_.options.self.site + 1 + asked_elsewhere_++ % others) % context_.site_count());
  const std::vector<ServerId> there = context_.counterparts(site);
  return there[round % there.size()];
}

void Reconciliation::tick(bool unfinished, std::uint32_t in_flight) {
  const bool stands_still = context_.history.aru() == asked_at_;
  asked_at_ = context_.history.aru();
  context_.send(context_.others(), standing());
  recent_.push_back(asked_at_);
  while (recent_.size() > in_flight) recent_.pop_front();
  if (fetch_ticks_ > 0) --fetch_ticks_;
  asked_.clear();
  answered_.clear();
  context_.given.clear();
  for (auto& [sequence, left] : gone_) --left;
  std::erase_if(gone_, [](const auto& entry) { return entry.second == 0; });
  advance();
  // Where things go on, what is ordered elsewhere is on its way here.
  const bool elsewhere = stands_still && (!unfinished || ++ticks_ % kElsewherePart == 0);
  if (elsewhere && context_.site_count() > 1) ask_elsewhere(next_elsewhere());
}

void Reconciliation::advance() {
  for (const auto& [n, slot] : context_.history.slots()) {
    if (!slot.ordered || n <= context_.history.aru()) continue;
    const crypto::Digest digest = digest_of(*slot.proposal);
    if (!context_.history.batch(n, digest)) context_.missing.emplace(n, digest);
  }
  std::erase_if(context_.missing, [&](const auto& one) {
    return one.first <= context_.history.aru() || context_.history.batch(one.first, one.second);
  });
  for (const auto& [n, digest] : context_.missing) {
    if (asked_.emplace(n, digest).second) fetch_payload(n, digest);
  }
}

// --- answers

// f + 1 servers of the site, others with each attempt; from outside, whoever is to be asked.
bool Reconciliation::answers(ServerId to, const proto::Standing& standing) const {
  if (to.site != context_.options.self.site) return context_.is_counterpart_of(to);
  const std::uint32_t n = context_.site().peers;
  const std::uint64_t first = (standing.aru() + to.server + standing.attempt()) % n;
  const std::uint64_t rank = (context_.options.self.server + n - first) % n;
  const std::uint64_t of_asker = (to.server + n - first) % n;
  const std::uint64_t before = rank > of_asker ? 1 : 0;
  return rank - before < context_.site().one_correct();
}

void Reconciliation::on_standing(ServerId from, const proto::Standing& standing) {
  if (from == context_.options.self) return;
  if (!answers(from, standing)) return;
  if (answered_[from]++ >= kAnswers) return context_.reject(counters::kExcessStanding);
  give_views(from, standing);
  give_ordered(from, standing);
}

void Reconciliation::on_hearing_check(ServerId from, const proto::HearingCheck& check) {
  if (check.is_answer()) return context_.given_outside.on_heard_by(from);
  if (answered_[from]++ >= kAnswers) return context_.reject(counters::kExcessStanding);
  probe<"server shows that it hears a counterpart">();
  proto::ServerMessage answer;
  answer.mutable_hearing_check()->set_is_answer(true);
  context_.send({from}, std::move(answer));
}

// All that a server behind takes in at a time: with less it would not catch up while others order.
Sequence Reconciliation::items_from_outside() const {
  return context_.options.global_window + kWindowSlack;
}

void Reconciliation::give_ordered(ServerId to, const proto::Standing& standing) {
  const Sequence first = standing.aru() + 1;
  if (first == 0 || first > context_.history.aru()) return;
  if (first <= context_.history.horizon()) {
    if (stable_) context_.send_word({to}, stable_);
    fetch_ticks_ = kFetchTicks;
    return;
  }
  // A server whose records are damaged asks like this, and has no use for batches.
  if (first == 1 && stable_) context_.send_word({to}, stable_);
  std::size_t bytes = 0;
  const bool outside = to.site != context_.options.self.site;
  const Sequence items = outside ? items_from_outside() : kOrderedItems;
  // A server that lags by more than the leader's window has missed something.
  const bool near = context_.history.aru() - standing.aru() <= context_.options.global_window;
  const Sequence newest =
      outside && near && !recent_.empty() ? recent_.front() : context_.history.aru();
  const Sequence last = std::min(newest, standing.aru() + items);
  for (Sequence n = first; n <= last && bytes < kOrderedBytes; ++n) {
    auto ordered = show_ordered(context_.history, n);
    if (!ordered) return;
    const History::Slot* slot = context_.history.find(n);
    const wire::BatchPtr batch = context_.history.batch(n, digest_of(*slot->proposal));
    if (context_.options.is_on_its_way(*batch, to.site)) return;
    bytes += batch->encoded.size();
    context_.give(to, n, std::move(*ordered), batch);
  }
}

void Reconciliation::give_views(ServerId to, const proto::Standing& standing) {
  const Views& views = context_.views;
  const ViewPair theirs = view_of(standing);
  // Whoever waits for the next one goes on showing the last, or others could not come along.
  const View installed = views.now.global - (views.global_installed ? 0 : 1);
  const bool lacks_global =
      theirs.global < installed || (theirs.global == installed && !standing.global_installed());
  if (lacks_global && !context_.global_proof.empty()) {
    context_.send({to}, context_.shown_global_proof());
  }
  const auto own = context_.local_views.find(context_.options.self.site);
  if (to.site != context_.options.self.site) {
    if (own != context_.local_views.end()) context_.send_word({to}, own->second);
    // A site that has lost its state has forgotten whom the others take for its representative.
    const auto known = context_.local_views.find(to.site);
    const bool is_newer = known != context_.local_views.end() &&
                          known->second->body.local_view_proof().local_view() > theirs.local;
    if (is_newer) context_.send_word({to}, known->second);
    return;
  }
  proto::ServerMessage message;
  if (theirs.local < views.now.local) {
    for (const Bytes& header : context_.local_proof) {
      message.mutable_passed_on()->add_headers(header);
    }
    if (!context_.local_proof.empty()) context_.send({to}, std::move(message));
    if (own != context_.local_views.end()) context_.send_word({to}, own->second);
    return;
  }
  const ViewPair adopted{standing.constrained_global(), standing.constrained_local()};
  const bool lacks_constraint = theirs == views.now && adopted != theirs && context_.constrained();
  if (!lacks_constraint || constraint_.new_local_view().empty()) return;
  message.mutable_passed_on()->add_headers(constraint_.new_local_view());
  context_.send({to}, std::move(message));
}

// --- what is given

void Reconciliation::on_ordered(const Message& message) {
  const SiteWordPtr& proposal = message.sites.front();
  const Sequence n = proposal->body.proposal().sequence();
  context_.note_proposal(proposal->body.proposal());
  if (context_.history.ordered(n) && context_.history.batch(n, digest_of(*proposal))) {
    return ask_for_more(message.from);  // another server of the site was quicker
  }
  if (n > context_.window_end()) return context_.reject(counters::kOrderedBeyondWindow);
  order(message.sites, message.batch);
  ask_for_more(message.from);
}

// The site may not sign the checkpoints that a backlog passes, and the history must not grow with
// the backlog. Other sites have gone beyond these batches, and keep them or a later checkpoint.
void Reconciliation::on_recalled(const Recalled& recalled) {
  const Sequence n = recalled.votes.front()->body.proposal().sequence();
  STEWARD_CHECK(n == context_.history.aru() + 1);
  order(recalled.votes, recalled.batch);
  const Sequence interval = context_.options.checkpoint_interval;
  if (n % interval == 0 && n - interval > stable()) forget_below(n - interval);
}

void Reconciliation::order(const std::vector<SiteWordPtr>& votes, const wire::BatchPtr& batch) {
  const Sequence n = votes.front()->body.proposal().sequence();
  context_.history.keep_batch(n, batch, context_.out->appends);
  if (!context_.history.ordered(n)) {
    context_.history.order(n, votes.front(), {votes.begin() + 1, votes.end()},
                           context_.out->appends);
  }
  while (auto commit = context_.history.take_ordered()) {
    context_.out->commits.push_back(std::move(*commit));
  }
}

// The next answer of another site takes long to come. Half of the last one is on its way meanwhile,
// and is not given again (given_outside.h).
void Reconciliation::ask_for_more(ServerId from) {
  const Sequence aru = context_.history.aru();
  if (from.site != context_.options.self.site) {
    if (aru >= asked_elsewhere_at_ + items_from_outside() / 2) ask_elsewhere(from);
  } else if (aru >= asked_at_ + kOrderedItems) {
    asked_at_ = aru;
    context_.send(context_.others(), standing());
  }
}

void Reconciliation::fetch_payload(Sequence n, const crypto::Digest& digest) {
  proto::ServerMessage message;
  message.mutable_fetch_payload()->set_sequence(n);
  message.mutable_fetch_payload()->set_digest(digest.str());
  std::vector<ServerId> to = context_.others();
  if (context_.site_count() > 1) to.push_back(next_elsewhere());
  context_.send(std::move(to), std::move(message));
}

void Reconciliation::on_fetch(ServerId from, const proto::FetchPayload& fetch) {
  const auto digest = crypto::Digest::from(fetch.digest());
  if (from == context_.options.self || !digest) return context_.reject(counters::kFetchMalformed);
  const bool asked = from.site == context_.options.self.site || context_.is_counterpart_of(from);
  if (!asked) return context_.reject(counters::kFetchWrongServer);
  const wire::BatchPtr batch = context_.history.batch(fetch.sequence(), *digest);
  if (!batch) return;
  proto::ServerMessage message;
  message.mutable_payload()->set_sequence(fetch.sequence());
  message.mutable_payload()->set_digest(fetch.digest());
  context_.give(from, fetch.sequence(), std::move(message), batch);
}

void Reconciliation::on_payload(const Message& message) {
  const Sequence n = message.body.payload().sequence();
  if (!context_.missing.contains({n, message.batch->digest})) {
    return context_.reject(counters::kPayloadUnasked);
  }
  context_.history.keep_batch(n, message.batch, context_.out->appends);
}

// --- checkpoints

void Reconciliation::on_checkpoint_taken(Sequence sequence, const crypto::Digest& digest) {
  if (sequence <= stable()) return;
  proto::SiteMessage body;
  body.mutable_site_checkpoint()->set_sequence(sequence);
  body.mutable_site_checkpoint()->set_digest(digest.str());
  context_.sign(sequence, std::move(body), nullptr, true);
}

void Reconciliation::keep_stable(const SiteWordPtr& word) {
  stable_ = word;
  context_.out->appends.push_back({{0, kStableRecord, word->certificate}, false});
  forget_below(stable());
}

void Reconciliation::forget_below(Sequence checkpoint) {
  const Sequence horizon = horizon_below(checkpoint);
  if (horizon <= context_.history.horizon()) return;
  context_.history.forget(horizon);
  context_.out->truncate = horizon;
}

Sequence Reconciliation::horizon_below(Sequence checkpoint) const {
  const auto below = [checkpoint](Sequence kept) {
    return checkpoint - std::min(checkpoint, kept);
  };
  const Sequence wished = below(std::max(kRetainedWindows * context_.options.global_window,
                                         fetch_ticks_ > 0 ? kRetainedForFetch : 0));
  Sequence horizon = below(kRetainedIntervals * context_.options.checkpoint_interval);
  for (std::size_t bytes = 0; horizon > wished && bytes < kRetainedBytes; --horizon) {
    const History::Slot* slot = context_.history.find(horizon);
    if (slot == nullptr) break;
    for (const auto& [number, batch] : slot->batches) bytes += batch->encoded.size();
  }
  return horizon;
}

void Reconciliation::on_site_checkpoint(ServerId from, const SiteWordPtr& word) {
  const Sequence sequence = sequence_of(word);
  if (sequence <= stable()) return;
  if (sequence > context_.history.aru()) {
    if (gone_.contains(sequence)) return;
    // Shown by whom this server asked: what lies between is not to be had as batches.
    seen_ = std::max(seen_, sequence);
    context_.out->fetch = FetchSnapshot{word};
    return;
  }
  if (word->site != context_.options.self.site) return;
  keep_stable(word);
  if (from == context_.options.self) context_.spread(word);
}

void Reconciliation::on_snapshot(const SiteWordPtr& word) {
  const Sequence sequence = sequence_of(word);
  if (sequence <= context_.history.aru()) return context_.reject(counters::kOldSnapshot);
  context_.history.skip_to(sequence);
  stable_ = word;
  context_.out->appends.push_back({{0, kStableRecord, word->certificate}, false});
  context_.out->truncate = sequence;
}

}  // namespace steward::hierarchy
