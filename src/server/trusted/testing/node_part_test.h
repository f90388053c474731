// For tests of the parts of a trusted node: node 0.0 of sites that each have three executors.
// Nothing happens unless the test calls a part.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "protocol/site/testing/sites.h"
#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"
#include "wire/sessions.h"
#include "wire/trusted.pb.h"

namespace steward::trusted {

inline constexpr Sequence kInterval = 8;  // between wide checkpoints

inline ClusterConfig trusted_sites(std::uint32_t sites, std::uint32_t nodes = 3) {
  ClusterConfig config =
      site::testing::cluster(sites, nodes, LocalProtocol::kTrusted, WideProtocol::kPaxos);
  config.ordering.wide_checkpoint_interval = kInterval;
  for (SiteConfig& site : config.sites) {
    site.executors.resize(3);
    site.executor_faults = 1;
  }
  return config;
}

inline Bytes digest_of(BytesView state) { return crypto::sha256(state).str(); }

// The report of an executor that has just stored this checkpoint.
inline wire::ExecutorReport report_at(Sequence checkpoint, BytesView state = "state") {
  wire::ExecutorReport report;
  report.set_executed(checkpoint);
  wire::StateAt& stored = *report.add_checkpoints();
  stored.set_sequence(checkpoint);
  stored.set_digest(digest_of(state));
  return report;
}

template <class Message>
Message body_of(const step::Outgoing& message) {
  Message body;
  EXPECT_TRUE(body.ParseFromString(message.body));
  return body;
}

class NodePartTest : public ::testing::Test {
 protected:
  explicit NodePartTest(const ClusterConfig& config = trusted_sites(3))
      : keys_(site::testing::make_keys(config)),
        epoch_{config, {0, 0}, keys_.directory, keys_.domain, 77},
        box_(epoch_.self, config.sites[0].servers.size()) {}

  // The process that owns its session is named by one letter.
  Bytes update(std::uint64_t session, std::uint64_t timestamp = 1, char process = 'a') const {
    wire::Update update;
    update.set_client(keys_.client->public_key());
    update.set_session(session);
    update.set_timestamp(timestamp);
    update.set_origin(Bytes(wire::kOriginBytes, process));
    return sign(update);
  }
  Bytes sign(const wire::Update& update) const {
    wire::SignedUpdate out;
    out.set_update(update.SerializeAsString());
    out.set_signature(keys_.client->sign(wire::client_statement(keys_.domain, out.update())));
    return out.SerializeAsString();
  }
  site::UpdateKey key(std::uint64_t session, std::uint64_t timestamp = 1) const {
    return {keys_.client->public_key(), session, timestamp};
  }

  // Removes the messages of this kind from the output.
  std::vector<step::Outgoing> take_sent(wire::Kind kind) {
    std::vector<step::Outgoing> taken;
    std::vector<step::Outgoing>& sends = box_.output().sends;
    for (step::Outgoing& message : std::exchange(sends, {})) {
      (message.kind == kind ? taken : sends).push_back(std::move(message));
    }
    return taken;
  }
  // Removes the only message of a trusted site, which must go to this member.
  wire::TrustedSiteMessage take_sent_to(ServerIndex member) {
    const auto sent = take_sent(wire::KIND_TRUSTED_SITE);
    EXPECT_EQ(sent.size(), 1U);
    if (sent.empty()) return {};
    EXPECT_EQ(sent[0].to, std::vector{box_.in_site(member)});
    return body_of<wire::TrustedSiteMessage>(sent[0]);
  }
  // The last setting of this timer since the last call, if there is one.
  std::optional<Duration> take_timer(step::TimerClass timer_class) {
    std::optional<Duration> after;
    for (const step::TimerChange& change : std::exchange(box_.output().timers, {})) {
      if (change.timer == step::timer_id(timer_class)) after = change.after;
    }
    return after;
  }

  const site::testing::Keys keys_;
  const ordering::EpochConfig epoch_;
  step::Outbox box_;
};

}  // namespace steward::trusted
