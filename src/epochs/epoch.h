// One configuration of a cluster, from the change that brings it into force until the next
// (docs/protocols/reconfiguration.md). A plain value.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "crypto/key_directory.h"
#include "steward/cluster_config.h"
#include "wire/epoch.pb.h"

namespace steward::epochs {

struct Member {
  ServerId id;
  Bytes key;
  ServerConfig address;
};

struct Epoch {
  std::uint32_t number = 0;
  ClusterConfig config;
  std::shared_ptr<const crypto::KeyDirectory> keys;
  wire::Configuration listed;  // the same two as they are signed, with the disabled clients
  wire::EpochLink link = {};   // which has led here; empty in epoch 0, and while only proposed

  const Bytes& id() const { return keys->epoch_id; }
  const wire::SharedState& initial_state() const { return link.end().state(); }

  std::vector<Member> members() const;
  Member member(ServerId server) const;
  bool has_member(BytesView key) const { return keys->find_server(key).has_value(); }

  // Whether these members are a quorum of the holders of the state, in a quorum of the sites.
  bool is_quorum(const std::set<Bytes>& members) const;
  // Whether they include a correct holder of the state in a correct site.
  bool includes_correct(const std::set<Bytes>& members) const;
};
using EpochPtr = std::shared_ptr<const Epoch>;

wire::Configuration configuration_of(const ClusterConfig& config, const crypto::KeyDirectory& keys);

std::optional<SiteId> find_site(const ClusterConfig& config, const std::string& name);

}  // namespace steward::epochs
