#include "protocol/site/site_memory.h"

#include <algorithm>

#include "wire/limits.h"

namespace steward::site {
namespace {

// Checkpoint intervals from a witness' stable checkpoint to the last sequence that a forgotten life
// can have voted for: two windows of two.
constexpr Sequence kForgottenIntervals = 4;
// More acknowledgements than a forgotten life can have sent since it was last answered.
constexpr std::uint64_t kAckLeap = std::uint64_t{1} << 32;

}  // namespace

template <class Predicate>
std::uint32_t SiteMemory::others(const Predicate& predicate) const {
  std::uint32_t count = 0;
  for (SiteId site = 0; site < sites_.peers; ++site) {
    if (site != self_ && predicate(peer(site))) ++count;
  }
  return count;
}

// --- asking

void SiteMemory::start(std::uint64_t nonce) {
  for (SiteId site = 0; starts() == 0 && site < sites_.peers; ++site) page_.add_peers();
  page_.set_starts(starts() + 1);
  // With the one before: a start of a forgotten life, ordered again, brings no old answers back.
  page_.set_nonce((page_.nonce() + nonce) | 1);  // 0 asks nothing
  for (wire::PeerMemory& each : *page_.mutable_peers()) {
    each.set_closed(true);
    each.set_confirms(false);
    each.set_lead(each.lead() + kAckLeap);
    // Of an earlier loss, which must neither hide another one nor count for it.
    if (!learns()) each.set_tainted(false);
    if (!asks()) each.set_knows_better(false);
  }
  page_.set_asks(true);
}

void SiteMemory::describe(SiteId site, wire::LinkMemory& out) const {
  out.set_lead(peer(site).lead());
  out.set_asks(closed(site) ? page_.nonce() : 0);
  out.set_answers(peer(site).nonce());
  out.set_learns(learns());
}

bool SiteMemory::hear_question(SiteId from, const wire::LinkMemory& in, std::uint64_t said) {
  wire::PeerMemory& other = peer(from);
  const bool asked = in.asks() != 0 && in.asks() != other.nonce();
  if (asked) other.set_nonce(in.asks());
  const bool unanswered = other.closed() && in.answers() != page_.nonce();
  const bool too_low = in.heard() + (unanswered ? kAckLeap : 0) > said + other.lead();
  if (too_low) other.set_lead(in.heard() + kAckLeap - said);
  return asked || too_low;
}

bool SiteMemory::open(SiteId from, const wire::LinkMemory& in) {
  if (in.answers() != page_.nonce()) return false;
  const bool was_closed = closed(from);
  peer(from).set_closed(false);
  peer(from).set_confirms(!in.learns());
  return was_closed;
}

bool SiteMemory::knows_better(SiteId site) {
  peer(site).set_knows_better(true);
  return others([](const auto& other) { return other.knows_better(); }) >= sites_.one_correct();
}

bool SiteMemory::answered() const {
  const auto lets = [](const auto& other) { return !other.closed() && !other.knows_better(); };
  return others(lets) + 1 >= sites_.quorum();
}

bool SiteMemory::recognised() const {
  const auto confirms = [](const auto& other) { return other.confirms() && !other.knows_better(); };
  return others(confirms) >= sites_.knowers();
}

// --- learning

void SiteMemory::forget() {
  page_.set_asks(false);
  page_.set_learns(true);
  page_.clear_since();
  page_.clear_view_bound();
  for (wire::PeerMemory& each : *page_.mutable_peers()) {
    each.set_knows_better(false);
    each.set_tainted(true);
    each.clear_answer();
  }
}

bool SiteMemory::take_tainted(SiteId site) {
  const bool tainted = peer(site).tainted();
  peer(site).set_tainted(false);
  return tainted;
}

bool SiteMemory::outdated(Sequence committed) const {
  if (!learns() || page_.since() > 0) return false;
  const auto reached = [committed](const auto& other) {
    return other.has_answer() && other.answer().committed() <= committed;
  };
  return others(reached) < sites_.one_correct();
}

std::optional<agreement::Birth> SiteMemory::hear(SiteId from, const wire::SiteLife& in,
                                                 const agreement::Progress& here) {
  if (in.has_answer()) hear_answer(from, in.answer());
  if (in.asks() != 0) {
    questions_[from] = in.asks();
    remind(from);
  }
  const bool awaited = awaits(here.committed);
  const Sequence furthest = here.stable + kForgottenIntervals * interval_;
  page_.set_awaited(std::max(page_.awaited(), std::min(in.awaited(), furthest)));
  // A liar may have told this site alone, which would then blame the leader site.
  if (!awaited && awaits(here.committed)) remind_all();

  if (in.since() == 0 || in.since() < peer(from).since()) return std::nullopt;
  // The view change that this site has sent does not show it. It will be asked again.
  if (in.since() > peer(from).since() && sites_.byzantine && here.changing) return std::nullopt;
  peer(from).set_since(in.since());
  return agreement::Birth{in.since(), in.view_bound()};
}

// The first one counts: under load later ones would run away.
void SiteMemory::hear_answer(SiteId from, const wire::SiteStanding& answer) {
  if (answer.nonce() != page_.nonce()) return;
  wire::PeerMemory& other = peer(from);
  other.set_asked(false);
  const bool witness = answer.votes() && answer.since() >= page_.since();
  if (learns() && witness && !other.has_answer()) *other.mutable_answer() = answer;
}

// No forgotten vote is beyond it. Of the lowest answers, so that no liar makes the site wait.
std::optional<Sequence> SiteMemory::bound() const {
  std::vector<Sequence> stable;
  for (const wire::PeerMemory& each : page_.peers()) {
    if (each.has_answer()) stable.push_back(each.answer().stable());
  }
  if (stable.size() < sites_.witnesses()) return std::nullopt;
  std::sort(stable.begin(), stable.end());
  const Sequence highest = std::min(stable[sites_.witnesses() - 1], limits::kMaxClaimedNumber);
  return (highest / interval_ + kForgottenIntervals) * interval_;
}

std::optional<agreement::Birth> SiteMemory::advance(const agreement::Progress& here) {
  if (!learns() || asks()) return std::nullopt;
  if (page_.since() == 0) {
    const auto beyond = bound();
    if (!beyond || here.stable < *beyond) return std::nullopt;
    page_.set_since(here.stable);
    for (wire::PeerMemory& each : *page_.mutable_peers()) each.clear_answer();
    remind_all();
  }
  page_.set_view_bound(here.installed);
  const auto complete = [&here](const auto& other) {
    return other.has_answer() && other.answer().view() <= here.installed;
  };
  if (others(complete) < sites_.witnesses()) return std::nullopt;
  page_.set_learns(false);
  remind_all();
  return agreement::Birth{page_.since(), page_.view_bound()};
}

// --- what is said

void SiteMemory::remind_all() {
  for (SiteId site = 0; site < sites_.peers; ++site) {
    if (site != self_) remind(site);
  }
}

void SiteMemory::link_lost(SiteId site) {
  if (starts() == 0) return;
  peer(site).set_asked(false);
  // Its question may have come while nothing could be said to it.
  if (peer(site).nonce() != 0) questions_.emplace(site, peer(site).nonce());
  remind(site);
}

std::optional<wire::SiteLife> SiteMemory::take_word(SiteId to, const agreement::Progress& here) {
  if (to_tell_.erase(to) == 0) return std::nullopt;
  wire::SiteLife word;
  word.set_since(page_.since());
  word.set_view_bound(page_.view_bound());
  if (awaits(here.committed)) word.set_awaited(page_.awaited());
  // One question at a time, so that it asks no faster than the link answers.
  if (learns() && !peer(to).asked()) {
    peer(to).set_asked(true);
    word.set_asks(page_.nonce());
    // For any batch enough witnesses have to meet in one view.
    word.set_awaited(page_.since() > 0 ? here.committed + 1 : bound().value_or(0));
  }
  if (const auto question = questions_.extract(to)) {
    wire::SiteStanding& answer = *word.mutable_answer();
    answer.set_nonce(question.mapped());
    answer.set_votes(!learns() && !asks());
    answer.set_since(peer(to).since());
    // Under lies only an installed view can be shown to be one.
    answer.set_view(sites_.byzantine ? here.installed : here.view);
    answer.set_stable(here.stable);
    answer.set_committed(here.committed);
  }
  if (word.ByteSizeLong() == 0) return std::nullopt;
  return word;
}

void SiteMemory::collect(wire::MachinePage& page) const {
  if (starts() > 0) *page.mutable_memory() = page_;
}

bool SiteMemory::load(const wire::MachinePage& page) {
  page_ = page.memory();
  if (starts() == 0) return !page.has_memory();
  return sites_.peers > 1 && static_cast<std::uint32_t>(page_.peers_size()) == sites_.peers;
}

std::optional<ShownBirth> read_birth(const Bytes& said) {
  wire::SiteData data;
  wire::SiteLife life;
  const bool fits = data.ParseFromString(said) && data.leaves_size() == 1 &&
                    data.leaves(0).type() == wire::LEAF_LIFE &&
                    life.ParseFromString(data.leaves(0).body());
  if (!fits) return std::nullopt;
  return ShownBirth{std::move(data), {life.since(), life.view_bound()}};
}

}  // namespace steward::site
