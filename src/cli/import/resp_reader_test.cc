#include "cli/import/resp_reader.h"

#include "cli/import/testing/import_case.h"

namespace steward::cli::importing {
namespace {

TEST(RespReader, ItReadsAStreamThatIsCutAnywhere) {
  for (std::size_t at_once = 1; at_once < 50; ++at_once) {
    RespReader in(input_of("*2\r\n$4\r\na\r\nb\r\n$-1\r\n$6\r\nlonger\r\n:-2\r\n+OK\r\n", at_once));
    EXPECT_EQ(in.array(), 2);
    EXPECT_EQ(in.bulk(), "a\r\nb");
    EXPECT_EQ(in.bulk_or_null(), std::nullopt);
    EXPECT_EQ(in.bulk(3), "long");
    EXPECT_EQ(in.integer(), -2);
    EXPECT_EQ(in.simple(), "OK");
    EXPECT_EQ(in.peek(), std::nullopt);
    in.seek(4);
    EXPECT_EQ(in.bulk(), "a\r\nb");
  }
}

TEST(RespReader, ItKeepsTheFirstFailure) {
  const std::vector<std::pair<Bytes, Bytes>> cases = {{"$9223372036854775807\r\nab", "incomplete"},
                                                      {"$1\r\nab\r\n", "announced length"},
                                                      {"$1\na\n", "line ends"},
                                                      {"$x\r\n", "no number"},
                                                      {":1\r\n", "needs '$'"},
                                                      {"-NOPERM \x1b\r\n", "answers: NOPERM ?"},
                                                      {Bytes(5000, '$'), "too long"}};
  for (const auto& [text, words] : cases) {
    RespReader in(input_of(text));
    EXPECT_EQ(in.bulk(), "");
    EXPECT_EQ(in.array(), 0);
    EXPECT_TRUE(fails_with(in.status(), words));
  }
}

}  // namespace

}  // namespace steward::cli::importing
