// The part of Client that shakes hands and checks certificates.

#include <chrono>
#include <string>
#include <utility>

#include "gateway/connection/client.h"

namespace steward::gateway {
namespace {

constexpr std::chrono::seconds kHandshakeLimit(10);

}  // namespace

void Client::limit_handshake() {
  phase_ = Phase::kGreeting;
  deadline_ =
      common_.host.after(kHandshakeLimit, [this] { refuse_handshake("it took longer than 10 s"); });
}

void Client::greet() {
  std::string reason;
  const Io outcome = stream_->tls()->greet(reason);
  if (outcome == Io::kWouldBlock) return wait_readable();
  // A client that has sent nothing has only looked whether the port is there.
  if (outcome == Io::kEnded) return reason.empty() ? end() : refuse_handshake(reason);
  phase_ = Phase::kHandshake;
  shake_hands();
}

void Client::shake_hands() {
  common_.handshakes->add([self = shared_from_this()] {
    if (self->connection_) self->go_on_with_handshake();
  });
}

// It can make us hold some 200 KiB, which is too much for as many as may be clients.
void Client::go_on_with_handshake() {
  auto& under_way = common_.in_handshake;
  if (!under_way.contains(number_) && under_way.size() >= common_.max_handshakes) {
    under_way.begin()->second->refuse_handshake("too many others came meanwhile");
  }
  under_way.emplace(number_, this);
  std::string reason;
  const Io outcome = stream_->tls()->shake(reason);
  if (outcome == Io::kEnded) return refuse_handshake(reason);
  if (outcome == Io::kDone) {
    phase_ = Phase::kServing;
    deadline_.reset();
    under_way.erase(number_);
    note_standing();
    end_if_certificate_is_revoked();  // A handshake uses the authorities with which it began.
  }
  if (connection_) wait_readable();
}

void Client::refuse_handshake(const std::string& reason) {
  common_.shared.failed_handshakes.add("no TLS handshake with " + address_ + ": " + reason);
  end();
}

// Thousands of checks in one event would hold up all clients.
void Client::check_certificate() {
  if (std::exchange(doubts_certificate_, true) || phase_ != Phase::kServing) return;
  common_.handshakes->add([self = shared_from_this()] {
    if (!self->connection_) return;
    self->end_if_certificate_is_revoked();
    self->common_.settle();
  });
}

void Client::end_if_certificate_is_revoked() {
  if (!std::exchange(doubts_certificate_, false)) return;
  if (const Status valid = stream_->tls()->check_certificate(); !valid) {
    revoke("its certificate is not accepted any more: " + valid.error().message);
  }
}

}  // namespace steward::gateway
