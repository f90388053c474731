#include "net/links.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <map>
#include <mutex>
#include <random>
#include <utility>

#include "common/log.h"
#include "net/address_watch.h"
#include "net/asker.h"
#include "net/client_sessions.h"
#include "net/exchange_host.h"
#include "net/listen.h"
#include "net/listener.h"
#include "net/occasional_log.h"
#include "net/peer.h"
#include "wire/server_label.h"

namespace steward::net {
namespace {

// Frames to clients that the net thread has not looked at yet. Only a net thread that is stuck
// lets this many gather.
constexpr std::size_t kMaxUnsortedClientBytes = 64 << 20;

// After this time a poll returns, so that its thread can turn to what has arrived.
constexpr Duration kLongestPoll = 500us;

// A server that is told that it runs twice says so again after so long.
constexpr std::chrono::minutes kTwinPause{10};

// The open files are counted again after so many call intervals.
constexpr std::uint64_t kIntervalsOfFileCount = 10;

// Tells this process from others with the same key. No secret.
std::uint64_t draw_process() {
  std::random_device random;
  return (std::uint64_t{random()} << 32 | random()) >> 1 | 2;
}

Status check(const LinksOptions& options) {
  const ClusterConfig& config = options.config;
  const ServerId self = options.self;
  const auto& sites = options.directory->sites;
  bool fits = sites.size() == config.sites.size();
  for (std::size_t i = 0; fits && i < sites.size(); ++i) {
    fits = sites[i].servers.size() == config.sites[i].servers.size() &&
           sites[i].members() == config.sites[i].members();
  }
  if (!fits) return bad_input("the key directory does not list the servers of the cluster file");
  if (self.site >= sites.size() || self.server >= sites[self.site].members()) {
    return bad_input("there is no server " + to_string(self) + " in the cluster file");
  }
  auto key = public_key_of_seed(options.seed);
  if (!key) return key.error();
  if (*key != sites[self.site].member(self.server)) {
    return bad_input("this is not the key that the key directory lists for server " +
                     to_string(self));
  }
  return {};
}

}  // namespace

Status can_listen(const std::string& host, std::uint16_t port) {
  asio::io_context context;
  const auto acceptors = listen_on_all(context, host, port);
  return acceptors ? Status() : acceptors.error();
}

class Links::Impl final : private Listener::Owner {
 public:
  Impl(LinksOptions options, LinksCallbacks callbacks)
      : options_(std::move(options)),
        callbacks_(std::move(callbacks)),
        tls_options_{draw_process(), options_.renewal},
        on_twin_([this](ServerId by, const std::string& address) { told_of_twin(by, address); }),
        on_frame_([this](ServerId from, Bytes frame) { receive(from, std::move(frame)); }),
        full_room_(options_.room.value_or(full_room(options_.config.sites.size()))),
        clients_(options_, callbacks_),
        asker_(context_, {options_.seed, true, callbacks_.on_answer}) {}

  Status start();
  bool poll(Deadline wait_until);
  bool has_output() const { return has_output_; }
  void stop_polling() { context_.stop(); }
  void send(ServerId to, FramePtr frame);
  void to_client(ClientConnectionId client, FramePtr frame, bool is_droppable = false);
  void ask(Bytes server, ServerConfig address, Bytes frame);
  void admit_guests(std::set<Bytes> keys);
  Status set_cut(const std::vector<SiteId>& sites, bool cut);
  LinksStats stats() const;
  std::string addresses() const { return address_watch_->describe(); }

 private:
  struct Outgoing {
    Peer* peer = nullptr;  // null: to `client`
    ClientConnectionId client = 0;
    FramePtr frame;  // null: close the client
    bool is_droppable = false;
  };

  bool is_listed(BytesView key) const;
  Status listen();
  Status add_peers(SiteId site);
  void enqueue(Outgoing outgoing);
  void drain();
  void receive(ServerId from, Bytes frame);
  void on_authenticated(ConnectionPtr connection) override;
  void told_of_twin(ServerId by, const std::string& address);
  void call_peers();
  void fit_room();

