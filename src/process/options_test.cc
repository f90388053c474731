#include "process/options.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <array>
#include <fstream>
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

class Names : public ::testing::Test {
 protected:
  Names() {
    std::ofstream(cluster_) << R"(
      name = "names"
      wide = "paxos"
      site_faults = 0
      [[site]]
      name = "1"
      protocol = "single"
      servers = ["db-0123abcd:7000"]
      [[site]]
      name = "boston"
      protocol = "pbft"
      servers = ["n0:7000", "n1:7000", "n1:7001", "[fd00::2]:7000"]
    )";
  }
  ~Names() override { std::remove(cluster_.c_str()); }

  // The exit code. What is said against the arguments is in `said_`.
  int parse(const char* site, const char* server) {
    const auto add = [this](Verb verb) {
      add_site_option(verb, cluster_, id_.site, "Site");
      add_server_option(verb, cluster_, id_.site, id_.server, typed_, "Server");
    };
    const std::array arguments = {"test", "--server", server, "--site", site};
    ::testing::internal::CaptureStderr();
    const int code = run({"test", "", add}, arguments.size(), arguments.data());
    said_ = ::testing::internal::GetCapturedStderr();
    return code;
  }

  const std::string cluster_ = ::testing::TempDir() + "names-" + std::to_string(::getpid());
  ServerId id_;
  TypedServer typed_;
  std::string said_;
};

TEST_F(Names, StandForNumbers) {
  for (const auto& [text, server] : std::vector<std::pair<const char*, ServerIndex>>{
           {"n1:7001", 2}, {"n0", 0}, {"fd00::2", 3}, {"1", 1}, {"[fd00::2]:7000", 3}}) {
    EXPECT_EQ(parse("boston", text), 0) << said_;
    EXPECT_EQ(id_, (ServerId{1, server})) << text;
  }
}

TEST_F(Names, OfServersDoNotHideHostsThatLookLikeThem) {
  EXPECT_EQ(parse("0", "db-0123abcd"), 0) << said_;
  EXPECT_FALSE(typed_.is_name);
  EXPECT_EQ(parse("boston", "Boston-0123ABCD"), 0) << said_;
  EXPECT_TRUE(typed_.is_name);
  EXPECT_EQ(typed_.site, "boston");
  EXPECT_EQ(typed_.server, "Boston-0123ABCD");
}

TEST_F(Names, DoNotHideNumbers) {
  EXPECT_EQ(parse("1", "+02"), 0) << said_;
  EXPECT_EQ(id_, (ServerId{1, 2}));
  for (const char* text : {"010", "-1", "", "4294967296"}) EXPECT_EQ(parse(text, "0"), 128) << text;
}

TEST_F(Names, ThatAreUnknownOrAmbiguousAreBadInput) {
  EXPECT_EQ(parse("bostn", "0"), 3);
  EXPECT_EQ(said_, "steward: --site bostn: the cluster has no such site; give one of 1, boston\n");
  EXPECT_EQ(parse("1-2", "0"), 3) << "a site may have this name";
  EXPECT_EQ(parse("boston", "n9"), 3);
  EXPECT_NE(said_.find("no server there; give a number or one of n0:7000,"), std::string::npos);
  EXPECT_EQ(parse("boston", "n1"), 3);
  EXPECT_NE(said_.find("several servers"), std::string::npos);
  EXPECT_EQ(parse("2", "n0"), 3);
  EXPECT_NE(said_.find("sites 0 to 1"), std::string::npos);
}

}  // namespace
}  // namespace steward::process
