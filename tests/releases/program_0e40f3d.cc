// A program that a user of release 0e40f3d could have written, with all of that release's public
// headers. It is frozen: if it stops compiling or passing, change the headers back, not this file.
//
//   program check                    the headers, the cluster file and the simulator
//   program server ARGUMENT...       a server of the service below
//   program service CLUSTER KEYS     a client of that service
//   program commands CLUSTER KEYS    a client of the key-value store
#include <steward/client.h>
#include <steward/cluster_config.h>
#include <steward/records.h>
#include <steward/server.h>
#include <steward/simulation.h>
#include <steward/state_machine.h>

#include <cstring>
#include <future>
#include <iostream>
#include <type_traits>

namespace {

using namespace steward;

// Overrides only what it must. It becomes abstract if a function of StateMachine becomes pure.
class Minimal : public StateMachine {
 public:
  Bytes apply(BytesView payload) override { return Bytes(payload); }
  Bytes query(BytesView /*payload*/) const override { return "read"; }
  PageChanges collect() override { return {}; }
  bool load(const std::map<PageKey, Bytes>& /*pages*/) override { return true; }
  std::uint64_t size() const override { return 0; }

  // Takes the first slot of the virtual table after those of StateMachine.
  virtual void first_own_virtual() {}
};

// Counts how often each payload was submitted, in records. It overrides every virtual function, so
// it stops compiling if the signature of one changes.
class Tally final : public StateMachine {
 public:
  static std::unique_ptr<StateMachine> make() { return std::make_unique<Tally>(); }

  void set_rules(std::uint32_t /*rules*/) override {}
  Bytes apply(BytesView payload) override {
    if (!payload.empty()) counts_.append(RecordKey::of(payload), "|");
    return query(payload);
  }
  Bytes apply_from(const Author& author, BytesView payload) override {
    STEWARD_CHECK(!author.client.empty());
    return apply(payload);
  }
  Bytes query(BytesView payload) const override {
    return std::to_string(counts_.length(RecordKey::of(payload)).value_or(0));
  }
  Bytes query_from(BytesView /*client*/, BytesView payload) const override {
    return query(payload);
  }
  PageChanges collect() override { return {}; }
  bool load(const std::map<PageKey, Bytes>& pages) override { return pages.empty(); }
  bool load_changes(const PageChanges& pages) override { return pages.empty(); }
  std::uint64_t size() const override { return counts_.size(); }
  std::optional<AccountFigures> account() const override { return std::nullopt; }
  MemoryFigures memory() const override { return {counts_.bytes(), 0}; }
  std::optional<Bytes> take_order() override { return std::nullopt; }
  bool took_long() const override { return false; }
  void use_records(const Records& empty) override {
    counts_ = empty;
    state_ = {&counts_};
  }
  std::vector<Records*> records_of_state() override { return state_; }
  std::uint64_t unmoved_bytes() const override { return 0; }
  void move_to_records(std::uint64_t /*bytes*/) override {}

