// The client's side of the key-value store (docs/protocols/clients.md#the-exchange). Nothing here
// does I/O or reads a clock. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "service/access/access.pb.h"
#include "service/exchange/keys_in_pieces.h"
#include "service/exchange/load.h"
#include "service/exchange/provenance.h"
#include "service/exchange/request_timing.h"
#include "service/exchange/reservation.h"

namespace steward::kv {

// How a request travels. The user and the view count only if it is tracked.
struct Route {
  bool is_ordered = true;
  bool is_tracked = false;  // The sender believes that the cluster keeps a graph.
  BytesView user = {};
  audit::View view = audit::VIEW_LIVE;
};

// It takes commands, and yields one payload after another until it has their replies.
class Exchange {
 public:
  enum class Style {
    // It reserves what its replies have lately needed, and serves a long KEYS as a series of SCANs.
    kGateway,
    // It acts as the key alone, reserves the largest result, and keeps a long KEYS whole.
    kLibrary,
  };
  struct Attempt {
    bool update = false;  // Otherwise a query will do.
    Bytes payload = {};
    Load load = {};
    Duration pause{0};  // The sender waits so long first, so that agreed time can catch up.
  };
  // All but the first and the last call for another attempt.
  enum class Progress { kDone, kGoesOn, kAwaitsBudget, kAwaitsTime, kSenseless };

  // The clock and the tracker outlive it, and several exchanges may share them.
  Exchange(Style style, SenderClock& clock, audit::ReadTracker& reads);

  // The command is valid, and `spec` is its row.
  void add(const CommandSpec& spec, Command command);
  void act_as(const Login& login) { request_.set_login(login.SerializeAsString()); }
  // The commands are the process's own. No user's rule applies, and only agreed time expires keys.
  void act_as_process();
  // Servers sign no reply that the sender's clock could have changed, so the request omits that.
  void prepare_for_proof() { is_proved_ = true; }
  // It holds the unanswered commands. The caller may set its options, but adds no command there.
  Request& request() { return request_; }
  const Request& request() const { return request_; }
  const CommandSpec& spec_of(int command) const;
  bool writes() const;
  bool is_tracked() const { return is_tracked_; }
  // Once this has given up, the commands that are left must fail.
  const RequestTiming& timing() const { return timing_; }
  std::size_t held_bytes() const { return pieces_ ? pieces_->held_bytes() : 0; }
  bool is_within_command() const { return pieces_.has_value(); }

  // Unless it is a transaction, an attempt ends once it asks for `most_values` long replies.
  Attempt next(Route route, UnixMs wall_clock, std::size_t most_values = SIZE_MAX);
  // Takes the result of that attempt. The values of `response` then answer the first commands,
  // unless it reports a conflict or a discarded transaction. An error is worded for Redis clients.
  Result<Progress> take(const Bytes& result, UnixMs wall_clock, Response& response);
  // Those commands stay in the request until this call or the next attempt.
  void drop_answered();
  // Prepares for new commands, and keeps what it has learned about the size of replies.
  void reset();

 private:
  Attempt next_piece(Route route, UnixMs wall_clock);
  Bytes encode(Request& request, const Route& route);
  bool makes_sense(const Response& response) const;
  void take_piece(Response& response);
  Progress follow_stop(Response& response);

  const Style style_;
  SenderClock& clock_;
  audit::ReadTracker& reads_;
  Reservation reservation_;
  RequestTiming timing_;

  Request request_;
  std::vector<const CommandSpec*> specs_;  // There is one for each command of the request.
  std::optional<KeysInPieces> pieces_;     // They belong to the first unanswered command.
  bool is_tracked_ = false;
  bool heeds_own_time_ = true;
  bool is_proved_ = false;

  struct LastAttempt {
    bool is_ordered = false;
    int asked = 0;
    int answered = 0;
    std::size_t long_replies = 0;
    audit::ReadTracker::Moment named = 0;
  } last_;
};

// These make a single attempt, with the request as it is. Without `reads`, it rests on no read.
Bytes payload_of(const Request& request, const Route& route, audit::ReadTracker* reads = nullptr);
Bytes payload_of(Bytes request, const Route& route, audit::ReadTracker* reads = nullptr);
Result<Response> response_in(
    const Result<Bytes>& result, bool is_tracked,
    const Error& if_senseless = bad_input("the servers' answer makes no sense"));

// A replay has to reproduce the errors about a state that is still moving to disk, so they still
// advise a command that no longer exists. This replaces that advice, and leaves other errors alone.
void correct_advice(Bytes& error);

}  // namespace steward::kv
