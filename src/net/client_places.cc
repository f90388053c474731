#include "net/client_places.h"

#include <algorithm>
#include <functional>

namespace steward::net {

std::optional<ClientPlaces::Refused> ClientPlaces::add(Id id, const Bytes& key, bool is_operator,
                                                       Duration now) {
  const bool is_full = shared() >= room_.clients;
  // If a lead of one connection sufficed, two keys would displace each other for ever.
  const bool may_displace = !ranking_.empty() && ranking_.rbegin()->first > shared_by(key) + 1;
  if (is_operator && (reserved_.size() < room_.operators || (is_full && !may_displace))) {
    keys_.emplace(id, key);
    reserved_.insert(id);
    if (reserved_.size() <= room_.operators) return std::nullopt;
    return refuse(*reserved_.begin(), now);
  }
  share(id, key);
  if (!is_full) return std::nullopt;
  return refuse(may_displace ? newest_of_largest_key() : id, now);
}

void ClientPlaces::share(Id id, const Bytes& key) {
  keys_.emplace(id, key);
  std::set<Id>& own = shared_[key];
  ranking_.erase({own.size(), key});
  own.insert(id);
  ranking_.emplace(own.size(), key);
}

void ClientPlaces::remove(Id id) {
  const auto entry = keys_.extract(id);
  if (entry.empty() || reserved_.erase(id) > 0) return;
  const Bytes& key = entry.mapped();
  std::set<Id>& own = shared_.at(key);
  ranking_.erase({own.size(), key});
  own.erase(id);
  if (own.empty()) {
    shared_.erase(key);
  } else {
    ranking_.emplace(own.size(), key);
  }
}

std::vector<ClientPlaces::Refused> ClientPlaces::resize(const ConnectionRoom& room, Duration now) {
  room_ = room;
  std::vector<Refused> refused;
  while (shared() > room_.clients) refused.push_back(refuse(newest_of_largest_key(), now));
  while (reserved_.size() > room_.operators) refused.push_back(refuse(*reserved_.begin(), now));
  return refused;
}

std::size_t ClientPlaces::shared_by(const Bytes& key) const {
  const auto own = shared_.find(key);
  return own == shared_.end() ? 0 : own->second.size();
}

ClientPlaces::Id ClientPlaces::newest_of_largest_key() const {
  return *shared_.at(ranking_.rbegin()->second).rbegin();
}

ClientPlaces::Refused ClientPlaces::refuse(Id id, Duration now) {
  wire::ConnectionRefusal why;
  if (reserved_.contains(id)) {
    why.set_limit(wire::LIMIT_OPERATORS);
    why.set_connections(room_.operators);
  } else {
    why.set_limit(room_.is_cut_by_files ? wire::LIMIT_OPEN_FILES : wire::LIMIT_CLIENTS);
    why.set_connections(room_.clients);
  }
  Refusals& refusals = refusals_[keys_.at(id)];
  refusals = {why, now, refusals.times + 1};
  remove(id);
  return {id, why};
}

std::vector<wire::RefusedClients> ClientPlaces::lately_refused(Duration now) const {
  std::map<Bytes, std::size_t> reserved_by;
  for (const Id id : reserved_) ++reserved_by[keys_.at(id)];
  std::vector<wire::RefusedClients> all;
  for (const auto& [key, refusals] : refusals_) {
    if (now - refusals.at > kReportedFor) continue;
    wire::RefusedClients& one = all.emplace_back();
    one.set_client(key);
    *one.mutable_refusal() = refusals.last;
    one.set_times(refusals.times);
    one.set_held(shared_by(key) + reserved_by[key]);
  }
  std::ranges::stable_sort(all, std::greater(), &wire::RefusedClients::held);
  all.resize(std::min(all.size(), kMostReported));
  return all;
}

}  // namespace steward::net
