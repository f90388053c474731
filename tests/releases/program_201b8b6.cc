// A program that a user of release 201b8b6 could have written, with what that release added to the
// public headers. It is frozen: if it stops compiling or passing, change the headers back, not this
// file.
#include <steward/cluster_config.h>
#include <steward/read_only.h>
#include <steward/records.h>

#include <cstring>
#include <iostream>
#include <type_traits>

namespace {

using namespace steward;

static_assert(static_cast<int>(LocalProtocol::kTrusted) == 3);
static_assert(std::is_same_v<UnixMs, std::uint64_t> && kLatestTime == 8'796'093'022'206);

// It becomes abstract if ReadOnlyClients gains a pure function.
class Register final : public StateMachine, public ReadOnlyClients {
 public:
  Bytes apply(BytesView payload) override { return value_ = Bytes(payload); }
  Bytes apply_read_only(const Author& /*author*/, BytesView payload) override {
    return payload.empty() ? value_ : "refused";
  }
  Bytes query(BytesView /*payload*/) const override { return value_; }
  PageChanges collect() override { return {}; }
  bool load(const std::map<PageKey, Bytes>& pages) override { return pages.empty(); }
  std::uint64_t size() const override { return 1; }

 private:
  Bytes value_;
};

class Extended : public ReadOnlyClients {
 public:
  virtual void first_own_virtual() {}
};

// The index of a virtual function in its class's table, in the Itanium C++ ABI.
template <class Function>
std::size_t slot_of(Function function) {
  std::size_t offset = 0;
  std::memcpy(&offset, &function, sizeof offset);
  return offset / sizeof(void*);
}

void check_read_only_clients() {
  static_assert(sizeof(ReadOnlyClients) == sizeof(void*));
  STEWARD_CHECK(slot_of(&ReadOnlyClients::apply_read_only) == 2);
  STEWARD_CHECK(slot_of(&Extended::first_own_virtual) == 3);

  Register service;
  ReadOnlyClients& readers = service;
  const Author reader{"key", "signed", false};
  STEWARD_CHECK(service.apply("value") == "value");
  STEWARD_CHECK(readers.apply_read_only(reader, "other") == "refused");
  STEWARD_CHECK(readers.apply_read_only(reader, "") == "value");
}

void check_tags_of_records() {
  Records records = Records::in_memory();
  const RecordKey key = RecordKey::of("name");
  STEWARD_CHECK(!records.set_tag(key, 7) && records.tag(key) == 0);
  records.put(key, "first");
  const Bytes untagged = records.digest();
  const std::uint64_t bytes = records.bytes();
  STEWARD_CHECK(records.set_tag(key, 7));
  STEWARD_CHECK(records.digest() != untagged && records.bytes() == bytes);
  records.put(key, "second");
  records.append(key, " and third");
  STEWARD_CHECK(records.tag(key) == 7);
}

// Configuration structs may grow at their end. They are filled by position here and read by name.
void check_new_members() {
  const ServerConfig node{"node", 1};
  const ServerConfig executor{"executor", 2};
  const SiteConfig site{"north", LocalProtocol::kTrusted, 0, {node}, "", "gateway", 3, {executor},
                        4};
  STEWARD_CHECK(site.executors.size() == 1 && site.executor_faults == 4);
  STEWARD_CHECK(site.members() == 2 && site.member(1).host == "executor" && site.has_executors());
  STEWARD_CHECK(site.is_trusted_node(0) && site.is_executor(1) && site.holds_state(1));
  STEWARD_CHECK(site.first_holder() == 1 && site.holders().faults == 4);

  const TimeoutConfig time{1us, 2us, 3us, 4us, 5us, 6us, 7us, 8us, 9us, 10us, 11us, 12us};
  STEWARD_CHECK(time.leader_term == 12us);

  const OrderingConfig order{1, 2, 3, 4, 5, 6, 7, 8, 9, true, 10};
  STEWARD_CHECK(order.max_proposal_items == 10 && updates_per_proposal(order) == 10);

  const ClusterConfig strict{"a", 0, WideProtocol::kPbft, 0, true, {}, {}, {}, {}, {}, {}, true};
  STEWARD_CHECK(strict.strict_recovery && !strict.cross_site_answers);
  const ClusterConfig across{"a", 0, {}, 0, true, {}, {}, {}, {}, {}, {}, false, true};
  STEWARD_CHECK(!across.strict_recovery && across.cross_site_answers);
}

// It has every key that the release added.
constexpr char kClusterFile[] = R"(
name = "frozen"
wide = "pbft"
site_faults = 0
recovery = "strict"
cross_site_answers = true

[[site]]
name = "north"
protocol = "trusted"
faults = 1
servers = 3
base_port = 7000
executors = 3

[[site]]
name = "south"
protocol = "trusted"
faults = 1
servers = ["a:1", "b:1", "c:1"]
executors = ["d:1", "e:1", "f:1"]
executor_faults = 1

[timeouts]
leader_term = "30s"

[ordering]
max_proposal_items = 8
)";

void check_cluster_file() {
  const Result<ClusterConfig> config = parse_cluster_config(kClusterFile, "frozen.toml");
  if (!config) std::cerr << config.error().message << '\n';
  STEWARD_CHECK(config->strict_recovery && config->cross_site_answers);
  STEWARD_CHECK(config->sites[0].member(5).port == 7005 && config->sites[0].executor_faults == 1);
  STEWARD_CHECK(config->timeouts.leader_term == 30s && updates_per_proposal(config->ordering) == 8);
  STEWARD_CHECK(are_linked(*config, {0, 2}, {1, 2}) && !are_linked(*config, {0, 3}, {1, 2}));
  STEWARD_CHECK(BytesView(to_string(config->sites[1].protocol)) == "trusted");
  STEWARD_CHECK(to_toml(*parse_cluster_config(to_toml(*config), "again")) == to_toml(*config));
}

}  // namespace

int main() {
  check_read_only_clients();
  check_tags_of_records();
  check_new_members();
  check_cluster_file();
  return 0;
}
