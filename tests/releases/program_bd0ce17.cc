// A program that a user of release bd0ce17 could have written, with both of that release's public
// headers. It is frozen: if it stops compiling or passing, change the headers back, not this file.
//
// It is limited to what still compiles. Release 0e40f3d broke the following, which cannot be undone
// without breaking that release's users:
//
// - ClusterConfig gained `open_gateways` before `sites`. Only the four fields before it are filled
//   by position here.
// - Author, AccountFigures and Footprint gained members at their end. They are filled by position
//   here, but not taken apart by structured bindings.
// - StateMachine gained virtual functions. A subclass with its own `memory() const` no longer
//   compiles, so the subclasses here have no methods of their own.
//
// program_0e40f3d.cc holds these three to their later form.
#include <steward/cluster_config.h>
#include <steward/state_machine.h>

#include <iostream>
#include <utility>

namespace {

using namespace steward;

// Overrides only what it must. It becomes abstract if a function of StateMachine becomes pure.
class Register final : public StateMachine {
 public:
  Bytes apply(BytesView payload) override { return std::exchange(value_, Bytes(payload)); }
  Bytes query(BytesView /*payload*/) const override { return value_; }
  PageChanges collect() override { return {{PageKey{0}, value_}}; }
  bool load(const std::map<PageKey, Bytes>& pages) override {
    if (!pages.contains(0)) return false;
    value_ = pages.at(0);
    return true;
  }
  std::uint64_t size() const override { return 1; }

