#include "server/state/transfer/state_fetch.h"

#include <algorithm>
#include <limits>
#include <tuple>

#include "server/state/transfer/state_donor.h"

namespace steward::state {
namespace {

constexpr std::uint32_t kFirstPatience = 8;
constexpr std::uint32_t kMaxPatience = 128;
constexpr std::uint32_t kMaxTimesLate = 16;
constexpr std::uint32_t kInVain = 16;  // ticks, at least, without any answer of use: nobody has it
constexpr std::uint32_t kWishAgain = 8;
constexpr std::uint32_t kMaxSlowness = 16;
constexpr std::size_t kTicksOnOnePeer = 8;  // for which a fetch relies on peers that may all lie
constexpr std::size_t kTicksOfSpeed = 40;
constexpr Duration kLeastWaitForPeers = 1s;

std::uint32_t in_fetch_ticks(Duration time) {
  return static_cast<std::uint32_t>((time + StateFetch::kTick - Duration(1)) / StateFetch::kTick);
}

}  // namespace

StateFetch::StateFetch(ServerIndex self, std::uint32_t servers, std::uint32_t faults,
                       std::uint64_t first_number, const std::vector<Quorums>& far,
                       std::shared_ptr<records::Forest> forest, FarOptions options)
    : self_(self),
      near_(servers),
      options_(options),
      number_(first_number),
      state_(std::move(forest)),
      sharing_(self, options.sharers > 0 ? options.sharers : servers) {
  const auto add_site = [&](std::uint32_t peers, std::uint32_t its_faults) {
    const auto begin = static_cast<ServerIndex>(sources_.size());
    const LinkWindow link(options.sharers > 0 ? options.sharers : servers, peers,
                          options.link_rate_bytes_per_s);
    sites_.push_back({begin, begin + peers, its_faults, link});
    sources_.resize(begin + peers);
  };
  add_site(servers, faults);
  for (const Quorums& site : far) add_site(site.peers, site.faults);
}

// --- the target

void StateFetch::begin(const wire::StableCheckpoint& certificate, ServerIndex from,
                       Actions& actions) {
  if (certificate.sequence() <= newest()) return;
  if (const auto site = site_that_lacks(); site && state_.step() == Step::kList) {
    // Asking all others in turn would take until this one is forgotten, too.
    sites_[*site].lacked = certificate.sequence();
    start(certificate);
  } else if (target_) {
    next_ = certificate;
    move_on();
  } else {
    first_ = from;
    start(certificate);
  }
  schedule(actions);
}

// The list of groups of a new target says what of all that is here still counts.
void StateFetch::start(wire::StableCheckpoint target) {
  clear();
  ticks_in_vain_ = extra_ticks_ = 0;
  state_.reset(target.digest());
  target_ = std::move(target);
  is_wishing_ = options_.wishes_at_once;
  if (is_wishing_) wish_due_ = 0;
}

void StateFetch::clear() {
  target_.reset();
  next_.reset();
  state_.reset();
  sharing_.reset();
  done_.clear();
  for (Site& site : sites_) site.link.forget_requests();
  for (Source& source : sources_) {
    // Or each target would wait for a dead one anew, and be forgotten meanwhile.
    const bool silent = source.asked && source.asked->is_late();
    if (silent) source.patience = std::max(source.patience, kLate);
    source.asked.reset();
    source.lacks = source.has_given = false;
    source.lacked_for = kLacksAgain;
  }
}

// Of no site are more left than may be faulty there: the correct ones may all have forgotten it.
bool StateFetch::correct_one_may_have_it() const {
  ServerIndex server = 0;
  for (const Site& site : sites_) {
    std::uint32_t left = 0;
    for (; server < site.end; ++server) left += may_have(server) ? 1U : 0U;
    if (left > site.faults) return true;
  }
  return false;
}

// Another site of which a correct one has said that it has no such snapshot.
std::optional<std::size_t> StateFetch::site_that_lacks() const {
  for (std::size_t site = 1; site < sites_.size(); ++site) {
    const auto lacking =
        std::count_if(sources_.begin() + sites_[site - 1].end, sources_.begin() + sites_[site].end,
                      [](const Source& one) { return one.lacks; });
    if (lacking > sites_[site].faults) return site;
  }
  return std::nullopt;
}

void StateFetch::move_on() {
  const bool lacking =
      std::any_of(sources_.begin(), sources_.end(), [](const Source& one) { return one.lacks; });
  if (next_ && lacking && !correct_one_may_have_it()) {
    start(*std::exchange(next_, std::nullopt));
  }
  // Nobody is left to ask: so they cannot all be what they seem.
  const auto lies = [&](const Source& one) { return &one == &sources_[self_] || one.lies; };
  if (!std::all_of(sources_.begin(), sources_.end(), lies)) return;
  for (Source& source : sources_) source.lies = false;
}

// --- the sources

bool StateFetch::may_have(ServerIndex server) const {
  const Source& source = sources_[server];
  return server != self_ && !source.lies && !source.lacks;
}

// A faulty peer could give the pieces slowly, but not the list. A peer that has lately lacked a
// piece is fetching too.
bool StateFetch::needs_other_sites() const {
  if (sites_.size() == 1) return false;
  std::uint32_t holders = 0;
  for (ServerIndex near = 0; near < near_; ++near) {
    const Source& source = sources_[near];
    const bool late = source.patience > 0 || (source.asked && source.asked->is_late());
    if (may_have(near) && !late && source.lacked_for >= kLacksAgain) ++holders;
  }
  const bool one_will_do =
      !options_.peers_may_lie || state_.step() == Step::kList || done_.size() < kTicksOnOnePeer;
  return holders <= (one_will_do ? 0 : sites_[0].faults);
}

bool StateFetch::usable(ServerIndex server) const {
  return may_have(server) && (server < near_ || needs_other_sites());
}

// Where there is another, that is: servers that are all slow get parts as if they were not. One of
// another site is none for those of the own site, since it may have to give nothing (wishes.h).
bool StateFetch::doubtful(ServerIndex server) const {
  if (sources_[server].probes_due == 0) return false;
  const std::size_t end = server < near_ ? near_ : sources_.size();
  for (ServerIndex other = 0; other < end; ++other) {
    if (usable(other) && sources_[other].probes_due == 0) return true;
  }
  return false;
}

void StateFetch::doubt(Source& source) {
  source.times_late = std::min(source.times_late + 1, kMaxTimesLate);
  source.probes_due = 1U << source.times_late;
}

// Who was silent for long comes last. But the own site and others take turns: the silence of the
// one may be over, and the others may have to give nothing. Of these, the site with the fewest
// late servers is first, or a large one that is silent would use up the time of the fetch.
std::vector<ServerIndex> StateFetch::in_order() const {
  std::vector<ServerIndex> all;
  all.reserve(sources_.size());
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    all.push_back(static_cast<ServerIndex>((first_ + i) % sources_.size()));
  }
  std::vector<std::ptrdiff_t> late;  // by server: how many of its site are
  std::vector<Sequence> lacked;
  for (const Site& site : sites_) {
    const auto owes = [](const Source& one) { return one.probes_due > 0; };
    const auto first = sources_.begin() + std::ssize(late);
    late.resize(site.end, std::count_if(first, sources_.begin() + site.end, owes));
    lacked.resize(site.end, site.lacked);
  }
  const auto rank = [&](ServerIndex server) {
    return std::tuple((server >= near_) != far_next_, sources_[server].patience, lacked[server],
                      late[server]);
  };
  std::stable_sort(all.begin(), all.end(),
                   [&](ServerIndex a, ServerIndex b) { return rank(a) < rank(b); });
  return all;
}

