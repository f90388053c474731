#include "gateway/socket/gateway.h"

#include <list>

#include "common/log.h"
#include "gateway/connection/common.h"
#include "gateway/socket/asio_host.h"
#include "gateway/socket/exposure.h"
#include "gateway/socket/measure.h"
#include "gateway/socket/open_files.h"
#include "gateway/socket/socket_stream.h"
#include "net/address_watch.h"
#include "net/listen.h"

// Of jemalloc; null in builds without it.
extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

namespace steward::gateway {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorOf = boost::system::error_code;

namespace {

Error cannot_listen(const GatewayOptions& options, const std::string& reason) {
  return {ErrorCode::kIo, "cannot listen for Redis clients on " + options.host + ":" +
                              std::to_string(options.port) + ": " + reason};
}

constexpr const char* kOwnHostRemedy =
    "put an address of this machine in --host or in gateway_host of the cluster file; without "
    "either, a gateway uses the address of its site's first server";

// How often files of passwords and certificates are looked at.
constexpr std::chrono::seconds kRefreshInterval(1);

// One address at which clients come.
struct Door {
  tcp::acceptor acceptor;
  Host::Timer retry = {};
};

}  // namespace

class Gateway::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& context, const GatewayOptions& options, connect::Backend& backend)
      : context_(context), common_(std::make_shared<Common>(host_, backend)) {
    common_->scheduler.set_window_scale(options.window_scale);
    common_->shared.linearizable_reads = options.linearizable_reads;
    common_->shared.users.unnamed_apart = options.unnamed_apart;
    common_->shared.accountability = options.accountability;
    common_->shared.any_database = options.any_database;
    common_->shared.request_deadline = options.request_deadline;
    common_->shared.subscribers.timeout = options.subscriber_timeout;
    common_->max_handshakes = options.max_handshakes;
    common_->shared.subscribers.max_queued_bytes = options.max_queued_bytes;
  }

  Status open(const GatewayOptions& options) {
    auto access = Access::load(options.access);
    if (!access) return access.error();
    access_ = std::move(*access);
    common_->shared.passwords = [this] { return access_->passwords(); };
    const auto room = make_room_for(options.max_connections, options.servers);
    if (!room) return room.error();
    common_->shared.max_connections = *room;
    auto acceptors = net::listen_on_all(context_, options.host, options.port, kOwnHostRemedy);
    if (!acceptors) return cannot_listen(options, acceptors.error().message);
    address_watch_ =
        std::make_unique<net::AddressWatch>(context_, options.host, *acceptors, "--host");
    for (tcp::acceptor& acceptor : *acceptors) {
      ErrorOf error;
      const tcp::endpoint endpoint = acceptor.local_endpoint(error);
      if (error) return cannot_listen(options, error.message());
      if (Status status = check_exposure(endpoint, options); !status) return status;
      common_->shared.port = endpoint.port();
      doors_.push_back({std::move(acceptor)});
    }
    for (Door& door : doors_) accept(door);
    common_->start();
    refresh_later();
    return {};
  }

  void stop(Duration patience, std::function<void()> done) {
    doors_.clear();
    common_->stop(patience, std::move(done));
  }

  std::uint16_t port() const { return common_->shared.port; }
  std::string addresses() const { return address_watch_->describe(); }
  void measure(metrics::Samples& samples) const {
    measure_clients(*common_, access_->tls(), samples);
  }

 private:
  void refresh_later() {
    refresh_ = host_.after(kRefreshInterval, [this] {
      access_->refresh();
      address_watch_->check();
      release_memory();
      refresh_later();
    });
  }

  // The handler owns the peer's address, because Asio may write it after the door is gone.
  void accept(Door& door) {
    const auto peer = std::make_shared<tcp::endpoint>();
    const auto accepted = [this, &door, peer](const ErrorOf& error, tcp::socket socket) {
      if (common_->stopping) return;
      if (error) return accept_later(door, error);
      admit(std::move(socket), *peer);
      accept(door);
    };
    door.acceptor.async_accept(*peer, while_alive(this, accepted));
  }

  // In an idle process the allocator would keep what a crowd has left behind.
  void release_memory() {
    const std::size_t held = common_->buffers.shared_bytes();
    most_held_ = std::max(most_held_, held);
    if (most_held_ < Buffers::kSharedBytes / 8 || held > most_held_ / 8) return;
    most_held_ = held;
    if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);  // 4096: all
  }

  Status check_exposure(const tcp::endpoint& endpoint, const GatewayOptions& options) {
    const auto exposure = exposure_at(endpoint);
    if (!exposure || !access_->anybody()) return {};
    if (!options.may_be_open) {
      return bad_input("the cluster file has open_gateways = false, and " + *exposure);
    }
    log::warning("{}", *exposure);
    return {};
  }

  void admit(tcp::socket socket, const tcp::endpoint& peer) {
    if (!common_->make_room()) {
      constexpr std::string_view kFull = "-ERR max number of clients reached\r\n";
      ErrorOf ignored;
      socket.non_blocking(true, ignored);
      socket.write_some(asio::buffer(kFull), ignored);
      return;
    }
    common_->admit(stream_of(std::move(socket), access_->tls()), name_of(peer));
  }

  // Out of file descriptors, most likely: others may be closed in a while.
  void accept_later(Door& door, const ErrorOf& error) {
    log::warning("cannot accept a Redis client: {}", error.message());
    door.retry = host_.after(200ms, [this, &door] { accept(door); });
  }

  asio::io_context& context_;
  AsioHost host_{context_};
  std::optional<Access> access_;
  const std::shared_ptr<Common> common_;
  std::list<Door> doors_;
  std::unique_ptr<net::AddressWatch> address_watch_;
  Host::Timer refresh_;
  std::size_t most_held_ = 0;
};

Result<std::unique_ptr<Gateway>> Gateway::listen(asio::io_context& context,
                                                 const GatewayOptions& options,
                                                 connect::Backend& backend) {
  auto impl = std::make_shared<Impl>(context, options, backend);
  if (Status opened = impl->open(options); !opened.ok()) return opened.error();
  return std::unique_ptr<Gateway>(new Gateway(std::move(impl)));
}

Gateway::Gateway(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Gateway::~Gateway() = default;

std::uint16_t Gateway::port() const { return impl_->port(); }

std::string Gateway::addresses() const { return impl_->addresses(); }

void Gateway::measure(metrics::Samples& samples) const { impl_->measure(samples); }

void Gateway::stop(Duration patience, std::function<void()> done) {
  impl_->stop(patience, std::move(done));
}

}  // namespace steward::gateway
