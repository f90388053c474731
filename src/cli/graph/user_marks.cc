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

}  // namespace steward::cli