StateFetch::Site& StateFetch::site_of(ServerIndex server) {
  return *std::ranges::find_if(sites_, [server](const Site& site) { return server < site.end; });
}

// Sites of which no server is known to answer come last, and before them those that have failed.
// These take turns, because a correct one may be among them.
std::vector<StateFetch::Site*> StateFetch::far_sites_by_speed() {
  std::vector<Site*> far;
  for (std::size_t i = 1; i < sites_.size(); ++i) far.push_back(&sites_[i]);
  const auto rank = [this](const Site* site) {
    const bool gives = std::any_of(sources_.begin() + site->begin, sources_.begin() + site->end,
                                   [](const Source& one) { return one.has_given; });
    return std::tuple(!gives, site->failure, -site->link.bytes_per_s());
  };
  std::stable_sort(far.begin(), far.end(),
                   [&](const Site* a, const Site* b) { return rank(a) < rank(b); });
  return far;
}

void StateFetch::note_failure(ServerIndex far) {
  sources_[far].failure = site_of(far).failure = ++failures_;
}

// --- answers

void StateFetch::on_answer(ServerIndex from, const wire::StateAnswer& answer, const Pages& own,
                           Actions& actions) {
  const bool asked = target_ && from < sources_.size() && sources_[from].asked &&
                     sources_[from].asked->number == answer.number() &&
                     answer.sequence() == target_->sequence();
  if (!asked) {
    answered_late_ |= !answer.lacking();  // It may be for an earlier target.
    actions.rejections.emplace_back(&counters::kAnswerUnasked);
    return;
  }
  Source& source = sources_[from];
  const Request request = std::move(*source.asked);
  source.asked.reset();
  source.patience = 0;
  const std::uint64_t bytes_before = state_.bytes();
  const bool is_news = request.part.step != Step::kList || state_.step() == Step::kList;
  // Who is in time for so long owes half as much the next time that it is late.
  if (!request.is_late() && source.probes_due > 0) {
    --source.probes_due;
    if (source.probes_due == 0) source.times_late /= 2;
  }
  source.has_given = !answer.lacking() && state_.take(request.part, answer, own, actions.fetched);
  if (answer.lacking()) {
    if (!source.lacks) actions.rejections.emplace_back(&counters::kSourceLacks);
    source.lacked_for = 0;
  } else if (!source.has_given) {
    source.lies = true;
    actions.rejections.emplace_back(&counters::kSourceLies);
  } else if (is_news) {
    ticks_in_vain_ = extra_ticks_ = 0;
  }
  source.lacks = answer.lacking();
  const std::uint64_t bytes = state_.bytes() - bytes_before;
  const std::uint64_t useful = request.part.step == Step::kGroups ? answer.ByteSizeLong() : bytes;
  measure(from, request, source.has_given ? std::optional(useful) : std::nullopt);
  // A correct source answers in full, or with at least a certain number of bytes.
  const bool little = from < near_ && !answer.lacking() && bytes < StateDonor::kLeastAnswerBytes;
  const bool is_held = request.is_reserved && !request.is_late();
  if (is_held && state_.give_back(request.part) && request.age > 0 && little) doubt(source);
  move_on();
  schedule(actions);
}

