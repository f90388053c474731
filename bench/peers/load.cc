// The same load for each store of `tools/bench peers`, from one thread. Prints how many requests
// were answered, in how many seconds, and the 50th, 99th and 99.9th percentile of their waits in
// ms.
//
// With a rate, requests are due at set times and wait from then on, also while all connections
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
#include <random>
#include <utility>
#include <vector>

#include "common/check.h"
#include "peers/plan.h"
#include "peers/speaker.h"
#include "peers/values.h"

namespace steward::bench {
namespace {

constexpr std::size_t kKeys = 1000;

// Given their number, the arrivals of a Poisson process are independent and uniform. The seed is
// fixed, so that every store meets the same bursts.
std::vector<double> poisson_arrivals(double rate, double seconds) {
  std::vector<double> times(std::max<std::size_t>(1, static_cast<std::size_t>(rate * seconds)));
  std::mt19937_64 generator(1);
  std::uniform_real_distribution<double> uniform(0, seconds);
  for (double& one : times) one = uniform(generator);
  std::ranges::sort(times);
  return times;
}

class Load {
 public:
  explicit Load(Plan plan) : plan_(std::move(plan)) {
    if (plan_.poisson) arrivals_ = poisson_arrivals(plan_.rate, plan_.seconds);
    for (std::size_t i = 0; i < plan_.connections; ++i)
      connect(plan_.ports[i % plan_.ports.size()]);
  }

  void run() {
    begun_ = std::chrono::steady_clock::now();
    while (goes_on() || answered_ < asked_) {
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
    std::size_t open = 0;
  };

  double now() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begun_).count();
  }
  double next_due() const {
    if (plan_.poisson) return asked_ < arrivals_.size() ? arrivals_[asked_] : plan_.seconds;
    return plan_.rate == 0 ? now() : static_cast<double>(asked_) / plan_.rate;
  }
  bool goes_on() const { return next_due() < plan_.seconds || asked_ == 0; }

  void connect(std::uint16_t port) {
    const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_in to{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    STEWARD_CHECK(::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0);
    const int on = 1;
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (!plan_.user.empty()) log_in(socket);
    connections_.push_back({socket, plan_.etcd ? speak_etcd(plan_) : speak_redis()});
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
    if (plan_.shared) idle_.push_back(&one);
    const double due = next_due();
    for (std::size_t i = 0; i < plan_.depth; ++i) {
      one.speaker->ask({fmt::format("key:{}", asked_++ % kKeys), next_value(), due}, out_);
    }
    one.open += plan_.depth;
    send(one);
  }

  Bytes next_value() {
    if (kinds_() % 10 >= plan_.writes_in_ten) return {};
    return plan_.random ? values_.random() : values_.json();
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
      const BytesView heard(in_.data(), static_cast<std::size_t>(size));
      for (const double due : one.speaker->hear(heard, out_)) count_answer(one, due);
      send(one);
    }
  }

  // A pipeline has one wait, which ends with its last answer.
  void count_answer(Connection& one, double due) {
    ++answered_;
    --one.open;
    if (plan_.shared || one.open == 0) waits_.push_back(now() - due);
    if (!plan_.shared && one.open == 0) idle_.push_back(&one);
  }

  const Plan plan_;
  const int poll_ = ::epoll_create1(0);
  std::chrono::steady_clock::time_point begun_;
  std::deque<Connection> connections_;
  std::deque<Connection*> idle_;  // These may send. A shared connection always may.
  Values values_;
  std::minstd_rand kinds_{1};     // Every store gets the same sequence of reads and writes.
  std::vector<double> arrivals_;  // in seconds, with --poisson
  std::size_t asked_ = 0;
  std::size_t answered_ = 0;
  std::vector<double> waits_;  // in seconds
  std::array<char, 64 << 10> in_{};
  Bytes out_;
};

}  // namespace
}  // namespace steward::bench

int main(int argc, char** argv) {
  const auto plan = steward::bench::parse_plan(std::vector<std::string>(argv + 1, argv + argc));
  if (!plan) {
    fmt::print(stderr, "{}", steward::bench::kUsage);
    return 1;
  }
  ::prctl(PR_SET_TIMERSLACK, 1);  // waking late would count against the store
  steward::bench::Load(*plan).run();
}
