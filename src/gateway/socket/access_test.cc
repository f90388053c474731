#include "gateway/socket/access.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace steward::gateway {
namespace {

// Files as people make them, with the openssl command.
class AccessTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    char made[] = "/tmp/steward-access-XXXXXX";
    ASSERT_NE(::mkdtemp(made), nullptr);
    directory_ = made;
    run("openssl req -x509 -newkey rsa:2048 -noenc -days 2 -subj /CN=a -keyout a.key -out a.crt");
    run("openssl ecparam -name prime256v1 -genkey -out ec.key");  // with its parameters before it
    run("openssl req -x509 -key ec.key -days 2 -subj /CN=ec -out ec.crt");
    run("openssl rsa -in a.key -traditional -out pkcs1.key");
    run("openssl pkcs8 -topk8 -in a.key -passout pass:word -out sealed.key");
    run("openssl x509 -in a.crt -outform der -out der.crt");
    run("cat a.crt ec.crt > chain.crt; cat ec.crt a.crt > backwards.crt; cat a.key a.crt > "
        "both.pem");
    run("head -n -3 chain.crt > cut.crt");
    run("echo nothing > text; chmod 600 text *.key *.pem; cp a.key open.key; chmod 644 open.key");
  }
  static void TearDownTestSuite() { std::filesystem::remove_all(directory_); }

  static void run(const std::string& line) {
    EXPECT_EQ(std::system(("cd " + directory_ + " && (" + line + ") > log 2>&1").c_str()), 0)
        << line;
  }
  static std::string path(const std::string& name) {
    return name.empty() ? "" : directory_ + "/" + name;
  }
  static Result<Access> load(const std::string& certificate, const std::string& key,
                             const std::string& authority = "") {
    return Access::load({"", {path(certificate), path(key), path(authority)}});
  }
  static std::string error_of(const std::string& certificate, const std::string& key,
                              const std::string& authority = "") {
    const auto access = load(certificate, key, authority);
    return access.ok() ? "no error" : access.error().message;
  }

  static std::string directory_;
};
std::string AccessTest::directory_;

TEST_F(AccessTest, OrdinaryFilesWork) {
  EXPECT_EQ(error_of("a.crt", "a.key"), "no error");
  EXPECT_EQ(error_of("a.crt", "pkcs1.key"), "no error");
  EXPECT_EQ(error_of("ec.crt", "ec.key"), "no error");
  EXPECT_EQ(error_of("chain.crt", "a.key", "chain.crt"), "no error");
  EXPECT_EQ(error_of("both.pem", "both.pem"), "no error");
  EXPECT_TRUE(load("a.crt", "a.key")->anybody());
  EXPECT_FALSE(load("a.crt", "a.key", "a.crt")->anybody());
}

TEST_F(AccessTest, WhatIsWrongWithAFileIsOneSentence) {
  const auto expect = [](const std::string& message, std::initializer_list<std::string> parts) {
    for (const std::string& part : parts) {
      EXPECT_NE(message.find(part), std::string::npos) << message;
    }
  };
  expect(error_of("none", "a.key"), {path("none"), "No such file"});
  expect(error_of("a.crt", "none"), {path("none"), "No such file"});
  expect(error_of("a.crt", "a.key", "none"), {path("none"), "No such file"});
  expect(error_of("text", "a.key"), {path("text"), "no certificate in PEM form"});
  expect(error_of("der.crt", "a.key"), {path("der.crt"), "openssl x509 -inform der"});
  expect(error_of("a.crt", "text"), {path("text"), "no private key in PEM form"});
  expect(error_of("a.crt", "a.key", "text"), {path("text"), "no certificate"});
  expect(error_of("cut.crt", "a.key"), {path("cut.crt"), "not whole"});
  expect(error_of("a.crt", "a.key", "cut.crt"), {path("cut.crt"), "not whole"});
  expect(error_of("a.crt", "open.key"), {path("open.key"), "chmod 600"});
  expect(error_of("a.crt", "sealed.key"), {path("sealed.key"), "passphrase", "openssl pkey -in"});
  expect(error_of("a.crt", "ec.key"), {path("ec.key"), "is not the key", path("a.crt")});
  expect(error_of("backwards.crt", "a.key"), {path("a.key"), "before those of its issuers"});
}