// `bytes` were of use, or are nullopt if the source has given nothing.
void StateFetch::measure(ServerIndex from, const Request& request,
                         std::optional<std::uint64_t> bytes) {
  if (from < near_) {
    if (bytes && request.part.step != Step::kList) sharing_.on_taken_from_peer(*bytes);
    return;
  }
  Site& site = site_of(from);
  const Duration latency = now_ - request.sent;
  if (!request.is_reserved) return site.link.on_round_trip(latency);
  if (!bytes) {
    if (request.is_late()) return;
    note_failure(from);
    return site.link.on_refused(request.part.bytes);
  }
  sources_[from].failure = site.failure = 0;
  if (request.is_late()) site.link.on_request(request.part.bytes);  // It had been written off.
  site.link.on_answer({request.part.bytes, *bytes, latency}, far_sites_by_speed().front() == &site,
                      now_);
  sources_[from].bytes_per_s = static_cast<double>(*bytes) * 1000 / std::max(to_ms(latency), 1.0);
  sharing_.on_taken_from_other_site(request.part, *bytes);
}

// --- ticks

void StateFetch::on_tick(Actions& actions) {
  if (!target_) return;
  const PartialSnapshot::Progress now = state_.progress();
  done_.push_back(now.pages - std::min(now.missing, now.pages));
  if (done_.size() > kTicksOfSpeed + 1) done_.pop_front();
  if (wish_due_ > 0) --wish_due_;
  if (++ticks_ % slowness_ != 0) return wish(actions);
  // Where sources far away have all forgotten it they have gone on, and there is a newer one.
  bool forgotten = sources_.size() > near_;
  for (ServerIndex server = 0; server < sources_.size(); ++server) {
    forgotten = forgotten && !may_have(server);
  }
  if (is_in_vain() || forgotten) {
    // The sources do answer, so their answers are queued behind those to earlier requests.
    if (std::exchange(answered_late_, false) && !forgotten) {
      slowness_ = std::min(2 * slowness_, kMaxSlowness);
    }
    if (!next_) {
      actions.gone = newest();
      for (Site& site : sites_) site.lacked = 0;
      return clear();
    }
    start(*std::exchange(next_, std::nullopt));
  }
  for (ServerIndex server = 0; server < sources_.size(); ++server) age(server);
  move_on();
  schedule(actions);
}

