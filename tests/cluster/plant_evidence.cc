// Stores in the data directory of a stopped server that one of its peers has made a wrong deal.
// Only for tests; the product has no such command.
#include <iostream>
#include <string>
#include <vector>

#include "server/step/store_layout.h"
#include "storage/rocks_store.h"

int main(int argc, char** argv) {
  using namespace steward;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.size() != 2) {
    std::cerr << "usage: plant_evidence DATA PEER\n";
    return 1;
  }
  wire::Evidence evidence;
  evidence.set_server(static_cast<ServerIndex>(std::stoul(arguments[1])));
  evidence.set_offence(wire::OFFENCE_WRONG_DEAL);
  storage::WriteBatch batch;
  step::layout::put_evidence(evidence, batch);
  const auto store = storage::RocksStore::open(arguments[0]);
  const Status written = store ? (*store)->write(batch, true) : Status(store.error());
  if (!written) std::cerr << written.error().message << "\n";
  return written ? 0 : 1;
}
