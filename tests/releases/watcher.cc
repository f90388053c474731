// Begins or resumes a watch. make_fixtures.py compiles it against the library of a release, and
// stored_data_test.py expects today's library to find the same changes in that release's data.
//
//   watcher CLUSTER KEYS PREFIX       begins a watch, and prints its position
//   watcher CLUSTER KEYS PREFIX FROM  prints the changes from there to PREFIX + "end"
#include <steward/client.h>

#include <cstdint>
#include <cstdlib>
#include <future>
#include <iostream>
#include <utility>

namespace {

using steward::Bytes;
using steward::Client;
using steward::KeyChange;
using steward::Result;
using steward::Watch;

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
  if (argc != 4 && argc != 5) {
    std::cerr << "usage: watcher CLUSTER KEYS PREFIX [FROM]\n";
    return 1;
  }
  Client client = or_abort(Client::open({.cluster = argv[1], .keys = argv[2], .name = "operator"}));
  if (argc == 4) {
    print_position(client, argv[3]);
  } else {
    print_changes(client, argv[3], std::strtoull(argv[4], nullptr, 10));
  }
  return 0;
}
