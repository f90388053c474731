// One client's connection without its socket: bytes in, requests to the backend and bytes out.
// What has been read when a request can leave travels together, in order: as one update when any
// of it writes, else as one query. One request is under way at a time; replies are in order.
// Not thread-safe. `shared` outlives the connection.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "common/result.h"
#include "gateway/commands/command_guard.h"
#include "gateway/connection/backlog.h"
#include "gateway/connection/blocking_pop.h"
#include "gateway/connection/reply_slots.h"
#include "gateway/connection/round_author.h"
#include "gateway/connection/users.h"
#include "gateway/session.h"
#include "gateway/subscriptions/subscriber.h"
#include "service/exchange/exchange.h"

namespace steward::gateway {

class Connection {
 public:
  struct Request : kv::Exchange::Attempt {
    std::optional<OrderedPop> pop = {};
    bool is_transaction = false;
    bool is_linearizable = false;  // It is set only for a query.
    bool writes = false;           // An update may also be an ordered read.
    bool may_record_job = false;   // The Client sets it for a transaction soon after a pop.
    Duration held_for{};           // behind changes of subscriptions
    Bytes nonce = {};              // It is set only for a read that is to be proved.

    // A worker that gets an error for the record of its job may exit with the only copy.
    bool has_window() const { return writes && !may_record_job; }
  };
  // What one call of advance() may do.
  struct Turn {
    std::size_t work;    // in short commands with short replies; no command is cut in two
    std::size_t values;  // a request that asks for so many takes no further read
  };

  Connection(Shared& shared, std::string address, std::string local_address);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Whether more bytes are welcome; otherwise they had better wait in the socket.
  bool wants_input() const;
  // Whether it may do more than say a password.
  bool authenticated() const { return session_.authenticated; }
  void receive(BytesView bytes);

  // Works on what was received. Returns a request when one must be answered before anything else
  // can happen. nullopt with has_backlog(): write the output, then call again.
  std::optional<Request> advance(Turn turn = {SIZE_MAX, SIZE_MAX});
  bool has_backlog() const {
    return !waiting_ && (!slots_.empty() || !subscriber_.outbox().empty() ||
                         (has_input() && !is_held_ && !pop_.is_asleep()));
  }
  // Moves a piece of a subscriber's messages to the output. Before each advance(), call it and
  // write the output until it returns false.
  bool push();

  // Whether it waits for the rules, the check of a password or a subscription. It then needs a turn
  // when it calls `wake`, as it does for messages, and every second.
  bool is_held() const { return is_held_ || subscriber_.awaits_cluster(); }
  void set_wake(std::function<void()> wake) { session_.wake = std::move(wake); }
  void on_new_rules();
  Subscriber& subscriber() { return subscriber_; }
  BlockingPop& pop() { return pop_; }
  // Whether the unanswered commands include a pop whose elements the gateway could not put back.
  bool awaits_irrevocable_pop() const;

  // Only a request that is under way has these. The first is the same for a resend.
  crypto::Digest digest_of_request() const;
  bool is_safe_to_repeat() const;

  // About the memory that it takes, with the payload of its request.
  std::size_t held_input() const;
  std::size_t held_replies() const {
    return slots_.ready_bytes() + output_.size() + exchange_.held_bytes();
  }
  bool within_command() const { return backlog_.parser().within_request(); }
  const Session& session() const { return session_; }

  // The result of the request under way: a kv::Response, within an audit::Response if there is
  // accountability, or why there is none. After kOutsideWindow, advance() asks again.
  void complete(const Result<Bytes>& result, const std::string& proof = {});

  // Bytes to write; the caller empties it.
  Bytes& output() { return output_; }
  // To be closed once the output is written.
  bool closing() const { return closing_ && !waiting_ && slots_.empty(); }

 private:
  using Slot = ReplySlots::Slot;

  bool is_broken() const { return !closing_ && !backlog_.parser().error().empty(); }
  bool has_input() const { return !backlog_.empty() || is_broken(); }
  void stop_input();
  void note_foreign(const Foreign& foreign);
  void end_broken_input();
  void resume_pop();
  bool gather(std::size_t work);
  // A read of a regenerated state must fail once the graph has stopped, and not see the live one.
  bool tracks() const {
    return exchange_.is_tracked() || shared_.accountability || session_.view != audit::VIEW_LIVE;
  }
  Request make_request(std::size_t values);
  bool fits_round(const ParsedCommand& next) const;
  void take(ParsedCommand parsed);
  bool must_wait(const ParsedCommand& parsed);
  void dispatch(ParsedCommand parsed);
  void reject(const ParsedCommand& parsed, std::string_view problem);
  void run_control(Control control);
  void exec();
  void run_queued();
  void run(ParsedCommand parsed);
  void run_own(kv::Command command);
  void run_on_store(const kv::CommandSpec& spec, kv::Command command);
  void run_pop(const kv::CommandSpec& spec, kv::Command command);
  void run_inquiry(Inquiry inquiry, const kv::Command& command);
  void run_prove(const kv::Command& command);
  void run_info(const kv::Command& command);
  void ask_memory(Slot slot);
  void ask_nothing(Slot slot);
  void ask_service(const kv::CommandSpec& spec, kv::Command command, Slot slot);
  void end_transaction();

  void reply(const kv::Value& value);
  void reply_error(std::string_view message) { slots_.add_ready(error_line(message)); }
  void reply_simple(const std::string& text) { slots_.add_ready("+" + text + "\r\n"); }

  void fill_all(std::string_view error);
  void fill(const kv::Response& response);
  void note_pops(const kv::Response& response);
  void finish_round();

  Shared& shared_;
  Session session_;
  RoundAuthor author_;
  Reader reader_{shared_.users, author_};
  CommandGuard guard_{shared_, session_};
  Subscriber subscriber_{shared_, session_};
  BlockingPop pop_{shared_, session_};
  Backlog backlog_;
  bool is_held_ = false;  // The first command of the backlog has to wait.
  Bytes output_;

  // The round being put together or under way.
  kv::Exchange exchange_{kv::Exchange::Style::kGateway, shared_.clock, reader_};
  kv::Request& request_ = exchange_.request();
  ReplySlots slots_{exchange_, session_.watched, output_};
  std::size_t round_cost_ = 0;
  std::size_t round_arguments_ = 0;
  bool round_closed_ = false;  // a transaction travels alone
  Bytes nonce_;                // So does a read that is to be proved.

  bool waiting_ = false;
  bool closing_ = false;
};

}  // namespace steward::gateway
