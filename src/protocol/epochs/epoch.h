// One configuration of a cluster, from the change that brings it into force until the next
// (docs/protocols/epochs.md). A plain value.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "crypto/key_directory.h"
#include "steward/cluster_config.h"
#include "wire/epoch.pb.h"

namespace steward::epochs {

enum class Role { kServer, kTrustedNode, kExecutor };

// Its key, its site's name and its role are the same in all epochs.
struct Member {
  ServerId id;
  Bytes key;
  ServerConfig address;
  std::string site = {};
  Role role = Role::kServer;

  // The permanent name, which no other member of any epoch has: "amsterdam-3fa9c1d2".
  std::string name() const;
  // How a message names this member: "amsterdam-3fa9c1d2 (0.2 at 10.1.0.3:7000)".
  std::string label() const;

  // An executor has no connections to other sites.
  bool is_linked_with(const Member& other) const {
    return site == other.site || (role != Role::kExecutor && other.role != Role::kExecutor);
  }
};
Member member_of(const ClusterConfig& config, const crypto::KeyDirectory& keys, ServerId server);

struct Epoch {
  std::uint32_t number = 0;
  ClusterConfig config;
  std::shared_ptr<const crypto::KeyDirectory> keys;
  wire::Configuration listed;  // the same two as they are signed, with the disabled clients
  wire::EpochLink link = {};   // which has led here; empty in epoch 0, and while only proposed

  const Bytes& id() const { return keys->epoch_id; }
  const wire::SharedState& initial_state() const { return link.end().state(); }

  std::vector<Member> members() const;
  Member member(ServerId server) const { return member_of(config, *keys, server); }
  std::optional<Member> member_named(std::string_view name) const;
  bool has_member(BytesView key) const { return keys->find_server(key).has_value(); }

  // Whether these members are a quorum of the voting servers of this site, or of a quorum of sites.
  bool is_quorum_of(SiteId site, const std::set<Bytes>& members) const;
  bool is_quorum(const std::set<Bytes>& members) const;
  // Whether they are such a quorum, with a correct holder of the state in each of its sites.
  bool is_quorum_with_state(const std::set<Bytes>& members) const;
  // Whether they include a correct holder of the state in this site, or in a correct site.
  bool includes_correct_of(SiteId site, const std::set<Bytes>& members) const;
  bool includes_correct(const std::set<Bytes>& members) const;
};
using EpochPtr = std::shared_ptr<const Epoch>;

wire::Configuration configuration_of(const ClusterConfig& config, const crypto::KeyDirectory& keys);

std::optional<SiteId> find_site(const ClusterConfig& config, const std::string& name);

}  // namespace steward::epochs