  const LinksOptions options_;
  const LinksCallbacks callbacks_;
  const TlsOptions tls_options_;
  const Peer::OnTwin on_twin_;
  const Peer::OnFrame on_frame_;
  const ConnectionRoom full_room_;
  asio::io_context context_{1};
  ClientSessions clients_;
  Asker asker_;
  std::set<Bytes, std::less<>> guests_;
  FrameCodec codec_;
  std::map<ServerId, std::unique_ptr<Peer>> peers_;    // constant after start()
  std::map<SiteId, std::shared_ptr<Shaper>> shapers_;  // constant after start()
  std::unique_ptr<ExchangeHost> exchange_;             // null without peers in other sites
  std::unique_ptr<Listener> listener_;
  std::unique_ptr<AddressWatch> address_watch_;
  asio::steady_timer call_timer_{context_};
  OccasionalLog twin_log_{kTwinPause};
  std::uint64_t intervals_ = 0;
  bool has_told_of_files_ = false;
  std::atomic<std::uint64_t> refused_ = 0;
  std::atomic<std::uint64_t> twin_notices_ = 0;

  std::mutex mutex_;  // guards what follows
  std::vector<Outgoing> outgoing_;
  std::atomic<bool> has_output_ = false;  // It may be read without the mutex.
  std::size_t client_bytes_ = 0;
};

Status Links::Impl::start() {
  if (auto checked = check(options_); !checked) return checked;
  if (auto listening = listen(); !listening) return listening;
  for (SiteId site = 0; options_.has_peers && site < options_.config.sites.size(); ++site) {
    if (auto added = add_peers(site); !added) return added;
  }
  const auto is_remote = [this](const auto& peer) { return peer.first.site != options_.self.site; };
  if (std::ranges::any_of(peers_, is_remote)) {
    exchange_ =
        std::make_unique<ExchangeHost>(context_, options_, peers_, callbacks_.on_server_frame);
  }
  listener_->start();
  for (const auto& [id, peer] : peers_) peer->start();
  call_peers();
  return {};
}

// The timer of call_peers() is always pending, so the context never runs out of work.
bool Links::Impl::poll(Deadline wait_until) {
  if (wait_until != kNoWait) context_.run_one_until(wait_until);
  const auto end = std::chrono::steady_clock::now() + kLongestPoll;
  while (context_.poll_one() > 0) {
    if (std::chrono::steady_clock::now() >= end) return true;
  }
  return false;
}

bool Links::Impl::is_listed(BytesView key) const {
  const auto server = options_.directory->find_server(key);
  return server ? are_linked(options_.config, *server, options_.self)
                : options_.directory->is_client(key) || guests_.contains(key);
}

Status Links::Impl::listen() {
  TlsOptions accepting = tls_options_;
  accepting.accepts_any_guest = options_.unknown_guests.has_value();
  const auto accept = [this](BytesView key) { return is_listed(key); };
  auto tls = TlsContext::make(TlsRole::kServer, options_.seed, accept, accepting);
  if (!tls) return tls.error();
  const ServerConfig address = options_.listen.value_or(
      options_.config.sites[options_.self.site].member(options_.self.server));
  auto acceptors = listen_on_all(context_, address.host, address.port,
                                 "check --site, --server and the cluster file, or give --listen "
                                 "with an address of this machine");
  if (!acceptors) {
    return Error{ErrorCode::kIo, fmt::format("cannot listen on {}:{}: {}", address.host,
                                             address.port, acceptors.error().message)};
  }
  address_watch_ = std::make_unique<AddressWatch>(context_, address.host, *acceptors, "--listen");
  listener_ =
      std::make_unique<Listener>(std::move(*acceptors), *tls, options_.handshake_limit,
                                 full_room_.handshakes, static_cast<Listener::Owner&>(*this));
  return {};
}

Status Links::Impl::add_peers(SiteId site) {
  const ServerId self = options_.self;
  std::shared_ptr<Shaper> shaper;
  if (options_.config.topology.shape && site != self.site) {
    // The seed need not be a secret, only different for every link.
    const std::uint64_t seed =
        (std::uint64_t{self.site} << 40) ^ (std::uint64_t{self.server} << 20) ^ std::uint64_t{site};
    shaper = std::make_shared<Shaper>(options_.config.topology.between(self.site, site),
                                      Shaper::Loss::kDelay, seed);
    shapers_[site] = shaper;
  }
  for (ServerIndex index = 0; index < options_.config.sites[site].members(); ++index) {
    const ServerId id{site, index};
    if (id == self || !are_linked(options_.config, id, self)) continue;
    const ServerConfig& address = options_.config.sites[site].member(index);
    const auto is_expected = [expected = options_.directory->sites[site].member(index)](
                                 BytesView key) { return key == expected; };
    auto tls = TlsContext::make(TlsRole::kClient, options_.seed, is_expected, tls_options_);
    if (!tls) return tls.error();
    peers_[id] = std::make_unique<Peer>(context_, id, Dialer::Target{address.host, address.port},
                                        *tls, options_, shaper, codec_, on_frame_, on_twin_,
                                        callbacks_.on_refused, callbacks_.on_loss);
  }
  return {};
}

void Links::Impl::on_authenticated(ConnectionPtr connection) {
  const auto server = options_.directory->find_server(connection->peer_key());
  if (options_.directory->is_client(connection->peer_key())) {
    return clients_.admit(std::move(connection));
  }
  if (connection->peer_process() == kGuestProcess) {
    const bool is_unknown = options_.unknown_guests && !is_listed(connection->peer_key());
    return is_unknown ? clients_.admit_unknown_guest(std::move(connection))
                      : clients_.admit_guest(std::move(connection));
  }
  // One of the two is in another epoch, and finds that out by its questions.
  if (!server || !options_.has_peers) return connection->close();
  if (const auto peer = peers_.find(*server); peer != peers_.end()) {
    return peer->second->accept(std::move(connection));
  }
  ++refused_;
  connection->close();
  told_of_twin(options_.self, connection->remote());
}

void Links::Impl::told_of_twin(ServerId by, const std::string& address) {
  ++twin_notices_;
  const auto label = [this](ServerId id) {
    return wire::server_label(options_.config, *options_.directory, id);
  };
  twin_log_.warning(
      fmt::format("another server runs as {}, with this server's key, connected to server {} from "
                  "{}; two with one "
                  "key count as one that lies, so stop the one that does not belong there",
                  label(options_.self), label(by), address));
}

// Storage opens more files as the data grows, and connections have to yield to it.
void Links::Impl::fit_room() {
  const OpenFiles files = options_.count_files();
  const ConnectionRoom room =
      room_within(full_room_, files, clients_.count() + listener_->pending());
  listener_->set_max_pending(room.handshakes);
  clients_.set_room(room);
  if (!room.is_cut_by_files || room.clients >= kClientsPerSite) return;
  if (std::exchange(has_told_of_files_, true)) return;
  log::warning(
      "the limit of {} open files leaves room for only {} connections of clients, instead of {}: "
      "raise `ulimit -n` (with systemd: LimitNOFILE)",
      files.limit, room.clients, full_room_.clients);
}

void Links::Impl::call_peers() {
  if (intervals_++ % kIntervalsOfFileCount == 0) fit_room();
  for (const auto& [id, peer] : peers_) {
    peer->tick();
    if (id.site == options_.self.site) continue;
    peer->measure(exchange_ ? exchange_->flow(id) : bodies::PeerFlow());
  }
  clients_.keep_within_bounds();
  clients_.begin_interval();
  address_watch_->check();
  call_timer_.expires_after(options_.call_interval);
  call_timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) call_peers();
  });
}