// Counts a tick without progress, unless this server only waits for its peers to do their share.
bool StateFetch::is_in_vain() {
  if (state_.step() != Step::kList && needs_other_sites()) {
    const LinkWindow& best = far_sites_by_speed().front()->link;
    const std::uint32_t wait = in_fetch_ticks(kLeastWaitForPeers + best.latency());
    if (sharing_.on_tick(state_, wait, 2 * best.bytes())) return false;
  }
  // Of a large site each is asked in turn, and then there has to be time for the others.
  return ++ticks_in_vain_ >= std::max(kInVain, 2 * kLate * near_) + extra_ticks_;
}

void StateFetch::age(ServerIndex server) {
  Source& source = sources_[server];
  source.lacked_for = std::min(source.lacked_for + 1, kLacksAgain);
  if (!next_ && source.lacked_for == kLacksAgain) source.lacks = false;
  if (!source.asked) return;
  Request& request = *source.asked;
  if (++request.age == request.late_at) {
    if (request.is_reserved) state_.give_back(request.part);
    if (request.is_reserved && server >= near_) {
      site_of(server).link.on_late(request.part.bytes);
      note_failure(server);
    }
    source.has_given = false;
    doubt(source);
  }
  const std::uint32_t patience = std::clamp(2 * source.patience, kFirstPatience, kMaxPatience);
  if (request.age + kLate < request.late_at + patience) return;
  source.patience = patience;
  source.asked.reset();
}

// --- requests

void StateFetch::schedule(Actions& actions) {
  if (!target_) return;
  wish(actions);
  if (state_.is_complete()) return;
  if (state_.step() == Step::kList) return ask_for_list(actions);
  if (!needs_other_sites()) return ask_site(actions);
  ask_peers(actions);
  for (Site* site : far_sites_by_speed()) ask_far(*site, actions);
}

// Servers of other sites give nothing before enough of this site want it, and keep the target for
// as long as they do. So the wishes go on when the peers supply the rest.
void StateFetch::wish(Actions& actions) {
  is_wishing_ = is_wishing_ || needs_other_sites();
  if (!is_wishing_ || wish_due_ > 0) return;
  wire::StateRequest request;
  request.set_sequence(target_->sequence());
  request.set_wish(true);
  for (ServerIndex far = near_; far < sources_.size(); ++far) {
    actions.requests.emplace_back(far, request);
  }
  wish_due_ = kWishAgain;
}

void StateFetch::ask_for_list(Actions& actions) {
  const auto is_awaited = [](const Source& one) { return one.asked && !one.asked->is_late(); };
  if (std::ranges::any_of(sources_, is_awaited)) return;
  for (const ServerIndex server : in_order()) {
    if (!usable(server) || sources_[server].asked || doubtful(server)) continue;
    const ServerIndex source = server < near_ ? server : least_asked_like(server);
    far_next_ = source < near_;
    ++sources_[source].lists_asked;
    return send(source, {}, actions);
  }
}

// The servers of a large Byzantine site could otherwise take turns in refusing the list for ever.
ServerIndex StateFetch::least_asked_like(ServerIndex far) const {
  for (ServerIndex other = near_; other < sources_.size(); ++other) {
    const Source& source = sources_[other];
    if (usable(other) && !source.asked && source.lists_asked + 1 < sources_[far].lists_asked) {
      far = other;
    }
  }
  return far;
}