 private:
  Records counts_ = Records::in_memory();
  std::vector<Records*> state_;
};

class Traced final : public TraceableService {
 public:
  Bytes apply(BytesView payload) override { return Bytes(payload); }
  Bytes query(BytesView /*payload*/) const override { return {}; }
  PageChanges collect() override { return {}; }
  bool load(const std::map<PageKey, Bytes>& /*pages*/) override { return true; }
  std::uint64_t size() const override { return 0; }
  Footprint footprint(BytesView /*payload*/) const override {
    return {{1}, true, {2}, {3}, false, true, {4}};
  }
  std::optional<AcceptedPart> accepted(BytesView payload, BytesView result) const override {
    return AcceptedPart{Bytes(payload), Bytes(result)};
  }
  void set_memory_limit(std::uint64_t /*bytes*/) override {}
  Bytes describe(BytesView payload) const override { return Bytes(payload); }
  std::unique_ptr<TraceableService> clone() const override { return std::make_unique<Traced>(); }
  void mark_all_changed() override {}
};

// The index of a virtual function in its class's table. In the Itanium C++ ABI, the first word of a
// pointer to a virtual function is its offset in the table, plus 1 on some processors.
template <class Function>
std::size_t slot_of(Function function) {
  std::size_t offset = 0;
  std::memcpy(&offset, &function, sizeof offset);
  return offset / sizeof(void*);
}

template <class... Functions>
bool are_consecutive_slots(Functions... functions) {
  std::size_t next = 2;  // The destructor has the first two.
  return ((slot_of(functions) == next++) && ...);
}

// A new virtual function can collide with a method of a user's subclass, and it breaks programs
// that were linked before. Wherever it is added, it moves first_own_virtual to a later slot.
void check_virtual_functions() {
  using S = StateMachine;
  static_assert(sizeof(S) == sizeof(void*) && std::has_virtual_destructor_v<S>);
  const bool virtual_functions_are_unchanged = are_consecutive_slots(
      &S::set_rules, &S::apply, &S::apply_from, &S::query, &S::query_from, &S::collect, &S::load,
      &S::load_changes, &S::size, &S::account, &S::memory, &S::take_order, &S::took_long,
      &S::use_records, &S::records_of_state, &S::unmoved_bytes, &S::move_to_records,
      &Minimal::first_own_virtual);
  STEWARD_CHECK(virtual_functions_are_unchanged);

  Minimal minimal;
  STEWARD_CHECK(minimal.apply_from({"key", "signed", false}, "update") == "update");
  STEWARD_CHECK(minimal.query_from("key", "") == "read");
  STEWARD_CHECK(!minimal.load_changes({}) && !minimal.account() && minimal.memory().limit == 0);
  STEWARD_CHECK(!minimal.take_order() && !minimal.took_long());
  STEWARD_CHECK(minimal.records_of_state().empty() && minimal.unmoved_bytes() == 0);
}

// Whether each name of a structured binding is the member that follows it. The binding itself does
// not compile if the struct has gained a member.
bool are_members() { return true; }
template <class Type, class... Rest>
bool are_members(const Type& bound, const Type& member, const Rest&... rest) {
  return &bound == &member && are_members(rest...);
}

void check_frozen_structs_of_services() {
  const Author author{"key", "signed", true};
  const auto& [client, update, is_operator] = author;
  STEWARD_CHECK(
      are_members(client, author.client, update, author.update, is_operator, author.is_operator));

  const AccountFigures account{1, 2, 3, 4, "digest", 5, 6, 7, 8, 9};
  const auto& [updates, suspect, corrupt, marks, digest, names, history, before, exposed, next] =
      account;
  STEWARD_CHECK(are_members(updates, account.updates, suspect, account.suspect, corrupt,
                            account.corrupt, marks, account.marks, digest, account.digest));
  STEWARD_CHECK(are_members(names, account.clients_out_of_names, history,
                            account.clients_out_of_history, before, account.updates_before_history,
                            exposed, account.exposed, next, account.next_number));

  const MemoryFigures memory{1, 2};
  const auto& [used, limit] = memory;
  STEWARD_CHECK(are_members(used, memory.used, limit, memory.limit));

  const Footprint touched = Traced().clone()->footprint("");
  const auto& [reads, reads_all, writes, deletes, writes_all, makes, tells_of] = touched;
  STEWARD_CHECK(are_members(reads, touched.reads, reads_all, touched.reads_all, writes,
                            touched.writes, deletes, touched.deletes));
  STEWARD_CHECK(are_members(writes_all, touched.writes_all, makes, touched.makes_or_deletes,
                            tells_of, touched.tells_of));

  const AcceptedPart part{"payload", "result"};
  const auto& [payload, result] = part;
  STEWARD_CHECK(are_members(payload, part.payload, result, part.result));

  const RecordKey key{7, "name"};
  const auto& [position, name] = key;
  STEWARD_CHECK(are_members(position, key.position, name, key.name));
}

void check_other_frozen_structs() {
  const CommandReply reply{CommandReply::Kind::kList, "text", 7, {CommandReply{}}};
  const auto& [kind, text, integer, list] = reply;
  STEWARD_CHECK(
      are_members(kind, reply.kind, text, reply.text, integer, reply.integer, list, reply.list));

  const ServerId id{2, 1};
  const auto& [site, server] = id;
  STEWARD_CHECK(are_members(site, id.site, server, id.server) && to_string(id) == "2.1");

  const Quorums quorums{4, 1, true};
  const auto& [peers, faults, byzantine] = quorums;
  STEWARD_CHECK(
      are_members(peers, quorums.peers, faults, quorums.faults, byzantine, quorums.byzantine));
  STEWARD_CHECK(quorums.sound() && quorums.quorum() == 3 && quorums.one_correct() == 2);
  STEWARD_CHECK(quorums.others_sharing(1) == 2 && quorums.witnesses() == quorums.knowers());

  const Error error{ErrorCode::kIo, "why"};
  const auto& [code, message] = error;
  STEWARD_CHECK(are_members(code, error.code, message, error.message));
}

// The numbers of enumerators are compiled into a user's program.
template <class... Enumerators>
constexpr bool count_from_zero(Enumerators... enumerators) {
  int next = 0;
  return ((static_cast<int>(enumerators) == next++) && ...);
}
static_assert(count_from_zero(LocalProtocol::kSingle, LocalProtocol::kPaxos, LocalProtocol::kPbft));
static_assert(count_from_zero(WideProtocol::kPaxos, WideProtocol::kPbft, WideProtocol::kSteward));
static_assert(count_from_zero(CommandReply::Kind::kNull, CommandReply::Kind::kText,
                              CommandReply::Kind::kInteger, CommandReply::Kind::kList));
static_assert(count_from_zero(ErrorCode::kBadInput, ErrorCode::kNotFound, ErrorCode::kPermission,
                              ErrorCode::kUnavailable, ErrorCode::kCorrupt, ErrorCode::kIo,
                              ErrorCode::kTooLarge, ErrorCode::kUnhealthy, ErrorCode::kUnknown));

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
  STEWARD_CHECK(!site.quorums().byzantine);

