#include "process/options.h"

#include <gtest/gtest.h>

#include <CLI/CLI.hpp>
#include <optional>

namespace steward::process {
namespace {

class Numbers : public ::testing::Test {
 protected:
  Numbers() {
    CLI::App* verb = app_.add_subcommand("verb");
    verb->add_option("--site", site_);
    verb->add_option("--seed", seed_);
    verb->add_option("--port", port_)->envname("STEWARD_TEST_PORT");
    verb->add_option("--threads", threads_)->check(CLI::Range(1, 64));
    verb->add_option("--duration", duration_)->check(CLI::Range(0.1, 86400.0));
    read_numbers_as_decimal(app_);
  }

  // What is said against it; empty when it is taken.
  std::string parse(const std::string& option, const std::string& value) {
    try {
      app_.parse("verb " + option + "=\"" + value + "\"");
    } catch (const CLI::ParseError& error) {
      return error.what();
    }
    return "";
  }

  CLI::App app_;
  std::uint32_t site_ = 99;
  std::size_t seed_ = 99;
  std::optional<std::uint16_t> port_;
  std::uint32_t threads_ = 1;
  double duration_ = 1;
};

TEST_F(Numbers, AreDecimal) {
  for (const auto& [text, value] : std::vector<std::pair<std::string, std::uint32_t>>{
           {"0", 0}, {"10", 10}, {"07", 7}, {"08", 8}, {"00", 0}, {"+3", 3}, {" 4", 4}}) {
    EXPECT_EQ(parse("--site", text), "") << text;
    EXPECT_EQ(site_, value) << text;
  }
  EXPECT_EQ(parse("--seed", "18446744073709551615"), "");
  EXPECT_EQ(seed_, SIZE_MAX);
  EXPECT_EQ(parse("--port", "6379"), "");
  EXPECT_EQ(port_, 6379);
  EXPECT_EQ(parse("--threads", "09"), "");
  EXPECT_EQ(threads_, 9U);
  EXPECT_EQ(parse("--duration", "1.5e1"), "");
  EXPECT_EQ(duration_, 15);
}

TEST_F(Numbers, ThatCouldBeOthersAreRefused) {
  for (const char* option : {"--site", "--seed", "--port", "--threads"}) {
    for (const char* text : {"010", "0010", "0x10", "-1", "-0", "1.0", "1e1", "", "ten", "1 2",
                             "18446744073709551616", "99999999999999999999999"}) {
      const std::string said = parse(option, text);
      EXPECT_NE(said.find(option), std::string::npos) << option << " " << text << ": " << said;
    }
  }
  EXPECT_EQ(site_, 99U);
  EXPECT_NE(parse("--site", "010").find("write 10"), std::string::npos);
  EXPECT_NE(parse("--site", "4294967296"), "");
  EXPECT_NE(parse("--port", "65536"), "");
  for (const char* text : {"nan", "inf", "0x10", "-1", "1,5"}) {
    EXPECT_NE(parse("--duration", text), "") << text;
  }
}

}  // namespace
}  // namespace steward::process
