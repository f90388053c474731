#include "gateway/gateway.h"

#include <boost/asio/steady_timer.hpp>
#include <list>

#include "common/log.h"
#include "gateway/client.h"
#include "gateway/exposure.h"
#include "gateway/fan_out.h"
#include "gateway/measure.h"
#include "gateway/open_files.h"
#include "gateway/paced_reads.h"
#include "gateway/password_checker.h"
#include "gateway/rules_watch.h"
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

// How often files of passwords and certificates are looked at, and clients that have stalled.
constexpr std::chrono::seconds kRefreshInterval(1);
constexpr Duration kStopInterval = 10ms;
// Subscriptions that a gateway cannot withdraw in this time lapse by themselves.
constexpr Duration kLongestWithdrawal = 1s;
constexpr Duration kSearchInterval = 100ms;  // for clients that may give way

// One address at which clients come.
struct Door {
  explicit Door(tcp::acceptor listening)
      : acceptor(std::move(listening)), retry(acceptor.get_executor()) {}

  tcp::acceptor acceptor;
  asio::steady_timer retry;
  tcp::endpoint peer;
};

}  // namespace

class Gateway::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& context, const GatewayOptions& options, connect::Backend& backend)
      : common_(std::make_shared<Common>(context, backend)), refresh_(context), stop_(context) {
    common_->scheduler.set_window_scale(options.window_scale);
    common_->shared.linearizable_reads = options.linearizable_reads;
    common_->shared.users.unnamed_apart = options.unnamed_apart;
    common_->shared.accountability = options.accountability;
    common_->shared.any_database = options.any_database;
    common_->shared.request_deadline = options.request_deadline;
    common_->shared.subscribers.timeout = options.subscriber_timeout;
    common_->max_handshakes = options.max_handshakes;
    common_->shared.subscribers.max_queued_bytes = options.max_queued_bytes;
    common_->shared.password_checker = std::make_shared<PasswordChecker>(context);
    common_->shared.fan_out =
        std::make_shared<FanOut>(context, log_reads_, common_->seen, common_->shared);
    common_->shared.fan_out->pace_by(common_->deliveries);
    common_->shared.backend_facts = [this] {
      auto facts = common_->backend.facts();
      facts.emplace_back("steward_requests_under_way",
                         std::to_string(common_->scheduler.under_way()));
      facts.emplace_back("steward_requests_waiting", std::to_string(common_->scheduler.waiting()));
      facts.emplace_back("steward_buffered_bytes", std::to_string(common_->buffers.shared_bytes()));
      facts.emplace_back("steward_unanswered_pops", std::to_string(common_->pops->size()));
      facts.emplace_back("steward_elements_to_return",
                         std::to_string(common_->pops->returns().held()));
      return facts;
    };
  }

  Status open(const GatewayOptions& options) {
    auto access = Access::load(options.access);
    if (!access) return access.error();
    common_->shared.access = std::move(*access);
    const auto room = make_room_for(options.max_connections, options.servers);
    if (!room) return room.error();
    common_->shared.max_connections = *room;
    auto acceptors =
        net::listen_on_all(common_->context, options.host, options.port, kOwnHostRemedy);
    if (!acceptors) return cannot_listen(options, acceptors.error().message);
    address_watch_ =
        std::make_unique<net::AddressWatch>(common_->context, options.host, *acceptors, "--host");
    for (tcp::acceptor& acceptor : *acceptors) {
      ErrorOf error;
      const tcp::endpoint endpoint = acceptor.local_endpoint(error);
      if (error) return cannot_listen(options, error.message());
      if (Status status = check_exposure(endpoint, options); !status) return status;
      common_->shared.port = endpoint.port();
      doors_.emplace_back(std::move(acceptor));
    }
    for (Door& door : doors_) accept(door);
    watch_rules();
    return {};
  }

  void refresh() {
    refresh_.expires_after(kRefreshInterval);
    refresh_.async_wait([self = shared_from_this()](const ErrorOf& error) {
      if (error || self->common_->closed) return;
      self->common_->shared.access->refresh();
      self->address_watch_->check();
      self->tick_clients();
      self->common_->shared.fan_out->waiters().pass_seconds(kRefreshInterval.count());
      self->common_->shared.fan_out->check_confirmation();
      self->common_->pops->tick(self->common_->now(), self->common_->shared.request_deadline);
      self->end_stalled();
      self->refresh();
    });
  }

  void stop(Duration patience, std::function<void()> done) {
    close_doors();
    for (const auto& [number, client] : std::map(common_->clients)) client->stop();
    finish(common_->now() + patience, std::move(done));
  }

  void close() {
    common_->closed = true;
    close_doors();
    address_watch_.reset();
    refresh_.cancel();
    stop_.cancel();
    common_->pause.cancel();
    for (const auto& [number, client] : common_->clients) client->close();
    common_->strangers.clear();
    common_->in_handshake.clear();
    common_->clients.clear();
    if (!common_->pops->is_idle()) {
      log::warning(
          "jobs may be lost: the gateway ends with {} unanswered pops, and with {} elements that "
          "it has not returned",
          common_->pops->size(), common_->pops->returns().held());
    }
    common_->pops.reset();
    rules_watch_.reset();
    common_->shared.fan_out.reset();
    common_->shared.password_checker.reset();
  }

  std::uint16_t port() const { return common_->shared.port; }
  std::string addresses() const { return address_watch_->describe(); }
  void measure(metrics::Samples& samples) const { measure_clients(*common_, samples); }

 private:
  void watch_rules() {
    const auto on_change = [this] {
      for (const auto& [number, client] : common_->clients) client->on_new_rules();
    };
    rules_watch_ = std::make_shared<RulesWatch>(common_->context, common_->backend, common_->seen,
                                                common_->shared.permissions, on_change);
    rules_watch_->start();
  }

  void tick_clients() {
    const Duration now = common_->now();
    auto& clients = common_->clients;
    for (auto next = clients.begin(); next != clients.end();) (next++)->second->tick(now);
  }

  void accept(Door& door) {
    door.acceptor.async_accept(
        door.peer, [self = shared_from_this(), &door](const ErrorOf& error, tcp::socket socket) {
          if (self->common_->stopping) return;
          if (error) return self->accept_later(door, error);
          self->admit(std::move(socket), door.peer);
          self->accept(door);
        });
  }

  void close_doors() {
    common_->stopping = true;
    for (Door& door : doors_) {
      ErrorOf ignored;
      door.acceptor.close(ignored);
      door.retry.cancel();
    }
  }

  // Looks again and again: no event tells that a client has received what was written.
  void finish(Duration deadline, std::function<void()> done) {
    const bool late = common_->now() >= deadline;
    for (const auto& [number, client] : std::map(common_->clients)) {
      if (late) client->give_up();
      if (late || client->all_answered()) client->end();
    }
    if (common_->clients.empty() && (late || common_->pops->is_idle())) {
      common_->shared.fan_out->waiters().pass_seconds(KeyWaiters::kUnusedSeconds);
      if (late || common_->shared.fan_out->is_idle()) return done();
      deadline = std::min(deadline, common_->now() + kLongestWithdrawal);
    }
    stop_.expires_after(kStopInterval);
    stop_.async_wait([self = shared_from_this(), deadline, done = std::move(done)](const ErrorOf&) {
      if (!self->common_->closed) self->finish(deadline, done);
    });
  }

  void end_stalled() {
    for (const std::uint64_t number : common_->buffers.overdue(common_->now())) {
      Client& client = *common_->clients.at(number);
      if (client.has_read_on()) continue;
      client.evict(
          "it kept memory without going on: send commands whole, and read replies as they come");
    }
    common_->settle();
    // In an idle process the allocator would keep what a crowd has left behind.
    const std::size_t held = common_->buffers.shared_bytes();
    most_held_ = std::max(most_held_, held);
    if (most_held_ < Buffers::kSharedBytes / 8 || held > most_held_ / 8) return;
    most_held_ = held;
    if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);  // 4096: all
  }

  bool end_silent() {
    const Duration now = common_->now();
    if (silent_.empty() && now - searched_ >= kSearchInterval) {
      searched_ = now;
      for (const auto& [number, client] : common_->clients) {
        if (client->dispensable(now)) silent_.push_back(number);
      }
    }
    while (!silent_.empty()) {
      const auto found = common_->clients.find(silent_.front());
      silent_.pop_front();
      if (found == common_->clients.end() || !found->second->dispensable(now)) continue;
      found->second->end();
      return true;
    }
    return false;
  }

  Status check_exposure(const tcp::endpoint& endpoint, const GatewayOptions& options) {
    const auto exposure = exposure_at(endpoint);
    if (!exposure || !common_->shared.access->anybody()) return {};
    if (!options.may_be_open) {
      return bad_input("the cluster file has open_gateways = false, and " + *exposure);
    }
    log::warning("{}", *exposure);
    return {};
  }

  bool make_room() {
    if (common_->clients.size() < common_->shared.max_connections) return true;
    common_->shared.rejected.add("closed a connection: there are as many clients as may be, " +
                                 std::to_string(common_->shared.max_connections));
    if (common_->strangers.empty()) return end_silent();
    common_->strangers.begin()->second->end();
    return true;
  }

  void admit(tcp::socket socket, const tcp::endpoint& peer) {
    if (!make_room()) {
      constexpr std::string_view kFull = "-ERR max number of clients reached\r\n";
      ErrorOf ignored;
      socket.non_blocking(true, ignored);
      socket.write_some(asio::buffer(kFull), ignored);
      return;
    }
    std::make_shared<Client>(*common_, std::move(socket), peer)->start();
  }

  // Out of file descriptors, most likely: others may be closed in a while.
  void accept_later(Door& door, const ErrorOf& error) {
    log::warning("cannot accept a Redis client: {}", error.message());
    door.retry.expires_after(std::chrono::milliseconds(200));
    door.retry.async_wait([self = shared_from_this(), &door](const ErrorOf&) {
      if (!self->common_->stopping) self->accept(door);
    });
  }

  const std::shared_ptr<Common> common_;
  PacedReads log_reads_{common_->backend, common_->deliveries};
  std::list<Door> doors_;
  std::unique_ptr<net::AddressWatch> address_watch_;
  std::shared_ptr<RulesWatch> rules_watch_;
  asio::steady_timer refresh_;
  asio::steady_timer stop_;
  std::list<std::uint64_t> silent_;  // who could give way at the last search
  Duration searched_{};
  std::size_t most_held_ = 0;
};

Result<std::unique_ptr<Gateway>> Gateway::listen(asio::io_context& context,
                                                 const GatewayOptions& options,
                                                 connect::Backend& backend) {
  auto impl = std::make_shared<Impl>(context, options, backend);
  if (Status opened = impl->open(options); !opened.ok()) return opened.error();
  impl->refresh();
  return std::unique_ptr<Gateway>(new Gateway(std::move(impl)));
}

Gateway::Gateway(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Gateway::~Gateway() { impl_->close(); }

std::uint16_t Gateway::port() const { return impl_->port(); }

std::string Gateway::addresses() const { return impl_->addresses(); }

void Gateway::measure(metrics::Samples& samples) const { impl_->measure(samples); }

void Gateway::stop(Duration patience, std::function<void()> done) {
  impl_->stop(patience, std::move(done));
}

}  // namespace steward::gateway
