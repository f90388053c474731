#include "cli/graph/user_marks.h"

#include <set>

#include "service/audit/account.h"

namespace steward::cli {

std::vector<audit::Order> orders_to_mark_user(const epochs::Chain& chain, const std::string& user,
                                              std::uint64_t from) {
  std::set<Bytes> keys;
  for (const epochs::EpochPtr& epoch : chain.epochs()) {
    keys.insert(epoch->keys->clients.begin(), epoch->keys->clients.end());
  }
  std::vector<audit::Order> orders;
  for (const Bytes& key : keys) {
    audit::GraphMark& mark = *orders.emplace_back().mutable_mark();
    mark.set_kind(audit::MARK_CLIENT_FROM);
    mark.set_client(key + user);
    mark.set_from(from);
  }
  return orders;
}

std::vector<audit::Order> orders_to_unmark_user(const audit::Overview& now,
                                                const std::string& user) {
  std::vector<audit::Order> orders;
  for (const audit::GraphMark& mark : now.marks()) {
    if (mark.kind() == audit::MARK_CLIENT_FROM && mark.client().ends_with(user) &&
        mark.client().size() == audit::kClientKeyBytes + user.size()) {
      *orders.emplace_back().mutable_withdraw() = mark;
    }
  }
  return orders;
}

Status check_all_marks_listed(const audit::Overview& now) {
  constexpr int kMostListedMarks = 1000;
  if (now.marks_size() < kMostListedMarks) return {};
  return bad_input(
      "the cluster lists only 1000 marks, so some on this user may remain: withdraw those as "
      "client:NAME/USER");
}

}  // namespace steward::cli