TEST_F(AccessTest, ChangedFilesAreTakenUpOnceTheyRest) {
  const auto write = [&](const std::string& text) {
    std::ofstream(path("passwords")) << text;
    ::chmod(path("passwords").c_str(), 0600);
  };
  write("first\n");
  auto access = Access::load({path("passwords"), {}});
  ASSERT_TRUE(access.ok()) << access.error().message;
  EXPECT_FALSE(access->anybody());
  write("first\nsecond\n");
  access->refresh();
  EXPECT_FALSE(access->passwords()->accept("second"));  // somebody may still be writing
  access->refresh();
  EXPECT_TRUE(access->passwords()->accept("second"));
  write("readable by others\n");
  ::chmod(path("passwords").c_str(), 0644);
  access->refresh();
  EXPECT_FALSE(access->refresh().passwords);
  EXPECT_TRUE(access->passwords()->accept("first"));
  write("\n");  // The last password can be removed too.
  access->refresh();
  EXPECT_TRUE(access->refresh().passwords);
  EXPECT_FALSE(access->passwords()->accept("first"));
  EXPECT_FALSE(access->passwords()->accept(""));
  EXPECT_FALSE(access->anybody());
  write("third\n");
  access->refresh();
  access->refresh();
  EXPECT_FALSE(access->passwords()->accept("first"));
  EXPECT_TRUE(access->passwords()->accept("third"));
}

TEST_F(AccessTest, ExpiryIsWarnedOfFourteenDaysAheadAndThenDaily) {
  constexpr std::time_t kDay = 86'400;
  run("openssl req -x509 -key a.key -days 30 -subj /CN=own -out month.crt");
  run("openssl req -x509 -key ec.key -days 60 -subj /CN=issuer >> month.crt");
  run("openssl req -x509 -key ec.key -days 90 -subj /CN=authority -out quarter.crt");
  auto access = load("month.crt", "a.key", "quarter.crt");
  ASSERT_TRUE(access.ok()) << access.error().message;
  const std::time_t now = std::time(nullptr);
  const auto expect = [&](std::time_t later, const std::vector<std::string>& parts) {
    const std::vector<std::string> said = access->take_due_warnings(now + later);
    ASSERT_EQ(said.size(), parts.size()) << later;
    for (std::size_t i = 0; i < said.size(); ++i) {
      EXPECT_NE(said[i].find(parts[i]), std::string::npos) << said[i];
    }
  };
  const std::string own = "/CN=own in " + path("month.crt");
  expect(16 * kDay - 3600, {});
  expect(16 * kDay + 1, {own + " expires on 2"});
  expect(17 * kDay, {});
  expect(17 * kDay + 1, {own + " expires on"});
  expect(31 * kDay, {own + " has expired"});
  expect(77 * kDay, {"/CN=authority in " + path("quarter.crt") + " expires on", "/CN=issuer", own});
}

// So that nobody keeps us reading who sends nothing else.
TEST_F(AccessTest, AReadEndsWithEachNewKeyOfTls) {
  const auto access = load("a.crt", "a.key");
  ASSERT_TRUE(access.ok()) << access.error().message;
  int ends[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
  const TlsSession server = access->tls()->new_session(ends[0]);
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  const TlsSession client(SSL_new(context.get()));
  SSL_set_fd(client.get(), ends[1]);
  SSL_set_connect_state(client.get());
  for (int round = 0; round < 5; ++round) {
    SSL_do_handshake(client.get());
    SSL_do_handshake(server.get());
  }
  char byte = 'x';
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(SSL_key_update(client.get(), SSL_KEY_UPDATE_NOT_REQUESTED), 1);
    ASSERT_EQ(SSL_do_handshake(client.get()), 1);
  }
  ASSERT_EQ(SSL_write(client.get(), &byte, 1), 1);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(SSL_read(server.get(), &byte, 1), -1);
  EXPECT_EQ(SSL_read(server.get(), &byte, 1), 1);
  for (const int end : ends) ::close(end);
}

}  // namespace
}  // namespace steward::gateway
