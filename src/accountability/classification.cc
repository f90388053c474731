#include "accountability/classification.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace steward::accountability {

const char* to_string(Label label) {
  switch (label) {
    case Label::kNotAffected:
      return "not affected";
    case Label::kSuspect:
      return "suspect";
    case Label::kCorrupt:
      return "corrupt";
    case Label::kExposed:
      return "exposed";
    case Label::kUnknown:
      return "unknown";
  }
  return "";
}

bool Remembered::contains(Node node) const {
  return node < until || std::binary_search(nodes.begin(), nodes.end(), node);
}

std::optional<Node> Remembered::last() const {
  if (empty()) return std::nullopt;
  return nodes.empty() ? until - 1 : nodes.back();
}

void Remembered::add(const Remembered& more) {
  std::vector<Node> both;
  std::ranges::set_union(nodes, more.nodes, std::back_inserter(both));
  until = std::max(until, more.until);
  nodes.assign(std::ranges::lower_bound(both, until), both.end());
  while (shorten()) {
  }
}

bool Remembered::shorten() {
  if (nodes.size() <= kMaxRemembered) return false;
  const auto middle = nodes.begin() + kMaxRemembered / 2;
  until = *middle;
  nodes.erase(nodes.begin(), middle);
  return true;
}

Classification::Classification(const Graph& graph) : graph_(graph), base_(graph.horizon()) {
  catch_up();
}

Classification::Classification(const Graph& graph, Legacy legacy)
    : graph_(graph),
      states_(graph.end() - graph.horizon(), 0),
      clients_(graph.clients()),
      marks_(std::move(legacy.marks)),
      tainted_before_(std::move(legacy.tainted)),
      unresolved_before_(std::move(legacy.unresolved)),
      exposed_before_(std::move(legacy.exposed)),
      seen_before_(std::move(legacy.have_seen)),
      base_(graph.horizon()) {
  for (const Client client : seen_before_) clients_.at(client).may_have_seen = true;
  for (const auto& [mark, beyond] : marks_) {
    if (beyond) ++beyond_;
    if (!is_of_client(mark) && mark.node < base_) {
      STEWARD_CHECK(mark.kind != MarkKind::kCorruptUpdate);  // whose client is forgotten
      continue;
    }
    (void)set_own(mark);
  }
  graph_.for_each(base_, [this](const NodeView& view) {
    std::uint8_t& state = states_[view.node - base_];
    state = static_cast<std::uint8_t>(state | found_of(view));
    count(view, state, true);
  });
}

void Classification::follow_exposure(Remembers remembers, bool withdrawal_keeps_exposure) {
  catch_up();
  remembers_ = std::move(remembers);
  withdrawal_keeps_exposure_ = withdrawal_keeps_exposure;
  relabel(base_);
}

bool Classification::is_tainted(Node node) const {
  if (node >= base_ && node != kUnresolvable) {
    return accountability::is_tainted(static_cast<Label>(states_[node - base_] & kLabelBits));
  }
  return node == kUnresolvable || unbounded() || tainted_before_.contains(node);
}

Label Classification::label(Node node) const {
  if (node >= base_) {
    STEWARD_CHECK(node - base_ < states_.size());
    return static_cast<Label>(states_[node - base_] & kLabelBits);
  }
  if (is_tainted(node)) return Label::kSuspect;
  return exposed_before_.contains(node) ? Label::kExposed : Label::kNotAffected;
}

std::optional<Node> Classification::worst_forgotten() const {
  return (tainted_before_.empty() ? exposed_before_ : tainted_before_).last();
}

std::uint8_t Classification::label_of(const NodeView& view) const {
  const std::uint8_t state = states_[view.node - base_];
  if ((state & kHonestBadBit) != 0) return static_cast<std::uint8_t>(Label::kCorrupt);
  if (!view.is_gate() && view.node >= clients_[view.client].first_corrupt) {
    return static_cast<std::uint8_t>(Label::kCorrupt);
  }
  if ((state & kClearedBit) != 0) return static_cast<std::uint8_t>(Label::kNotAffected);
  const bool tainted = view.rests_on([this](Node node) { return is_tainted(node); });
  return static_cast<std::uint8_t>(tainted ? Label::kSuspect : Label::kNotAffected);
}

