#include "net/dialer.h"

#include <algorithm>
#include <boost/asio/connect.hpp>
#include <random>
#include <utility>

#include "net/no_room.h"

namespace steward::net {

using SocketError = boost::system::error_code;

Dialer::Dialer(asio::io_context& context, Target target, std::shared_ptr<const TlsContext> tls,
               Duration limit, std::shared_ptr<Traffic> traffic, Owner& owner)
    : target_(std::move(target)),
      tls_(std::move(tls)),
      limit_(limit),
      traffic_(std::move(traffic)),
      owner_(owner),
      context_(context),
      socket_(context),
      timer_(context) {}

void Dialer::stop() {
  stopped_ = true;
  timer_.cancel();
  lookup_.reset();
  SocketError ignored;
  socket_.close(ignored);
  if (connection_) connection_->close();
  connection_.reset();
}

void Dialer::hurry() {
  if (is_pausing_ && !stopped_) dial();
}

void Dialer::dial() {
  is_pausing_ = false;
  limit_step();
  lookup_.emplace(context_, target_.host, [this](const Result<Addresses>& found) {
    shared_from_this()->on_resolved(found);
  });
}

void Dialer::limit_step() {
  timed_out_ = false;
  timer_.expires_after(limit_);
  timer_.async_wait([weak = weak_from_this(), end = timer_.expiry()](const SocketError& error) {
    const auto self = weak.lock();
    if (!self || error || self->stopped_ || self->timer_.expiry() != end) return;
    if (self->lookup_) {
      self->limit_step();
      return self->owner_.on_down(false, {}, std::string(kSlowLookup));
    }
    self->timed_out_ = true;  // what is pending ends with an error now
    SocketError ignored;
    self->socket_.close(ignored);
  });
}

void Dialer::on_resolved(const Result<Addresses>& found) {
  lookup_.reset();
  if (!found) return attempt_failed(found.error().message);
  // An address that is silent uses up an attempt, so the next begins with another.
  std::vector<tcp::endpoint> endpoints;
  for (std::size_t i = 0; i < found->size(); ++i) {
    endpoints.emplace_back((*found)[(failures_ + i) % found->size()], target_.port);
  }
  limit_step();
  asio::async_connect(socket_, endpoints,
                      [self = shared_from_this()](const SocketError& failed, const tcp::endpoint&) {
                        self->on_reached(failed);
                      });
}

void Dialer::on_reached(const SocketError& error) {
  if (stopped_) return;
  if (timed_out_ || error) ++failures_;
  if (timed_out_) return attempt_failed("the host does not answer");
  if (error) return attempt_failed(error.message());
  timer_.cancel();
  connection_ = make_connection(std::exchange(socket_, tcp::socket(socket_.get_executor())), tls_);
  if (!connection_) return attempt_failed("no memory for a TLS session");
  connection_->set_traffic(traffic_);
  connection_->start(*this, limit_);
}

void Dialer::on_ready(Connection& connection) {
  up_ = true;
  up_since_ = std::chrono::steady_clock::now();
  owner_.on_up(connection);
}

void Dialer::on_closed(Connection& connection, const std::string& reason) {
  const Backlog unsent = connection.backlog();
  connection_.reset();
  const bool was_up = std::exchange(up_, false);
  if (!was_up) ++failures_;
  const auto lived = std::chrono::steady_clock::now() - up_since_;
  if (was_up && lived >= kLastBackoff) backoff_ = kFirstBackoff;
  if (is_no_room(reason)) {
    dial_within(kPauseWithoutRoom);
  } else {
    again();
  }
  owner_.on_down(was_up, unsent, reason);
}

void Dialer::attempt_failed(const std::string& reason) {
  again();
  owner_.on_down(false, {}, reason);
}

void Dialer::again() { dial_within(std::exchange(backoff_, std::min(2 * backoff_, kLastBackoff))); }

void Dialer::dial_within(Duration pause) {
  std::random_device random;
  is_pausing_ = true;
  timer_.expires_after(
      Duration(std::uniform_int_distribution(pause.count() / 2, pause.count())(random)));
  timer_.async_wait([weak = weak_from_this()](const SocketError& error) {
    const auto self = weak.lock();
    if (self && !error) self->hurry();
  });
}

}  // namespace steward::net
