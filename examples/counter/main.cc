#include <steward/client.h>
#include <steward/server.h>

#include <iostream>

#include "counter.h"

int main(int argc, char** argv) {
  const std::string verb = argc > 1 ? argv[1] : "";
  if (verb == "server") return steward::serve(argc, argv, Counter::make);
  if (!(verb == "add" && argc == 5) && !(verb == "read" && argc == 4)) {
    std::cerr << "usage: counter server --help | add CLUSTER KEYS NUMBER | read CLUSTER KEYS\n";
    return 1;
  }
  auto client = steward::Client::open({.cluster = argv[2], .keys = argv[3], .name = "operator"});
  const auto ask = [&] { return verb == "add" ? client->submit(argv[4]) : client->query(""); };
  const auto sum = client ? ask() : client.error();
  (sum ? std::cout << *sum : std::cerr << sum.error().message) << '\n';
  return sum ? 0 : 1;
}
