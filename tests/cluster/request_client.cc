// Sends any payload under a client key, without the checks of a gateway (direct_client.py).
//
//   request_client CLUSTER KEYS NAME
//
// Standard input has a line "update SIZE" or "query SIZE" before each payload. Standard output has
// a line with the size before each result.
#include <steward/client.h>

#include <iostream>

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: request_client CLUSTER KEYS NAME\n";
    return 1;
  }
  auto client = steward::Client::open({.cluster = argv[1], .keys = argv[2], .name = argv[3]});
  if (!client) {
    std::cerr << client.error().message << '\n';
    return 1;
  }
  std::string kind;
  for (std::size_t size = 0; std::cin >> kind >> size;) {
    steward::Bytes payload(size, '\0');
    std::cin.ignore().read(payload.data(), std::ssize(payload));
    const auto result = kind == "update" ? client->submit(payload) : client->query(payload);
    if (!result) {
      std::cerr << result.error().message << '\n';
      return 1;
    }
    std::cout << result->size() << '\n' << *result << std::flush;
  }
  return 0;
}
