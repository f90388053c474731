// The account as pages, and back. What is read may be anything: it is checked before it is used.

#include <algorithm>

#include "service/audit/account.h"

namespace steward::audit {

using namespace accountability;

void write_steps(const std::vector<Node>& numbers,
                 google::protobuf::RepeatedField<std::uint64_t>& to) {
  Node before = 0;
  for (const Node number : numbers) to.Add(number - std::exchange(before, number));
}

std::vector<Node> read_steps(const google::protobuf::RepeatedField<std::uint64_t>& steps) {
  std::vector<Node> out;
  Node number = 0;
  for (const std::uint64_t step : steps) out.push_back(number += step);
  return out;
}

// Servers whose pages differ have the same ones after it.
void Account::set_rules(Rules rules) {
  if (!std::exchange(rules_, rules).is(rules)) {
    inheritance_is_old_ = true;
    follow_exposure();
  }
  settle();
}

void Account::follow_exposure() {
  if (!rules_.has(Feature::kExposure)) return labels_->follow_exposure(nullptr);
  const auto remembers = [this](Client client) {
    return BytesView(clients_[client]).substr(kClientKeyBytes) != kApartUser;
  };
  labels_->follow_exposure(remembers, rules_.has(Feature::kExposureAfterWithdrawal));
}

void Account::settle() {
  if (rules_.has(Feature::kOrderedGraphPages) && std::exchange(inheritance_is_old_, false)) {
    inheritance_.set(encode_inheritance());
  }
}

void Account::save(Head& head) {
  if (std::exchange(inheritance_is_old_, false)) inheritance_.set(encode_inheritance());
  head.set_updates(updates_);
  head.set_end(graph_.end());
  head.set_horizon(graph_.horizon());
  head.set_first_entry(begins_.empty() ? 0 : begins_.front().offset);
  head.set_chain(chain_.str());
  head.set_past(past_ ? *past_ + 1 : 0);
  head.set_records(records_ ? *records_ + 1 : 0);
  head.set_adoptions(adoptions_);
  head.set_all(all_ ? *all_ + 1 : 0);
  head.set_all_end(all_end_);
  head.set_left_out(left_out_ ? *left_out_ + 1 : 0);
  head.set_start_epoch(start_.epoch);
  head.set_start(start_.update);
}

Bytes Account::encode_inheritance() const {
  Inheritance out;
  for (Client client = 0; client < clients_.size(); ++client) {
    out.add_clients(clients_[client]);
    const Graph::Forgotten last = graph_.forgotten(client);
    out.add_forgotten(last.node == kUnresolvable ? 0 : last.node + 1);
    out.add_forgotten_time(last.time);
  }
  for (const auto& [mark, covers] : marks_) {
    Accusation& accusation = *out.add_accusations();
    *accusation.mutable_mark() = mark;
    for (const auto& [client, from] : covers) {
      accusation.add_clients(client);
      accusation.add_from(from);
    }
  }
  const Legacy legacy = labels_->legacy();
  for (const auto& [mark, beyond] : legacy.marks) {
    HeldMark& held = *out.add_marks();
    held.set_kind(static_cast<audit::MarkKind>(mark.kind));
    held.set_update(mark.node);
    held.set_client(mark.client);
    held.set_from(mark.from);
    held.set_beyond(beyond);
  }
  write_steps(legacy.tainted.nodes, *out.mutable_tainted());
  out.set_tainted_until(legacy.tainted.until);
  write_steps(legacy.unresolved.nodes, *out.mutable_unresolved());
  out.set_unresolved_until(legacy.unresolved.until);
  write_steps(legacy.exposed.nodes, *out.mutable_exposed());
  out.set_exposed_until(legacy.exposed.until);
  for (const Client client : legacy.have_seen) out.add_have_seen(client);
  return out.SerializeAsString();
}

bool Account::load(const Head& head, const IsLeftOut& is_left_out) {
  Inheritance inheritance;
  if (!inheritance.ParseFromString(inheritance_.text())) return false;
  if (!begin_loading(inheritance, head) || !load_entries(head)) return false;
  updates_ = head.updates();
  start_ = {head.start_epoch(), head.start()};
  if (head.start() > head.horizon()) return false;
  if (head.chain().size() != chain_.bytes.size()) return false;
  std::copy(head.chain().begin(), head.chain().end(), chain_.bytes.begin());
  const auto gate = [&head](std::uint64_t saved) {
    return saved == 0 ? std::nullopt : std::optional<Node>(saved - 1);
  };
  if (std::max({head.past(), head.records(), head.all(), head.left_out()}) > head.end()) {
    return false;
  }
  adoptions_ = head.adoptions();
  all_ = gate(head.all());
  all_end_ = head.all_end();
  left_out_ = gate(head.left_out());
  past_ = gate(head.past());
  records_ = gate(head.records());
  find_records(is_left_out);
  inheritance_is_old_ = false;
  return load_marks(inheritance);
}

// Clients have their numbers from there, and a new account begins where the entries do.
bool Account::begin_loading(const Inheritance& inheritance, const Head& head) {
  const int clients = inheritance.clients_size();
  if (inheritance.forgotten_size() != clients || inheritance.forgotten_time_size() != clients) {
    return false;
  }
  if (graph_.end() == 0) {
    if (head.horizon() % graph_.segment_nodes() != 0) return false;
    std::vector<Graph::Forgotten> forgotten;
    for (int i = 0; i < clients; ++i) {
      const std::uint64_t last = inheritance.forgotten(i);
      if (last > head.horizon()) return false;
      forgotten.push_back(last == 0 ? Graph::Forgotten{}
                                    : Graph::Forgotten{last - 1, inheritance.forgotten_time(i)});
    }
    unsigned bits = 0;
    while (Node{1} << bits < graph_.segment_nodes()) ++bits;
    graph_ = Graph(Causality::kDeclared, bits, head.horizon(), std::move(forgotten));
    read_ = {entries_.begin().page, head.first_entry()};
    if (!entries_.is_between_records(read_)) return false;
  }
  if (head.horizon() > graph_.end()) return false;
  for (int i = 0; i < clients; ++i) {
    const Bytes& name = inheritance.clients(i);
    const auto known = numbers_.find(name);
    if (known == numbers_.end() && clients_.size() == static_cast<std::size_t>(i) &&
        name.size() >= kClientKeyBytes) {
      add_client(name);
    } else if (known == numbers_.end() || known->second != static_cast<Client>(i)) {
      return false;
    }
  }
  return true;
}

bool Account::load_entries(const Head& head) {
  while (true) {
    const PagedLog::Place place = read_;
    const auto record = entries_.next(read_);
    if (!record) break;
    Entry entry;
    if (!entry.ParseFromArray(record->data(), static_cast<int>(record->size()))) return false;
    if (entry.amends() > 0 ? !take_amendment(entry) : !append(entry, place)) return false;
  }
  amend_graph();
  if (graph_.end() != head.end()) return false;
  graph_.forget_before(head.horizon());
  if (graph_.horizon() != head.horizon()) return false;
  drop_forgotten();
  entries_.release_full();
  return true;
}

bool Account::load_marks(const Inheritance& inheritance) {
  const auto known = static_cast<Client>(inheritance.clients_size());
  Legacy legacy;
  accused_.clear();
  for (const HeldMark& held : inheritance.marks()) {
    const bool of_client = held.kind() == MARK_CLIENT_FROM || held.kind() == MARK_RESTARTED;
    if (held.kind() == MARK_CORRUPT_UPDATE || !MarkKind_IsValid(held.kind())) return false;
    if (of_client ? held.client() >= known : held.update() >= graph_.end()) return false;
    const accountability::Mark mark{static_cast<accountability::MarkKind>(held.kind()),
                                    held.update(), held.client(), held.from()};
    legacy.marks.emplace(mark, held.beyond());
    if (of_client) accused_.insert(mark);
  }
  legacy.tainted = {read_steps(inheritance.tainted()), inheritance.tainted_until()};
  legacy.unresolved = {read_steps(inheritance.unresolved()), inheritance.unresolved_until()};
  legacy.exposed = {read_steps(inheritance.exposed()), inheritance.exposed_until()};
  for (const Client client : inheritance.have_seen()) {
    if (client >= known) return false;
    legacy.have_seen.insert(client);
  }
  for (const Remembered* before : {&legacy.tainted, &legacy.unresolved, &legacy.exposed}) {
    if (!std::is_sorted(before->nodes.begin(), before->nodes.end())) return false;
  }
  labels_.emplace(graph_, std::move(legacy));
  if (rules_.has(Feature::kExposure)) follow_exposure();
  marks_.clear();
  for (const Accusation& accusation : inheritance.accusations()) {
    Covers& covers = marks_[accusation.mark()];
    if (accusation.clients_size() != accusation.from_size()) return false;
    for (int i = 0; i < accusation.clients_size(); ++i) {
      if (accusation.clients(i) >= known) return false;
      covers.emplace(accusation.clients(i), accusation.from(i));
    }
  }
  for (Client client = known; client < clients_.size(); ++client) (void)cover(client);
  accuse();
  return true;
}

}  // namespace steward::audit