  const LinkConfig link{5ms, 1000, 0.5};
  STEWARD_CHECK(link.latency == 5ms && link.rate_bits_per_s == 1000 && link.loss == 0.5);

  const LinkOverride slow{1, 2, link};
  STEWARD_CHECK(slow.from == 1 && slow.to == 2 && slow.link.latency == 5ms);

  const TopologyConfig topology{true, {3ms, 0, 0}, {slow}, {7us, 0, 0}};
  STEWARD_CHECK(topology.shape && topology.wide.latency == 3ms && topology.local.latency == 7us);
  STEWARD_CHECK(topology.overrides.size() == 1 && topology.between(1, 2).latency == 5ms);

  const ClusterConfig all{
      "all", 3, WideProtocol::kPbft, 4, false, {site}, topology, {"a", 1, 1s}, {2s}, {9}, {true}};
  STEWARD_CHECK(all.name == "all" && all.epoch == 3 && all.wide == WideProtocol::kPbft);
  STEWARD_CHECK(all.site_faults == 4 && !all.open_gateways && all.sites.size() == 1);
  STEWARD_CHECK(all.topology.shape && all.crypto.scheme == "a");
  STEWARD_CHECK(all.timeouts.status_interval == 2s && all.ordering.local_window == 9);
  STEWARD_CHECK(all.accountability.enabled && all.quorums().byzantine);
  STEWARD_CHECK(longest_latency(all) == 5ms && wide_view_change(all) > 50ms);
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

