#include "server/state/transfer/state_fetch.h"

#include <algorithm>
#include <tuple>

#include "common/check.h"
#include "server/state/transfer/state_donor.h"
#include "wire/limits.h"

namespace steward::state {
namespace {

constexpr std::uint32_t kLate = 2;        // ticks after which others get a source's part
constexpr std::uint32_t kLacksAgain = 4;  // and one that lacked a snapshot is asked for it again
constexpr std::uint32_t kFirstPatience = 8;
constexpr std::uint32_t kMaxPatience = 128;
constexpr std::uint32_t kMaxTimesLate = 16;
constexpr std::uint32_t kInVain = 16;  // ticks, at least, without any answer of use: nobody has it
constexpr std::uint32_t kWishAgain = 8;
constexpr std::uint32_t kMaxSlowness = 16;
constexpr std::uint64_t kShownAsPage = 1 << 10;

}  // namespace

StateFetch::StateFetch(ServerIndex self, std::uint32_t servers, std::uint32_t faults,
                       std::uint64_t first_number, const std::vector<Quorums>& far,
                       std::shared_ptr<records::Forest> forest)
    : forest_(std::move(forest)),
      self_(self),
      near_(servers),
      sites_{{servers, faults}},
      number_(first_number) {
  for (const Quorums& site : far) sites_.push_back({sites_.back().end + site.peers, site.faults});
  sources_.resize(sites_.back().end);
}

void StateFetch::begin(const wire::StableCheckpoint& certificate, ServerIndex from,
                       Actions& actions) {
  if (certificate.sequence() <= newest()) return;
  if (const auto site = site_that_lacks(); site && !list_) {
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
  ticks_in_vain_ = 0;
  target_ = std::move(target);
}

void StateFetch::clear() {
  target_.reset();
  next_.reset();
  list_.reset();
  done_.clear();
  unknown_.clear();
  building_.clear();
  missing_.clear();
  free_groups_.clear();
  free_pages_.clear();
  ranges_.reset();
  differing_ = 0;
  for (Source& source : sources_) {
    // Or each target would wait for a dead one anew, and be forgotten meanwhile.
    const bool silent = source.asked && source.asked->age >= kLate;
    if (silent) source.patience = std::max(source.patience, kLate);
    source.asked.reset();
    source.lacks = false;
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

bool StateFetch::may_have(ServerIndex server) const {
  const Source& source = sources_[server];
  return server != self_ && !source.lies && !source.lacks;
}

bool StateFetch::usable(ServerIndex server) const {
  if (!may_have(server)) return false;
  const auto answers = [this](ServerIndex near) {
    const Source& source = sources_[near];
    const bool late = source.patience > 0 || (source.asked && source.asked->age >= kLate);
    return may_have(near) && !late;
  };
  for (ServerIndex near = 0; server >= near_ && near < near_; ++near) {
    if (answers(near)) return false;
  }
  return true;
}

std::size_t StateFetch::usable_sources() const {
  std::size_t count = 0;
  for (ServerIndex server = 0; server < sources_.size(); ++server) {
    if (usable(server)) ++count;
  }
  return count;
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

// Who was silent for long comes last. But the own site and others take turns: the silence of the
// one may be over, and the others may have to give nothing. Of these, the site with the fewest
// late servers is first, or a large one that is silent would use up the time of the fetch.
std::vector<ServerIndex> StateFetch::in_order() const {
  std::vector<ServerIndex> all;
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
  const Part part = std::move(*source.asked);
  source.asked.reset();
  source.patience = 0;
  const std::uint64_t bytes_before = bytes_;
  // Who is in time for so long owes half as much the next time that it is late.
  if (part.age < kLate && source.probes_due > 0 && --source.probes_due == 0) source.times_late /= 2;
  if (answer.lacking()) {
    source.lacks = true;
    source.lacked_for = 0;
    actions.rejections.emplace_back(&counters::kSourceLacks);
  } else if (!take(part, answer, own, actions)) {
    source.lies = true;
    actions.rejections.emplace_back(&counters::kSourceLies);
  } else {
    ticks_in_vain_ = 0;
  }
  // A correct source answers in full, or with at least a certain number of bytes.
  const bool little = !answer.lacking() && bytes_ - bytes_before < StateDonor::kLeastAnswerBytes;
  if (part.age < kLate && give_back(part) && part.age > 0 && little) doubt(source);
  want_records(own);
  move_on();
  schedule(actions);
}

bool StateFetch::take(const Part& part, const wire::StateAnswer& answer, const Pages& own,
                      Actions& actions) {
  switch (part.step) {
    case Step::kList:
      return list_ || take_list(answer, own);
    case Step::kGroups:
      return take_groups(part, answer, own);
    case Step::kPages:
      return take_pages(part, answer, actions);
    case Step::kRanges:
      return take_ranges(part, answer);
  }
  return false;
}

bool StateFetch::take_list(const wire::StateAnswer& answer, const Pages& own) {
  auto list = decode_groups(answer.list());
  if (!list || groups_root(*list).view() != target_->digest()) return false;
  list_ = std::move(*list);
  for (const auto& [group, digest] : *list_) {
    const auto mine = own.find(group);
    const bool damaged = group == kRecordsGroup && !forest_->suspects().empty();
    if (mine != own.end() && mine->second->digest == digest && !damaged) {
      done_.emplace(group, mine->second);
    } else {
      unknown_.insert(group);
    }
  }
  free_groups_ = unknown_;
  return true;
}

bool StateFetch::take_groups(const Part& part, const wire::StateAnswer& answer, const Pages& own) {
  std::set<GroupKey> seen;
  for (const wire::PageGroup& group : answer.groups()) {
    if (!part.keys.contains(group.key()) || !seen.insert(group.key()).second) return false;
    if (!unknown_.contains(group.key())) continue;  // another source was quicker
    if (group_digest(group.key(), group.pages()) != list_->at(group.key())) return false;
    const auto digests = decode_group(group.key(), group.pages());
    if (!digests) return false;
    take_group(group.key(), *digests, own);
  }
  return !seen.empty();
}

void StateFetch::take_group(GroupKey group, const PageDigests& digests, const Pages& own) {
  unknown_.erase(group);
  free_groups_.erase(group);
  PageMap& pages = building_[group];
  for (const auto& [key, digest] : digests) {
    const StoredPage* mine = find_page(own, key);
    if (mine != nullptr && mine->digest == digest) {
      pages[key] = *mine;
      continue;
    }
    ++differing_;
    const auto fetched = fetched_.find(key);
    if (fetched != fetched_.end() && fetched->second.digest == digest) {
      pages[key] = fetched->second;
      continue;
    }
    missing_.emplace(key, digest);
    free_pages_.insert(key);
  }
}

bool StateFetch::take_pages(const Part& part, const wire::StateAnswer& answer, Actions& actions) {
  std::set<PageKey> seen;
  for (const wire::Page& page : answer.pages()) {
    const PageKey key = page.key();
    if (!part.keys.contains(key) || !seen.insert(key).second) return false;
    const auto missing = missing_.find(key);
    if (missing == missing_.end()) continue;  // another source was quicker
    if (page_digest(page.content()) != missing->second) return false;
    const StoredPage stored{std::make_shared<const Bytes>(page.content()), missing->second};
    bytes_ += page.content().size();
    building_[group_of(key)][key] = stored;
    fetched_[key] = stored;
    actions.fetched[key] = stored;
    missing_.erase(missing);
    free_pages_.erase(key);
  }
  return !seen.empty();
}

void StateFetch::want_records(const Pages& own) {
  if (ranges_ || !list_ || !unknown_.empty() || !missing_.empty()) return;
  ranges_.emplace(forest_);
  if (!building_.contains(kRecordsGroup)) return;
  for (const auto& [key, page] : building_.at(kRecordsGroup)) {
    const auto number = static_cast<std::uint8_t>(key);
    ranges_->want(number, *page.content, find_records(own, number));
  }
}

bool StateFetch::take_ranges(const Part& part, const wire::StateAnswer& answer) {
  const auto bytes = ranges_->take(answer.ranges(), part.places);
  bytes_ += bytes.value_or(0);
  return bytes.has_value();
}

bool StateFetch::give_back(const Part& part) {
  if (part.probe) return false;
  const auto free = [this] {
    return free_groups_.size() + free_pages_.size() + (ranges_ ? ranges_->free() : 0);
  };
  const std::size_t before = free();
  if (part.step == Step::kRanges) ranges_->give_back(part.places);
  for (const std::uint32_t key : part.keys) {
    if (part.step == Step::kGroups && unknown_.contains(key)) free_groups_.insert(key);
    if (part.step == Step::kPages && missing_.contains(key)) free_pages_.insert(key);
  }
  return free() > before;
}

void StateFetch::doubt(Source& source) {
  source.times_late = std::min(source.times_late + 1, kMaxTimesLate);
  source.probes_due = 1U << source.times_late;
}

void StateFetch::on_tick(Actions& actions) {
  if (!target_) return;
  if (wish_due_ > 0) --wish_due_;
  if (++ticks_ % slowness_ != 0) return wish(actions);
  // Where sources far away have all forgotten it they have gone on, and there is a newer one.
  bool forgotten = sources_.size() > near_;
  for (ServerIndex server = 0; server < sources_.size(); ++server) {
    forgotten = forgotten && !may_have(server);
  }
  // Of a large site each is asked in turn, and then there has to be time for the others.
  if (++ticks_in_vain_ == std::max(kInVain, 2 * kLate * near_) || forgotten) {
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
  for (Source& source : sources_) {
    if (source.lacks && !next_ && ++source.lacked_for >= kLacksAgain) source.lacks = false;
    if (!source.asked) continue;
    if (++source.asked->age == kLate) {
      give_back(*source.asked);
      doubt(source);
    }
    const std::uint32_t patience = std::clamp(2 * source.patience, kFirstPatience, kMaxPatience);
    if (source.asked->age < patience) continue;
    source.patience = patience;
    source.asked.reset();
  }
  move_on();
  schedule(actions);
}

// Servers of other sites give nothing before enough of this site want it.
void StateFetch::wish(Actions& actions) {
  for (ServerIndex server = near_; server < sources_.size() && wish_due_ == 0; ++server) {
    if (!usable(server)) continue;
    wire::StateRequest request;
    request.set_sequence(target_->sequence());
    request.set_wish(true);
    for (ServerIndex far = near_; far < sources_.size(); ++far) {
      actions.requests.emplace_back(far, request);
    }
    wish_due_ = kWishAgain;
  }
}

void StateFetch::schedule(Actions& actions) {
  if (!target_) return;
  wish(actions);
  for (const ServerIndex server : in_order()) {
    Source& source = sources_[server];
    if (!usable(server) || source.asked) continue;
    auto part = next_part(server);
    if (!part) continue;
    part->number = number_++;
    far_next_ = server < near_;
    wire::StateRequest request;
    request.set_sequence(target_->sequence());
    request.set_number(part->number);
    for (const std::uint32_t key : part->keys) {
      part->step == Step::kGroups ? request.add_groups(key) : request.add_pages(key);
    }
    if (part->step == Step::kRanges) request.set_ranges(ranges_->request(part->places));
    actions.requests.emplace_back(server, std::move(request));
    source.asked = std::move(part);
  }
}

// Equal parts for all but doubtful ones.
std::optional<StateFetch::Part> StateFetch::next_part(ServerIndex server) {
  Part part;
  part.probe = doubtful(server);
  if (!list_) {
    if (part.probe) return std::nullopt;
    const auto asks = [](const Source& one) { return one.asked && one.asked->age < kLate; };
    if (std::any_of(sources_.begin(), sources_.end(), asks)) return std::nullopt;
    return part;
  }
  const auto share_of = [this](std::size_t free) {
    return (free + usable_sources() - 1) / usable_sources();
  };
  if (ranges_) {
    if (ranges_->free() == 0) return std::nullopt;
    part.step = Step::kRanges;
    part.places = ranges_->draw(
        std::min(share_of(ranges_->free()), part.probe ? 1 : limits::kMaxRangesPerMessage));
    if (part.probe) ranges_->give_back(part.places);
    return part;
  }
  part.step = free_groups_.empty() ? Step::kPages : Step::kGroups;
  const bool groups = part.step == Step::kGroups;
  std::set<std::uint32_t>& free = groups ? free_groups_ : free_pages_;
  if (free.empty()) return std::nullopt;
  if (part.probe) {
    part.keys.insert(*free.begin());
    return part;
  }
  const std::size_t share = share_of(free.size());
  const std::size_t most =
      std::min(share, groups ? limits::kMaxGroupsPerMessage : limits::kMaxPagesPerMessage);
  while (part.keys.size() < most) part.keys.insert(free.extract(free.begin()));
  return part;
}

std::optional<StateFetch::Snapshot> StateFetch::take_complete() {
  if (!ranges_ || !ranges_->complete()) return std::nullopt;
  Snapshot snapshot{std::move(*target_), std::move(done_), std::move(next_)};
  for (auto& [group, pages] : building_) {
    for (auto& [key, page] : pages) {
      if (group != kRecordsGroup) break;
      page.records = ranges_->pin(static_cast<std::uint8_t>(key));
      STEWARD_CHECK(page.records->root.summary() == *page.content);
    }
    const auto whole = make_group(group, std::move(pages));
    STEWARD_CHECK(whole->digest == list_->at(group));
    snapshot.pages[group] = whole;
  }
  abandon();
  slowness_ = std::max(slowness_ / 2, 1U);
  answered_late_ = false;
  return snapshot;
}

void StateFetch::abandon() {
  clear();
  fetched_.clear();
  for (Site& site : sites_) site.lacked = 0;
  for (Source& source : sources_) source.lies = false;  // who is slow stays known
}

Sequence StateFetch::newest() const {
  if (next_) return next_->sequence();
  return target_ ? target_->sequence() : 0;
}

StateFetch::Progress StateFetch::progress() const {
  Progress progress;
  progress.bytes = bytes_;
  if (!target_) return progress;
  progress.sequence = target_->sequence();
  progress.pages = differing_;
  progress.missing = missing_.size();
  progress.all_known = list_ && unknown_.empty() && (ranges_ || !building_.contains(kRecordsGroup));
  if (!ranges_) return progress;
  progress.pages += (ranges_->bytes() + kShownAsPage - 1) / kShownAsPage;
  progress.missing += (ranges_->missing_bytes() + kShownAsPage - 1) / kShownAsPage;
  return progress;
}

}  // namespace steward::state
