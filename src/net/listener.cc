#include "net/listener.h"

#include <algorithm>

namespace steward::net {

using SystemError = boost::system::error_code;

Listener::Listener(std::vector<tcp::acceptor> acceptors, std::shared_ptr<const TlsContext> tls,
                   Duration handshake_limit, std::size_t max_pending, Owner& owner)
    : tls_(std::move(tls)),
      handshake_limit_(handshake_limit),
      max_pending_(max_pending),
      owner_(owner) {
  for (tcp::acceptor& acceptor : acceptors) {
    asio::steady_timer retry(acceptor.get_executor());
    doors_.push_back({std::move(acceptor), std::move(retry)});
  }
}

Listener::~Listener() { close(); }

void Listener::start() {
  for (Door& door : doors_) accept(door);
}

void Listener::close() {
  SystemError ignored;
  for (Door& door : doors_) {
    door.acceptor.close(ignored);
    door.retry.cancel();
  }
  for (const ConnectionPtr& connection : pending_) connection->close();
  pending_.clear();
}

void Listener::accept(Door& door) {
  door.acceptor.async_accept([this, &door](const SystemError& error, tcp::socket socket) {
    if (error == asio::error::operation_aborted) return;  // closed; `this` may be gone
    if (!error) {
      admit(std::move(socket));
      return accept(door);
    }
    // Out of file descriptors, most likely. Trying again at once would only burn the processor.
    log_.warning("cannot accept a connection: " + error.message());
    door.retry.expires_after(100ms);
    door.retry.async_wait([this, &door](const SystemError& cancelled) {
      if (!cancelled) accept(door);
    });
  });
}

void Listener::set_max_pending(std::size_t most) {
  max_pending_ = most;
  while (pending_.size() > max_pending_) drop_one();
}

// The oldest of the larger group gives way, so idle connections cannot end a handshake that has
// begun, and stalled handshakes cannot end a connection whose first bytes are on the way.
void Listener::drop_one() {
  const auto spoken = std::ranges::count_if(pending_, &Connection::has_spoken);
  const bool most_have_spoken = 2 * spoken > std::ssize(pending_);
  const auto oldest = std::ranges::find(pending_, most_have_spoken, &Connection::has_spoken);
  const ConnectionPtr dropped = *oldest;
  pending_.erase(oldest);
  dropped->close();
  count_failure(*dropped, "too many connections wait to be authenticated");
}

void Listener::admit(tcp::socket socket) {
  if (pending_.size() >= max_pending_) drop_one();
  ConnectionPtr connection = make_connection(std::move(socket), tls_);
  if (!connection) return;
  pending_.push_back(connection);
  connection->start(*this, handshake_limit_);
}

void Listener::on_ready(Connection& connection) {
  pending_.remove_if([&](const ConnectionPtr& other) { return other.get() == &connection; });
  owner_.on_authenticated(connection.shared_from_this());
}

void Listener::on_closed(Connection& connection, const std::string& reason) {
  pending_.remove_if([&](const ConnectionPtr& other) { return other.get() == &connection; });
  count_failure(connection, reason);
}

void Listener::count_failure(const Connection& connection, const std::string& reason) {
  ++failed_;
  log_.warning("refused a connection from " + connection.remote() + ": " + reason);
}

}  // namespace steward::net
