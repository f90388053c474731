#include "net/incoming.h"

#include <utility>

#include "common/log.h"

namespace steward::net {
namespace {

// Of a server's patience: so long it waits for an answer before it greets the next process. Shorter
// than any handshake may take.
constexpr int kAnswerPart = 2;

}  // namespace

Incoming::Incoming(std::shared_ptr<Traffic> traffic, FramePtr hello, Duration patience,
                   Owner& owner)
    : traffic_(std::move(traffic)), hello_(std::move(hello)), patience_(patience), owner_(owner) {}

Incoming::~Incoming() {
  if (heard_) heard_->close();
  if (other_) other_->close();
}

void Incoming::accept(ConnectionPtr connection) {
  connection->set_owner(*this);
  connection->set_traffic(traffic_);
  const std::uint64_t process = connection->peer_process();
  if (!heard_ || heard_->peer_process() == process) {
    if (heard_) heard_->close();
    heard_ = std::move(connection);
    connected_ = true;
    note_heard();
    return greet(*heard_);
  }
  if (twins_ && other_->peer_process() != process) {
    ++refused_;  // a third one; not greeted, it tries again less and less often
    return connection->close();
  }
  const bool asked = other_ != nullptr;
  if (asked) other_->close();
  other_ = std::move(connection);
  if (twins_) return greet(*other_);
  if (asked) return;
  asked_ = calls_ + 1;
  asked_at_ = Clock::now();
  call(*heard_);
}

void Incoming::greet(Connection& connection) {
  connection.send(std::make_shared<const Bytes>());
  connection.send(hello_);
}

void Incoming::call(Connection& connection) {
  if (cut_) return;
  wire::LinkWord word;
  word.set_call(++calls_);
  if (timed_call_ == 0) {
    timed_call_ = calls_;
    timed_call_at_ = Clock::now();
  }
  connection.send(make_frame(word));
}

void Incoming::tick() {
  if (!heard_) return;
  if (!cut_) note_heard();
  if (other_ &&
      (twins_ ? is_silent(*heard_) : Clock::now() - asked_at_ >= patience_ / kAnswerPart)) {
    heard_->close();
    promote_other();
  } else if (twins_ && is_silent(*other_)) {
    drop_other();
  }
  call(*heard_);
  if (twins_) call(*other_);
}

void Incoming::prefer(std::uint64_t process) {
  preferred_ = process;
  if (twins_ && other_->peer_process() == process) exchange();
}

void Incoming::found_twins() {
  twins_ = true;
  ++times_twins_;
  greet(*other_);
  if (other_->peer_process() == preferred_) exchange();
  const auto tell = [](Connection& one, const Connection& other) {
    wire::LinkWord word;
    word.set_twin(other.remote());
    one.send(make_frame(word));
  };
  tell(*heard_, *other_);
  tell(*other_, *heard_);
  owner_.on_twins(heard_->remote(), other_->remote());
}

void Incoming::exchange() { std::swap(heard_, other_); }

void Incoming::drop_other() {
  other_->close();
  other_.reset();
  twins_ = false;
}

// Whoever was heard is gone.
void Incoming::promote_other() {
  heard_ = std::exchange(other_, nullptr);
  connected_ = heard_ != nullptr;
  const bool greeted = twins_.exchange(false);
  if (heard_ && !greeted) greet(*heard_);
}

void Incoming::note_heard() { heard_at_ = std::max(heard_at_.load(), heard_->last_read()); }

// The answer to a later call shows that the timed one was lost.
void Incoming::note_answer(std::uint64_t call) {
  if (timed_call_ == 0 || call < timed_call_) return;
  if (std::exchange(timed_call_, 0) != call) return;
  round_trip_ = std::chrono::ceil<Duration>(Clock::now() - timed_call_at_);
}

bool Incoming::is_silent(const Connection& connection) const {
  return !cut_ && Clock::now() - connection.last_read() >= patience_;
}

Duration Incoming::silence() const {
  return std::chrono::duration_cast<Duration>(Clock::now() - heard_at_.load());
}

void Incoming::on_frame(Connection& connection, Bytes frame) {
  const bool heard = &connection == heard_.get();
  if (!is_link_word(frame)) {
    if (heard) owner_.on_incoming_frame(std::move(frame));
    return;
  }
  const auto word = connection.read_word(frame);
  if (!word || !heard || cut_) return;
  note_answer(word->answer());
  if (other_ && !twins_ && word->answer() >= asked_) found_twins();
  if (word->answer() == 0) owner_.on_word(*word);
}

void Incoming::on_closed(Connection& connection, const std::string& reason) {
  log::debug("the connection from {} ended: {}", connection.remote(), reason);
  if (&connection == heard_.get()) return promote_other();
  other_.reset();
  twins_ = false;
}

}  // namespace steward::net
