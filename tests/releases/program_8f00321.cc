// A program that a user of release 8f00321 could have written, with what that release added to the
// public headers. It is frozen: if it stops compiling or passing, change the headers back, not this
// file.
//
//   program_8f00321                           checks the headers and a cluster file
//   program_8f00321 CLUSTER KEYS PREFIX       begins a watch, and prints its position
//   program_8f00321 CLUSTER KEYS PREFIX FROM  prints the changes from there to PREFIX + "end"
#include <steward/client.h>
#include <steward/cluster_config.h>

#include <cstdint>
#include <cstdlib>
#include <future>
#include <iostream>
#include <optional>
#include <type_traits>
#include <utility>

namespace {

using namespace steward;

static_assert(static_cast<int>(KeyChange::Kind::kPut) == 0 &&
              static_cast<int>(KeyChange::Kind::kDeleted) == 1 &&
              static_cast<int>(KeyChange::Kind::kFlushed) == 2);
static_assert(std::is_nothrow_move_constructible_v<Watch> &&
              std::is_nothrow_move_assignable_v<Watch>);

// The structs are filled by position and read by name.
void check_new_members() {
  const ClientOptions options{"cluster.toml", "keys", "name", 1, "secret", 2s, true};
  STEWARD_CHECK(options.group_keys && !ClientOptions{}.group_keys);
  const ClusterConfig config{"a", 0, {}, 0, true, {}, {}, {}, {}, {}, {}, false, false, true};
  STEWARD_CHECK(config.epoch_recovery && !ClusterConfig{}.epoch_recovery);
  const KeyChange change{KeyChange::Kind::kPut, "key", "value", 3};
  STEWARD_CHECK(change.key == "key" && change.value == "value" && change.position == 3);
}

constexpr char kClusterFile[] = R"(
name = "frozen"
wide = "paxos"
site_faults = 1
recovery = "epoch-strict"

[[site]]
name = "north"
protocol = "single"
servers = ["a:1"]

[[site]]
name = "south"
protocol = "single"
servers = ["b:1"]

[[site]]
name = "west"
protocol = "single"
servers = ["c:1"]
)";

void check_cluster_file() {
  const Result<ClusterConfig> config = parse_cluster_config(kClusterFile, "frozen.toml");
  if (!config) std::cerr << config.error().message << '\n';
  STEWARD_CHECK(config->epoch_recovery && config->strict_recovery);
  STEWARD_CHECK(parse_cluster_config(to_toml(*config), "again")->epoch_recovery);
}

template <class Value>
Value or_abort(Result<Value> result) {
  if (!result) std::cerr << result.error().message << '\n';
  return std::move(result).value();
}

void print_position(Client& client, const Bytes& prefix) {
  const Watch watch = or_abort(client.watch(prefix, [](const Result<KeyChange>&) {}));
  std::cout << watch.position() << '\n';
}

void print_changes(Client& client, const Bytes& prefix, std::uint64_t from) {
  std::promise<void> ended;
  const Watch::Callback print = [&](Result<KeyChange> change) {
    const auto [kind, key, value, position] = or_abort(std::move(change));
    std::cout << position << ' ' << static_cast<int>(kind) << ' ' << key << ' '
              << value.value_or("(no value)") << '\n';
    if (key == prefix + "end") ended.set_value();
  };
  const std::future<void> end = ended.get_future();
  Watch watch = or_abort(client.watch(prefix, print, from));
  end.wait();
  watch.cancel();
}

}  // namespace

int main(int argc, char** argv) {
  check_new_members();
  check_cluster_file();
  if (argc < 4) return 0;
  Client client = or_abort(Client::open({.cluster = argv[1], .keys = argv[2], .name = "operator"}));
  if (argc == 4) {
    print_position(client, argv[3]);
  } else {
    print_changes(client, argv[3], std::strtoull(argv[4], nullptr, 10));
  }
  return 0;
}
