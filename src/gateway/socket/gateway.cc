#include "gateway/socket/gateway.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <ctime>
#include <vector>

#include "common/log.h"
#include "gateway/connection/common.h"
#include "gateway/counters.h"
#include "gateway/socket/asio_host.h"
#include "gateway/socket/exposure.h"
#include "gateway/socket/open_files.h"
#include "gateway/socket/socket_stream.h"
#include "gateway/subscriptions/fan_out.h"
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
    "either, a gateway listens on 127.0.0.1";

// How often files of passwords and certificates are looked at.
constexpr std::chrono::seconds kRefreshInterval(1);

// Of the certificate that new connections get, which may be older than its file.
void measure_certificate(const TlsServer& tls, metrics::Samples& samples) {
  const X509* const certificate = SSL_CTX_get0_certificate(tls.context());
  std::tm end{};
  if (certificate == nullptr || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1) return;
  samples.add(counters::kCertificateExpiry,
              static_cast<std::uint64_t>(std::max<std::time_t>(timegm(&end), 0)));
}

void measure_clients(const Common& common, metrics::Samples& samples) {
  const Shared& shared = common.shared;
  samples.add(counters::kClients, common.clients.size());
  samples.add(counters::kBlockedClients, shared.fan_out->waiters().size());
  const ElementReturns& returns = common.pops->returns();
  samples.add(counters::kUnansweredPops, common.pops->size());
  samples.add(counters::kElementsToReturn, returns.held());
  samples.add(counters::kReturnedElements, returns.returned());
  samples.add(counters::kLostElements, returns.lost());
  samples.add(counters::kMaxClients, shared.max_connections);
  samples.add(counters::kConnections, shared.connections_received);
  samples.add(counters::kCommands, shared.commands_processed);
  const auto add_refusals = [&samples](const char* reason, const Refusals& refusals) {
    samples.add(counters::kRefusals, refusals.count(), {{"reason", reason}});
  };
  add_refusals("wrong_password", shared.wrong_passwords);
  add_refusals("failed_handshake", shared.failed_handshakes);
  add_refusals("other_protocol", shared.foreign);
  add_refusals("too_many_clients", shared.rejected);
  add_refusals("evicted", shared.evicted);
  add_refusals("dropped_subscriber", shared.subscribers.dropped);
  add_refusals("subscriber_timeout", shared.subscribers.timed_out);
  add_refusals("revoked_login", shared.revoked);
  const auto add_denials = [&](const char* name, kv::Refusal::Reason reason) {
    samples.add(counters::kDenials, shared.acl_log.count(reason), {{"reason", name}});
  };
  add_denials("command", kv::Refusal::COMMAND);
  add_denials("key", kv::Refusal::KEY);
  add_denials("channel", kv::Refusal::CHANNEL);
  samples.add(counters::kSubscriptions, shared.fan_out->subscriptions());
  samples.add(counters::kUnconfirmed,
              static_cast<std::uint64_t>(shared.fan_out->unconfirmed_for().count()));
  samples.add(counters::kDeliveries, shared.subscribers.messages);
  samples.add(counters::kQueuedMessages, shared.subscribers.queued_bytes);
  samples.add(counters::kRequestsInFlight, common.scheduler.under_way());
  samples.add(counters::kRequestsWaiting, common.scheduler.waiting());
  samples.add(counters::kBuffered, common.buffers.shared_bytes());
}

// One address at which clients come. Its handlers do nothing once it is gone.
struct Door : std::enable_shared_from_this<Door> {
  explicit Door(tcp::acceptor listening) : acceptor(std::move(listening)) {}

  tcp::acceptor acceptor;
  Host::Timer retry;
};

class ListeningGateway final : public Gateway {
 public:
  ListeningGateway(asio::io_context& context, const GatewayOptions& options,
                   connect::Backend& backend)
      : context_(context), common_(std::make_shared<Common>(host_, backend)) {
    common_->scheduler.set_window_scale(options.window_scale);
    common_->shared.reads = options.reads;
    common_->shared.users.unnamed_apart = options.unnamed_apart;
    common_->shared.accountability = options.accountability;
    common_->shared.any_database = options.any_database;
    common_->shared.reaches_cluster = [this, is_connected = options.reaches_cluster] {
      return is_connected() && !common_->scheduler.are_queries_stalled(common_->now());
    };
    common_->shared.awaits_founding = options.awaits_founding;
    common_->shared.request_deadline = options.request_deadline;
    common_->shared.write_timeout = options.write_timeout;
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
      doors_.push_back(std::make_shared<Door>(std::move(acceptor)));
    }
    for (const auto& door : doors_) accept(*door);
    common_->start();
    refresh_later();
    return {};
  }

  void stop(Duration patience, std::function<void()> done) override {
    common_->on_last_admission = [this] { doors_.clear(); };
    common_->stop(patience, std::move(done));
  }

  std::uint16_t port() const override { return common_->shared.port; }
  Reads reads() const override { return common_->shared.reads; }
  std::string addresses() const override { return address_watch_->describe(); }
  void measure(metrics::Samples& samples) const override {
    measure_clients(*common_, samples);
    if (const TlsServer* tls = access_->tls()) measure_certificate(*tls, samples);
  }

 private:
  void refresh_later() {
    refresh_ = host_.after(kRefreshInterval, [this] {
      const Access::Reloaded reloaded = access_->refresh();
      if (reloaded.passwords) common_->check_passwords();
      if (reloaded.authorities) common_->check_certificates();
      address_watch_->check();
      release_memory();
      refresh_later();
    });
  }

  // The handler owns the peer's address, because Asio may write it after the door is gone.
  void accept(Door& door) {
    const auto peer = std::make_shared<tcp::endpoint>();
    const auto accepted = [this, &door, peer](const ErrorOf& error, tcp::socket socket) {
      if (error) return accept_later(door, error);
      admit(std::move(socket), *peer);
      accept(door);
    };
    door.acceptor.async_accept(*peer, while_alive(&door, accepted));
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
      return bad_input("the gateway does not start, because " + *exposure +
                       ", or accept that risk with --unprotected");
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
    common_->admit(stream_of(std::move(socket), *access_), name_of(peer));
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
  std::vector<std::shared_ptr<Door>> doors_;
  std::unique_ptr<net::AddressWatch> address_watch_;
  Host::Timer refresh_;
  std::size_t most_held_ = 0;
};

}  // namespace

Result<std::unique_ptr<Gateway>> Gateway::listen(asio::io_context& context,
                                                 const GatewayOptions& options,
                                                 connect::Backend& backend) {
  auto gateway = std::make_unique<ListeningGateway>(context, options, backend);
  if (Status opened = gateway->open(options); !opened.ok()) return opened.error();
  return std::unique_ptr<Gateway>(std::move(gateway));
}

}  // namespace steward::gateway
