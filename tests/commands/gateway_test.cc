// Sends each case of gateway.txt through a connection to an empty store.

#include "internals.h"

namespace steward::transcript {
namespace {

kv::RuleSet rules_for_reading() {
  kv::RuleSet rules;
  kv::NamedRule& user = *rules.add_users();
  user.set_name("default");
  for (const char* word :
       {"on", "nopass", "~a", "+@read", "+@transaction", "+info", "+client|id"}) {
    EXPECT_TRUE(kv::apply_word(*user.mutable_rule(), word, false).ok());
  }
  return rules;
}

std::string digest_of_both(const std::pair<std::string, Bytes>& seen) {
  return digest_of(seen.first + seen.second);
}

TEST(Transcript, TheGatewayIsAsRecorded) {
  compare("gateway.txt", [](const Case& commands) {
    const auto with_store = [&commands](const kv::RuleSet& rules) {
      Store store = make_store(Rules::newest());
      return converse(store, commands, false, rules);
    };
    const auto [requests, output] = with_store({});
    return recorded_line(output) +
           recorded_line(fmt::format(
               "{}| rules {} graph {}", requests, digest_of_both(with_store(rules_for_reading())),
               digest_of_both(converse(*make_graph(Rules::newest()), commands, true))));
  });
}

}  // namespace
}  // namespace steward::transcript
