// Private to net/: connections that gateways and operators have made to this server. Includes Asio.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <string>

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

  // Takes the connection over and greets it, or closes it when there are too many.
  void admit(ConnectionPtr connection);
  // The same for a server. Only the number of their keys bounds how many there are.
  void admit_guest(ConnectionPtr connection);
  // The same for any other key, within LinksOptions::unknown_guests.
  void admit_unknown_guest(ConnectionPtr connection);
  // These keys have become known, and connect again as guests.
  void end_unknown_guests(const std::set<Bytes>& keys);
  void begin_interval();  // of the limits of unknown guests

  // Ends a client that lets too much pile up: it would wait for replies that never come.
  void send(ClientConnectionId to, FramePtr frame);

  void refuse(ClientConnectionId client, const std::string& reason);

  // Every so often. While all together hold too much, the key that holds most loses a connection.
  void keep_within_bounds();

  // Any thread.
  std::uint64_t held_bytes() const { return held_; }  // when they were last looked at
  std::uint64_t count() const { return count_; }
  std::uint64_t refused() const { return refused_; }
  const Traffic& traffic() const { return *traffic_; }

 private:
  class Session;

  ClientConnectionId add(ConnectionPtr connection, Bytes key);
  void on_frame(ClientConnectionId from, const Bytes& key, Bytes frame);
  void make_room_for(const Bytes& key, std::size_t most);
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
  OccasionalLog log_;
  std::size_t sent_since_ = 0;  // that look
  std::atomic<std::uint64_t> held_ = 0;
  std::atomic<std::uint64_t> count_ = 0;
  std::atomic<std::uint64_t> refused_ = 0;
};

}  // namespace steward::net
