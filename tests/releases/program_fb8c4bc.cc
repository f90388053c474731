// A program that follows the manual of release fb8c4bc. It is recompiled against today's headers:
// if it stops compiling or passing, change the headers back, not this file.
//
//   program_fb8c4bc                checks the headers and a cluster file
//   program_fb8c4bc CLUSTER KEYS   also watches a prefix, writes a key and reads it
#include <steward/client.h>
#include <steward/cluster_config.h>

#include <chrono>
#include <future>
#include <iostream>
#include <string>
#include <type_traits>
#include <utility>

namespace {

using Clock = std::chrono::steady_clock;

static_assert(std::is_same_v<decltype(std::declval<const steward::Watch&>().confirmed_at()),
                             Clock::time_point>);

// `steward init` of that release wrote the key `compression`.
constexpr const char* kClusterFile = R"(
name = "frozen"
wide = "paxos"
site_faults = 0
compression = true

[[site]]
name = "north"
protocol = "pbft"
servers = ["a:1", "b:1", "c:1", "d:1"]
)";

template <class Value>
Value or_abort(steward::Result<Value> result) {
  if (!result) std::cerr << result.error().message << '\n';
  return std::move(result).value();
}

void use_cluster(const std::string& cluster, const std::string& keys) {
  steward::Client client = or_abort(steward::Client::open({cluster, keys, "operator"}));
  const Clock::time_point begun = Clock::now();
  std::promise<std::string> changed;
  std::future<std::string> key = changed.get_future();
  steward::Watch watch =
      or_abort(client.watch("shop:", [&changed](steward::Result<steward::KeyChange> change) {
        changed.set_value(or_abort(std::move(change)).key);
      }));
  STEWARD_CHECK(or_abort(client.command({"INCR", "shop:visits"})).integer == 1);
  STEWARD_CHECK(key.get() == "shop:visits");
  STEWARD_CHECK(watch.confirmed_at() >= begun);
  STEWARD_CHECK(or_abort(client.command({"STRLEN", "shop:visits"})).integer == 1);
  watch.cancel();
}

}  // namespace

int main(int argc, char** argv) {
  const auto config = or_abort(steward::parse_cluster_config(kClusterFile, "frozen.toml"));
  STEWARD_CHECK(config.sites.at(0).name == "north");
  if (argc == 3) use_cluster(argv[1], argv[2]);
  return 0;
}
