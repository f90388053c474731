#include "net/client_sessions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/log.h"
#include "net/no_room.h"

namespace steward::net {
namespace {

Duration steady_time() {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

}  // namespace

class ClientSessions::Session final : private Connection::Owner {
 public:
  Session(ClientSessions& parent, ClientConnectionId id, ConnectionPtr connection, Bytes key)
      : parent_(parent), id_(id), key_(std::move(key)), connection_(std::move(connection)) {
    connection_->set_owner(*this);
    connection_->set_traffic(parent_.traffic_);
    connection_->send(std::make_shared<const Bytes>());  // the greeting
  }
  ~Session() { connection_->close(); }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  Connection& connection() { return *connection_; }

 private:
  void on_ready(Connection&) override {}
  void on_frame(Connection&, Bytes frame) override {
    parent_.on_frame(id_, key_, std::move(frame));  // It may destroy this.
  }
  // Thousands of connections could otherwise fill the memory between two periodic checks.
  void on_part_of_frame(std::size_t bytes) override {
    parent_.sent_since_ += bytes;
    if (parent_.held_ + parent_.sent_since_ <= parent_.options_.max_clients_bytes) return;
    parent_.keep_within_bounds();  // It may destroy this.
  }
  void on_written(Connection&, std::size_t) override {}
  void on_closed(Connection& connection, const std::string& reason) override {
    log::debug("the client at {} is gone: {}", connection.remote(), reason);
    parent_.end(id_);  // destroys this
  }

