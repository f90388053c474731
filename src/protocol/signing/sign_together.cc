#include "protocol/signing/sign_together.h"

#include <algorithm>
#include <utility>

namespace steward::site {
namespace {

// Groups of one server that wait until all of them is decided here.
constexpr std::size_t kWaitingGroups = 64;

}  // namespace

void SignTogether::decide(const StatementId& one) { decided_.try_emplace(one); }

void SignTogether::said(const StatementId& one) {
  const auto known = decided_.find(one);
  if (known != decided_.end()) known->second.said = true;
}

std::vector<StatementId> SignTogether::late(const StatementId& one) {
  std::vector<StatementId> out{one};
  for (auto& [id, decided] : decided_) {
    if (id != one && (decided.said || id.number <= ordered_)) continue;
    decided.begun = true;
    if (id != one) out.push_back(id);
  }
  return out;
}

void SignTogether::name(ServerIndex from, Group group) {
  std::deque<Group>& groups = named_[from];
  groups.push_back(std::move(group));
  if (groups.size() > kWaitingGroups) groups.pop_front();
}

bool SignTogether::complete(const Group& group) const {
  return std::all_of(group.begin(), group.end(),
                     [this](const StatementId& one) { return decided_.contains(one); });
}

// By itself is always right: it is done once.
bool SignTogether::take(ServerIndex from, const Group& group) {
  if (group.size() > 1) {
    for (const StatementId& one : group) {
      if (!decided_.at(one).named_by.insert(from).second) return false;
    }
  }
  for (const StatementId& one : group) decided_.at(one).begun = true;
  return true;
}

std::vector<SignTogether::Group> SignTogether::named() {
  std::vector<Group> out;
  for (auto& [from, groups] : named_) {
    for (Group& group : std::exchange(groups, {})) {
      if (!complete(group)) {
        groups.push_back(std::move(group));
      } else if (take(from, group)) {
        out.push_back(std::move(group));
      }
    }
  }
  return out;
}

std::optional<SignTogether::Group> SignTogether::begin(bool names) {
  Group waiting;
  for (auto at = decided_.lower_bound({ordered_ + 1, {}}); at != decided_.end(); ++at) {
    if (at->second.said) continue;
    if (at->second.begun) return std::nullopt;
    if (waiting.size() < kMost) waiting.push_back(at->first);
  }
  if (waiting.empty() || (!names && waiting.size() > 1)) return std::nullopt;
  for (const StatementId& one : waiting) decided_.at(one).begun = true;
  return waiting;
}

void SignTogether::change_views() {
  for (auto& [id, decided] : decided_) decided.said = true;
}

void SignTogether::forget(BatchNumber ordered, BatchNumber forgotten) {
  ordered_ = ordered;
  decided_.erase(decided_.begin(), decided_.lower_bound({forgotten + 1, {}}));
  for (auto& [from, groups] : named_) {
    std::erase_if(groups, [&](const Group& group) {
      return std::all_of(group.begin(), group.end(),
                         [&](const StatementId& one) { return one.number <= ordered; });
    });
  }
}

}  // namespace steward::site