void Links::Impl::send(ServerId to, FramePtr frame) {
  const auto peer = peers_.find(to);
  STEWARD_CHECK(peer != peers_.end());
  if (peer->second->reserve(frame->size())) enqueue({peer->second.get(), 0, std::move(frame)});
}

void Links::Impl::to_client(ClientConnectionId client, FramePtr frame, bool is_droppable) {
  if (frame && frame->size() > limits::kMaxFrameBytes) {
    log::error("dropped a frame of {} bytes to a client: too large", frame->size());
    return;
  }
  enqueue({nullptr, client, std::move(frame), is_droppable});
}

// One wake-up of the net thread for everything that gathers until it comes to drain().
void Links::Impl::enqueue(Outgoing outgoing) {
  {
    const std::lock_guard lock(mutex_);
    if (outgoing.peer == nullptr && outgoing.frame != nullptr) {
      // Droppable frames leave half of the room to the others.
      const std::size_t room = kMaxUnsortedClientBytes / (outgoing.is_droppable ? 2 : 1);
      if (client_bytes_ + outgoing.frame->size() > room) return;
      client_bytes_ += outgoing.frame->size();
    }
    outgoing_.push_back(std::move(outgoing));
    if (has_output_.exchange(true)) return;
  }
  asio::post(context_, [this] { drain(); });
}

