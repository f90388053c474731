#include "service/messages/topic_index.h"

#include <algorithm>
#include <set>

#include "service/messages/keyspace_events.h"
#include "service/request/glob.h"

namespace steward::kv {
namespace {

constexpr std::uint64_t kPricePerTopic = 64;

bool can_match_notifications(const Topic& topic) {
  return std::ranges::any_of(std::array{kKeyspaceChannel, kKeyeventChannel}, [&](BytesView start) {
    if (topic.kind() == Topic::PATTERN) return allows_beginning(topic.name(), start);
    return topic.kind() == Topic::CHANNEL && topic.name().starts_with(start);
  });
}

// Calls visit(node, rest of the text) for each node whose name begins the text, the longest first.
// It stops and returns true when `visit` does.
template <class Nodes, class Visit>
bool find_beginning(const Nodes& nodes, BytesView text, std::uint64_t& work, Visit visit) {
  for (BytesView bound = text;;) {
    auto node = nodes.upper_bound(bound);
    if (node == nodes.begin()) return false;
    const BytesView name = (--node)->first;
    work += kPricePerTopic + name.size();
    if (!bound.starts_with(name)) {
      bound = {bound.begin(), std::ranges::mismatch(bound, name).in1};
      continue;
    }
    if (visit(node->second, text.substr(name.size()))) return true;
    if (name.empty()) return false;
    bound = name.substr(0, name.size() - 1);
  }
}

template <class Nodes>
bool has_beginning(const Nodes& nodes, BytesView text) {
  std::uint64_t work = 0;
  return find_beginning(nodes, text, work, [](const auto&, BytesView) { return true; });
}

bool matches_wild(BytesView part, BytesView rest, std::uint64_t& work) {
  work += kPricePerTopic + part.size() * rest.size();
  return glob_match(part, rest);
}

}  // namespace

void TopicIndex::add(const Topic& topic, Ref ref, std::uint64_t counted) {
  if (topic.kind() == Topic::PREFIX) prefixes_.insert(ref);
  if (topic.kind() == Topic::KEY || topic.kind() == Topic::HISTORY) awaited_.insert(ref);
  if (can_match_notifications(topic)) notified_.insert(ref);
  Node& node = of(topic.kind())[Bytes(beginning_of(topic))];
  if (is_plain(topic)) {
    node.plain[ref] = counted;
    node.counted += counted;
  } else {
    node.wild[ref] = {Bytes(wild_part(topic)), counted};
    node.wild_by_follower[ref.first].add(wild_part(topic), ref, counted);
    if (counted > 0) node.counted_wild.add(wild_part(topic), ref, counted);
  }
}

void TopicIndex::remove(const Topic& topic, Ref ref) {
  prefixes_.erase(ref);
  awaited_.erase(ref);
  notified_.erase(ref);
  Nodes& nodes = of(topic.kind());
  const auto found = nodes.find(beginning_of(topic));
  if (found == nodes.end()) return;
  Node& node = found->second;
  if (const auto plain = node.plain.extract(ref)) node.counted -= plain.mapped();
  if (node.wild.erase(ref) > 0) {
    node.counted_wild.remove(wild_part(topic), ref);
    WildIndex& own = node.wild_by_follower.at(ref.first);
    own.remove(wild_part(topic), ref);
    if (own.empty()) node.wild_by_follower.erase(ref.first);
  }
  if (node.plain.empty() && node.wild.empty()) nodes.erase(found);
}

bool TopicIndex::wants_channel(BytesView channel) const {
  return of(Topic::CHANNEL).contains(channel) || has_beginning(of(Topic::PATTERN), channel);
}

bool TopicIndex::wants_key(BytesView key) const { return has_beginning(of(Topic::PREFIX), key); }

std::vector<std::uint64_t> TopicIndex::wild_matches(const Node& node, Slot follower, BytesView rest,
                                                    Rules rules, std::uint64_t& work) {
  std::vector<std::uint64_t> ids;
  const auto own = node.wild_by_follower.find(follower);
  if (own == node.wild_by_follower.end()) return ids;
  if (!rules.has(Feature::kFairPatternQuota)) {
    const auto end = node.wild.lower_bound({follower + 1, 0});
    for (auto one = node.wild.lower_bound({follower, 0}); one != end; ++one) {
      if (matches_wild(one->second.part, rest, work)) ids.push_back(one->first.second);
    }
    return ids;
  }
  for (const WildIndex::Members* members : own->second.matching(rest, work)) {
    for (const auto& [ref, counted] : members->refs) ids.push_back(ref.second);
  }
  std::ranges::sort(ids);
  return ids;
}

std::vector<std::uint64_t> TopicIndex::matches(Slot follower, const Message& message, Rules rules,
                                               std::uint64_t& work) const {
  std::vector<std::uint64_t> ids;
  const Ref first(follower, 0);
  const Ref end(follower + 1, 0);
  const auto collect = [&](const Node& node, BytesView rest) {
    work += kPricePerTopic;
    std::for_each(node.plain.lower_bound(first), node.plain.lower_bound(end),
                  [&](const auto& one) { ids.push_back(one.first.second); });
    for (const std::uint64_t id : wild_matches(node, follower, rest, rules, work))
      ids.push_back(id);
    return false;
  };
  const auto collect_exact = [&](const Nodes& nodes) {
    if (const auto node = nodes.find(message.name()); node != nodes.end())
      collect(node->second, {});
  };
  const auto collect_all = [&](const std::set<Ref>& refs) {
    std::for_each(refs.lower_bound(first), refs.lower_bound(end),
                  [&](Ref ref) { ids.push_back(ref.second); });
  };
  const Message::Kind kind = message.kind();
  if (kind == Message::PUBLISHED) {
    collect_exact(of(Topic::CHANNEL));
    find_beginning(of(Topic::PATTERN), message.name(), work, collect);
  } else if (kind == Message::PUT || kind == Message::DELETED) {
    find_beginning(of(Topic::PREFIX), message.name(), work, collect);
  } else if (kind == Message::READY || kind == Message::RECORDED) {
    collect_exact(of(kind == Message::READY ? Topic::KEY : Topic::HISTORY));
  } else if (kind == Message::REPLACED) {
    collect_all(prefixes_);
    collect_all(awaited_);
    if (rules.has(Feature::kAdoptionEndsNotifications)) collect_all(notified_);
  } else if (kind != Message::MARKER) {
    collect_all(prefixes_);
  }
  work += kPricePerTopic * ids.size();
  return ids;
}

std::uint64_t TopicIndex::receivers(BytesView channel, Rules rules, std::uint64_t& work) const {
  std::uint64_t count = subscribers(channel);
  find_beginning(of(Topic::PATTERN), channel, work, [&](const Node& node, BytesView rest) {
    count += node.counted;
    if (rules.has(Feature::kFairPatternQuota)) {
      for (const auto* members : node.counted_wild.matching(rest, work)) count += members->counted;
      return false;
    }
    for (const auto& [ref, wild] : node.wild) {
      if (wild.counted > 0 && matches_wild(wild.part, rest, work)) count += wild.counted;
    }
    return false;
  });
  return count;
}

std::uint64_t TopicIndex::subscribers(BytesView channel) const {
  const auto found = of(Topic::CHANNEL).find(channel);
  return found == of(Topic::CHANNEL).end() ? 0 : found->second.counted;
}

std::vector<BytesView> TopicIndex::channels(std::uint64_t& work) const {
  std::vector<BytesView> names;
  for (const auto& [name, node] : of(Topic::CHANNEL)) {
    work += kPricePerTopic;
    if (node.counted > 0) names.emplace_back(name);
  }
  return names;
}

std::uint64_t TopicIndex::count_patterns(std::uint64_t& work) const {
  std::uint64_t count = 0;
  for (const auto& [name, node] : of(Topic::PATTERN)) {
    work += kPricePerTopic * (1 + node.wild.size());
    std::set<BytesView> parts;
    for (const auto& [ref, wild] : node.wild) {
      if (wild.counted > 0) parts.insert(wild.part);
    }
    count += parts.size() + (node.counted > 0 ? 1 : 0);
  }
  return count;
}

}  // namespace steward::kv
