#include "service/audit/history.h"

#include <algorithm>
#include <span>

#include "common/check.h"
#include "service/audit/views.h"
#include "service/store/footprint.h"
#include "wire/limits.h"

namespace steward::audit {
namespace {

constexpr std::uint64_t kAllAtOnce = 1 << 20;
constexpr std::size_t kLargestInOnePiece = 16 << 10;  // part of Feature::kHistoryInRecords

static_assert(kv::kMaxKeptRequestBytes + 2 * PagedLog::kPageBytes < Records::kMaxBytes);

// From rules 3 on the bytes are so many shares: each reserve has one.
constexpr std::uint64_t kShares = 6;
constexpr std::uint64_t kSharesOfHistory = kShares - 2;

std::span<const View> views_of(const Account& account) {
  return std::span(kViews).first(account.rules().has(Feature::kExposure) ? 3 : 2);
}

void follow_with(Reserve& reserve, std::size_t bytes, const Account& account) {
  std::size_t passed = 0;
  for (int step = 0; reserve.stands() && (step < 2 || passed < 2 * bytes); ++step) {
    const bool holds_up_graph = account.is_full() && reserve.first() < account.next_horizon();
    if (!reserve.is_full() && !holds_up_graph) break;
    passed += reserve.pass_one(account);
  }
}

bool goes_in_pieces(BytesView payload, Rules rules) {
  if (!rules.has(Feature::kHistoryInRecords) || payload.size() <= kLargestInOnePiece) return false;
  return kv::is_divisible(payload);
}

Error too_old(Node update, const std::string& to_be, Node base) {
  return {ErrorCode::kNotFound, "update " + std::to_string(update) + " would have to be " + to_be +
                                    ", and only those from " + std::to_string(base) +
                                    " on are still kept: see accountability_history"};
}

}  // namespace

History::History(std::unique_ptr<kv::KvStore> fresh, Limits limits)
    : limits_(limits),
      base_{std::move(fresh), {}},
      reserves_{Reserve(Reserve::kKey, base_.copy().service, limits.bytes / kShares),
                Reserve(Reserve::kUser, base_.copy().service, limits.bytes / kShares)} {}

Node History::oldest() const {
  Node first = base_node_;
  for (const Reserve& reserve : reserves_) {
    if (reserve.stands()) first = std::min(first, reserve.first());
  }
  return first;
}

void History::add(const Executed& update) {
  const Bytes record = update.encode();
  STEWARD_CHECK(payloads_.append(record));
  ++since_base_;
  last_ = update.update;
  last_bytes_ = record.size();
}

void History::count(Node update, std::size_t bytes, bool comes, const Account& account) {
  for (const Reserve& reserve : reserves_) {
    const BytesView client = reserve.client_of(update, account);
    auto& all = held_[reserve.of()];
    const auto known = all.find(client);
    Limits& held = known != all.end() ? known->second : all[Bytes(client)];
    held = comes ? Limits{held.updates + 1, held.bytes + bytes}
                 : Limits{held.updates - 1, held.bytes - bytes};
  }
  held_bytes_ = comes ? held_bytes_ + bytes : held_bytes_ - bytes;
}

// A reserve with a gap serves only against its owner, so its updates count as lost.
void History::add_figures(AccountFigures& figures) const {
  std::set<Bytes> keys;
  std::uint64_t kept = 0;
  for (const Reserve& reserve : reserves_) {
    if (reserve.has_gap()) {
      keys.insert(reserve.owner().substr(0, kClientKeyBytes));
    } else {
      kept = std::max(kept, reserve.kept());
    }
  }
  figures.clients_out_of_history = keys.size();
  figures.updates_before_history = figures.updates - since_base_ - kept;
}

// --- the base

std::uint64_t History::most_bytes(const Account& account) const {
  return account.rules().has(Feature::kHistoryReserve) ? limits_.bytes / kShares * kSharesOfHistory
                                                       : limits_.bytes;
}

bool History::is_long(unsigned times, const Account& account) const {
  return since_base_ > times * limits_.updates || payloads_.bytes() > times * most_bytes(account) ||
         (account.is_full(times) && base_node_ < account.next_horizon());
}

// Two updates for each, and for large ones as much as they bring, so that it catches up.
void History::follow(const Account& account) {
  count(last_, last_bytes_, true, account);
  if (account.rules().has(Feature::kHistoryInRecords)) {
    std::ranges::for_each(logs(), &PagedLog::move_full_pages);
  }
  const bool holds_up_graph = account.is_full(2) && oldest() < account.next_horizon();
  if (!views_.empty() && (is_long(2, account) || holds_up_graph)) give_up_views();
  if (!views_.empty()) return;
  std::size_t passed = 0;
  for (int step = 0; step < 2 || passed < 2 * last_bytes_; ++step) {
    if (!unfinished_ && (since_base_ <= 1 || !is_long(1, account))) break;
    passed += unfinished_ ? execute_piece(last_bytes_, account) : pass_one(account);
  }
  payloads_.drop_before(unfinished_ ? unfinished_->place : base_place_);
  for (Reserve& reserve : reserves_) follow_with(reserve, std::max(passed, last_bytes_), account);
}

// All others together have written little since. That is true of one client at a time, and of
// another only after much of a history: a reserve costs a copy of the state.
bool History::is_pushed_by_its_client(const Reserve& reserve, Node update,
                                      const Account& account) const {
  if (account.is_full() && update < account.next_horizon()) return false;
  const Limits& own = held_[reserve.of()].find(reserve.client_of(update, account))->second;
  return (own.updates > limits_.updates / 2 || own.bytes > most_bytes(account) / 2) &&
         since_base_ - own.updates < limits_.updates / 4 &&
         held_bytes_ - own.bytes < reserve.room_of_others() &&
         (reserve.of() == Reserve::kKey || account.has_named_users(account.key_of(update)));
}

std::size_t History::pass_one(const Account& account) {
  const PagedLog::Place place = base_place_;
  const auto record = payloads_.next(base_place_);
  STEWARD_CHECK(record.has_value());
  const Executed one = *Executed::decode(*record);
  if (!is_left_out(one.update)) {
    for (Reserve& reserve : reserves_) {
      if (account.rules().has(Feature::kHistoryReserve) &&
          reserve.owner() != reserve.client_of(one.update, account) &&
          is_pushed_by_its_client(reserve, one.update, account)) {
        reserve.open(base_, one.update, account);
      }
      reserve.take(*record, account);
    }
    if (goes_in_pieces(one.payload, account.rules())) {
      unfinished_ = {place};
    } else {
      one.apply_to(base_, account);
    }
  }
  count(one.update, record->size(), false, account);
  base_node_ = one.update + 1;
  --since_base_;
  return unfinished_ ? execute_piece(last_bytes_, account) : record->size();
}

// The limits on updates and on the graph matter more than a pause, so these force the whole rest.
std::size_t History::execute_piece(std::size_t bytes, const Account& account) {
  PagedLog::Place place = unfinished_->place;
  Executed piece = *Executed::decode(*payloads_.next(place));
  const BytesView rest = piece.payload.substr(unfinished_->done);
  const bool urgent = since_base_ > limits_.updates + limits_.updates / 4 ||
                      (account.is_full() && base_node_ < account.next_horizon());
  piece.payload = urgent ? rest : kv::first_piece(rest, bytes);
  piece.apply_to(base_, account);
  unfinished_->done += piece.payload.size();
  if (piece.payload.size() == rest.size()) unfinished_.reset();
  return piece.payload.size();
}

bool History::is_left_out(Node update) const {
  return std::binary_search(left_out_.begin(), left_out_.end(), update);
}

void History::forget_before(Node horizon, const Account& account) {
  for (Node node = account.graph().horizon(); node < horizon; ++node) {
    if (account.graph().at(node).is_gate()) continue;
    for (const View view : views_of(account)) {
      if (is_left_out(node) != is_excluded(view, account.labels().label(node))) {
        spoilt_.insert(view);
      }
    }
  }
  const auto held = std::lower_bound(left_out_.begin(), left_out_.end(), horizon);
  left_out_before_ |= held != left_out_.begin();
  left_out_.erase(left_out_.begin(), held);
  exceptions_are_old_ = true;
}

void History::forgive() {
  spoilt_.clear();
  left_out_before_ = false;
  give_up_views();
}

// The base is then as it is to be, but for what was left out for a mark, and what rests on nothing.
void History::forget_marks(const Account& account) {
  spoilt_.clear();
  const bool is_tainted = account.labels().is_tainted_before_horizon();
  for (const View view : views_of(account)) {
    if (left_out_before_ || (is_tainted && is_excluded(view, Label::kSuspect)))
      spoilt_.insert(view);
  }
  exceptions_are_old_ = true;
}

// --- orders

void History::give_up_views() {
  regenerations_.clear();
  views_.clear();
  from_reserve_.clear();
  exceptions_are_old_ = true;
}

// What was the clean state until then is the one with exposed updates now.
void History::begin_exposure() {
  if (spoilt_.contains(VIEW_CLEAN)) spoilt_.insert(VIEW_CLEAN_AND_EXPOSED);
  give_up_views();
}

// It begins at the base, which therefore has to be without what the view is to be without, and with
// everything else; or at a reserve, if that is so.
Result<const Reserve*> History::beginning(View view, const Account& account) const {
  if (std::ranges::count(views_of(account), view) == 0) return bad_input("there is no such view");
  const accountability::Graph& graph = account.graph();
  if (account.labels().unbounded() || spoilt_.contains(view)) {
    return Error{
        ErrorCode::kNotFound,
        "updates before " + std::to_string(graph.horizon()) +
            " are forgotten, and some of them would have to be left out or executed again: "
            "look at the state, repair it, and then see `steward graph forgive`"};
  }
  for (Node node = graph.horizon(); node < base_node_; ++node) {
    const bool is_missing = is_left_out(node);
    if (graph.at(node).is_gate() || is_missing == is_excluded(view, account.labels().label(node))) {
      continue;
    }
    if (is_missing) return too_old(node, "executed", base_node_);
    return reserve_without(node, view, account);
  }
  return static_cast<const Reserve*>(nullptr);
}

// A further mark is spoken of only for what the same user did later, and with its price.
Result<const Reserve*> History::reserve_without(Node update, View view,
                                                const Account& account) const {
  Node needed = update;
  for (const Reserve& reserve : reserves_) {
    if (!reserve.stands() || reserve.first() > update) continue;
    const auto lacking = reserve.lacks(view, base_node_, account);
    if (!lacking) return &reserve;
    if (account.user_of(*lacking) == account.user_of(update)) needed = std::max(needed, *lacking);
  }
  if (needed == update) return too_old(update, "left out", base_node_);
  if (is_left_out(needed)) return too_old(needed, "executed", base_node_);
  const accountability::Graph& graph = account.graph();
  const std::uint64_t lost = *graph.last_time(graph.at(needed).client) - graph.time_of(needed) + 1;
  const std::string number = std::to_string(needed);
  return Error{ErrorCode::kNotFound, "update " + number +
                                         " would have to be executed, and is not kept: its client "
                                         "had used up its share of the history. A mark corrupt:" +
                                         number + " would drop all its " + std::to_string(lost) +
                                         " updates from there on, honest ones too, and what rests "
                                         "on them; if that is too much, repair the state by hand"};
}

Status History::regenerate(View view, const Account& account) {
  const auto reserve = beginning(view, account);
  if (!reserve) return reserve.error();
  if (unfinished_) execute_piece(limits::kMaxUpdateBytes, account);
  if (*reserve != nullptr) from_reserve_[view] = (*reserve)->of();
  regenerations_.erase(view);
  views_[view] = account.graph().end();
  exceptions_are_old_ = true;
  return {};
}

Result<Regeneration::Adopted> History::adopt(const Adoption& adoption, const Account& account) {
  const auto stands = views_.find(adoption.view());
  if (stands == views_.end() || stands->second != adoption.upto()) {
    return Error{ErrorCode::kNotFound,
                 "this state does not stand any more: marks have changed, or it was adopted"};
  }
  Regeneration& made = *find(adoption.view());
  while (!made.complete()) made.advance(account, payloads_, kAllAtOnce);
  if (made.report().digest() != adoption.digest()) {
    return bad_input("the regenerated state has another digest: look at it again");
  }
  Regeneration::Adopted adopted = made.adopt(account, payloads_);
  Node first = base_node_;
  if (const auto from = from_reserve_.find(adoption.view()); from != from_reserve_.end()) {
    first = reserves_[from->second].first();
    base_ = reserves_[from->second].into_base(adoption.view(), account);
    for (Reserve& reserve : reserves_) reserve.give_up();  // the other leads to the old base
  }
  left_out_.erase(std::lower_bound(left_out_.begin(), left_out_.end(), first), left_out_.end());
  for (Node node = first; node < account.graph().end(); ++node) {
    if (is_excluded(adoption.view(), account.labels().label(node))) left_out_.push_back(node);
  }
  give_up_views();
  return adopted;
}

// --- views

Regeneration* History::find(View view) const {
  const auto stands = views_.find(view);
  if (stands == views_.end()) return nullptr;
  const auto found = regenerations_.find(view);
  if (found != regenerations_.end()) return &found->second;
  Regeneration made =
      from_reserve_.contains(view)
          ? reserves_[from_reserve_.at(view)].regenerate(view, base_place_, stands->second)
          : Regeneration(base_.copy(), base_place_, view, stands->second);
  return &regenerations_.emplace(view, std::move(made)).first->second;
}

void History::advance(const Account& account, std::uint64_t steps) const {
  for (const auto& [view, upto] : views_) find(view)->advance(account, payloads_, steps);
}

std::vector<Regenerated> History::reports() const {
  std::vector<Regenerated> out;
  for (const auto& [view, made] : regenerations_) out.push_back(made.report());
  return out;
}

// --- as pages

void History::save(Head& head) {
  head.set_base(base_node_);
  head.set_base_done(unfinished_ ? unfinished_->done : 0);
  for (const Reserve& reserve : reserves_) reserve.save(head);
  if (!std::exchange(exceptions_are_old_, false)) return;
  Exceptions out;
  write_steps(left_out_, *out.mutable_left_out());
  for (const auto& [view, upto] : views_) {
    StandingView& standing = *out.add_views();
    standing.set_view(view);
    standing.set_upto(upto);
    if (from_reserve_.contains(view)) standing.set_reserve(from_reserve_.at(view) + 1U);
  }
  for (const View view : spoilt_) out.add_spoilt(view);
  out.set_left_out_before(left_out_before_);
  exceptions_.set(out.SerializeAsString());
}

bool History::load(const Head& head) {
  regenerations_.clear();
  Exceptions exceptions;
  if (!exceptions.ParseFromString(exceptions_.text())) return false;
  load_exceptions(exceptions);
  if (!std::is_sorted(left_out_.begin(), left_out_.end())) return false;
  for (const auto& [view, upto] : views_) {
    if (std::ranges::count(kViews, view) == 0 || upto > head.end()) return false;
  }
  base_node_ = head.base();
  PagedLog::Place place = payloads_.begin();
  base_place_ = place;
  unfinished_.reset();
  while (const auto record = payloads_.next(place)) {
    const auto one = Executed::decode(*record);
    if (!one) return false;
    if (one->update >= base_node_) break;
    if (head.base_done() > 0 && head.base_done() < one->payload.size()) {
      unfinished_ = {base_place_, head.base_done()};
    }
    base_place_ = place;
  }
  return base_node_ <= head.end() && unfinished_.has_value() == (head.base_done() > 0);
}

bool History::load_shares(const Head& head, const Account& account) {
  held_ = {};
  held_bytes_ = since_base_ = 0;
  PagedLog::Place place = base_place_;
  while (const auto record = payloads_.next(place)) {
    const auto one = Executed::decode(*record);
    if (!one || one->update < base_node_ || !account.holds_update(one->update)) return false;
    count(one->update, record->size(), true, account);
    ++since_base_;
  }
  return std::all_of(reserves_.begin(), reserves_.end(),
                     [&](Reserve& reserve) { return reserve.load(head, account); });
}

void History::load_exceptions(const Exceptions& exceptions) {
  left_out_ = read_steps(exceptions.left_out());
  views_.clear();
  from_reserve_.clear();
  for (const StandingView& view : exceptions.views()) {
    views_[view.view()] = view.upto();
    if (view.reserve() == 0) continue;
    from_reserve_[view.view()] = view.reserve() == 1 ? Reserve::kKey : Reserve::kUser;
  }
  spoilt_.clear();
  for (const int view : exceptions.spoilt()) spoilt_.insert(static_cast<View>(view));
  left_out_before_ = exceptions.left_out_before();
  exceptions_are_old_ = false;
}

}  // namespace steward::audit
