// For tests: a site with trusted nodes, what they deliver, and what an executor stores of that.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "protocol/agreement/core.h"
#include "server/step/outbox.h"
#include "server/verify/inbound.h"
#include "steward/cluster_config.h"

namespace steward::delivery::testing {

inline constexpr Sequence kInterval = 8;

// The trusted nodes are 0 to 2, and the executors are 3 to 5.
inline ClusterConfig one_trusted_site() {
  ClusterConfig config;
  config.ordering.wide_checkpoint_interval = kInterval;
  SiteConfig& site = config.sites.emplace_back();
  site.protocol = LocalProtocol::kTrusted;
  site.servers.resize(3);
  site.executors.resize(3);
  site.faults = site.executor_faults = 1;
  return config;
}

inline wire::StateAt state_at(Sequence sequence) {
  wire::StateAt state;
  state.set_sequence(sequence);
  state.set_digest("state " + std::to_string(sequence));
  return state;
}

inline wire::BatchPtr batch_at(Sequence sequence, std::size_t padding = 0) {
  return wire::make_batch({std::to_string(sequence) + Bytes(padding, ' ')});
}

// The sequence number 0 gives a receipt that only names the checkpoint.
inline verify::Delivered delivered(Sequence sequence, Sequence confirmed = 0,
                                   std::size_t padding = 0) {
  verify::Delivered out;
  if (sequence > 0) {
    out.batch = batch_at(sequence, padding);
    out.body.set_sequence(sequence);
    out.body.set_digest(out.batch->digest.str());
  }
  if (confirmed > 0) *out.body.mutable_confirmed() = state_at(confirmed);
  wire::SignedHeader header;
  header.set_body(out.body.SerializeAsString());
  out.receipt = header.SerializeAsString();
  return out;
}

template <class Message>
Message parsed(const Bytes& bytes) {
  Message message;
  EXPECT_TRUE(message.ParseFromString(bytes));
  return message;
}

inline wire::Delivery said_by(const Bytes& receipt) {
  return parsed<wire::Delivery>(parsed<wire::SignedHeader>(receipt).body());
}

class RecordDisk {
 public:
  // Performs the step's write, and returns what a restart would read.
  std::vector<agreement::Record> after_write(step::Outbox& box) {
    const auto write = std::exchange(box.output().write, {});
    for (const auto& [first, end] : write.erase_ranges) {
      pairs_.erase(pairs_.lower_bound(first), pairs_.lower_bound(end));
    }
    for (const auto& [key, value] : write.puts) pairs_[key] = value.value_or("");
    std::vector<agreement::Record> records;
    records.reserve(pairs_.size());
    for (const auto& [key, value] : pairs_) {
      records.push_back({read_u64(key, 1), static_cast<std::uint8_t>(key.back()), value});
    }
    return records;
  }

 private:
  std::map<Bytes, Bytes> pairs_;
};

}  // namespace steward::delivery::testing
