// What operators say of updates and clients. The labels know clients one by one, and from which of
// its updates on each is malicious; the account knows the marks as they were given.

#include <algorithm>
#include <tuple>

#include "common/check.h"
#include "service/audit/account.h"
#include "wire/limits.h"

namespace steward::audit {

using namespace accountability;

namespace {

// Both lists of kinds are the same.
static_assert(int{MARK_CORRUPT_UPDATE} ==
              static_cast<int>(accountability::MarkKind::kCorruptUpdate));
static_assert(int{MARK_CLIENT_FROM} == static_cast<int>(accountability::MarkKind::kClientFrom));
static_assert(int{MARK_HONEST_BAD} == static_cast<int>(accountability::MarkKind::kHonestBad));
static_assert(int{MARK_CLEARED} == static_cast<int>(accountability::MarkKind::kCleared));
static_assert(int{MARK_RESTARTED} == static_cast<int>(accountability::MarkKind::kRestarted));

bool names_client(const GraphMark& mark) {
  return mark.kind() == MARK_CLIENT_FROM || mark.kind() == MARK_RESTARTED;
}

bool covers_clients(const GraphMark& mark) {
  return mark.kind() == MARK_CORRUPT_UPDATE || names_client(mark);
}

// Without what its kind does not use.
GraphMark canonical(const GraphMark& mark) {
  GraphMark out;
  out.set_kind(mark.kind());
  if (names_client(mark)) {
    out.set_client(mark.client());
    out.set_from(mark.from());
  } else {
    out.set_update(mark.update());
  }
  return out;
}

accountability::Mark mark_of_update(const GraphMark& mark) {
  return mark.kind() == MARK_HONEST_BAD ? honest_bad(mark.update()) : cleared(mark.update());
}

// A key alone stands for all its users.
bool concerns(const GraphMark& mark, const Bytes& client) {
  if (!names_client(mark)) return false;
  return client == mark.client() ||
         (mark.client().size() == kClientKeyBytes && client.starts_with(mark.client()));
}

Error not_found(std::string message) { return {ErrorCode::kNotFound, std::move(message)}; }

std::string mark_in_words(const GraphMark& mark, Rules rules) {
  const bool restarted = mark.kind() == MARK_RESTARTED && rules.has(Feature::kExposure);
  if (mark.kind() == MARK_CLIENT_FROM || restarted) {
    const Bytes key = mark.client().substr(0, kClientKeyBytes);
    const Bytes user = mark.client().substr(key.size());
    return (restarted ? "restarted:" : "client:") + to_hex(key) + (user.empty() ? "" : "/") + user +
           "@" + std::to_string(mark.from());
  }
  const char* const kind = mark.kind() == MARK_CORRUPT_UPDATE ? "corrupt:"
                           : mark.kind() == MARK_CLEARED      ? "cleared:"
                                                              : "";
  return kind + std::to_string(mark.update());
}

std::string flag_of(View view, Rules rules) {
  if (view == VIEW_CLEAN_AND_EXPOSED && rules.has(Feature::kExposure)) return " --exposed";
  return view == VIEW_CLEAN_AND_SUSPECT ? " --suspect" : "";
}

}  // namespace

std::string in_words(const Order& order, Rules rules) {
  switch (order.order_case()) {
    case Order::kMark:
      return "mark " + mark_in_words(order.mark(), rules);
    case Order::kWithdraw:
      return "unmark " + mark_in_words(order.withdraw(), rules);
    case Order::kForgive:
      return "forgive";
    case Order::kRegenerate:
      return "regenerate" + flag_of(order.regenerate(), rules);
    case Order::kAdopt:
      return "adopt" + flag_of(order.adopt().view(), rules) + " " +
             to_hex(order.adopt().digest().substr(0, 8));
    case Order::ORDER_NOT_SET:
      break;
  }
  return "nothing";
}

bool Account::MarkOrder::operator()(const GraphMark& a, const GraphMark& b) const {
  const auto key = [](const GraphMark& mark) {
    return std::tuple(static_cast<int>(mark.kind()), mark.update(), BytesView(mark.client()),
                      mark.from());
  };
  return key(a) < key(b);
}

Status Account::check(const GraphMark& mark) const {
  const bool is_too_new = mark.kind() == MARK_RESTARTED && !rules_.has(Feature::kExposure);
  if (!MarkKind_IsValid(mark.kind()) || is_too_new) return bad_input("there is no such mark");
  const std::string last = std::to_string(graph_.end());
  if (names_client(mark)) {
    if (mark.client().size() < kClientKeyBytes ||
        mark.client().size() > kClientKeyBytes + limits::kMaxUserBytes) {
      return bad_input("this is no client's key");
    }
    if (mark.from() > graph_.end()) return bad_input("there are only " + last + " updates so far");
    const Bytes user = mark.client().substr(kClientKeyBytes);
    if (rules_.has(Feature::kCheckedUserMarks) && !user.empty() &&
        !tells_apart(mark.client().substr(0, kClientKeyBytes), user)) {
      return bad_input("this user is not told apart: a client has up to " +
                       std::to_string(limits::kMaxUsersPerClient) +
                       " names, of printable characters. Mark the whole client, or one of the "
                       "user's updates with corrupt:N, which concerns all who are not told apart");
    }
    return {};
  }
  const std::string update = "update " + std::to_string(mark.update());
  if (is_of_earlier_graph(mark.update())) {
    return not_found(update + " is unknown: this graph begins with update " +
                     std::to_string(start_.update));
  }
  if (mark.update() < graph_.horizon()) {
    return not_found(update + " is forgotten; the first that is held is " +
                     std::to_string(graph_.horizon()) + ", from which on a client can be marked");
  }
  if (mark.update() >= graph_.end() || graph_.at(mark.update()).is_gate()) {
    return not_found("there is no " + update);
  }
  return {};
}

// A user who is marked before he writes gets his name at once, while there is one.
void Account::keep_name(const Bytes& client) {
  if (!rules_.has(Feature::kCheckedUserMarks) || client.size() <= kClientKeyBytes ||
      numbers_.contains(client))
    return;
  add_client(client);
  labels_->catch_up();
  if (cover(numbers_.at(client))) accuse();
  inheritance_is_old_ = true;
}

Account::Covers Account::covers_of(const GraphMark& mark) const {
  Covers covers;
  if (mark.kind() == MARK_CORRUPT_UPDATE) {
    covers.emplace(graph_.at(mark.update()).client, graph_.time_of(mark.update()));
  }
  for (Client client = 0; client < clients_.size(); ++client) {
    if (concerns(mark, clients_[client])) {
      covers.emplace(client, graph_.time_from(client, mark.from()));
    }
  }
  return covers;
}

// Whether a mark concerns a client of whom nothing was known when it was made.
bool Account::cover(Client newcomer) {
  bool any = false;
  for (auto& [mark, covers] : marks_) {
    if (mark.kind() == MARK_RESTARTED) continue;  // he has seen nothing before it
    if (concerns(mark, clients_[newcomer])) any |= covers.emplace(newcomer, 1).second;
  }
  return any;
}

// Tells the labels what has changed.
void Account::accuse() {
  Accused accused;
  for (const auto& [mark, covers] : marks_) {
    const auto make = mark.kind() == MARK_RESTARTED ? restarted : client_from;
    for (const auto& [client, from] : covers) accused.insert(make(client, from));
  }
  std::vector<accountability::Mark> withdrawn;
  std::vector<accountability::Mark> made;
  std::ranges::set_difference(accused_, accused, std::back_inserter(withdrawn));
  std::ranges::set_difference(accused, accused_, std::back_inserter(made));
  STEWARD_CHECK(labels_->replace(withdrawn, made).ok());
  accused_ = std::move(accused);
}

Status Account::mark(const GraphMark& given) {
  const GraphMark mark = canonical(given);
  if (Status status = check(mark); !status) return status;
  keep_name(mark.client());
  if (!marks_.emplace(mark, covers_of(mark)).second) return {};
  inheritance_is_old_ = true;
  if (!covers_clients(mark)) return labels_->mark(mark_of_update(mark));
  accuse();
  return {};
}

Status Account::withdraw(const GraphMark& given) {
  const auto found = marks_.find(canonical(given));
  if (found == marks_.end()) return not_found("there is no such mark");
  const bool of_clients = covers_clients(found->first);
  if (!of_clients) {
    if (Status status = labels_->withdraw(mark_of_update(found->first)); !status) return status;
  }
  marks_.erase(found);
  inheritance_is_old_ = true;
  if (of_clients) accuse();
  return {};
}

void Account::forgive() {
  labels_->forgive_forgotten();
  inheritance_is_old_ = true;
}

void Account::note(const Order& order) {
  chain_ = crypto::sha256_parts({chain_.view(), order.SerializeAsString()});
}

std::vector<GraphMark> Account::marks() const {
  std::vector<GraphMark> out;
  for (const auto& [mark, covers] : marks_) out.push_back(mark);
  return out;
}

}  // namespace steward::audit
