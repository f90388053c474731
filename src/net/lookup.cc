#include "net/lookup.h"

#include <netdb.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "config/address.h"

namespace steward::net {

namespace asio = boost::asio;

namespace {

std::optional<Addresses> as_address(const std::string& host) {
  boost::system::error_code error;
  const auto address = asio::ip::make_address(host, error);
  return error ? std::nullopt : std::optional(Addresses{address});
}

Result<Addresses> ask_resolver(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &wanted, &list); error != 0) {
    return Error{ErrorCode::kIo,
                 std::string("the host name is not known: ") + ::gai_strerror(error)};
  }
  Addresses found;
  for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
    asio::ip::tcp::endpoint endpoint;
    std::memcpy(endpoint.data(), one->ai_addr,
                std::min<std::size_t>(one->ai_addrlen, endpoint.capacity()));
    found.push_back(endpoint.address());
  }
  ::freeaddrinfo(list);
  return found;
}

// While it lives, whatever was arranged for the signal before.
class FatalSignal {
 public:
  explicit FatalSignal(int signal) : signal_(signal) {
    struct sigaction end {};
    // Not SIG_DFL, which does nothing to the first process of a container.
    end.sa_handler = [](int number) { std::_Exit(128 + number); };
    sigaction(signal, &end, &action_);
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    pthread_sigmask(SIG_UNBLOCK, &set, &mask_);
  }
  ~FatalSignal() {
    pthread_sigmask(SIG_SETMASK, &mask_, nullptr);
    sigaction(signal_, &action_, nullptr);
  }
  FatalSignal(const FatalSignal&) = delete;
  FatalSignal& operator=(const FatalSignal&) = delete;

 private:
  const int signal_;
  struct sigaction action_ {};
  sigset_t mask_{};
};

}  // namespace

struct Lookup::Shared : std::enable_shared_from_this<Shared> {
  // From any thread.
  void finish(Result<Addresses> found) {
    const std::lock_guard lock(mutex);
    if (context == nullptr) return;
    asio::post(*context, [self = shared_from_this(), result = std::move(found)] {
      if (const Done call = std::exchange(self->done, nullptr)) call(result);
    });
  }

  Done done;                            // of the io_context's thread
  std::mutex mutex;                     // guards what follows
  asio::io_context* context = nullptr;  // while somebody wants to know
};

Lookup::Lookup(asio::io_context& context, const std::string& host, Done done)
    : shared_(std::make_shared<Shared>()) {
  shared_->done = std::move(done);
  shared_->context = &context;
  if (const auto address = as_address(host)) {
    shared_->finish(*address);
    return;
  }
  try {
    std::thread([shared = shared_, host] { shared->finish(ask_resolver(host)); }).detach();
  } catch (const std::system_error& failure) {
    shared_->finish(
        Error{ErrorCode::kIo, "no thread to look up the host name: " + failure.code().message()});
  }
}

Lookup::~Lookup() {
  shared_->done = nullptr;
  const std::lock_guard lock(shared_->mutex);
  shared_->context = nullptr;
}

Result<Addresses> look_up_at_start(const std::string& host) {
  if (const auto address = as_address(host)) return *address;
  if (const auto reason = config::why_too_long(host)) return bad_input(*reason);
  const FatalSignal terminate(SIGTERM);
  const FatalSignal interrupt(SIGINT);
  return ask_resolver(host);
}

}  // namespace steward::net
