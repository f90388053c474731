#include "cli/cluster/single_points.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace steward::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// It has one site of four servers on these hosts, two operators, an auditor and a gateway.
epochs::Epoch epoch_on(std::initializer_list<const char*> hosts, std::uint32_t needed) {
  auto keys = std::make_shared<crypto::KeyDirectory>();
  keys->clients = keys->client_names = {"ann", "bob", "auditor", "gateway"};
  keys->operators = {"ann", "bob"};
  keys->auditors = {"auditor"};
  keys->operators_needed = needed;
  keys->sites.emplace_back().servers = {"0", "1", "2", "3"};
  epochs::Epoch epoch;
  epoch.keys = keys;
  SiteConfig& site = epoch.config.sites.emplace_back();
  site.protocol = LocalProtocol::kPbft;
  site.faults = 1;
  for (const char* host : hosts) site.servers.push_back({host, 7000});
  return epoch;
}

kv::RuleSet rule_for(const char* name, const char* commands) {
  kv::RuleSet rules;
  kv::NamedRule& one = *rules.add_clients();
  one.set_name(name);
  one.mutable_rule()->add_keys()->set_write(true);
  one.mutable_rule()->add_commands(commands);
  return rules;
}

TEST(SinglePoints, NamesOperatorsAndKeysThatMayWrite) {
  EXPECT_THAT(single_points(epoch_on({"a", "b", "c", "d"}, 1), {}),
              ElementsAre(HasSubstr("(ann, bob)"), HasSubstr("without a rule (gateway)")));
  const epochs::Epoch joint = epoch_on({"a", "b", "c", "d"}, 2);
  EXPECT_THAT(single_points(joint, rule_for("gateway", "+set")),
              ElementsAre(HasSubstr("may write (gateway)")));
  EXPECT_THAT(single_points(joint, rule_for("ann", "+@all")),
              ElementsAre(HasSubstr("(gateway)"), HasSubstr("may write (ann)")));
  EXPECT_TRUE(single_points(joint, rule_for("gateway", "+@read")).empty());
}

TEST(SinglePoints, NamesHostsThatCanSpeakForASite) {
  const kv::RuleSet rules = rule_for("gateway", "+@read");
  EXPECT_THAT(single_points(epoch_on({"a", "b", "b", "d"}, 2), rules),
              ElementsAre(HasSubstr("(b)")));
  epochs::Epoch benign = epoch_on({"a", "b", "c", "d"}, 2);
  benign.config.sites[0].protocol = LocalProtocol::kPaxos;
  EXPECT_THAT(single_points(benign, rules), ElementsAre(HasSubstr("(a, b, c, d)")));
}

}  // namespace
}  // namespace steward::cli
