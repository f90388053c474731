#include "gateway/connection/client.h"

#include <algorithm>
#include <chrono>

#include "common/check.h"
#include "common/probe.h"
#include "gateway/commands/replies.h"
#include "gateway/login/logins.h"
#include "gateway/subscriptions/fan_out.h"

namespace steward::gateway {

namespace {

constexpr std::chrono::seconds kHandshakeLimit(10);
// What a stranger can make us hold, and answer, at once.
constexpr std::size_t kStrangerBytes = 4 << 10;
constexpr std::size_t kWriteBytes = 64 << 10;
// Who sends or reads less has stalled all the same.
constexpr std::size_t kProgressBytes = 32 << 10;
// After so long a client gives way, if there is no place for a new one.
constexpr std::chrono::seconds kSilentFromTheStart(1);
constexpr std::chrono::seconds kSilentAfterUse(60);
// A subscriber that was dropped has so long to read its last messages.
constexpr std::chrono::seconds kLongestFarewell(60);
constexpr Duration kAdmissionInterval = 250ms;

}  // namespace

Client::Client(Common& common, std::unique_ptr<Stream> stream, std::string address)
    : common_(common),
      number_(common.next_number++),
      address_(std::move(address)),
      stream_(std::move(stream)),
      connection_(std::make_unique<Connection>(common.shared, address_, stream_->local_name())) {}

void Client::start() {
  common_.clients.emplace(number_, shared_from_this());
  connection_->set_wake(while_alive(this, [this] { wake(); }));
  if (stream_->tls() != nullptr) limit_handshake();
  note_standing();
  wait_readable();
}

void Client::close() {
  deadline_.reset();
  hold_.reset();
  stream_->close();
  connection_.reset();
  Bytes().swap(outgoing_);
  read_ahead_.clear();
}

void Client::end() {
  const auto self = shared_from_this();
  common_.look_for_freeze();
  close();
  if (auto popped = std::exchange(popped_, std::nullopt))
    common_.pops->returns().add(*std::move(popped));
  common_.strangers.erase(number_);
  common_.in_handshake.erase(number_);
  common_.buffers.forget(number_);
  common_.scheduler.forget(number_);
  common_.clients.erase(number_);
}

void Client::evict(const std::string& reason) {
  common_.shared.evicted.add("closed the connection of " + address_ + ": " + reason);
  end();
}

// Nothing that waits for it is written any more, and the elements of its pop are returned.
void Client::revoke(const std::string& reason) {
  common_.shared.revoked.add("closed the connection of " + address_ + ": " + reason);
  end();
}

void Client::check_password() {
  if (lacks_file_password(common_.shared, connection_->session())) {
    revoke("its password is not in the password file any more");
  }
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

bool Client::dispensable(Duration now) const {
  const Session& session = connection_->session();
  const bool used = session.active != session.connected;
  return wait_ == Wait::kInput && session.subscriptions() == 0 && !session.is_blocked &&
         now - waits_since_ >= (used ? kSilentAfterUse : kSilentFromTheStart);
}

// Strangers give way to new clients when there is no room for all.
void Client::note_standing() {
  const bool stranger = phase_ != Phase::kServing || !connection_->authenticated();
  if (stranger == listed_) return;
  listed_ = stranger;
  if (stranger) {
    common_.strangers.emplace(number_, this);
  } else {
    common_.strangers.erase(number_);
  }
}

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

void Client::wait_readable() {
  if (!read_ahead_.empty()) return resume();
  wait_ = Wait::kInput;
  waits_since_ = common_.now();
  watch_input();
}

void Client::watch_input() {
  if (std::exchange(watches_input_, true)) return;
  stream_->wait_input([self = shared_from_this()](bool has_failed) {
    self->watches_input_ = false;
    if (!self->connection_) return;
    if (has_failed || (self->request_ && self->has_left_pop())) return self->end();
    switch (self->phase_) {
      case Phase::kGreeting:
        return self->greet();
      case Phase::kHandshake:
        return self->shake_hands();
      case Phase::kServing:
        self->reading_ = true;
        if (self->wait_ == Wait::kOutput) {
          self->read_ahead();
          return self->common_.settle();
        }
        // The input may be a SUBSCRIBE, which later writes would overtake in the queue for turns.
        if (self->wait_ != Wait::kInput && self->wait_ != Wait::kWake &&
            self->wait_ != Wait::kTurn) {
          return;  // Its next turn reads.
        }
        self->take_turn(kShortTurn);
        return self->common_.settle();
    }
  });
}

void Client::wait_writable() {
  wait_ = Wait::kOutput;
  connection_->pop().stand_aside();
  undelivered_ = stream_->undelivered();
  waits_since_ = common_.now();
  stream_->wait_output([self = shared_from_this()](bool has_failed) {
    if (!self->connection_) return;
    if (has_failed) return self->end();
    self->take_turn(kShortTurn);
    self->common_.settle();
  });
  read_ahead();
}

// Many libraries send a whole pipeline before they read a reply, so neither side could go on if the
// input stayed in the socket. It is only stored, and is parsed when the replies have been written.
void Client::read_ahead() {
  is_cramped_ = false;
  if (finished_ || common_.stopping || connection_->subscriber().has_ended()) return;
  const std::size_t most = connection_->authenticated() ? common_.buffers.free_bytes() : 0;
  is_cramped_ = read_ahead_.size() >= std::max(most, Buffers::kOwnBytes);
  if (is_cramped_) return note_holding();
  const auto [outcome, size] = stream_->read_some(common_.scratch);
  if (outcome == Io::kEnded) return;  // read() meets the end again, after all that came before.
  if (outcome == Io::kDone) {
    probe<"gateway reads ahead of unread replies">();
    read_ahead_.insert(read_ahead_.end(), common_.scratch.data(), common_.scratch.data() + size);
    stall_ += common_.now() - std::exchange(waits_since_, common_.now());
    note_moved(size);
    note_holding();
  }
  watch_input();
}

// It counts as waiting for input, so that it cannot keep shared buffers from others for ever.
void Client::wait_blocked() {
  if (const auto deadline = connection_->pop().deadline()) {
    const Duration left = std::chrono::ceil<Duration>(*deadline - common_.host.now());
    deadline_ = common_.host.after(left, [this] { wake(); });
  }
  note_holding();
  if (connection_->wants_input() && common_.buffers.may_read(number_, true) > 0) {
    return wait_readable();
  }
  wait_ = Wait::kInput;  // Its input stays in the socket, so tick() looks whether it has gone.
  waits_since_ = common_.now();
}

// A further SUBSCRIBE must not stay in the socket until earlier ones are confirmed.
void Client::wait_held() {
  client_wait_.begin(common_.now());
  note_holding();
  if (!finished_ && !common_.stopping && connection_->wants_input() &&
      common_.buffers.may_read(number_, true) > 0) {
    wait_readable();
  }
  wait_ = Wait::kWake;
}

// A client that has only shut down its sending side, as netcat does, looks like one that has gone.
// It still gets an element that is there at once.
bool Client::has_left_pop() {
  return connection_->pop().has_waited() && (finished_ || stream_->has_hung_up());
}

// After all earlier replies have arrived, it writes the first byte of the output, which is of no
// use alone. A closed socket answers with a reset, after which the rest cannot be written.
void Client::probe_reader() {
  if (sent_ == 0 && stream_->delivered()) {
    outgoing_.swap(connection_->output());
    sent_ = stream_->write_some(BytesView(outgoing_).substr(0, 1)).bytes;
    if (sent_ == 0) return end();
  }
  if (sent_ > 0 && stream_->delivered()) return take_turn(kShortTurn);
  if (std::exchange(wait_, Wait::kOutput) != Wait::kOutput) {
    undelivered_ = stream_->undelivered();
    waits_since_ = common_.now();
    note_holding();
  }
  // No event tells that bytes have arrived.
  after(std::clamp<Duration>(common_.now() - waits_since_, 10ms, 1s), &Client::probe_reader);
}

void Client::after(Duration pause, void (Client::*step)()) {
  deadline_ = common_.host.after(pause, [this, step] {
    const auto self = shared_from_this();  // The step may end the client.
    std::invoke(step, *this);
    common_.settle();
  });
}

void Client::resume() {
  wait_ = Wait::kTurn;
  Turns& queue = connection_->subscriber().is_active() ? *common_.deliveries : *common_.turns;
  queue.add([self = shared_from_this(), taken = turns_taken_] {
    if (!self->connection_ || self->turns_taken_ != taken) return;  // Input has given it a turn.
    self->take_turn(kLongTurn);
    self->common_.settle();
  });
}

void Client::wake() {
  if (!connection_ || phase_ != Phase::kServing) return;
  if (wait_ == Wait::kInput) stall_ += common_.now() - waits_since_;
  if (wait_ == Wait::kInput || wait_ == Wait::kWake) resume();
}

void Client::tick(Duration now) {
  watch_write(/*after_freeze=*/false);
  if (pops_since_ && has_left_pop()) return end();
  if (pops_since_ && is_paused_ && now - *pops_since_ >= common_.shared.request_deadline) {
    return answered(cluster_is_silent());
  }
  if (hold_ && now - waits_since_ >= common_.shared.request_deadline) {
    return request_->may_record_job ? release_write() : refuse_write();
  }
  if (wait_ == Wait::kWake) return resume();
  if (connection_->session().is_blocked && !watches_input_) wake();
  if (wait_ == Wait::kOutput && is_cramped_) read_ahead();
  if (!connection_->subscriber().has_ended()) return;
  // In a site that is cut off, a request would keep the connection open until its deadline.
  if (wait_ == Wait::kAnswer && !common_.stopping) return end();
  if (wait_ == Wait::kOutput && now - waits_since_ >= kLongestFarewell) end();
}

// It ends with the client waiting for exactly one thing, or ended.
void Client::take_turn(Budget budget) {
  const auto self = shared_from_this();
  if (wait_ == Wait::kInput || wait_ == Wait::kOutput) stall_ += common_.now() - waits_since_;
  wait_ = Wait::kTurn;
  ++turns_taken_;
  // A subscriber whose messages never pause would not come to wait for input.
  reading_ |= !watches_input_ && !connection_->subscriber().outbox().empty();
  reading_ |= !read_ahead_.empty();
  if (write(budget) && read(budget)) work(budget);
  if (!connection_) return;
  note_standing();
  note_holding();
}

// Takes what the socket has, as far as it is wanted and has room. False: the turn is over.
bool Client::read(Budget& budget) {
  while (reading_ && !common_.stopping && connection_->wants_input() &&
         gathered_ < kMaxRequestCost) {
    if (budget.input == 0) {
      resume();
      return false;
    }
    note_holding();
    const std::size_t room =
        std::min({budget.input, common_.buffers.may_read(number_, connection_->has_backlog()),
                  connection_->authenticated() ? common_.scratch.size() : kStrangerBytes});
    if (room == 0 &&
        (connection_->has_backlog() || connection_->pop().is_asleep() || connection_->is_held())) {
      break;
    }
    if (room == 0) {
      wait_ = Wait::kRoom;
      common_.buffers.wait(number_);
      return false;
    }
    const auto [outcome, size] = next_input({common_.scratch.data(), room});
    if (outcome != Io::kDone) {
      finished_ = outcome == Io::kEnded;  // what came before is still answered
      break;
    }
    connection_->receive({common_.scratch.data(), size});
    client_wait_.on_read(size);
    input_mark_ = common_.shared.fan_out->barrier().mark();
    if (const auto frozen_at = common_.look_for_freeze()) {
      client_wait_.begin(*frozen_at);
      watch_write(/*after_freeze=*/true);
    }
    follows_a_pop_ |= common_.may_bring_job_record(client_wait_);
    budget.input -= size;
    gathered_ += size;
    note_moved(size);
    if (size < room && size == gathered_ && stream_->tls() == nullptr) break;  // that was all
  }
  reading_ = false;
  gathered_ = 0;
  return true;
}

Stream::Transfer Client::next_input(std::span<char> buffer) {
  if (read_ahead_.empty()) return stream_->read_some(buffer);
  const std::size_t size = std::min(buffer.size(), read_ahead_.size());
  const auto end = read_ahead_.begin() + static_cast<std::ptrdiff_t>(size);
  std::copy(read_ahead_.begin(), end, buffer.data());
  read_ahead_.erase(read_ahead_.begin(), end);
  if (read_ahead_.empty()) read_ahead_ = std::deque<char>();  // This frees its index.
  return {Io::kDone, size};
}

// Nothing is asked of the cluster before all earlier replies are written: who does not read them
// costs it nothing more.
void Client::work(Budget& budget) {
  if (const auto is_kept = common_.backend.keeps_graph()) common_.shared.accountability = *is_kept;
  while (connection_->push()) {
    if (!write(budget)) return;
  }
  if (has_left_pop()) return end();
  auto request = connection_->advance({budget.work, common_.scheduler.values_at_once(number_)});
  if (request) {
    follows_a_pop_ |= common_.may_bring_job_record(client_wait_);
    // A pop cannot have given a job to a request that was there before it.
    if (!is_asking_again_) may_record_job_ = request->is_transaction && follows_a_pop_;
    request->may_record_job = request->update && may_record_job_;
    const bool is_refused = common_.has_given_up ||
                            (common_.stopping && !request->may_record_job) ||
                            (request->pop && common_.shared.refuses_pops);
    is_asking_again_ = false;
    if (!is_refused) return begin_request(*std::move(request));
    connection_->complete(stops());
  }
  if (!connection_->has_backlog() && !connection_->is_held()) {
    follows_a_pop_ = false;
    client_wait_.on_idle(common_.now());
  }
  if (!write(budget)) return;
  if (connection_->has_backlog()) return resume();
  if (connection_->pop().is_asleep()) return wait_blocked();
  if (connection_->is_held()) {
    wait_held();
  } else if (common_.stopping) {
    wait_ = Wait::kInput;  // which is not taken any more
  } else if (connection_->closing() || finished_) {
    end();
  } else {
    wait_readable();
  }
}

// When the gateway stops, all subscriptions end, so a write need not wait for them.
void Client::begin_request(Connection::Request request) {
  wait_ = Wait::kAnswer;
  client_wait_.begin(common_.now());
  if (request.pop) pops_since_ = common_.now();
  const bool would_overtake =
      request.writes && !common_.stopping && common_.shared.fan_out->barrier().blocks(input_mark_);
  request_ = std::move(request);
  would_overtake ? hold_write() : schedule_request();
}

Connection::Request Client::take_request() {
  STEWARD_CHECK(request_.has_value());
  return *std::exchange(request_, std::nullopt);
}

// Most writes are answered before a tick, and so need no digest.
void Client::note_sent_write() {
  has_sent_write_ = true;
  if (client_wait_.is_watched()) common_.resends.add(number_, connection_->digest_of_request());
}

// A request takes no room in the scheduler while it pauses.
void Client::schedule_request() {
  Duration pause = std::exchange(request_->pause, 0ms);
  if (pops_since_ && !common_.pops->admits_more()) pause = std::max(pause, kAdmissionInterval);
  is_paused_ = pause > 0ms;
  if (is_paused_) return after(pause, &Client::end_pause);
  // A read that waits for a barrier must not take the room of those that go on in a partition.
  const bool needs_order =
      request_->update || (request_->is_linearizable && !common_.backend.tries_quorum_reads());
  common_.scheduler.add(number_, needs_order, request_->load, common_.now(),
                        request_->may_record_job);
}

// The write takes no room in the scheduler meanwhile, so that ordered reads pass it. If the cluster
// is silent, it is refused and does not wait for a second deadline, unless a job may depend on it.
void Client::hold_write() {
  waits_since_ = common_.now();
  hold_ = common_.shared.fan_out->barrier().hold(input_mark_, [this](bool has_failed) {
    const bool is_refused = has_failed && !request_->may_record_job;
    after(0ms, is_refused ? &Client::refuse_write : &Client::release_write);
  });
}

void Client::release_write() {
  hold_.reset();
  deadline_.reset();
  request_->held_for = common_.now() - waits_since_;
  has_left_pop() ? end() : schedule_request();
}

void Client::refuse_write() { answered(cluster_is_silent()); }

// False: the turn is over before all is written.
bool Client::write(Budget& budget) {
  if (outgoing_.empty()) outgoing_.swap(connection_->output());
  while (sent_ < outgoing_.size()) {
    if (budget.output == 0) {
      resume();
      return false;
    }
    // Whatever is left of the turn: TLS wants the same bytes again after it would have blocked.
    const auto [outcome, size] =
        stream_->write_some(BytesView(outgoing_).substr(sent_, kWriteBytes));
    if (outcome != Io::kDone) {
      outcome == Io::kWouldBlock ? wait_writable() : end();
      return false;
    }
    sent_ += size;
    budget.output -= std::min(size, budget.output);
    note_moved(size);
  }
  Bytes().swap(outgoing_);  // clear() would keep the memory
  sent_ = 0;
  popped_.reset();
  return true;
}

void Client::answered(const Result<Bytes>& result, std::optional<PoppedElements> popped,
                      const std::string& proof) {
  popped_ = std::move(popped);
  if (popped_ && has_left_pop()) return end();
  if (std::exchange(hold_, nullptr)) deadline_.reset();
  request_.reset();
  pops_since_.reset();
  is_asking_again_ = !result && result.error().code == ErrorCode::kOutsideWindow;
  if (!is_asking_again_) client_wait_.end(common_.now());
  has_sent_write_ = is_paused_ = false;
  stall_ = {};
  common_.buffers.forget(number_);
  connection_->complete(result, proof);
  if (popped_ && (finished_ || stream_->has_hung_up())) return probe_reader();
  take_turn(kShortTurn);
}

void Client::note_moved(std::size_t bytes) {
  moved_ += bytes;
  if (moved_ < kProgressBytes) return;
  moved_ = 0;
  stall_ = {};
}

bool Client::has_read_on() {
  if (wait_ != Wait::kOutput) return false;
  const std::size_t left = stream_->undelivered();
  if (left + kProgressBytes > undelivered_) return false;
  undelivered_ = left;
  waits_since_ = common_.now();
  stall_ = {};
  note_holding();
  return true;
}

void Client::note_holding() {
  Buffers::Holding holding{
      connection_->held_input(),
      connection_->held_replies() + outgoing_.size() + (popped_ ? popped_->held_bytes() : 0) +
          read_ahead_.size(),
      wait_ == Wait::kInput && connection_->within_command() && !connection_->session().is_blocked};
  if (holding.input + holding.replies <= Buffers::kOwnBytes) stall_ = {};
  if (wait_ == Wait::kInput || wait_ == Wait::kOutput) holding.stalled = waits_since_ - stall_;
  holding.busy = wait_ == Wait::kTurn;
  holding.stranger = !connection_->authenticated();
  holding.read_ahead = read_ahead_.size();
  holding.is_cramped = is_cramped_ && wait_ == Wait::kOutput;
  common_.buffers.note(number_, holding);
}

void Client::refuse_pop() {
  if (connection_->pop().is_asleep()) wake();
  if (!request_ || !request_->pop) return;
  common_.scheduler.forget(number_);
  answered(stops());
}

void Client::stop() {
  if (connection_->subscriber().is_active()) connection_->subscriber().end();
  if (!request_) return;
  // The worker may have the only copy of its job, and all subscriptions end now anyway.
  if (request_->may_record_job) {
    if (hold_) release_write();
    return;
  }
  common_.scheduler.forget(number_);
  answered(stops());
}

bool Client::all_answered() {
  return (wait_ == Wait::kInput || wait_ == Wait::kRoom) && stream_->delivered();
}

void Client::give_up() {
  if (wait_ != Wait::kAnswer) return;
  if (request_) {
    common_.scheduler.forget(number_);
    return answered(stops());
  }
  answered(Error{
      ErrorCode::kUnknown,
      "the gateway stopped before the cluster answered: it may have been executed, or may be yet"});
}

}  // namespace steward::gateway
