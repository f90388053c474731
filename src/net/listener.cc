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

void Listener::admit(tcp::socket socket) {
  if (pending_.size() >= max_pending_) {
    const ConnectionPtr oldest = pending_.front();
    pending_.pop_front();
    oldest->close();
    count_failure(*oldest, "too many connections wait to be authenticated");
  }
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
