#include "service/audit/account.h"

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "wire/limits.h"

namespace steward::audit {

using namespace accountability;

namespace {

// What an update reads is written into each of its alternatives, up to so many; more go into gates.
constexpr std::size_t kMostReadDirectly = 64;
static_assert(kMaxCells * kMostReadDirectly + limits::kMaxDependencies <= kMaxDependencies);

// Updates that made or deleted records, until there is a gate over them.
constexpr std::size_t kMostApart = 4096;
static_assert(kMostApart < kMaxDependencies);

// What a node takes, and a dependency, in the graph and in its entry.
constexpr std::uint64_t kNodeBytes = 48;
constexpr std::uint64_t kDependencyBytes = 8;

// The gates that an entry may need lie between it and what it names.
constexpr Node kFarthest = kMaxDistance - (1 << 10);

constexpr unsigned kLeastSegmentBits = 6;

// So many that forgetting one is a small step.
unsigned segment_bits_for(std::uint64_t graph_bytes) {
  constexpr std::uint64_t kSegments = 32;
  unsigned bits = kLeastSegmentBits;
  while (bits < Graph::kMaxSegmentBits &&
         (std::uint64_t{2} << bits) * 2 * kNodeBytes * kSegments <= graph_bytes) {
    ++bits;
  }
  return bits;
}

std::size_t nodes_of(const Entry& entry) {
  const auto read = static_cast<std::size_t>(entry.read_size());
  const bool gates = !entry.gate() && read > kMostReadDirectly;
  return gates ? 2 + (read - 1) / accountability::kMaxDependencies : 1;
}

Error no_sense() { return bad_input("the entry makes no sense"); }

}  // namespace

bool is_excluded(audit::View view, Label label) {
  if (view == VIEW_LIVE) return false;
  if (view == VIEW_CLEAN) return accountability::is_affected(label);
  if (view == VIEW_CLEAN_AND_EXPOSED) return accountability::is_tainted(label);
  return label == Label::kCorrupt;
}

bool is_user_name(BytesView name) {
  return name.size() <= limits::kMaxUserBytes &&
         std::all_of(name.begin(), name.end(), [](char c) { return c > ' ' && c <= '~'; });
}

std::uint64_t short_digest(BytesView bytes) {
  const std::uint64_t first = read_u64(crypto::sha256(bytes).view(), 0);
  return first == 0 ? 1 : first;
}

Account::Account(std::uint64_t graph_bytes, Rules rules)
    : graph_bytes_(graph_bytes), graph_(Causality::kDeclared, segment_bits_for(graph_bytes)) {
  labels_.emplace(graph_);
  set_rules(rules);
}

// --- updates

Bytes Account::name_of(const Author& author, const Bytes& user) const {
  Bytes name = author.client.empty() ? Bytes(kClientKeyBytes, '\0') : Bytes(author.client);
  if (user.empty()) return name;
  return tells_apart(name, user) ? name + user : name;
}

bool Account::tells_apart(const Bytes& key, const Bytes& user) const {
  if (!is_user_name(user) || key.size() != kClientKeyBytes) return false;
  // A client could make up users without end: those beyond the limit are not told apart.
  const auto names = names_.find(key);
  if (names == names_.end() || names->second < limits::kMaxUsersPerClient) return true;
  return numbers_.contains(key + user);
}

bool Account::holds_update(Node node) const {
  return node >= graph_.horizon() && node < graph_.end() && !graph_.at(node).is_gate();
}

BytesView Account::key_of(Node update) const { return user_of(update).substr(0, kClientKeyBytes); }

BytesView Account::user_of(Node update) const { return clients_[graph_.at(update).client]; }

bool Account::has_named_users(BytesView key) const {
  const auto next = numbers_.upper_bound(Bytes(key));
  return next != numbers_.end() && next->first.starts_with(key);
}

// How far back it is from the next node. What is too far is as good as the past, or tainted for
// good.
std::uint64_t Account::distance_to(Node node) const {
  if (node == kUnresolvable) return 0;
  if (graph_.end() - node <= kFarthest) return graph_.end() - node;
  return is_settled(node) && past_ ? graph_.end() - *past_ : 0;
}

// Of forgotten ones the digest is not known any more; who lies about them taints himself or nobody.
Node Account::resolve(const Dependency& dependency) const {
  const Node node = dependency.update();
  if (node < graph_.horizon()) return node;
  const bool known = node < graph_.end() && dependency.digest() != 0 &&
                     digests_[node - graph_.horizon()] == dependency.digest();
  return known ? node : kUnresolvable;
}

Dependency Account::dependency(Node update) const {
  Dependency out;
  out.set_update(update);
  if (update >= graph_.horizon()) out.set_digest(digests_.at(update - graph_.horizon()));
  return out;
}

void Account::declare(const Request& request, Entry& entry) {
  std::size_t declared = 0;
  bool looked_at_all = false;
  for (const audit::Cell& cell : request.any_of()) {
    declared += static_cast<std::size_t>(cell.all_of_size());
    for (const Dependency& one : cell.all_of()) looked_at_all |= one.records();
  }
  if (static_cast<std::size_t>(request.any_of_size()) > kMaxCells ||
      declared > limits::kMaxDependencies) {
    entry.add_declared(0);  // nobody can tell what it rests on
    entry.add_cells(1);
    return;
  }
  const std::optional<Node> records = looked_at_all ? this->records() : std::nullopt;
  for (const audit::Cell& cell : request.any_of()) {
    const int before = entry.declared_size();
    for (const Dependency& one : cell.all_of()) {
      if (!one.records() && is_of_earlier_graph(one.update())) {
        probe<"dependency on an earlier graph dropped">();
      } else if (!one.records()) {
        entry.add_declared(distance_to(resolve(one)));
      } else if (records) {
        entry.add_declared(distance_to(*records));
      }
    }
    entry.add_cells(static_cast<std::uint32_t>(entry.declared_size() - before));
  }
}

Node Account::add(const Author& author, const Request& request, const std::vector<Node>& read,
                  bool makes_or_deletes) {
  Entry entry;
  declare(request, entry);  // which may make a gate, so that distances are taken after it
  const Bytes name = name_of(author, request.user());
  const auto client = numbers_.find(name);
  if (client == numbers_.end()) {
    entry.set_new_client(name);
  } else {
    entry.set_client(client->second);
  }
  entry.set_digest(short_digest(author.update));
  entry.set_makes_or_deletes(makes_or_deletes);
  for (const Node writer : read) entry.add_read(distance_to(writer));
  if (rules_.has(Feature::kExposure)) fill_segment(entry);
  const Node node = enter(entry);
  ++updates_;
  if (since_then_.size() >= kMostApart) (void)records();
  return node;
}

// What begin_entry() would fill in is in no entry, and a server that loads the next segment alone
// would count the distances from another place.
void Account::fill_segment(Entry& entry) {
  const std::uint64_t left = graph_.segment_nodes() - graph_.end() % graph_.segment_nodes();
  if (left >= nodes_of(entry)) return;
  for (std::uint64_t i = 0; i < left; ++i) add_gate({});
  for (auto* distances : {entry.mutable_read(), entry.mutable_declared()}) {
    for (std::uint64_t& distance : *distances) distance += distance == 0 ? 0 : left;
  }
}

Node Account::add_gate(const std::vector<Node>& all_of) {
  Entry entry;
  entry.set_gate(true);
  for (const Node node : all_of) entry.add_read(distance_to(node));
  return enter(entry);
}

void Account::extend(std::optional<Node>& gate, const std::vector<Node>& more) {
  for (std::size_t from = 0; from < more.size(); from += kMostApart) {
    std::vector<Node> all;
    if (gate) all.push_back(*gate);
    const std::size_t to = std::min(more.size(), from + kMostApart);
    for (std::size_t i = from; i < to; ++i) all.push_back(more[i]);
    gate = add_gate(all);
  }
}

std::optional<Node> Account::records() {
  extend(records_, std::exchange(since_then_, {}));
  return records_;
}

// Each update comes under a gate once, however often clients ask.
std::optional<Node> Account::all_before(Node end, const IsLeftOut& is_left_out) {
  std::vector<Node> more;
  end = std::min(end, graph_.end());
  for (all_end_ = std::max(all_end_, graph_.horizon()); all_end_ < end; ++all_end_) {
    if (holds_update(all_end_) && !is_left_out(all_end_)) more.push_back(all_end_);
  }
  extend(all_, more);
  return all_;
}

std::optional<Node> Account::left_out(const std::vector<Node>& updates) {
  if (!left_out_) extend(left_out_, updates);
  return left_out_;
}

// Those that no gate is over.
void Account::find_records(const IsLeftOut& is_left_out) {
  since_then_.clear();
  if (!records_ && past_) since_then_.push_back(*past_);
  for (Node node = std::max(records_.value_or(0), graph_.horizon()); node < graph_.end(); ++node) {
    if (makes_or_deletes_[node - graph_.horizon()] && !is_left_out(node)) {
      since_then_.push_back(node);
    }
  }
}

Node Account::enter(const Entry& entry) {
  const Bytes record = entry.SerializeAsString();
  const auto node = append(entry, entries_.end());
  STEWARD_CHECK(node.ok() && entries_.append(record));
  read_ = entries_.end();
  labels_->catch_up();
  if (!entry.new_client().empty() && cover(numbers_.at(entry.new_client()))) accuse();
  chain_ = crypto::sha256_parts({chain_.view(), record});
  return *node;
}

// No entry has nodes in two segments, so that each segment begins with one.
void Account::begin_entry(std::size_t nodes, PagedLog::Place place) {
  const auto left = [this] {
    return graph_.segment_nodes() - graph_.end() % graph_.segment_nodes();
  };
  while (left() < nodes) (void)graph_.append_gate({});
  if (left() == graph_.segment_nodes()) begins_.push_back(place);
}

void Account::add_client(const Bytes& name) {
  numbers_.emplace(name, static_cast<Client>(clients_.size()));
  clients_.push_back(name);
  ++names_[name.substr(0, kClientKeyBytes)];
  if (graph_.clients() < clients_.size()) STEWARD_CHECK(graph_.add_client().ok());
}

// Of an entry that was read from pages it is not known whether it makes sense.
Result<Node> Account::append(const Entry& entry, PagedLog::Place place) {
  const Node next = graph_.end();
  const std::size_t nodes = nodes_of(entry);
  if (nodes > kMostReadDirectly) return no_sense();
  begin_entry(nodes, place);
  auto cells = cells_of(entry, next);
  if (!cells) return cells.error();
  Result<Node> node = next;
  if (entry.gate()) {
    node = graph_.append_gate(*cells);
  } else {
    const Bytes& name = entry.new_client();
    if (name.empty() ? entry.client() >= clients_.size() : name.size() < kClientKeyBytes) {
      return no_sense();
    }
    if (!name.empty() && !numbers_.contains(name)) add_client(name);
    const Client client = name.empty() ? entry.client() : numbers_.at(name);
    node = graph_.append(client, graph_.last_time(client).value_or(0) + 1, *cells);
  }
  if (!node) return node;
  digests_.resize(graph_.end() - graph_.horizon(), 0);
  digests_.back() = entry.gate() ? *node + 1 : entry.digest();
  makes_or_deletes_.resize(digests_.size(), false);
  makes_or_deletes_.back() = entry.makes_or_deletes();
  if (entry.makes_or_deletes()) since_then_.push_back(*node);
  return node;
}

// The alternatives as declared, each with all that was read. Makes the gates that this takes.
Result<Cells> Account::cells_of(const Entry& entry, Node next) {
  const auto add = [next](std::uint64_t distance, accountability::Cell& to) {
    to.push_back(distance == 0 ? kUnresolvable : next - distance);
    return distance <= next;
  };
  accountability::Cell read;
  for (const std::uint64_t distance : entry.read()) {
    if (!add(distance, read)) return no_sense();
  }
  Cells cells;
  int taken = 0;
  for (const std::uint32_t size : entry.cells()) {
    if (size > static_cast<std::uint32_t>(entry.declared_size() - taken)) return no_sense();
    accountability::Cell& cell = cells.emplace_back();
    for (std::uint32_t i = 0; i < size; ++i) {
      if (!add(entry.declared(taken++), cell)) return no_sense();
    }
  }
  if (cells.size() > kMaxCells || entry.declared_size() > int{limits::kMaxDependencies}) {
    return no_sense();
  }
  if (!entry.gate() && read.size() > kMostReadDirectly) {
    accountability::Cell gates;
    for (std::size_t from = 0; from < read.size(); from += accountability::kMaxDependencies) {
      const std::size_t size = std::min(accountability::kMaxDependencies, read.size() - from);
      const auto begin = read.begin() + static_cast<std::ptrdiff_t>(from);
      auto gate = graph_.append_gate({{begin, begin + static_cast<std::ptrdiff_t>(size)}});
      if (!gate) return gate.error();
      gates.push_back(*gate);
    }
    read = std::move(gates);
  }
  if (cells.empty() && !read.empty()) cells.emplace_back();
  for (accountability::Cell& cell : cells) cell.insert(cell.end(), read.begin(), read.end());
  return cells;
}

// --- what is forgotten

bool Account::is_full(unsigned times) const {
  const std::uint64_t bytes =
      (graph_.end() - graph_.horizon()) * kNodeBytes + graph_.dependencies() * kDependencyBytes;
  return bytes > times * graph_bytes_ && graph_.end() > next_horizon();
}

bool Account::is_settled(Node update) const {
  return update < graph_.horizon() && labels_->label(update) == Label::kNotAffected;
}

void Account::forget() {
  const Node horizon = next_horizon();
  // The past rests on something that is forgotten and was right, or will be when marks are
  // withdrawn.
  const auto last = [&](const auto& is_bad) -> std::optional<Node> {
    for (Node node = horizon; node-- > graph_.horizon();) {
      if (!is_bad(node)) return node;
    }
    return std::nullopt;
  };
  auto right = last([this](Node node) { return labels_->label(node) != Label::kNotAffected; });
  if (!right) right = past_;
  if (!right) right = last([this](Node node) { return labels_->is_unresolved(node); });
  past_ = add_gate({right.value_or(kUnresolvable)});
  since_then_.push_back(*past_);
  (void)records();
  graph_.forget_before(horizon);
  labels_->catch_up();
  drop_forgotten();
  inheritance_is_old_ = true;
}

void Account::drop_forgotten() {
  const auto gone =
      static_cast<std::ptrdiff_t>(digests_.size() - (graph_.end() - graph_.horizon()));
  digests_.erase(digests_.begin(), digests_.begin() + gone);
  makes_or_deletes_.erase(makes_or_deletes_.begin(), makes_or_deletes_.begin() + gone);
  const auto segments = gone / static_cast<std::ptrdiff_t>(graph_.segment_nodes());
  begins_.erase(begins_.begin(), begins_.begin() + segments);
  amended_.erase(amended_.begin(), amended_.lower_bound(graph_.horizon()));
  if (!begins_.empty()) entries_.drop_before(begins_.front());
}

AccountFigures Account::figures() const {
  const Counts& counts = labels_->counts();
  Bytes all = chain_.str();
  for (const std::uint64_t figure : {updates_, graph_.horizon(), counts.suspect, counts.corrupt}) {
    append_u64(all, figure);
  }
  if (rules_.has(Feature::kExposure)) append_u64(all, counts.exposed);
  AccountFigures out{updates_, counts.suspect, counts.corrupt, marks_.size(),
                     crypto::sha256(all).str()};
  out.exposed = counts.exposed;
  out.next_number = graph_.end();
  for (const auto& [key, names] : names_) {
    if (names >= limits::kMaxUsersPerClient) ++out.clients_out_of_names;
  }
  return out;
}

}  // namespace steward::audit
