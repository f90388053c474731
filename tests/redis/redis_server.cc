#include "redis_server.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <limits>
#include <regex>
#include <thread>

namespace steward::test {
namespace {

template <class Address>
int connect_to(int family, const Address& address, const timeval& limit) {
  const int socket = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
    return socket;
  ::close(socket);
  return -1;
}

// It is empty if there is no such program.
std::string version_of_redis() {
  std::FILE* const output = ::popen("redis-server --version", "r");
  if (output == nullptr) return "";
  std::string text(256, '\0');
  text.resize(std::fread(text.data(), 1, text.size(), output));
  ::pclose(output);
  return text;
}

// A missing program is not another version, so the tests that need it fail.
bool redis_is_another_version() {
  static const std::string version = version_of_redis();
  return !version.empty() && version.find(" v=7.0.") == std::string::npos;
}

}  // namespace

void skip_unless_redis_7_0(std::string_view difference) {
  if (!redis_is_another_version()) return;
  [&] {
    GTEST_SKIP() << "This comparison needs redis-server 7.0, because Redis 8 differs in "
                 << difference << ". Found " << version_of_redis();
  }();
  // GoogleTest ends the test at this exception, and reports nothing further.
  throw ::testing::AssertionException({::testing::TestPartResult::kSkip, __FILE__, __LINE__, ""});
}

Bytes with_hello_of_7_0(const Bytes& replies) {
  if (!redis_is_another_version()) return replies;
  static const std::regex version(R"((\nredis\r\n\$7\r\nversion\r\n)\$\d+\r\n[\d.]+)");
  // The description of each module ends with its empty list of arguments.
  static const std::regex modules(
      R"(\nmodules\r\n\*[1-9]\r\n(?:(?:\*8|%4)\r\n(?:.*\r\n){12}args\r\n\*0\r\n)+)");
  return std::regex_replace(std::regex_replace(replies, version, "$1$$6\r\n7.0.15"), modules,
                            "\nmodules\r\n*0\r\n");
}

RawClient::RawClient(const std::string& unix_path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::strncpy(address.sun_path, unix_path.c_str(), sizeof address.sun_path - 1);
  socket_ = connect_to(AF_UNIX, address, {3, 0});
}

RawClient::RawClient(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socket_ = connect_to(AF_INET, address, {15, 0});
  const int on = 1;  // A command leaves at once, even if the one before it is unanswered.
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

RawClient::~RawClient() {
  if (socket_ >= 0) ::close(socket_);
}

bool RawClient::send(BytesView bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

Bytes RawClient::receive(std::size_t size, BytesView mark) {
  Bytes received;
  char buffer[65536];
  while (received.size() < size || !received.ends_with(mark)) {
    const ssize_t got = ::recv(socket_, buffer, sizeof buffer, 0);
    if (got <= 0) break;
    received.append(buffer, static_cast<std::size_t>(got));
  }
  return received;
}

Bytes RawClient::receive_all() { return receive(std::numeric_limits<std::size_t>::max(), ""); }

// An unknown command has the same reply for every user and in every mode.
void RawClient::stop_sending() const { ::shutdown(socket_, SHUT_WR); }

Bytes RawClient::say(const std::string& lines) {
  constexpr BytesView kEnd = "-ERR unknown command 'over', with args beginning with: \r\n";
  send(lines + "\nover\n");
  Bytes replies = receive(0, kEnd);
  if (replies.ends_with(kEnd)) replies.resize(replies.size() - kEnd.size());
  return replies;
}

RedisServer::RedisServer(const std::string& password) {
  char path[] = "/tmp/steward-redis-XXXXXX";
  if (::mkdtemp(path) == nullptr) return;
  directory_ = path;
  process_ = ::fork();
  if (process_ == 0) {
    const int null = ::open("/dev/null", O_WRONLY);
    ::dup2(null, STDOUT_FILENO);
    ::execlp("redis-server", "redis-server", "--port", "0", "--unixsocket", socket_path().c_str(),
             "--save", "", "--appendonly", "no", "--dir", directory_.c_str(), "--databases", "1",
             "--requirepass", password.c_str(), nullptr);
    ::_exit(127);
  }
  for (int attempt = 0; attempt < 500; ++attempt) {
    if (RawClient(socket_path()).connected()) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  ::kill(process_, SIGKILL);
  ::waitpid(process_, nullptr, 0);
  process_ = -1;
}

RedisServer::~RedisServer() {
  if (process_ > 0) {
    ::kill(process_, SIGKILL);
    ::waitpid(process_, nullptr, 0);
  }
  std::error_code ignored;
  if (!directory_.empty()) std::filesystem::remove_all(directory_, ignored);
}

}  // namespace steward::test