// Equal parts for all but doubtful ones.
void StateFetch::ask_site(Actions& actions) {
  std::vector<ServerIndex> holders = in_order();
  std::erase_if(holders, [this](ServerIndex one) { return one >= near_ || !may_have(one); });
  for (const ServerIndex server : holders) {
    if (sources_[server].asked) continue;
    const bool is_trusted = !doubtful(server);
    Part part = state_.first_free(holders.size(), is_trusted ? ~std::size_t{0} : 1);
    if (part.empty()) return;
    far_next_ = true;
    send(server, {std::move(part), is_trusted}, actions);
  }
}

// These requests reserve nothing, so a peer cannot keep this server from its own share. A peer that
// lacked the pieces is asked again at the next tick.
void StateFetch::ask_peers(Actions& actions) {
  for (ServerIndex peer = 0; peer < near_; ++peer) {
    const Source& source = sources_[peer];
    if (peer == self_ || source.lies || source.asked || source.lacked_for == 0) continue;
    send(peer, {sharing_.for_peer(state_, peer)}, actions);
  }
}

// Each source is tried once, and from then on the fastest ones are preferred.
void StateFetch::ask_far(Site& site, Actions& actions) {
  std::vector<ServerIndex> ready;
  for (ServerIndex i = 0, count = site.end - site.begin; i < count; ++i) {
    const ServerIndex server = site.begin + (self_ + i) % count;
    if (!may_have(server) || sources_[server].asked) continue;
    if (sources_[server].has_given) {
      ready.push_back(server);
    } else {
      send(server, {}, actions);
    }
  }
  const auto rank = [this](ServerIndex server) {
    const Source& source = sources_[server];
    return std::pair(source.failure,
                     -source.bytes_per_s.value_or(std::numeric_limits<double>::max()));
  };
  std::stable_sort(ready.begin(), ready.end(),
                   [&](ServerIndex a, ServerIndex b) { return rank(a) < rank(b); });
  for (const ServerIndex server : ready) {
    const std::uint64_t room = site.link.room(now_);
    if (room == 0) return;
    Part part = sharing_.for_other_site(state_, room);
    if (part.empty()) return;
    const std::uint32_t late_at = in_fetch_ticks(site.link.patience(part.bytes));
    extra_ticks_ = std::max(extra_ticks_, late_at);
    site.link.on_request(part.bytes);
    send(server, {std::move(part), true, late_at}, actions);
  }
}

void StateFetch::send(ServerIndex server, Request request, Actions& actions) {
  if (request.is_reserved) state_.reserve(request.part);
  request.number = number_++;
  request.sent = now_;
  wire::StateRequest message = state_.request(request.part);
  message.set_sequence(target_->sequence());
  message.set_number(request.number);
  actions.requests.emplace_back(server, std::move(message));
  sources_[server].asked = std::move(request);
}

// --- results

PartialSnapshot* StateFetch::shared(Sequence sequence) {
  return target_ && target_->sequence() == sequence && sites_.size() > 1 ? &state_ : nullptr;
}

std::optional<StateFetch::Snapshot> StateFetch::take_complete() {
  if (!state_.is_complete()) return std::nullopt;
  Snapshot snapshot{std::move(*target_), state_.finish(), std::move(next_)};
  abandon();
  slowness_ = std::max(slowness_ / 2, 1U);
  answered_late_ = false;
  return snapshot;
}

void StateFetch::abandon() {
  clear();
  state_.set_fetched({});
  for (Site& site : sites_) site.lacked = 0;
  for (Source& source : sources_) {
    source.lies = false;  // who is slow stays known
    source.lists_asked = 0;
  }
}

Sequence StateFetch::newest() const {
  if (next_) return next_->sequence();
  return target_ ? target_->sequence() : 0;
}

StateFetch::Progress StateFetch::progress() const {
  Progress progress{state_.progress(), target_ ? target_->sequence() : 0, state_.bytes()};
  if (done_.size() < 2 || done_.back() <= done_.front()) return progress;
  const std::uint64_t bytes = (done_.back() - done_.front()) * PartialSnapshot::kShownAsPage;
  progress.bytes_per_s = bytes * in_fetch_ticks(1s) / (done_.size() - 1);
  return progress;
}

}  // namespace steward::state
