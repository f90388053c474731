// One Redis client's stream: carries bytes between it, its Connection and the backend. Everything
// runs on the one thread of the host.
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "gateway/connection/client_wait.h"
#include "gateway/connection/common.h"
#include "gateway/subscriptions/write_barrier.h"

namespace steward::gateway {

// Alive as long as Common lists it or an operation of it is pending.
class Client : public std::enable_shared_from_this<Client> {
 public:
  Client(Common& common, std::unique_ptr<Stream> stream, std::string address);

  void start();
  void end();
  // Ends it, and logs why.
  void evict(const std::string& reason);
  // Whether it has been silent for so long that a new client may have its place.
  bool dispensable(Duration now) const;
  // Whether it only seems stalled: a socket is writable again only after a megabyte or so.
  bool has_read_on();

  // Goes on when its turn has come, after it has waited for room in the buffers.
  void resume();
  // Gives it a turn, unless it will have one anyway.
  void wake();
  void on_new_rules() { connection_->on_new_rules(); }
  // The first ends the client at once if its password has been removed. The second does so in a
  // later event if its certificate is no longer valid.
  void check_password();
  void check_certificate();
  // Call it every second. It may end the client.
  void tick(Duration now);
  // The request that has waited for the scheduler, and the end of it.
  Connection::Request take_request();
  void answered(const Result<Bytes>& result, std::optional<PoppedElements> popped = {},
                const std::string& proof = {});
  const ClientWait& wait() const { return client_wait_; }
  const Connection& connection() const { return *connection_; }
  // The request has left. If it can be taken for the original of a resend, the next tick notes it.
  void note_sent_write();
  void watch_write(bool after_freeze) {
    if (client_wait_.begin_to_watch(after_freeze) && has_sent_write_) note_sent_write();
  }

  // Call it when the gateway begins to stop.
  void refuse_pop();
  bool awaits_irrevocable_pop() const { return connection_->awaits_irrevocable_pop(); }
  // When the gateway stops: refuses what has not left; whether all is answered; gives up the rest.
  void stop();
  bool all_answered();
  void give_up();

  // Also from Common's end; nothing of Common is touched afterwards.
  void close();

 private:
  enum class Phase { kGreeting, kHandshake, kServing };
  enum class Wait { kInput, kRoom, kTurn, kAnswer, kOutput, kWake };
  // What is left of a turn.
  struct Budget {
    std::size_t input;   // bytes
    std::size_t work;    // see Connection::Turn
    std::size_t output;  // bytes
  };
  // A short one is taken at once; long ones go round, with all short ones in between.
  static constexpr Budget kShortTurn{4 << 10, 32, 16 << 10};
  static constexpr Budget kLongTurn{16 << 10, 256, 256 << 10};

  void limit_handshake();
  void greet();
  void shake_hands();
  void go_on_with_handshake();
  void refuse_handshake(const std::string& reason);
  void end_if_certificate_is_revoked();
  void revoke(const std::string& reason);
  void note_standing();
  void wait_readable();
  void watch_input();
  void wait_writable();
  void wait_blocked();
  void wait_held();
  bool has_left_pop();
  void probe_reader();
  void after(Duration pause, void (Client::*step)());
  void take_turn(Budget budget);
  bool read(Budget& budget);
  Stream::Transfer next_input(std::span<char> buffer);
  void read_ahead();
  void work(Budget& budget);
  void begin_request(Connection::Request request);
  void schedule_request();
  // The request may have been refused meanwhile, because it was overdue or the gateway stops.
  void end_pause() {
    if (is_paused_) schedule_request();
  }
  void hold_write();
  void release_write();
  void refuse_write();
  bool write(Budget& budget);
  void note_moved(std::size_t bytes);
  void note_holding();

  Common& common_;
  const std::uint64_t number_;
  const std::string address_;
  const std::unique_ptr<Stream> stream_;
  std::unique_ptr<Connection> connection_;  // null once closed
  ClientWait client_wait_{*stream_};
  bool has_sent_write_ = false;
  Phase phase_ = Phase::kServing;
  bool doubts_certificate_ = false;  // The authorities have changed since its last check.
  Host::Timer deadline_;             // of the handshake, a pause or a pop
  Bytes outgoing_;
  std::size_t sent_ = 0;         // of outgoing_
  std::size_t undelivered_ = 0;  // in the socket, at waits_since_
  bool listed_ = false;          // among the strangers
  Wait wait_ = Wait::kInput;
  std::uint64_t turns_taken_ = 0;
  Duration waits_since_{};
  Duration stall_{};       // how long the client was waited for, since it last moved much
  std::size_t moved_ = 0;  // bytes since then
  std::optional<Connection::Request> request_;  // that has yet to leave
  std::optional<Duration> pops_since_;          // while its request is an OrderedPop
  std::optional<PoppedElements> popped_;  // until their reply, which ends the output, is written
  bool is_paused_ = false;                // The request is not in the scheduler yet.
  bool watches_input_ = false;            // That wait goes on while messages are written.
  bool reading_ = false;      // until the socket is empty, so that a pipeline travels as one
  std::size_t gathered_ = 0;  // bytes meanwhile
  bool finished_ = false;     // the client sends no more

  std::deque<char> read_ahead_;  // It comes before the input in the socket.
  bool is_cramped_ = false;      // There is no room to read further ahead.

  // Some of its unanswered commands came soon after a pop, so its transactions may record a job.
  // It is cleared with the backlog. Only a subscriber or a blocked client reads on before that.
  bool follows_a_pop_ = false;
  bool may_record_job_ = false;   // This is about the last request.
  bool is_asking_again_ = false;  // The next request is that one again, which was refused.

  WriteBarrier::Mark input_mark_ = 0;  // when its last bytes were read
  WriteBarrier::Hold hold_;            // The request has waited at the barrier since waits_since_.
};

}  // namespace steward::gateway