  const ClientOptions client{"cluster", "keys", "name", 2, "secret", 3s};
  STEWARD_CHECK(client.cluster == "cluster" && client.keys == "keys" && client.name == "name");
  STEWARD_CHECK(client.site == 2 && client.secret_file == "secret" && client.deadline == 3s);
}

void check_bytes_and_results() {
  Bytes bytes;
  append_u8(bytes, 1);
  append_u32(bytes, 2);
  append_u64(bytes, 3);
  append_framed(bytes, "a");
  STEWARD_CHECK(to_hex(bytes) == "010000000200000000000000030000000161");
  STEWARD_CHECK(from_hex(to_hex(bytes)) == bytes);
  STEWARD_CHECK(read_u32(bytes, 1) == 2 && read_u64(bytes, 5) == 3 && to_ms(2s) == 2000);

  const Result<Sequence> good = Sequence{5};
  const Result<View> bad = bad_input("why");
  STEWARD_CHECK(good.ok() && good.value() == 5 && *good == 5);
  STEWARD_CHECK(!bad && bad.error().message == "why");
  STEWARD_CHECK(Status().ok() && Status(bad.error()).error().code == ErrorCode::kBadInput);
}

void check_records() {
  static_assert(Records::kMaxBytes >= (4 << 20));
  Records records = Records::in_memory();
  records.put({2, "b"}, "two");
  records.put({1, "a"}, "o");
  records.append({1, "a"}, "ne");
  const Records copy = records;
  STEWARD_CHECK(records.get({1, "a"}) == "one" && records.length({2, "b"}) == 3U);
  STEWARD_CHECK(records.size() == 2 && records.bytes() == 8 && records.digest() == copy.digest());
  Bytes names;
  records.scan(0, [&names](RecordKey key) {
    names += key.name;
    return true;
  });
  STEWARD_CHECK(names == "ab" && records.erase({1, "a"}) && records.digest() != copy.digest());
  records.clear();
  STEWARD_CHECK(records.size() == 0 && copy.size() == 2);
}

// It has every key of the release's cluster files that can be combined with the others.
constexpr const char* kClusterFile = R"(
name = "frozen"
epoch = 1
wide = "paxos"
site_faults = 0
open_gateways = false
accountability = false
accountability_history = 1000
accountability_memory = "64MiB"

[[site]]
name = "north"
protocol = "pbft"
faults = 1
servers = 4
host = "127.0.0.1"
base_port = 7000
gateway_host = "127.0.0.1"
gateway_port = 7010
scheme = "bls12-381"

[[site]]
name = "south"
protocol = "single"
servers = ["127.0.0.1:7020"]

[topology]
preset = "symmetric-50ms-10mbps"
shape = true
wide_latency = "20ms"
wide_rate = "100Mbit/s"
wide_loss = 0.0
local_latency = "100us"
local_rate = "1Gbit/s"
local_loss = 0.0

[[link]]
from = "north"
to = "south"
latency = "30ms"
rate = "unlimited"
loss = 0.0

[crypto]
scheme = "auto"
rsa_bits = 2048
refresh_interval = "24h"

[timeouts]
status_interval = "100ms"
idle_status_interval = "1s"
acknowledge = "200ms"
retransmit = "400ms"
link = "3s"
client_retry = "2s"
view_change = "2s"
view_change_cap = "30s"
fair = "10s"
wide_view_change = "5s"
wide_view_change_cap = "1min"

[ordering]
local_window = 4
wide_window = 16
max_batch_items = 1024
max_batch_bytes = "256KiB"
checkpoint_interval = 16
wide_checkpoint_interval = 16
link_window = 256
link_queue_bytes = "64MiB"
transfer_rate = "96Mbit/s"
optimised = true
)";

