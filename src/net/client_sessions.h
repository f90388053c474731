// Private to net/: connections that gateways and operators have made to this server. Includes Asio.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "net/client_places.h"
#include "net/connection.h"
#include "net/links.h"
#include "net/occasional_log.h"

namespace steward::net {

// On the net thread, except the counters.
class ClientSessions {
 public:
  // Both must outlive this.
  ClientSessions(const LinksOptions& options, const LinksCallbacks& callbacks);
  ~ClientSessions();

  // It closes the connections that no longer fit. There is no room before the first call.
  void set_room(const ConnectionRoom& room);
  // Takes the connection over and greets it. Without room, it closes this one or another.
  void admit(ConnectionPtr connection);
  // The same for a server. Only the number of their keys bounds how many there are.
  void admit_guest(ConnectionPtr connection);
  // The same for any other key, within LinksOptions::unknown_guests.
  void admit_unknown_guest(ConnectionPtr connection);
  // These keys have become known, and connect again as guests.
  void end_unknown_guests(const std::set<Bytes>& keys);
  void begin_interval();  // of the limits of unknown guests; it also frees idle buffers

  // If too much piles up, it first drops what is droppable. Then it closes the connection, because
  // the client would otherwise wait for replies that never come.
  void send(ClientConnectionId to, FramePtr frame, bool is_droppable);

  void refuse(ClientConnectionId client, const std::string& reason);

  // Every so often. While all together hold too much, the key that holds most loses droppable
  // frames, or else a connection.
  void keep_within_bounds();

  // Any thread.
  std::uint64_t held_bytes() const { return held_; }  // when they were last looked at
  std::uint64_t count() const { return count_; }
  std::uint64_t refused() const { return refused_; }
  const Traffic& traffic() const { return *traffic_; }
  std::vector<wire::RefusedClients> lately_refused() const;

 private:
  class Session;

  ClientConnectionId add(ClientConnectionId id, ConnectionPtr connection, Bytes key);
  void turn_away(Connection& connection, const wire::ConnectionRefusal& why);
  void displace(const ClientPlaces::Refused& refused);
  std::string name_of(const Bytes& key) const;
  void on_frame(ClientConnectionId from, const Bytes& key, Bytes frame);
  void make_room_for_guest(const Bytes& key);
  bool drop_frames_of(const Bytes& key);
  void end(ClientConnectionId client);

  const LinksOptions& options_;
  const LinksCallbacks& callbacks_;
  std::shared_ptr<Traffic> traffic_ = std::make_shared<Traffic>();
  std::map<ClientConnectionId, std::unique_ptr<Session>> sessions_;  // the oldest first
  std::set<ClientConnectionId> guests_;                              // among them
  // The unknown ones among the guests, with the number of intervals that have begun since they
  // came.
  std::map<ClientConnectionId, std::size_t> unknown_;
  std::size_t unknown_frames_ = 0;  // in this interval
  std::size_t unknown_bytes_ = 0;   // likewise
  ClientConnectionId last_id_ = 0;
  mutable std::mutex mutex_;  // It guards `places_`, and is not held during callbacks.
  ClientPlaces places_{{}};
  OccasionalLog log_;
  OccasionalLog room_log_{std::chrono::minutes(1)};
  std::size_t sent_since_ = 0;  // that look
  std::atomic<std::uint64_t> held_ = 0;
  std::atomic<std::uint64_t> count_ = 0;
  std::atomic<std::uint64_t> refused_ = 0;
};

}  // namespace steward::net
