// One Redis client's socket: carries bytes between it, its Connection and the backend. Everything
// runs on the one thread of the io_context.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <memory>
#include <optional>

#include "client/connect/backend.h"
#include "gateway/buffers.h"
#include "gateway/connection.h"
#include "gateway/outstanding_pops.h"
#include "gateway/packer.h"
#include "gateway/scheduler.h"
#include "gateway/stream.h"
#include "gateway/turns.h"

namespace steward::gateway {

class Client;

// What the clients of one gateway have in common. Made with make_shared.
struct Common : std::enable_shared_from_this<Common> {
  Common(boost::asio::io_context& io, connect::Backend& service)
      : context(io),
        backend(service),
        handshakes(std::make_shared<Turns>(io)),
        turns(std::make_shared<Turns>(io)),
        deliveries(std::make_shared<Turns>(io)),
        pause(io) {}

  Duration now() const;
  // Does what `buffers` and `scheduler` want done. The last thing in each event, since any client
  // may be ended by it.
  void settle();
  void send(std::uint64_t number, Connection::Request request);
  void answered(std::uint64_t number, Result<connect::Answer> answer,
                std::optional<PoppedElements> popped);

  boost::asio::io_context& context;
  connect::Backend& backend;
  Shared shared;
  // The newest state that any client has been told of: no client reads an older one, so that an
  // application may use several connections as if they were one.
  Sequence seen = 0;
  std::map<std::uint64_t, std::shared_ptr<Client>> clients;  // by number
  // Of these, by age, who is in its handshake or has yet to say a password.
  std::map<std::uint64_t, Client*> strangers;
  std::map<std::uint64_t, Client*> in_handshake;  // by age
  std::size_t max_handshakes = 0;
  std::uint64_t next_number = 0;
  std::shared_ptr<Turns> handshakes;
  std::shared_ptr<Turns> turns;       // of those who have more to do than fits into a short one
  std::shared_ptr<Turns> deliveries;  // Subscribers queue apart, so that nobody waits behind them.
  Buffers buffers;
  Scheduler scheduler;
  std::shared_ptr<Packer> packer = std::make_shared<Packer>(context, backend, seen);
  std::shared_ptr<OutstandingPops> pops = std::make_shared<OutstandingPops>(backend, seen);
  boost::asio::steady_timer pause;  // of the scheduler
  std::optional<Duration> pause_ends;
  bool stopping = false;
  bool closed = false;
  std::array<char, 16 << 10> scratch{};  // where every read lands first
};

// Alive as long as Common lists it or an operation of it is pending.
class Client : public std::enable_shared_from_this<Client> {
 public:
  Client(Common& common, boost::asio::ip::tcp::socket socket,
         const boost::asio::ip::tcp::endpoint& peer);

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
  // Call it every second. It may end the client.
  void tick(Duration now);
  // The request that has waited for the scheduler, and the end of it.
  Connection::Request take_request() { return *std::exchange(request_, std::nullopt); }
  void answered(const Result<Bytes>& result, std::optional<PoppedElements> popped = {});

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
  void begin_handshake();
  void shake_hands();
  void go_on_with_handshake();
  void refuse_handshake(const std::string& reason);
  void note_standing();
  void wait_readable();
  void wait_writable();
  void wait_blocked();
  void wait_held();
  bool has_left_pop();
  void probe_reader();
  void after(Duration pause, void (Client::*step)());
  void take_turn(Budget budget);
  bool read(Budget& budget);
  void work(Budget& budget);
  void schedule_request();
  void end_pause();
  bool write(Budget& budget);
  void note_moved(std::size_t bytes);
  void note_holding();

  Common& common_;
  const std::uint64_t number_;
  const std::string address_;
  Stream stream_;
  std::unique_ptr<Connection> connection_;  // null once closed
  Phase phase_ = Phase::kServing;
  std::optional<boost::asio::steady_timer> deadline_;  // of the handshake, a pause or a pop
  Bytes outgoing_;
  std::size_t sent_ = 0;         // of outgoing_
  std::size_t undelivered_ = 0;  // in the socket, at waits_since_
  bool listed_ = false;          // among the strangers
  Wait wait_ = Wait::kInput;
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
};

}  // namespace steward::gateway
