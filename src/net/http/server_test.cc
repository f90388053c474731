#include "net/http/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <list>
#include <system_error>

#include "net/http/client.h"

namespace steward::http {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class Caller {
 public:
  explicit Caller(std::uint16_t port) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    if (socket_ < 0) throw std::system_error(errno, std::generic_category(), "socket");
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  }
  ~Caller() { ::close(socket_); }
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;

  // Returns all that arrives until the server closes the connection.
  std::string ask(const std::string& request) const {
    ::send(socket_, request.data(), request.size(), MSG_NOSIGNAL);
    std::string response;
    std::array<char, 4096> buffer{};
    for (ssize_t size = 0; (size = ::read(socket_, buffer.data(), buffer.size())) > 0;) {
      response.append(buffer.data(), static_cast<std::size_t>(size));
    }
    return response;
  }

 private:
  int socket_;
};

class HttpServerTest : public ::testing::Test {
 protected:
  HttpServerTest() {
    options_.headers = {{"X-Extra", "yes"}};
    options_.timeout = std::chrono::hours(1);
    options_.handler = [](const Request& request) {
      Response response;
      response.body = request.path + " at " + request.host;
      return response;
    };
  }

  std::uint16_t port() {
    if (!server_) server_ = Server::start(options_).value();
    return server_->port();
  }
  std::string ask(const std::string& request) { return Caller(port()).ask(request); }

  ServerOptions options_;
  std::unique_ptr<Server> server_;
};

TEST_F(HttpServerTest, TakesATargetInAbsoluteForm) {
  const auto seen = [this](const std::string& target, const std::string& header) {
    const std::string response = ask("GET " + target + " HTTP/1.1\r\n" + header + "\r\n");
    return response.substr(response.find("\r\n\r\n") + 4);
  };
  EXPECT_EQ(seen("http://here:1/ready?a=/b", "Host: here:1\r\n"), "/ready at here:1");
  EXPECT_EQ(seen("HTTP://HERE?a=/b", "Host: here\r\n"), "/ at here");
  EXPECT_EQ(seen("http://there/a", "Host: here\r\n"), "/a at ");
  EXPECT_EQ(seen("http://here@there/a", "Host: here\r\n"), "/a at ");
  EXPECT_EQ(seen("http://here/a", ""), "/a at ");
}

TEST_F(HttpServerTest, DatesEveryResponse) {
  for (const char* request : {"GET / HTTP/1.1\r\n\r\n", "POST / HTTP/1.1\r\n\r\n"}) {
    EXPECT_THAT(ask(request),
                ::testing::ContainsRegex(
                    "\r\nDate: [A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8} GMT\r\n"));
  }
}

TEST_F(HttpServerTest, AnswersItsOwnClient) {
  const auto response = get("127.0.0.1", port(), "/ready", std::chrono::minutes(1));
  ASSERT_TRUE(response.ok());
  EXPECT_EQ(response->status, 200U);
  EXPECT_EQ(response->body, "/ready at 127.0.0.1:" + std::to_string(port()));
}

TEST_F(HttpServerTest, PassesThePathAndTheHostToTheHandler) {
  const std::string response = ask("GET /metrics?a=b HTTP/1.1\r\nHost: here:1\r\n\r\n");
  EXPECT_THAT(response, StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(response, HasSubstr("X-Extra: yes\r\n"));
  EXPECT_THAT(response, EndsWith("\r\n\r\n/metrics at here:1"));
}

TEST_F(HttpServerTest, TwoHostsCountAsNone) {
  EXPECT_THAT(ask("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"), EndsWith("/ at "));
}

TEST_F(HttpServerTest, HeadHasTheLengthButNoBody) {
  const std::string response = ask("HEAD / HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_THAT(response, HasSubstr("Content-Length: 6\r\n"));
  EXPECT_THAT(response, EndsWith("\r\n\r\n"));
}

TEST_F(HttpServerTest, RefusesOtherMethodsAndBadRequests) {
  EXPECT_THAT(ask("DELETE / HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 405"));
  EXPECT_THAT(ask("\x16\x03\x01 nonsense\r\n\r\n"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(ask("GET / HTTP/1.1\r\nA: " + std::string(17'000, 'a') + "\r\n\r\n"),
              StartsWith("HTTP/1.1 431"));
}

TEST_F(HttpServerTest, IdleConnectionsDoNotLockOthersOut) {
  options_.max_connections = 2;
  std::list<Caller> idle;
  for (int i = 0; i < 5; ++i) idle.emplace_back(port());
  EXPECT_THAT(ask("GET / HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 200"));
  EXPECT_EQ(idle.front().ask(""), "");
}

TEST_F(HttpServerTest, ClosesAConnectionThatNeverFinishesItsRequest) {
  options_.timeout = std::chrono::milliseconds(10);
  EXPECT_EQ(ask("GET / HT"), "");
}

TEST_F(HttpServerTest, SaysWhyItCannotListen) {
  options_.port = port();
  const auto second = Server::start(options_);
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().message, HasSubstr("the port is taken"));
}

}  // namespace
}  // namespace steward::http