 private:
  Bytes value_;
};

// Overrides every virtual function of the release, so it stops compiling if a signature changes.
class Traced final : public TraceableService {
 public:
  Bytes apply(BytesView payload) override { return Bytes(payload); }
  Bytes apply_from(const Author& author, BytesView /*payload*/) override {
    return Bytes(author.client).append("/").append(author.update);
  }
  Bytes query(BytesView payload) const override { return Bytes(payload); }
  Bytes query_from(BytesView client, BytesView /*payload*/) const override { return Bytes(client); }
  PageChanges collect() override { return {{1, std::nullopt}}; }
  bool load(const std::map<PageKey, Bytes>& /*pages*/) override { return true; }
  bool load_changes(const PageChanges& /*pages*/) override { return true; }
  std::uint64_t size() const override { return 0; }
  std::optional<AccountFigures> account() const override {
    return AccountFigures{1, 2, 3, 4, "digest"};
  }
  Footprint footprint(BytesView /*payload*/) const override {
    return {{1}, true, {2}, {3}, false, true};
  }
  Bytes describe(BytesView payload) const override { return Bytes(payload); }
  std::unique_ptr<TraceableService> clone() const override { return std::make_unique<Traced>(); }
  void mark_all_changed() override {}
};

void check_services() {
  Register first;
  STEWARD_CHECK(first.apply_from({"key", "signed"}, "one").empty() && first.apply("two") == "one");
  Register second;
  STEWARD_CHECK(!second.load_changes(first.collect()) && !second.account());
  STEWARD_CHECK(second.load({{0, "two"}}) && second.query_from("key", "") == "two");

  const std::unique_ptr<TraceableService> traced = Traced().clone();
  STEWARD_CHECK(traced->apply_from({"key", "signed"}, "") == "key/signed");

  const AccountFigures account = traced->account().value_or(AccountFigures{});
  STEWARD_CHECK(account.updates == 1 && account.suspect == 2 && account.corrupt == 3);
  STEWARD_CHECK(account.marks == 4 && account.digest == "digest");

  const Footprint touched = traced->footprint("");
  STEWARD_CHECK(touched.reads.at(0) == 1 && touched.reads_all && touched.writes.at(0) == 2);
  STEWARD_CHECK(touched.deletes.at(0) == 3 && !touched.writes_all && touched.makes_or_deletes);
}

// A structured binding does not compile if its struct has gained a member.
void check_frozen_structs() {
  const ServerId id{2, 1};
  const auto& [site, server] = id;
  STEWARD_CHECK(site == id.site && server == id.server && to_string(id) == "2.1");

  const Quorums quorums{4, 1, true};
  const auto& [peers, faults, byzantine] = quorums;
  STEWARD_CHECK(peers == quorums.peers && faults == quorums.faults && byzantine);
  STEWARD_CHECK(quorums.sound() && quorums.quorum() == 3 && quorums.one_correct() == 2);

  const Status status = bad_input("why");
  const auto& [code, message] = status.error();
  STEWARD_CHECK(code == ErrorCode::kBadInput && message == "why");
}

// Configuration structs may grow at their end. They are filled by position here and read by name.
// The last value of each differs from its default, so a field inserted before it is noticed even
// where the types happen to fit.
void check_network_configuration() {
  const ServerConfig server{"host", 7001};
  STEWARD_CHECK(server.host == "host" && server.port == 7001);

  const SiteConfig site{"north", LocalProtocol::kPaxos, 2, {server}, "scheme", "gateway", 7002};
  STEWARD_CHECK(site.name == "north" && site.protocol == LocalProtocol::kPaxos && site.faults == 2);
  STEWARD_CHECK(site.servers.size() == 1 && site.scheme == "scheme");
  STEWARD_CHECK(site.gateway_host == "gateway" && site.gateway_port == 7002);

  const LinkConfig link{5ms, 1000, 0.5};
  STEWARD_CHECK(link.latency == 5ms && link.rate_bits_per_s == 1000 && link.loss == 0.5);

  const LinkOverride slow{1, 2, link};
  STEWARD_CHECK(slow.from == 1 && slow.to == 2 && slow.link.latency == 5ms);

  const TopologyConfig topology{true, {3ms, 0, 0}, {slow}, {7us, 0, 0}};
  STEWARD_CHECK(topology.shape && topology.wide.latency == 3ms && topology.local.latency == 7us);
  STEWARD_CHECK(topology.overrides.size() == 1 && topology.between(1, 2).latency == 5ms);

  const ClusterConfig all{"all", 3, WideProtocol::kPbft, 4};
  STEWARD_CHECK(all.name == "all" && all.epoch == 3 && all.wide == WideProtocol::kPbft);
  STEWARD_CHECK(all.site_faults == 4 && all.quorums().byzantine);
}

void check_protocol_configuration() {
  const CryptoConfig crypto{"rsa-shoup", 2048, 9s};
  STEWARD_CHECK(crypto.scheme == "rsa-shoup" && crypto.rsa_bits == 2048);
  STEWARD_CHECK(crypto.refresh_interval == 9s);

  const TimeoutConfig time{1us, 2us, 3us, 4us, 5us, 6us, 7us, 8us, 9us, 10us, 11us};
  STEWARD_CHECK(time.status_interval == 1us && time.idle_status_interval == 2us);
  STEWARD_CHECK(time.acknowledge == 3us && time.link == 4us && time.retransmit == 5us);
  STEWARD_CHECK(time.client_retry == 6us && time.view_change == 7us);
  STEWARD_CHECK(time.view_change_cap == 8us && time.fair == 9us);
  STEWARD_CHECK(time.wide_view_change == 10us && time.wide_view_change_cap == 11us);

  const OrderingConfig order{1, 2, 3, 4, 5, 6, 7, 8, 9, false};
  STEWARD_CHECK(order.local_window == 1 && order.wide_window == 2 && order.max_batch_items == 3);
  STEWARD_CHECK(order.max_batch_bytes == 4 && order.checkpoint_interval == 5);
  STEWARD_CHECK(order.wide_checkpoint_interval == 6 && order.link_window == 7);
  STEWARD_CHECK(order.link_queue_bytes == 8 && order.transfer_rate_bits_per_s == 9);
  STEWARD_CHECK(!order.optimised);

  const AccountabilityConfig account{true, 2, 3};
  STEWARD_CHECK(account.enabled && account.history == 2 && account.memory_bytes == 3);
}

void check_cluster_file() {
  ClusterConfig config{"frozen", 1, WideProtocol::kPaxos, 0};
  config.sites = {{"north", LocalProtocol::kPbft, 1, {{"a", 1}, {"b", 1}, {"c", 1}, {"d", 1}}}};
  config.topology.wide = {20ms, 0, 0};
  config.crypto = {"bls12-381"};
  config.timeouts.wide_view_change = 5s;
  config.ordering = {8};
  config.accountability = {true};
  STEWARD_CHECK(check_cluster_config(config).ok() && config.sites[0].quorums().quorum() == 3);

  const Result<ClusterConfig> read = parse_cluster_config(to_toml(config), "frozen.toml");
  if (!read) std::cerr << read.error().message << '\n';
  STEWARD_CHECK(read->ordering.local_window == 8 && read->accountability.enabled);
  STEWARD_CHECK(longest_latency(*read) == 20ms && wide_view_change(*read) == 5s);
  STEWARD_CHECK(site_scheme(*read, 0) == "bls12-381");
  STEWARD_CHECK(BytesView(to_string(read->wide)) == "paxos");
  STEWARD_CHECK(BytesView(to_string(read->sites[0].protocol)) == "pbft");
  STEWARD_CHECK(!load_cluster_config("no such file.toml").ok());
}

}  // namespace

int main() {
  check_services();
  check_frozen_structs();
  check_network_configuration();
  check_protocol_configuration();
  check_cluster_file();
  return 0;
}
