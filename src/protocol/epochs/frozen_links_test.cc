// A client of release 0.3 stops following the chain at the first link with a field, a key of the
// cluster file or a value that it does not know. These tests fail when such a thing is added. Carry
// it in a comment of the signed cluster file (docs/protocols/epochs.md#cluster-versions), and adapt
// a test only when it can no longer reach a link in another form.
#include <gtest/gtest.h>

#include <cstddef>
#include <sstream>
#include <string>

#include "protocol/epochs/later_settings.h"
#include "steward/cluster_config.h"
#include "wire/epoch.pb.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::epochs {
namespace {

std::string field_numbers(const wire::Schema& schema) {
  std::string text;
  for (const wire::Schema::Field& field : schema.fields) {
    text += (text.empty() ? "" : " ") + std::to_string(field.number);
    if (field.message != nullptr) text += "(" + field_numbers(*field.message) + ")";
  }
  return text;
}

struct AnyMember {
  template <class Type>
  operator Type() const;
};

template <class Struct, class... Members>
constexpr std::size_t count_members() {
  if constexpr (requires { Struct{Members{}..., AnyMember{}}; }) {
    return count_members<Struct, Members..., AnyMember>();
  } else {
    return sizeof...(Members);
  }
}

// Every key that to_toml can omit has a value here that makes it appear.
ClusterConfig with_every_key() {
  ClusterConfig config;
  config.strict_recovery = true;
  config.epoch_recovery = true;
  config.cross_site_answers = true;
  config.timeouts.leader_term = 5s;
  config.ordering.max_proposal_items = 1;
  config.topology.overrides.emplace_back();
  SiteConfig& site = config.sites.emplace_back();
  site.scheme = "auto";
  site.executors.emplace_back();
  return config;
}

TEST(FrozenLinks, HaveNoNewField) {
  EXPECT_EQ(field_numbers(wire::schema_of<wire::EpochLink>()),
            "1(1 2(1 2)) 2(1 2 3(1 2) 4) 3(1 2)");
  EXPECT_EQ(field_numbers(wire::schema_of<wire::Change>()), "1 2 3(1 2(1 2 3 4) 3(1 2 3) 4) 4");
}

// A new key with a default would escape the next test, but it needs a member in one of these.
TEST(FrozenLinks, HaveNoNewSetting) {
  EXPECT_EQ(count_members<ClusterConfig>(), 14U);
  EXPECT_EQ(count_members<SiteConfig>(), 9U);
  EXPECT_EQ(count_members<ServerConfig>(), 2U);
  EXPECT_EQ(count_members<TopologyConfig>(), 4U);
  EXPECT_EQ(count_members<LinkOverride>(), 3U);
  EXPECT_EQ(count_members<LinkConfig>(), 3U);
  EXPECT_EQ(count_members<CryptoConfig>(), 3U);
  EXPECT_EQ(count_members<TimeoutConfig>(), 12U);
  EXPECT_EQ(count_members<OrderingConfig>(), 11U);
  EXPECT_EQ(count_members<AccountabilityConfig>(), 3U);
}

TEST(FrozenLinks, HaveNoNewKey) {
  std::string keys;
  std::istringstream lines(signed_cluster_file(with_every_key(), nullptr));
  for (std::string line; std::getline(lines, line);) {
    const std::string word = line.substr(0, line.find(' '));
    if (!word.empty() && word != "]" && word != "#") keys += word + " ";
  }
  EXPECT_EQ(keys,
            "name epoch wide site_faults open_gateways accountability accountability_history "
            "accountability_memory recovery cross_site_answers "
            "[[site]] name protocol faults servers executor_faults executors gateway_host "
            "gateway_port scheme "
            "[topology] shape wide_latency wide_rate wide_loss local_latency local_rate local_loss "
            "[[link]] from to latency rate loss [crypto] scheme rsa_bits refresh_interval "
            "[timeouts] status_interval idle_status_interval acknowledge link retransmit "
            "client_retry view_change view_change_cap fair wide_view_change wide_view_change_cap "
            "leader_term "
            "[ordering] local_window wide_window max_batch_items max_batch_bytes "
            "checkpoint_interval wide_checkpoint_interval link_window link_queue_bytes "
            "transfer_rate optimised max_proposal_items ");
}

TEST(FrozenLinks, HaveNoNewValue) {
  EXPECT_EQ(wire::ClientRole_ARRAYSIZE, 4);
  const std::string file =
      "name = 'a'\nsite_faults = 0\nwide = 'paxos'\nrecovery = 'strict'\n"
      "[crypto]\nscheme = 'auto'\nrsa_bits = 2048\n"
      "[[site]]\nname = 'b'\nprotocol = 'single'\nservers = ['c:1']\n";
  const auto refusal = [&file](const std::string& value, const std::string& unknown) {
    std::string text = file;
    text.replace(text.find(value), value.size(), unknown);
    return read_signed_cluster_file(text).error().message;
  };
  EXPECT_TRUE(refusal("paxos", "x").ends_with(R"(be "paxos", "pbft" or "steward")"));
  EXPECT_TRUE(
      refusal("strict", "x").ends_with(R"(be "automatic", "strict", "epoch" or "epoch-strict")"));
  EXPECT_TRUE(refusal("strict", "epoch").ends_with(R"(be "automatic" or "strict")"));
  EXPECT_TRUE(refusal("strict", "epoch-strict").ends_with(R"(be "automatic" or "strict")"));
  EXPECT_TRUE(refusal("single", "x").ends_with(R"(be "single", "paxos", "pbft" or "trusted")"));
  EXPECT_TRUE(
      refusal("auto", "x").ends_with("are 'auto', 'rsa-shoup', 'bls12-381' and 'ed25519-multi'"));
  EXPECT_TRUE(refusal("2048", "1").ends_with("is not 2048, 3072 or 4096"));
}

TEST(FrozenLinks, HaveNoHigherLimit) {
  EXPECT_LE(limits::kMaxChangeBytes, 512U << 10);
  EXPECT_LE(limits::kMaxSites, 32U);
  EXPECT_LE(limits::kMaxServersPerSite, 64U);
  EXPECT_LE(limits::kStatusWindow, 64U);
  EXPECT_LE(limits::kMaxBatchItems, 4096U);
  EXPECT_LE(limits::kMaxBatchBytes, 8U << 20);
  EXPECT_LE(limits::kMaxLeavesPerBatch, 1U << 16);
}

}  // namespace
}  // namespace steward::epochs