Timestamp Classification::last_restart(Client client, Timestamp time) const {
  const auto after = marks_.upper_bound(restarted(client, time));
  if (after == marks_.begin()) return 0;
  const Mark& last = std::prev(after)->first;
  return last.kind == MarkKind::kRestarted && last.client == client ? last.from : 0;
}

bool Classification::had_seen(const NodeView& view) const {
  if (view.is_gate() || !(clients_[view.client].may_have_seen || unbounded())) return false;
  if (!remembers_ || !remembers_(view.client)) return false;
  const Timestamp since = last_restart(view.client, graph_.time_of(view.node));
  if (const auto previous = graph_.previous(view.node)) {
    return (states_[*previous - base_] & kSeenBit) != 0 && graph_.time_of(*previous) >= since;
  }
  const auto forgotten = graph_.forgotten_time(view.client);
  return forgotten && *forgotten >= since && (unbounded() || seen_before_.contains(view.client));
}

// From one restart to the next, those that have seen stand behind those that have not.
std::optional<Node> Classification::had_seen_by(Node node) const {
  const NodeView view = graph_.at(node);
  if (!had_seen(view)) return std::nullopt;
  Timestamp low = last_restart(view.client, graph_.time_of(node));
  for (Timestamp high = graph_.time_of(node); low < high;) {
    const Timestamp middle = low + (high - low) / 2;
    if ((states_[*graph_.first_from(view.client, middle) - base_] & kSeenBit) != 0) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  const Node first = *graph_.first_from(view.client, low);
  return had_seen(graph_.at(first)) ? std::nullopt : std::optional(first);
}

// To clear an update says that it is right, not that its client has seen nothing.
std::uint8_t Classification::second_degree_of(const NodeView& view, std::uint8_t label) {
  const auto is_seen = [this](Node node) {
    return node == kUnresolvable || this->label(node) != Label::kNotAffected;
  };
  if (!view.rests_on(is_seen) && !had_seen(view)) return label;
  if (label == 0 && (states_[view.node - base_] & kClearedBit) == 0) {
    label = static_cast<std::uint8_t>(Label::kExposed);
  }
  if (!view.is_gate()) clients_[view.client].may_have_seen = true;
  return label | kSeenBit;
}

std::uint8_t Classification::found_of(const NodeView& view) {
  const std::uint8_t label = remembers_ ? second_degree_of(view, label_of(view)) : label_of(view);
  if (!graph_.has_unresolvable() && unresolved_before_.empty()) return label;
  const bool unresolved = view.rests_on([this](Node node) {
    if (node == kUnresolvable) return true;
    return node < base_ ? unresolved_before_.contains(node)
                        : (states_[node - base_] & kUnresolvedBit) != 0;
  });
  return unresolved ? label | kUnresolvedBit : label;
}

void Classification::count(const NodeView& view, std::uint8_t state, bool add) {
  if (view.is_gate()) return;
  const auto label = static_cast<Label>(state & kLabelBits);
  std::uint64_t& counter = label == Label::kCorrupt   ? counts_.corrupt
                           : label == Label::kSuspect ? counts_.suspect
                           : label == Label::kExposed ? counts_.exposed
                                                      : counts_.not_affected;
  counter += add ? std::uint64_t{1} : ~std::uint64_t{0};
}

void Classification::relabel(Node from) {
  if (from >= graph_.end()) return;
  graph_.for_each(std::max(from, base_), [this](const NodeView& view) {
    std::uint8_t& state = states_[view.node - base_];
    const std::uint8_t found = found_of(view);
    if ((state & kFoundBits) == found) return;
    count(view, state, false);
    state = static_cast<std::uint8_t>((state & ~kFoundBits) | found);
    count(view, state, true);
  });
}

// What was tainted is remembered before it goes. Whether what stays may have other labels now.
bool Classification::forget() {
  const Node horizon = graph_.horizon();
  STEWARD_CHECK(horizon <= base_ + states_.size());
  const auto gone = static_cast<std::size_t>(horizon - base_);
  for (std::size_t i = 0; i < gone; ++i) {
    if (is_tainted(base_ + i)) tainted_before_.nodes.push_back(base_ + i);
    if (label(base_ + i) == Label::kExposed) exposed_before_.nodes.push_back(base_ + i);
    if ((states_[i] & kUnresolvedBit) != 0) unresolved_before_.nodes.push_back(base_ + i);
  }
  for (Client client = 0; client < clients_.size(); ++client) {
    const Node last = graph_.forgotten(client).node;
    if (last == kUnresolvable || last < base_) continue;
    seen_before_.erase(client);
    if ((states_[last - base_] & kSeenBit) != 0) seen_before_.insert(client);
  }
  // What rested on nodes that were held rests on forgotten ones now.
  bool all_changes = unbounded();
  for (Remembered* before : {&tainted_before_, &unresolved_before_, &exposed_before_}) {
    all_changes |= before->shorten();
  }
  states_.erase(states_.begin(), states_.begin() + static_cast<std::ptrdiff_t>(gone));
  base_ = horizon;
  for (Client client = 0; client < clients_.size(); ++client) {
    ClientState& state = clients_[client];
    if (!state.from) continue;
    state.first_corrupt = graph_.first_from(client, *state.from).value_or(kNever);
  }
  counts_ = {};
  for (Node node = base_; node < base_ + states_.size(); ++node) {
    count(graph_.at(node), states_[node - base_], true);
  }
  return all_changes;
}

void Classification::catch_up() {
  clients_.resize(graph_.clients());
  const bool all_change = graph_.horizon() > base_ && forget();
  const Node first_new = base_ + states_.size();
  label_from(first_new);
  if (all_change) relabel(base_);
}

void Classification::label_from(Node first_new) {
  if (first_new >= graph_.end()) return;
  states_.resize(graph_.end() - base_, 0);
  graph_.for_each(first_new, [this](const NodeView& view) {
    if (!view.is_gate()) {
      ClientState& client = clients_[view.client];
      if (client.from && client.first_corrupt == kNever &&
          graph_.time_of(view.node) >= *client.from) {
        client.first_corrupt = view.node;
      }
    }
    std::uint8_t& state = states_[view.node - base_];
    state = found_of(view);
    count(view, state, true);
  });
}

Status Classification::check(const Mark& mark) const {
  STEWARD_CHECK(mark.kind != MarkKind::kDoubtful);
  if (is_of_client(mark)) {
    if (mark.client < clients_.size()) return {};
    return Error{ErrorCode::kNotFound,
                 fmt::format("client {} is unknown; there are {}", mark.client, clients_.size())};
  }
  if (mark.node >= base_ + states_.size()) {
    return Error{ErrorCode::kNotFound, fmt::format("update {} is not there; the last is {}",
                                                   mark.node, base_ + states_.size() - 1)};
  }
  if (mark.node < base_) {
    return Error{ErrorCode::kNotFound,
                 fmt::format("update {} is forgotten, the first that is held is {}: mark its "
                             "client from a time on instead",
                             mark.node, base_)};
  }
  if (mark.kind == MarkKind::kCorruptUpdate && graph_.at(mark.node).is_gate()) {
    return bad_input(
        fmt::format("{} is a gate: it has no client that could be malicious", mark.node));
  }
  return {};
}

bool Classification::reaches_forgotten(const Mark& mark) const {
  if (mark.kind != MarkKind::kClientFrom) return false;
  const auto forgotten = graph_.forgotten_time(mark.client);
  return forgotten && *forgotten >= mark.from;
}

Node Classification::set_malicious_from(Client client) {
  ClientState& state = clients_[client];
  const Node before = state.first_corrupt;
  const auto earliest = malice_.lower_bound({client, 0});
  state.from.reset();
  state.first_corrupt = kNever;
  if (earliest != malice_.end() && earliest->first.first == client) {
    state.from = earliest->first.second;
    state.first_corrupt = graph_.first_from(client, *state.from).value_or(kNever);
  }
  return before == state.first_corrupt ? kNever : std::min(before, state.first_corrupt);
}

namespace {

// Of a mark that makes a client malicious, the client and from when on.
std::pair<Client, Timestamp> malice_of(const Graph& graph, const Mark& mark) {
  if (mark.kind == MarkKind::kClientFrom) return {mark.client, mark.from};
  return {graph.at(mark.node).client, graph.time_of(mark.node)};
}

}  // namespace

// What a mark means by itself; the first node whose own marks changed.
Node Classification::set_own(const Mark& mark) {
  if (mark.kind == MarkKind::kRestarted) {
    return graph_.first_from(mark.client, mark.from).value_or(kNever);
  }
  if (is_malice(mark)) {
    const auto malice = malice_of(graph_, mark);
    ++malice_[malice];
    return set_malicious_from(malice.first);
  }
  states_[mark.node - base_] |= mark.kind == MarkKind::kHonestBad ? kHonestBadBit : kClearedBit;
  return mark.node;
}

Node Classification::enter(const Mark& mark) {
  const bool beyond = reaches_forgotten(mark);
  if (!marks_.emplace(mark, beyond).second) return kNever;
  const Node changed = set_own(mark);
  // From one moment to the next everything that rests on forgotten nodes is suspect.
  return beyond && beyond_++ == 0 ? base_ : changed;
}

Status Classification::check_withdrawal(const Mark& mark) const {
  if (!marks_.contains(mark)) return Error{ErrorCode::kNotFound, "there is no such mark"};
  // An honest mistake that is none stays tainted where it is forgotten, which says too much only.
  if (!is_of_client(mark) && mark.node < base_ && mark.kind != MarkKind::kHonestBad) {
    return Error{ErrorCode::kNotFound,
                 fmt::format("update {} is forgotten, and its mark stays", mark.node)};
  }
  return {};
}

Node Classification::take_back(const Mark& mark) {
  const auto found = marks_.find(mark);
  if (found == marks_.end()) return kNever;
  const bool beyond = found->second;
  marks_.erase(found);
  Node changed = kNever;
  if (is_malice(mark)) {
    const auto malice = malice_.find(malice_of(graph_, mark));
    if (--malice->second == 0) {
      const Client client = malice->first.first;
      malice_.erase(malice);
      changed = set_malicious_from(client);
    }
  } else if (mark.kind == MarkKind::kRestarted) {
    changed = graph_.first_from(mark.client, mark.from).value_or(kNever);
  } else if (mark.node >= base_) {
    states_[mark.node - base_] &= static_cast<std::uint8_t>(
        ~(mark.kind == MarkKind::kHonestBad ? kHonestBadBit : kClearedBit));
    changed = mark.node;
  }
  return beyond && --beyond_ == 0 ? base_ : changed;
}

// Whether that changes anything. Who was exposed by what is unresolvable is not kept apart.
bool Classification::forget_marks() {
  const bool was_exposed =
      unresolved_before_.empty() && !(exposed_before_.empty() && seen_before_.empty());
  if (was_exposed) {
    exposed_before_ = {};
    seen_before_.clear();
  }
  // A node that a mark tainted was not remembered as exposed, which it may be without the mark.
  // Loading a state without marks comes here too, and must change nothing.
  const bool was_marked = tainted_before_ != unresolved_before_;
  if (was_marked && remembers_ && withdrawal_keeps_exposure_ && !unresolved_before_.empty()) {
    exposed_before_.add(tainted_before_);
  }
  tainted_before_ = unresolved_before_;
  return was_marked || was_exposed;
}

Status Classification::replace(const std::vector<Mark>& withdrawn, const std::vector<Mark>& made) {
  catch_up();
  for (const Mark& mark : withdrawn) {
    if (Status status = check_withdrawal(mark); !status) return status;
  }
  for (const Mark& mark : made) {
    if (Status status = check(mark); !status) return status;
  }
  Node from = kNever;
  for (const Mark& mark : withdrawn) from = std::min(from, take_back(mark));
  for (const Mark& mark : made) from = std::min(from, enter(mark));
  if (marks_.empty() && forget_marks()) from = base_;
  relabel(from);
  return {};
}

Status Classification::mark(const Mark& mark) { return replace({}, {mark}); }

Status Classification::withdraw(const Mark& mark) { return replace({mark}, {}); }

void Classification::forgive_forgotten() {
  catch_up();
  tainted_before_ = unresolved_before_ = exposed_before_ = {};
  seen_before_.clear();
  beyond_ = 0;
  for (auto& [mark, beyond] : marks_) beyond = false;
  relabel(base_);
}

std::optional<Timestamp> Classification::malicious_from(Client client) const {
  STEWARD_CHECK(client < clients_.size());
  return clients_[client].from;
}

bool Classification::is_marked(Node node, MarkKind kind) const {
  return marks_.contains({kind, node, 0, 0});
}

std::size_t Classification::memory_bytes() const {
  return states_.capacity() + clients_.capacity() * sizeof(ClientState) +
         (tainted_before_.nodes.capacity() + unresolved_before_.nodes.capacity() +
          exposed_before_.nodes.capacity()) *
             sizeof(Node);
}

}  // namespace steward::accountability