  ClientSessions& parent_;
  const ClientConnectionId id_;
  const Bytes key_;  // for the callbacks
  const ConnectionPtr connection_;
};

ClientSessions::ClientSessions(const LinksOptions& options, const LinksCallbacks& callbacks)
    : options_(options), callbacks_(callbacks) {}

ClientSessions::~ClientSessions() = default;

void ClientSessions::set_room(const ConnectionRoom& room) {
  std::unique_lock lock(mutex_);
  const auto surplus = places_.resize(room, steady_time());
  lock.unlock();
  for (const ClientPlaces::Refused& refused : surplus) displace(refused);
}

void ClientSessions::admit(ConnectionPtr connection) {
  Bytes key = connection->peer_key();
  const ClientConnectionId id = ++last_id_;
  std::unique_lock lock(mutex_);
  const auto refused = places_.add(id, key, options_.directory->is_operator(key), steady_time());
  lock.unlock();
  if (refused && refused->id == id) return turn_away(*connection, refused->why);
  if (refused) displace(*refused);
  add(id, std::move(connection), std::move(key));
  ++count_;
}

void ClientSessions::turn_away(Connection& connection, const wire::ConnectionRefusal& why) {
  ++refused_;
  room_log_.warning(fmt::format("no room for client '{}' at {}: {}", name_of(connection.peer_key()),
                                connection.remote(), describe_limit(why)));
  connection.close_after(no_room_frame(why));
}

void ClientSessions::displace(const ClientPlaces::Refused& refused) {
  turn_away(sessions_.at(refused.id)->connection(), refused.why);
  end(refused.id);
}

std::string ClientSessions::name_of(const Bytes& key) const {
  const std::vector<Bytes>& keys = options_.directory->clients;
  return options_.directory->client_name(
      static_cast<std::size_t>(std::ranges::find(keys, key) - keys.begin()));
}

std::vector<wire::RefusedClients> ClientSessions::lately_refused() const {
  const std::lock_guard lock(mutex_);
  std::vector<wire::RefusedClients> all = places_.lately_refused(steady_time());
  for (wire::RefusedClients& one : all) one.set_client(name_of(one.client()));
  return all;
}

void ClientSessions::admit_guest(ConnectionPtr connection) {
  Bytes key = connection->peer_key();
  make_room_for_guest(key);
  guests_.insert(add(++last_id_, std::move(connection), std::move(key)));
}

void ClientSessions::admit_unknown_guest(ConnectionPtr connection) {
  const UnknownGuestLimits& limits = options_.unknown_guests.value();
  if (unknown_.size() >= limits.connections) {
    refuse(unknown_.begin()->first, "too many unknown keys are connected");
  }
  connection->limit_frames(limits.frame_bytes);
  const bool is_disabled = limits.disabled_clients.contains(connection->peer_key());
  Bytes key = is_disabled ? connection->peer_key() : Bytes(kUnknownGuest);
  const ClientConnectionId id = add(++last_id_, std::move(connection), std::move(key));
  guests_.insert(id);
  unknown_.emplace(id, 0);
}

void ClientSessions::end_unknown_guests(const std::set<Bytes>& keys) {
  for (const auto& [id, intervals] : std::map(unknown_)) {
    if (keys.contains(sessions_.at(id)->connection().peer_key())) end(id);
  }
}

void ClientSessions::begin_interval() {
  unknown_frames_ = unknown_bytes_ = 0;
  std::vector<ClientConnectionId> expired;
  for (auto& [id, intervals] : unknown_) {
    if (++intervals > options_.unknown_guests->intervals_of_connection) expired.push_back(id);
  }
  for (const ClientConnectionId id : expired) end(id);
  for (const auto& [id, session] : sessions_) session->connection().free_idle_buffer();
}

ClientConnectionId ClientSessions::add(ClientConnectionId id, ConnectionPtr connection, Bytes key) {
  callbacks_.on_client_open(id, key, connection->peer_process());
  sessions_.emplace(id,
                    std::make_unique<Session>(*this, id, std::move(connection), std::move(key)));
  return id;
}

void ClientSessions::on_frame(ClientConnectionId from, const Bytes& key, Bytes frame) {
  if (unknown_.contains(from)) {
    const UnknownGuestLimits& limits = options_.unknown_guests.value();
    if (unknown_frames_ == limits.frames_per_interval ||
        unknown_bytes_ + frame.size() > limits.bytes_per_interval) {
      return refuse(from, "unknown keys send too much");
    }
    ++unknown_frames_;
    unknown_bytes_ += frame.size();
  }
  callbacks_.on_client_frame(from, key, std::move(frame));
}

// A guest that comes back again and again without closing must not use up the descriptors.
void ClientSessions::make_room_for_guest(const Bytes& key) {
  constexpr std::size_t kMostOfOneGuest = 4;
  std::size_t same = 0;
  ClientConnectionId oldest = 0;
  for (const ClientConnectionId id : guests_) {
    if (sessions_.at(id)->connection().peer_key() != key) continue;
    if (same++ == 0) oldest = id;
  }
  if (same >= kMostOfOneGuest) {
    refuse(oldest, "the same client has made too many newer connections");
  }
}

void ClientSessions::send(ClientConnectionId to, FramePtr frame, bool is_droppable) {
  const auto found = sessions_.find(to);
  if (found == sessions_.end()) return;
  Connection& connection = found->second->connection();
  const auto fits = [&] {
    return connection.backlog().bytes + frame->size() <= options_.max_client_queue_bytes;
  };
  if (!fits()) {
    if (is_droppable) return;
    connection.drop_frames();
    if (!fits()) return refuse(to, "it does not read what it asked for");
  }
  sent_since_ += frame->size();
  connection.send(std::move(frame), is_droppable);
  if (held_ + sent_since_ > options_.max_clients_bytes) keep_within_bounds();
}

void ClientSessions::keep_within_bounds() {
  sent_since_ = 0;
  while (true) {
    std::size_t all = 0;
    for (const auto& [id, session] : sessions_) all += session->connection().held_bytes();
    held_ = all;
    if (all <= options_.max_clients_bytes) return;
    std::map<BytesView, std::size_t> by_key;
    for (const auto& [id, session] : sessions_) {
      by_key[session->connection().peer_key()] += session->connection().held_bytes();
    }
    const auto most = std::ranges::max_element(sessions_, {}, [&by_key](const auto& entry) {
      const Connection& connection = entry.second->connection();
      return std::pair(by_key[connection.peer_key()], connection.held_bytes());
    });
    // Connections that never read would otherwise make their key lose its answers for good.
    constexpr Duration kLongestWrite = std::chrono::seconds(10);
    const Connection& largest = most->second->connection();
    if (!largest.is_blocked_for(kLongestWrite) && drop_frames_of(largest.peer_key())) continue;
    refuse(most->first, "answers that are not read and requests half sent take too much memory");
  }
}

// It takes the connection with the most droppable bytes, and returns whether there were any.
bool ClientSessions::drop_frames_of(const Bytes& key) {
  Connection* most = nullptr;
  for (const auto& [id, session] : sessions_) {
    Connection& one = session->connection();
    const std::size_t so_far = most == nullptr ? 0 : most->droppable_bytes();
    if (one.droppable_bytes() > so_far && one.peer_key() == key) most = &one;
  }
  if (most != nullptr) most->drop_frames();
  return most != nullptr;
}

void ClientSessions::refuse(ClientConnectionId client, const std::string& reason) {
  const auto found = sessions_.find(client);
  if (found == sessions_.end()) return;
  ++refused_;
  log_.warning("cut off the client at " + found->second->connection().remote() + ": " + reason);
  end(client);
}

void ClientSessions::end(ClientConnectionId client) {
  unknown_.erase(client);
  {
    const std::lock_guard lock(mutex_);
    places_.remove(client);
  }
  if (sessions_.erase(client) > guests_.erase(client)) --count_;
  callbacks_.on_client_closed(client);
}

}  // namespace steward::net