void check_cluster_file() {
  const Result<ClusterConfig> config = parse_cluster_config(kClusterFile, "frozen.toml");
  if (!config) std::cerr << config.error().message << '\n';
  STEWARD_CHECK(check_cluster_config(*config).ok() && longest_latency(*config) == 30ms);
  STEWARD_CHECK(site_scheme(*config, 0) == "bls12-381" && site_scheme(*config, 1) == "plain");
  STEWARD_CHECK(to_toml(*parse_cluster_config(to_toml(*config), "again")) == to_toml(*config));
  STEWARD_CHECK(BytesView(to_string(config->wide)) == "paxos");
  STEWARD_CHECK(BytesView(to_string(config->sites[0].protocol)) == "pbft");
}

void check_simulation() {
  const SiteConfig site{"here", LocalProtocol::kPaxos, 1, {{"a", 1}, {"b", 1}, {"c", 1}}};
  const ClusterConfig cluster{"tally", 0, WideProtocol::kPaxos, 0, true, {site}};
  const NewStateMachine service = Tally::make;
  const auto update = [](std::uint64_t number) { return std::to_string(number % 10); };
  const Simulation simulation{cluster, service, update, 3, 1s};
  STEWARD_CHECK(simulation.cluster.name == "tally" && simulation.service);
  STEWARD_CHECK(simulation.update(12) == "2" && simulation.seed == 3 && simulation.duration == 1s);
  const Result<std::uint64_t> updates = simulate(simulation);
  if (!updates) std::cerr << updates.error().message << '\n';
  STEWARD_CHECK(*updates > 0);
}

// Starts a request that takes a callback, and waits for its value.
template <class Value, class Start>
Value wait_for(const Start& start) {
  const auto promise = std::make_shared<std::promise<Value>>();
  std::future<Value> future = promise->get_future();
  start(Client::Done<Value>([promise](Result<Value> result) { promise->set_value(*result); }));
  return future.get();
}

void use_service(Client client) {
  STEWARD_CHECK(*client.submit("apple") == "1" && *client.query("pear") == "0");
  STEWARD_CHECK(wait_for<Bytes>([&](const auto& done) { client.submit("apple", done); }) == "2");
  STEWARD_CHECK(wait_for<Bytes>([&](const auto& done) { client.query("apple", done); }) == "2");
}

void use_commands(Client client) {
  STEWARD_CHECK(client.command({"SET", "text", "x"})->text == "OK");
  const CommandReply both = *client.command({"MGET", "text", "missing"});
  STEWARD_CHECK(both.kind == CommandReply::Kind::kList && both.list.at(0).text == "x");
  STEWARD_CHECK(both.list.at(1).kind == CommandReply::Kind::kNull);
  STEWARD_CHECK(client.command({"INCR", "text"}).error().code == ErrorCode::kBadInput);
  const auto add = [&](const auto& done) { client.command({"INCRBY", "count", "5"}, done); };
  STEWARD_CHECK(wait_for<CommandReply>(add).integer == 5);
}

Client open_client(const char* cluster, const char* keys) {
  STEWARD_CHECK(load_cluster_config(cluster).ok());
  return *Client::open({cluster, keys, "operator", 0, "", 60s});
}

}  // namespace

int main(int argc, char** argv) {
  const BytesView verb = argc > 1 ? argv[1] : "";
  if (verb == "server") return serve(argc, argv, Tally::make);
  if (verb == "service" && argc == 4) {
    use_service(open_client(argv[2], argv[3]));
  } else if (verb == "commands" && argc == 4) {
    use_commands(open_client(argv[2], argv[3]));
  } else if (verb == "check") {
    check_virtual_functions();
    check_frozen_structs_of_services();
    check_other_frozen_structs();
    check_network_configuration();
    check_protocol_configuration();
    check_bytes_and_results();
    check_records();
    check_cluster_file();
    check_simulation();
  } else {
    std::cerr << "usage: check | server ... | service CLUSTER KEYS | commands CLUSTER KEYS\n";
    return 1;
  }
  return 0;
}
