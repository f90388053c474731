#include <steward/simulation.h>

#include <iostream>

#include "counter.h"

int main() {
  const auto cluster = steward::load_cluster_config(CLUSTER_FILE);
  const auto update = [](std::uint64_t number) { return std::to_string(number % 10); };
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const auto done = steward::simulate({*cluster, Counter::make, update, seed});
    std::cout << (done ? std::to_string(*done) + " updates\n" : done.error().message);
    if (!done) return 1;
  }
}
