// The same load for each store of `tools/bench peers`, from one thread. Prints how many requests
// were answered, in how many seconds, and the 50th, 99th and 99.9th percentile of their waits in
// ms.
//
// With a rate, requests are due at fixed times and wait from then on, also while all connections
// are busy: a stall counts for all that it has held up (no coordinated omission).
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <vector>

#include "common/check.h"
#include "peers/speaker.h"

namespace steward::bench {
namespace {

constexpr int kKeys = 1000;

struct Plan {
  bool etcd;
  int port;
  bool writes;
  int connections;
  int depth;  // requests that each sends at once
  double seconds;
  double rate;       // requests a second; 0: as they are answered
  std::string user;  // Unless it is empty, connections log in as this user, who has no password.
};

class Load {
 public:
  explicit Load(const Plan& plan) : plan_(plan) {
    for (int i = 0; i < plan.connections; ++i) connect();
  }

  void run() {
    begun_ = std::chrono::steady_clock::now();
    while (goes_on() || idle_.size() < connections_.size()) {
      while (goes_on() && !idle_.empty() && (plan_.rate == 0 || next_due() <= now())) ask();
      listen();
    }
    const double seconds = now();
    std::ranges::sort(waits_);
    const auto ms = [this](std::size_t permille) {
      return waits_[waits_.size() * permille / 1000] * 1e3;
    };
    fmt::print("{} {} {} {} {}\n", asked_, seconds, ms(500), ms(990), ms(999));
  }

 private:
  struct Connection {
    int socket;
    std::unique_ptr<Speaker> speaker;
    int open = 0;
    double due = 0;
  };

  double now() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begun_).count();
  }
  double next_due() const { return plan_.rate == 0 ? now() : asked_ / plan_.rate; }
  bool goes_on() const { return next_due() < plan_.seconds || asked_ == 0; }

  void connect() {
    const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_in to{
        AF_INET, htons(static_cast<std::uint16_t>(plan_.port)), {htonl(INADDR_LOOPBACK)}, {}};
    STEWARD_CHECK(::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0);
    const int on = 1;
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (!plan_.user.empty()) log_in(socket);
    connections_.push_back({socket, (plan_.etcd ? speak_etcd : speak_redis)(plan_.writes)});
    epoll_event event{EPOLLIN, {idle_.emplace_back(&connections_.back())}};
    STEWARD_CHECK(::epoll_ctl(poll_, EPOLL_CTL_ADD, socket, &event) == 0);
  }

  void log_in(int socket) const {
    const Bytes request = fmt::format("AUTH {} any\r\n", plan_.user);
    STEWARD_CHECK(::write(socket, request.data(), request.size()) == std::ssize(request));
    Bytes reply(5, '\0');
    STEWARD_CHECK(::recv(socket, reply.data(), reply.size(), MSG_WAITALL) > 0 &&
                  reply == "+OK\r\n");
  }

  void ask() {
    Connection& one = *idle_.front();
    idle_.pop_front();
    one.due = next_due();
    for (; one.open < plan_.depth; ++one.open)
      one.speaker->ask(fmt::format("key:{}", asked_++ % kKeys), out_);
    send(one);
  }

  void send(const Connection& one) {
    STEWARD_CHECK(out_.empty() ||
                  ::write(one.socket, out_.data(), out_.size()) == std::ssize(out_));
    out_.clear();
  }

  void listen() {
    const double pause =
        idle_.empty() || !goes_on() ? 0.1 : std::clamp(next_due() - now(), 0.0, 0.1);
    const timespec limit{0, static_cast<long>(pause * 1e9)};
    std::array<epoll_event, 256> events;
    const int ready = ::epoll_pwait2(poll_, events.data(), events.size(), &limit, nullptr);
    for (auto* event = events.data(); event < events.data() + std::max(ready, 0); ++event) {
      Connection& one = *static_cast<Connection*>(event->data.ptr);
      const ssize_t size = ::read(one.socket, in_.data(), in_.size());
      STEWARD_CHECK(size > 0);
      const int whole = one.speaker->hear({in_.data(), static_cast<std::size_t>(size)}, out_);
      send(one);
      if (whole == 0 || (one.open -= whole) > 0) continue;
      waits_.push_back(now() - one.due);
      idle_.push_back(&one);
    }
  }

  const Plan plan_;
  const int poll_ = ::epoll_create1(0);
  std::chrono::steady_clock::time_point begun_;
  std::deque<Connection> connections_;
  std::deque<Connection*> idle_;
  int asked_ = 0;
  std::vector<double> waits_;  // in seconds
  std::array<char, 64 << 10> in_{};
  Bytes out_;
};

}  // namespace
}  // namespace steward::bench

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() != 7 && words.size() != 8) {
    fmt::print(
        stderr,
        "usage: peer_load redis|etcd PORT writes|reads CONNECTIONS DEPTH SECONDS RATE [USER]\n");
    return 1;
  }
  ::prctl(PR_SET_TIMERSLACK, 1);  // waking late would count against the store
  steward::bench::Load({words[0] == "etcd", std::stoi(words[1]), words[2] == "writes",
                        std::stoi(words[3]), std::stoi(words[4]), std::stod(words[5]),
                        std::stod(words[6]), words.size() == 8 ? words[7] : ""})
      .run();
}
