// A client's side of the protocol (docs/protocols/clients.md), for one client key: what
// to send to whom and when, and which answers to believe. Does no I/O and reads no clock; the host
// (gateway, simulator) carries its messages, runs its timers and makes its signatures.
//
// Updates travel in sessions with one update outstanding each; sessions are opened as needed and
// used again. An update goes to one server. After each T0 the client asks all servers about it, and
// gives it to those that lack it until f+1 hold it (docs/protocols/repeats.md#clients). A read goes
// to a few servers, or to all; when these do not agree, twice in a row, it is ordered like an
// update.
//
// Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "client/answers.h"
#include "client/holders.h"
#include "client/quorum_reads.h"
#include "client/read_barriers.h"
#include "client/read_floor.h"
#include "client/receipts.h"
#include "client/refusals.h"
#include "client/servers.h"
#include "client/signal_watch.h"
#include "client/site_return.h"
#include "client/window_choice.h"
#include "common/bytes.h"
#include "common/ids.h"
#include "common/result.h"
#include "common/time.h"
#include "crypto/signature.h"
#include "wire/bulk.h"
#include "wire/client.pb.h"
#include "wire/signing.h"

namespace steward::client {

using Token = std::uint64_t;  // the host's name of a request
using RequestId = std::uint64_t;
using TimerId = std::uint64_t;

// It returns the server's key if this is its signature on that claim.
using ClaimSigner = std::function<std::optional<Bytes>(ServerIndex server, Sequence position,
                                                       BytesView claim, BytesView signature)>;

struct Options {
  Bytes client;  // public key
  Trust trust{{SiteTrust()}};
  Duration retry{2'000'000};        // T0
  Duration query_pause{50'000};     // before servers that disagreed are asked again
  Duration query_timeout{500'000};  // for answers to a read, before servers are probed
  // For the few that a read goes to first, before the others are asked. 0: it goes to all at once.
  Duration few_timeout{0};
  // wire::kOriginBytes that no other process has. Without, this is the only one that ever has the
  // key, and does not ask where to begin.
  Bytes origin;
  // Left out after ids that others with this key have used. Each process draws its own.
  std::uint64_t sessions_apart = 0;
  std::size_t max_outstanding = 1024;
  ReadReceipt read_receipt = {};  // needed where a site has executors
  Sequence epoch_start = 0;       // the position at which the cluster's epoch began
  std::uint32_t epoch = 0;        // its number
  // For each round of a quorum read. It is 0 if the configuration allows no such reads.
  Duration quorum_timeout{0};
  // The least margin of a write's window. With 0, no write has a window.
  Duration margin{0};
  std::optional<wire::BulkTimes> bulk_times = {};  // Large writes get so much more.
  ClaimSigner claim_signer = {};                   // It is needed for prove().
};

// What becomes of a write that is ordered too late or too early (docs/protocols/windows.md), or
// for whose result the servers have no room.
enum class Window {
  kNone,     // It is executed whenever it is ordered.
  kRenewed,  // It is refused, and the client signs it again until its deadline.
  kOnce,     // It is refused, and ends with kOutsideWindow.
};

struct Send {
  std::vector<ServerIndex> to;
  wire::ClientMessage message;
  RequestId update = 0;  // if it is one
  bool is_first_copy = false;
};

// Sign `update` with sign_update, on any thread, and hand the result to Client::update_signed.
struct SignRequest {
  RequestId request = 0;
  Bytes update;
};

struct TimerChange {
  TimerId timer = 0;
  std::optional<Duration> after;  // nullopt: cancel. Setting an armed timer moves it.
};

// The end of a request. kUnavailable: not enough servers agreed in time, and nothing has been
// changed. kUnknown: an update may have been executed, or may be yet.
struct Completion {
  Token token = 0;
  Result<Bytes> result;
  Sequence sequence = 0;  // state the result is from: min_sequence of reads that must not be older
  std::map<Bytes, Bytes> signatures = {};  // on the claim in the result, by the keys of the servers
};

struct Output {
  std::vector<Send> sends;
  std::vector<SignRequest> to_sign;
  std::vector<TimerChange> timers;
  std::vector<Completion> completions;
};

// Pure and thread-safe.
wire::SignedUpdate sign_update(const wire::Domain& domain, const crypto::Signer& signer,
                               Bytes update);

class Client {
 public:
  explicit Client(Options options);

  // Both complete with `token` exactly once, at the latest after `deadline`; at once with
  // kUnavailable when max_outstanding requests are under way. `packed`: wire/pack.h.
  void submit(Bytes payload, Token token, Duration deadline, Output& out, bool packed = false,
              Window window = Window::kRenewed) {
    begin_update({.token = token,
                  .payload = std::move(payload),
                  .packed = packed,
                  .on_refusal = options_.margin > Duration(0) ? window : Window::kNone,
                  .asked_at = time_},
                 deadline, out);
  }
  // An operator's: `step` is a RestoreStep.
  void restore(Bytes step, Token token, Duration deadline, Output& out) {
    begin_update({.token = token, .payload = std::move(step), .restores = true}, deadline, out);
  }
  // An operator's: `step` is a ChangeStep.
  void reconfigure(Bytes step, Token token, Duration deadline, Output& out) {
    begin_update({.token = token, .payload = std::move(step), .reconfigures = true}, deadline, out);
  }
  // An operator's or auditor's: `step` is an ActionStep. `only_asks` is as in order_read().
  void act(Bytes step, bool only_asks, Token token, Duration deadline, Output& out) {
    begin_update(
        {.token = token, .payload = std::move(step), .approves = true, .is_read = only_asks},
        deadline, out);
  }
  // It orders a read, whose result is a wire::ClaimedResult. `nonce` is not empty.
  void prove(Bytes payload, Bytes nonce, Token token, Duration deadline, Output& out) {
    begin_update(
        {.token = token, .payload = std::move(payload), .nonce = std::move(nonce), .is_read = true},
        deadline, out);
  }
  void query(Bytes payload, Sequence min_sequence, Token token, Duration deadline, Output& out,
             bool packed = false);
  // The servers execute it as an update, perhaps several times, and do not keep its result.
  void order_read(Bytes payload, Token token, Duration deadline, Output& out, bool packed = false) {
    begin_update(Request::read(token, std::move(payload), packed, 0), deadline, out);
  }
  // It orders an update that does nothing. Its completion has a position after all updates that
  // have completed anywhere.
  void order_barrier(Token token, Duration deadline, Output& out) {
    begin_update(Request::barrier(token), deadline, out);
  }
  // It sees every update that has completed anywhere. It is a quorum read, or follows a barrier.
  void query_linearizable(Bytes payload, Sequence min_sequence, Token token, Duration deadline,
                          Output& out, bool packed = false);
  // Whether such a read would first be tried without ordering now.
  bool tries_quorum_reads() const { return quorum_reads_.is_promising(options_, servers_); }
  // Completes with the signal's value (wire::decode_signal) as soon as that is `at_least`, and
  // within T0 in any case. It fails if too few servers of this epoch have ever told the value.
  void await_signal(wire::SignalWait wait, Token token, Output& out) {
    signals_.await(wait, token, {options_, servers_, out});
  }

  // The host's monotonic time, from any start. The host tells it before every other call.
  void set_time(Duration now) {
    time_ = now;
    servers_.set_time(now);
  }
  // The host calls it every second if it wants to know whether the servers can order. It asks them
  // for agreed time, and orders a barrier only if that has not advanced for a while.
  void watch_progress(Output& out);
  // For so long no update was answered and, unless one waits, agreed time has not advanced.
  Duration unconfirmed_for() const { return time_ - confirmed_at_.value_or(time_); }
  void restart_watch() { confirmed_at_.reset(); }
  // Whether it avoids the server at this time, because updates through it were slow.
  bool finds_slow(ServerIndex server, Duration now) const { return servers_.is_slow(server, now); }

  void update_signed(RequestId request, wire::SignedUpdate update, Output& out);
  void received(ServerIndex from, const wire::ClientMessage& message, Output& out);
  void timer_fired(TimerId timer, Output& out);
  // The host had no room for this Send.
  void not_sent(RequestId update, ServerIndex to);

  // All servers count as disconnected until said otherwise.
  void connected(ServerIndex server, Output& out);
  void disconnected(ServerIndex server, Output& out);

  // The configuration has changed. It takes from `cluster` what options_for() sets, and all servers
  // count as disconnected. Updates stay as they were signed, and no earlier answer counts.
  void change_servers(const Options& cluster);

  std::size_t outstanding() const { return requests_.size(); }
  std::size_t sessions() const { return sessions_.size(); }
  const WindowChoice& windows() const { return windows_; }
  // So many writes have missed their windows, or were postponed.
  std::uint64_t refusals() const { return refusals_; }
  // Answers of each server that contradict what was accepted.
  const std::vector<std::uint64_t>& lies() const { return lies_; }

 private:
  // What a server has answered to a probe.
  struct Standing {
    Sequence sequence = 0;
    std::uint64_t next_session = 0;
    bool operator==(const Standing&) const = default;
  };
  struct Request {
    Token token = 0;
    Bytes payload;
    bool packed = false;
    bool restores = false;
    bool reconfigures = false;
    bool approves = false;
    Bytes nonce = {};
    std::map<ServerIndex, std::pair<Bytes, Bytes>> signatures = {};  // each after its key
    bool is_barrier = false;
    Window on_refusal = Window::kNone;
    Duration asked_at{0};  // The window is around this moment.
    wire::WriteWindow window = {};
    bool is_refused = false;  // It pauses before it is signed again, or ends.
    Answers answers =
        {};  // with wire::brief_of each result, which bounds what Byzantine servers cost
    std::uint32_t attempts = 0;
    std::uint32_t waits = 0;  // time-outs that this attempt has sat out
    // Reads, until they fall back to ordering:
    bool is_query = false;
    bool is_read = false;  // also when it is ordered
    Sequence min_sequence = 0;
    std::uint64_t probes = 0;               // sent before this attempt
    std::vector<ServerIndex> few = {};      // while only these have been asked
    std::optional<ServerIndex> giver = {};  // the one of those that was asked for the whole result
    std::optional<Bytes> given = {};        // by it
    // Updates:
    std::uint64_t session = 0;
    std::uint64_t timestamp = 0;
    std::optional<wire::ClientMessage> signed_message = {};
    Holders holders = {};
    std::optional<ServerIndex> chosen = {};  // It was picked as the only holder.
    bool was_sent = false;                   // in this session, to whomever
    Sequence seen = 0;                       // what had been executed when it was signed
    Sequence acknowledges = 0;               // It carries this acknowledgement.
    Refusals refusals = {};
    std::uint32_t sessions_lost = 0;  // This counts its expired and taken sessions.
    std::uint32_t rereads = 0;        // So often a read was signed again in its session.
    std::uint32_t waited = 0;         // in T0, since it was first sent
    Duration period_ends{0};
    bool is_late = false;          // It needs f+1 holders.
    bool was_asked_early = false;  // Another update's inquiry has named it for this period.
    bool has_met_full_server = false;
    std::optional<ServerIndex> refuser = {};  // the first to get it, if that has refused it

    static Request read(Token token, Bytes payload, bool packed, Sequence min_sequence) {
      return {.token = token,
              .payload = std::move(payload),
              .packed = packed,
              .is_read = true,
              .min_sequence = min_sequence};
    }

    static Request barrier(Token token) {
      return {.token = token, .payload = {}, .is_barrier = true, .is_read = true};
    }

    // A faulty executor could otherwise have a read repeated before a slow one has answered, every
    // time. The wait doubles with each repeat.
    bool awaits_laggard() const { return is_read && waited < 1U << std::min(rereads, 16U); }

    // Forgets which servers were given the update, and what they have said.
    void forget_servers() {
      answers.clear();
      signatures.clear();
      holders = {};
      chosen.reset();
      refusals = {};
      refuser.reset();
    }
  };
  struct Session {
    std::uint64_t timestamp = 0;  // of the last update
    std::optional<RequestId> request;
    Answer last;  // to that update, in brief, to judge replies that come late
  };

  std::optional<RequestId> admit(Request request, Duration deadline, Output& out);
  void begin_update(Request request, Duration deadline, Output& out);
  void order(RequestId id, Request& request, Output& out);
  void sign_next(RequestId id, Request& request, Output& out);  // It uses the request's session.
  void send_update(RequestId id, Request& request, Output& out);
  void send_copy(RequestId id, Request& request, ServerIndex to, Output& out);
  void begin_period(RequestId id, Request& request, Output& out) const;
  void update_is_late(RequestId id, Request& request, Output& out);
  void inquire_about_late(RequestId id, Output& out);
  // It names the signed updates of which `is_named` is true.
  void inquire(const ServerList& to,
               const std::function<bool(const Request&, ServerIndex)>& is_named, Output& out);
  bool wants_holder(const Request& request, ServerIndex server) const;
  bool awaits_word(const Request& request, ServerIndex from) const;
  void holdings_received(ServerIndex from, const wire::Holdings& holdings, Output& out);
  std::optional<RequestId> take_denial(ServerIndex from, const wire::UpdateName& name,
                                       std::uint64_t inquiry);
  void look_for_room_soon(Output& out);
  void look_for_room(Output& out);
  static wire::ClientMessage query_message(RequestId id, const Request& request);
  void begin_read(RequestId id, Request& request, Output& out);
  void begin_waiting_reads(Output& out);
  void send_query(RequestId id, Request& request, Output& out);
  void ask_few(RequestId id, Request& request, Output& out);
  void ask_others(RequestId id, Request& request, Output& out);
  std::optional<Answer> judge_read(Request& request, ServerIndex from,
                                   const wire::QueryReply& last);
  bool round_is_over(const Request& request) const;
  void query_is_late(RequestId id, Request& request, Output& out);
  void reply_received(ServerIndex from, const wire::Reply& reply, Output& out);
  bool take_signature(ServerIndex from, const wire::Reply& reply, Request& request);
  Sequence last_unawaited() const;
  bool owes_acknowledgement() const { return large_result_at_ > acknowledged_; }
  void take_timed_result(RequestId id, Request& request, const wire::Reply& reply, Output& out);
  void end_refusal(RequestId id, Request& request, Output& out);
  void begin_barrier(Output& out);
  void order_needed_barrier(Output& out);
  void end_barrier(RequestId id, std::optional<Sequence> position, Output& out);
  void hear_time(ServerIndex from, UnixMs agreed);
  void refused(RequestId id, ServerIndex from, const wire::Reply& reply, Output& out);
  void end_refused(RequestId id, const Request& request, Output& out);
  void skip_to(std::uint64_t session);
  void leap(std::uint32_t earlier_losses);
  void query_reply_received(ServerIndex from, const wire::QueryReply& reply, Output& out);
  void end_quorum_read(RequestId id, std::optional<QuorumReads::Outcome> outcome, Output& out);
  void complete(RequestId id, Result<Bytes> result, Sequence sequence, Output& out);
  void count_lies(const Request& request, const Answer& accepted);
  ServerList reachable() const {
    return {servers_.connected().begin(), servers_.connected().end()};
  }
  wire::ClientMessage probe_message() const;
  void probe(Output& out);  // It asks where the servers stand, unless that was just done.
  bool can_begin_without_quorum() const;
  void probe_answered(ServerIndex from, const wire::QueryReply& reply, Output& out);
  void await_standings(RequestId id, Output& out);
  void begin(Output& out);
  void look_if_idle(Output& out);

  Options options_;
  Servers servers_;
  ReadFloor floor_;  // reads wait until it is known
  Receipts receipts_;
  SignalWatch signals_;
  QuorumReads quorum_reads_;
  ReadBarriers barriers_;
  bool pauses_barriers_ = false;  // kBarrierTimer runs.
  WindowChoice windows_;
  std::uint64_t refusals_ = 0;
  std::optional<Duration> postponed_since_;  // No write has been executed since then.
  Claims agreed_times_;
  Duration time_{0};
  std::optional<Duration> confirmed_at_;
  std::map<RequestId, Request> requests_;
  std::map<std::uint64_t, Session> sessions_;
  std::vector<std::uint64_t> free_sessions_;  // the last used on top, so that few are kept alive
  std::uint64_t next_session_;
  Sequence seen_ = 0;             // the newest state that an answer was from
  Sequence large_result_at_ = 0;  // The newest result that needs an acknowledgement is from there.
  Sequence acknowledged_ = 0;     // The servers have executed this acknowledgement.
  RequestId next_request_ = 1;
  std::uint64_t inquiries_ = 0;
  bool lacks_room_ = false;      // An update needs a holder that is full.
  bool looks_for_room_ = false;  // kRoomTimer runs.
  std::vector<std::uint64_t> lies_;
  SiteReturn site_return_;
  std::size_t payload_bytes_ = 0;  // of all requests
  std::size_t large_bytes_ = 0;    // of those that a small write can pass

  std::uint64_t probes_ = 0;
  bool just_probed_ = false;
  std::vector<std::uint64_t> probed_;  // the last that each server has answered
  bool informed_;                      // of where the servers stand, lately
  bool begun_ = false;                 // was so once
  std::set<RequestId> uninformed_;     // updates that wait for it
  std::map<ServerIndex, Standing> standings_;
  RequestId idle_from_ = 0;  // next_request_ at the last look
};

}  // namespace steward::client
