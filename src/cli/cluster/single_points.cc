#include "cli/cluster/single_points.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace steward::cli {
namespace {

using PointNames = std::vector<std::string>;

void add_point(PointNames& points, fmt::format_string<std::string> text, const PointNames& names) {
  if (!names.empty())
    points.push_back(fmt::format(text, fmt::format("{}", fmt::join(names, ", "))));
}

// It may err on the side of a warning.
bool may_write(const kv::AccessRule& rule) {
  const auto may_allow_writes = [](const Bytes& word) {
    return word.starts_with('+') && word != "+@read" && word != "+@connection" && word != "+auth";
  };
  return std::ranges::any_of(rule.commands(), may_allow_writes) &&
         std::ranges::any_of(rule.keys(), &kv::KeyPattern::write);
}

void add_risky_keys(const crypto::KeyDirectory& keys, const kv::RuleSet& rules,
                    PointNames& points) {
  PointNames operators;
  PointNames unlimited;
  PointNames writers;
  const auto& limits = rules.clients();
  for (std::size_t i = 0; i < keys.clients.size(); ++i) {
    const Bytes& key = keys.clients[i];
    const std::string name = keys.client_name(i);
    const auto own = std::ranges::find(limits, name, &kv::NamedRule::name);
    if (keys.is_reader(key) || keys.is_auditor(key)) continue;
    if (keys.is_operator(key) && !keys.needs_approval(key)) {
      operators.push_back(name);
    } else if (own == limits.end()) {
      if (!keys.is_operator(key)) unlimited.push_back(name);
    } else if (may_write(own->rule())) {
      writers.push_back(name);
    }
  }
  add_point(
      points,
      "Each of the operators' keys ({}) can change all data, rules and members. To require two "
      "people, give each a key, and run `steward cluster set operators_needed=2`.",
      operators);
  add_point(points,
            "Each client key without a rule ({}) can change all data. Confine it with `steward acl "
            "set --key`.",
            unlimited);
  add_point(points, "Each client key that may write ({}) can change what its rule allows.",
            writers);
}

// Whether whoever controls these members of the site can make it say anything.
bool can_speak_for(const SiteConfig& site, const std::set<ServerIndex>& members) {
  const auto is_trusted = [&site](ServerIndex member) { return site.is_trusted_node(member); };
  return std::ranges::any_of(members, is_trusted) || members.size() >= site.holders().one_correct();
}

void add_machines(const epochs::Epoch& epoch, PointNames& points) {
  const ClusterConfig& config = epoch.config;
  std::map<std::string, std::map<SiteId, std::set<ServerIndex>>> hosts;
  for (const epochs::Member& member : epoch.members()) {
    hosts[member.address.host][member.id.site].insert(member.id.server);
  }
  PointNames decisive;
  PointNames deceptive;
  for (const auto& [host, sites] : hosts) {
    const auto ruled = std::ranges::count_if(sites, [&config](const auto& one) {
      return can_speak_for(config.sites[one.first], one.second);
    });
    if (ruled >= config.quorums().one_correct()) {
      decisive.push_back(host);
    } else if (ruled > 0 && !config.cross_site_answers) {
      deceptive.push_back(host);
    }
  }
  add_point(points,
            "Each host that can speak for a whole site ({}) can change all data. It runs a trusted "
            "node, a server of a site that tolerates no liar, or too many servers of one site.",
            decisive);
  add_point(points,
            "Each host that can speak for a whole site ({}) can deceive that site's clients. To "
            "prevent that, run `steward cluster set cross_site_answers=true`.",
            deceptive);
}

}  // namespace

std::vector<std::string> single_points(const epochs::Epoch& epoch, const kv::RuleSet& rules) {
  PointNames points;
  add_risky_keys(*epoch.keys, rules, points);
  add_machines(epoch, points);
  return points;
}

void print_single_points(const std::vector<std::string>& points) {
  fmt::print("{}\n", points.empty()
                         ? "No single key or machine can corrupt the data."
                         : "These single keys or machines could still corrupt the data:");
  for (const std::string& point : points) fmt::print("- {}\n", point);
}

}  // namespace steward::cli
