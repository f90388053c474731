#include "sim/gateways/socket.h"

#include <algorithm>
#include <string>

#include "common/check.h"
#include "common/probe.h"

namespace steward::sim {

class Socket::GatewayEnd final : public gateway::Stream {
 public:
  explicit GatewayEnd(std::shared_ptr<Socket> socket) : socket_(std::move(socket)) {}

  std::string local_name() const override { return "gateway:6379"; }

  Transfer read_some(std::span<char> buffer) override {
    Bytes& input = socket_->input_;
    if (input.empty()) return {has_hung_up() ? gateway::Io::kEnded : gateway::Io::kWouldBlock};
    const std::size_t size = input.copy(buffer.data(), buffer.size());
    input.erase(0, size);
    return {gateway::Io::kDone, size};
  }

  Transfer write_some(BytesView bytes) override {
    STEWARD_CHECK(!socket_->is_closed_);
    if (socket_->is_reset_) return {gateway::Io::kEnded};
    const Bytes piece(bytes.substr(0, socket_->path_.buffer_bytes - undelivered()));
    if (piece.empty()) return {gateway::Io::kWouldBlock};
    socket_->unacknowledged_ += piece.size();
    socket_->listener_.on_written(piece);
    socket_->to_user([socket = socket_, piece] { socket->deliver(piece); });
    return {gateway::Io::kDone, piece.size()};
  }

  void wait_input(Handler handler) override { wait(socket_->on_input_, std::move(handler)); }
  void wait_output(Handler handler) override {
    probe<"gateway waits for room in a socket">();
    wait(socket_->on_room_, std::move(handler));
  }

  bool has_hung_up() override { return socket_->has_hung_up_ || socket_->is_reset_; }
  bool delivered() override { return socket_->is_reset_ || undelivered() == 0; }
  std::size_t undelivered() override { return socket_->unacknowledged_; }
  std::size_t unread() override { return socket_->input_.size(); }

  void close() override {
    socket_->is_closed_ = true;
    socket_->on_input_ = socket_->on_room_ = nullptr;
    socket_->to_user([socket = socket_] {
      if (std::exchange(socket->has_user_, false)) socket->listener_.on_end();
    });
  }

 private:
  void wait(Handler& slot, Handler handler) {
    STEWARD_CHECK(!slot && !socket_->is_closed_);
    slot = std::move(handler);
    socket_->wake_gateway();
  }

  const std::shared_ptr<Socket> socket_;
};

std::unique_ptr<gateway::Stream> Socket::gateway_end() {
  return std::make_unique<GatewayEnd>(shared_from_this());
}

void Socket::send(BytesView bytes) {
  for (std::size_t at = 0; at < bytes.size(); at += path_.buffer_bytes) {
    to_gateway([this, piece = Bytes(bytes.substr(at, path_.buffer_bytes))] { input_ += piece; });
  }
}

void Socket::stop_sending() {
  to_gateway([this] { has_hung_up_ = true; });
}

void Socket::stop_reading_for(Duration pause) {
  reads_again_at_ = std::max(reads_again_at_, events_.now() + pause);
}

void Socket::close() {
  has_user_ = false;
  stop_sending();
}

void Socket::reset() {
  has_user_ = false;
  to_gateway([this] { is_reset_ = true; });
}

bool Socket::is_drained() const {
  return !is_closed_ && input_.empty() && unacknowledged_ == 0 && last_arrival_ < events_.now();
}

// No two pieces arrive at the same time, so that the gateway meets partial commands.
void Socket::to_gateway(std::function<void()> arrival) {
  last_arrival_ = std::max(last_arrival_ + 1us, events_.now() + path_.delay);
  events_.at(last_arrival_, [self = shared_from_this(), arrival = std::move(arrival)] {
    arrival();
    self->wake_gateway();
  });
}

void Socket::to_user(std::function<void()> arrival) {
  events_.at(std::max(events_.now() + path_.delay, reads_again_at_), std::move(arrival));
}

void Socket::deliver(const Bytes& bytes) {
  if (!has_user_) return reset();
  to_gateway([this, size = bytes.size()] { unacknowledged_ -= size; });
  listener_.on_bytes(bytes);
}

void Socket::wake_gateway() {
  const auto call = [this](gateway::Stream::Handler& waiting) {
    if (waiting) host_.post(std::bind_front(std::exchange(waiting, nullptr), false));
  };
  if (is_reset_ || has_hung_up_ || !input_.empty()) call(on_input_);
  if (is_reset_ || unacknowledged_ < path_.buffer_bytes) call(on_room_);
}

}  // namespace steward::sim
