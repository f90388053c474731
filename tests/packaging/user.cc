// What steward/client.h promises, against a running key-value store: user CLUSTER KEYS.
#include <steward/client.h>

#include <set>

#if __has_include("common/bytes.h") || __has_include("wire/limits.h")
#error "Steward's own folders are on a user's path"
#endif

using steward::Client;
using steward::CommandReply;
using steward::ErrorCode;

int main(int /*argc*/, char** argv) {
  steward::ClientOptions options{.cluster = argv[1], .keys = argv[2], .name = "nobody"};
  STEWARD_CHECK(!Client::open(options));
  options.name = "operator";
  std::set<std::int64_t> counted;
  {
    Client client = *Client::open(options);
    STEWARD_CHECK(client.command({"mset", "count", "0", "text", "x"})->text == "OK");
    const auto both = client.command({"MGET", "text", "missing"})->list;
    STEWARD_CHECK(both.at(0).text == "x" && both.at(1).kind == CommandReply::Kind::kNull);
    STEWARD_CHECK(client.command({"INCR", "text"}).error().message.starts_with("ERR value is not"));
    STEWARD_CHECK(client.command({}).error().code == ErrorCode::kBadInput);
    STEWARD_CHECK(client.submit(std::string(3 << 20, 'x')).error().code == ErrorCode::kTooLarge);
    for (int i = 0; i < 1000; ++i) {
      client.command({"INCR", "count"}, [&](auto reply) {
        counted.insert(reply->integer);
        STEWARD_CHECK(client.command({"GET", "count"}).error().code == ErrorCode::kBadInput);
      });
    }
  }
  STEWARD_CHECK(counted.size() == 1000 && *counted.rbegin() == 1000);
}