void Links::Impl::drain() {
  std::vector<Outgoing> batch;
  {
    const std::lock_guard lock(mutex_);
    batch.swap(outgoing_);
    has_output_ = false;
    client_bytes_ = 0;
  }
  for (Outgoing& outgoing : batch) {
    if (outgoing.peer != nullptr && exchange_) {
      exchange_->send(*outgoing.peer, std::move(outgoing.frame));
    } else if (outgoing.peer != nullptr) {
      outgoing.peer->send(std::move(outgoing.frame));
    } else if (outgoing.frame != nullptr) {
      clients_.send(outgoing.client, std::move(outgoing.frame), outgoing.is_droppable);
    } else {
      clients_.refuse(outgoing.client, "it broke the rules");
    }
  }
}

void Links::Impl::receive(ServerId from, Bytes frame) {
  if (exchange_) return exchange_->receive(from, std::move(frame));
  callbacks_.on_server_frame(from, std::move(frame));
}

void Links::Impl::ask(Bytes server, ServerConfig address, Bytes frame) {
  asio::post(context_, [this, server = std::move(server), address = std::move(address),
                        frame = std::move(frame)]() mutable {
    const auto id = options_.directory->find_server(server);
    const auto peer = id ? peers_.find(*id) : peers_.end();
    if (peer != peers_.end() && peer->second->stats().cut) return;
    asker_.ask(server, address, std::move(frame));
  });
}

void Links::Impl::admit_guests(std::set<Bytes> keys) {
  asio::post(context_, [this, keys = std::move(keys)] {
    guests_ = {keys.begin(), keys.end()};
    clients_.end_unknown_guests(keys);
  });
}

Status Links::Impl::set_cut(const std::vector<SiteId>& sites, bool cut) {
  if (!options_.config.topology.shape) {
    return bad_input("links can be cut only where the cluster file says `shape = true`");
  }
  for (const SiteId site : sites) {
    if (site >= options_.config.sites.size()) {
      return bad_input("there is no site " + std::to_string(site) + " in the cluster file");
    }
  }
  asio::post(context_, [this, sites, cut] {
    for (const SiteId site : sites) {
      const auto shaper = shapers_.find(site);
      if (shaper == shapers_.end()) continue;  // our own site
      shaper->second->set_cut(cut);
      for (const auto& [id, peer] : peers_) {
        if (id.site == site) peer->set_cut(cut);
      }
    }
  });
  return {};
}

LinksStats Links::Impl::stats() const {
  LinksStats stats;
  for (const auto& [id, peer] : peers_) {
    stats.peers.push_back(peer->stats());
    stats.twins += peer->incoming().times_twins();
    stats.refused_connections += peer->incoming().refused();
  }
  stats.clients = clients_.count();
  stats.client_bytes_held = clients_.held_bytes();
  stats.client_bytes_in = clients_.traffic().bytes_in;
  stats.client_bytes_out = clients_.traffic().bytes_out;
  stats.refused_connections += refused_ + clients_.refused() + listener_->failed_handshakes();
  stats.twin_notices = twin_notices_;
  stats.refused_clients = clients_.lately_refused();
  return stats;
}

Links::Links(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Links::~Links() = default;

Result<std::unique_ptr<Links>> Links::start(LinksOptions options, LinksCallbacks callbacks) {
  auto impl = std::make_unique<Impl>(std::move(options), std::move(callbacks));
  if (auto started = impl->start(); !started) return started.error();
  return std::unique_ptr<Links>(new Links(std::move(impl)));
}

bool Links::poll(Deadline wait_until) { return impl_->poll(wait_until); }
bool Links::has_output() const { return impl_->has_output(); }
void Links::stop_polling() { impl_->stop_polling(); }

void Links::send(ServerId to, std::shared_ptr<const Bytes> frame) {
  impl_->send(to, std::move(frame));
}

void Links::send_client(ClientConnectionId to, Bytes frame, bool is_droppable) {
  impl_->to_client(to, std::make_shared<const Bytes>(std::move(frame)), is_droppable);
}

void Links::close_client(ClientConnectionId client) { impl_->to_client(client, nullptr); }

void Links::ask(Bytes server, ServerConfig address, Bytes frame) {
  impl_->ask(std::move(server), std::move(address), std::move(frame));
}

void Links::admit_guests(std::set<Bytes> keys) { impl_->admit_guests(std::move(keys)); }

Status Links::set_cut(const std::vector<SiteId>& sites, bool cut) {
  return impl_->set_cut(sites, cut);
}

LinksStats Links::stats() const { return impl_->stats(); }

std::string Links::addresses() const { return impl_->addresses(); }

}  // namespace steward::net
