#include "service/messages/topic_index.h"

#include <algorithm>
#include <set>

#include "service/kv/glob.h"

namespace steward::kv {
namespace {

constexpr std::uint64_t kPricePerTopic = 64;

// A pattern without any wildcard keeps its last byte as its wild part, so that it has to end there.
BytesView beginning_of(const Topic& topic) {
  const BytesView name = topic.name();
  if (topic.kind() != Topic::PATTERN || name.empty()) return name;
  return literal_prefix(name.substr(0, name.size() - 1));
}

bool is_plain(const Topic& topic) {
  return topic.kind() != Topic::PATTERN ||
         BytesView(topic.name()).substr(beginning_of(topic).size()) == "*";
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

BytesView wild_part(const Topic& topic) {
  return is_plain(topic) ? BytesView() : BytesView(topic.name()).substr(beginning_of(topic).size());
}

void TopicIndex::add(const Topic& topic, Ref ref, std::uint64_t counted) {
  if (topic.kind() == Topic::PREFIX) prefixes_.insert(ref);
  if (topic.kind() == Topic::KEY) awaited_.insert(ref);
  Node& node = of(topic.kind())[Bytes(beginning_of(topic))];
  if (is_plain(topic)) {
    node.plain[ref] = counted;
    node.counted += counted;
  } else {
    node.wild[ref] = {Bytes(wild_part(topic)), counted};
  }
}

void TopicIndex::remove(const Topic& topic, Ref ref) {
  prefixes_.erase(ref);
  awaited_.erase(ref);
  Nodes& nodes = of(topic.kind());
  const auto found = nodes.find(beginning_of(topic));
  if (found == nodes.end()) return;
  Node& node = found->second;
  if (const auto plain = node.plain.extract(ref)) node.counted -= plain.mapped();
  node.wild.erase(ref);
  if (node.plain.empty() && node.wild.empty()) nodes.erase(found);
}

bool TopicIndex::wants_channel(BytesView channel) const {
  return of(Topic::CHANNEL).contains(channel) || has_beginning(of(Topic::PATTERN), channel);
}

bool TopicIndex::wants_key(BytesView key) const { return has_beginning(of(Topic::PREFIX), key); }

std::vector<std::uint64_t> TopicIndex::matches(Slot follower, const Message& message,
                                               std::uint64_t& work) const {
  std::vector<std::uint64_t> ids;
  const Ref first(follower, 0);
  const Ref end(follower + 1, 0);
  const auto collect = [&](const Node& node, BytesView rest) {
    work += kPricePerTopic;
    std::for_each(node.plain.lower_bound(first), node.plain.lower_bound(end),
                  [&](const auto& one) { ids.push_back(one.first.second); });
    std::for_each(node.wild.lower_bound(first), node.wild.lower_bound(end), [&](const auto& one) {
      if (matches_wild(one.second.part, rest, work)) ids.push_back(one.first.second);
    });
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
  } else if (kind == Message::READY) {
    collect_exact(of(Topic::KEY));
  } else if (kind != Message::MARKER) {
    collect_all(prefixes_);
    if (kind == Message::REPLACED) collect_all(awaited_);
  }
  work += kPricePerTopic * ids.size();
  return ids;
}

std::uint64_t TopicIndex::receivers(BytesView channel, std::uint64_t& work) const {
  std::uint64_t count = subscribers(channel);
  find_beginning(of(Topic::PATTERN), channel, work, [&](const Node& node, BytesView rest) {
    count += node.counted;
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
