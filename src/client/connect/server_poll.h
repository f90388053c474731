// Asks the members of a cluster a question and collects their answers. One question is open at a
// time, and each member's first answer to it counts. Any member may be Byzantine or silent. The
// connections are served only while a method waits. The class is not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/time.h"
#include "crypto/ed25519.h"
#include "net/asker.h"
#include "protocol/epochs/chain.h"
#include "wire/client.pb.h"
#include "wire/limits.h"

namespace steward::connect {

struct PollOptions {
  // The key is that of a server, which may only ask EpochRequests.
  bool is_guest = false;
  // Larger answers are ignored, because a parsed answer can take forty times its size.
  std::size_t max_answer_bytes = 4 * limits::kMaxChangeBytes + limits::kMaxProposedBytes;
  // This bounds the questions that wait for a member which does not read.
  std::size_t max_queue_bytes = limits::kMaxFrameBytes;
  // The caller repeats one question. An answer then stays until the next one replaces it or its
  // connection fails, and each new connection is asked again.
  bool keeps_last_answer = false;
};

class ServerPoll {
 public:
  using Clock = std::chrono::steady_clock;
  using Members = std::vector<epochs::Member>;
  using Answers = std::map<Bytes, wire::ClientMessage>;  // The key is the member's.
  // A filter says whether a message is the answer, and may trim it before it is stored. It is
  // needed because a connection can also carry late answers to earlier questions.
  using Filter = std::function<bool(const epochs::Member& from, wire::ClientMessage& message)>;

  struct Peer {
    epochs::Member member;
    bool is_awaited = false;  // It owes an answer to the open question.
    std::optional<wire::ClientMessage> answer;
    Clock::time_point answered_at;
    std::optional<std::string> first_failure;  // It has happened since the question was sent.
    // These two describe a connection that keep_connected() has opened.
    bool is_connected = false;
    std::optional<std::string> failure;  // It says why the connection is down now.
  };

  explicit ServerPoll(const crypto::Ed25519Signer& key, const PollOptions& options = {});
  ~ServerPoll();

  // These ask a StatusRequest, a FoundingRequest or an EpochRequest. They return when all members
  // have answered or failed, when `is_enough` says so, or after `timeout`.
  Answers ask(const Members& members, const wire::ClientMessage& question, Duration timeout,
              const std::function<bool()>& is_enough = {});
  std::map<Bytes, wire::EpochReply> ask(const Members& members, const wire::EpochRequest& request,
                                        Duration timeout);
  // A client calls this to extend the chain until no member of its last epoch knows a later one.
  void follow(epochs::Chain& chain);

  // The connections to these members stay open and are restored, and a member that still owes an
  // answer is then asked again. Any other member is dialled once for each question that finds no
  // connection to it.
  Status keep_connected(const Members& members);
  // The question stays open until the next one is sent or close_question() is called.
  void send(const Members& members, const wire::ClientMessage& question, Filter is_answer);
  void close_question();
  // It handles what has already arrived, and then waits until `is_done` or the deadline.
  void wait(Clock::time_point deadline, const std::function<bool()>& is_done);

  // Each member that was asked has answered, or has failed at least once.
  bool has_heard_all() const;
  // Each member that was asked has answered, or its kept connection is down now.
  bool has_heard_reachable() const;
  // The member must have been given to keep_connected() or send().
  const Peer& peer(const epochs::Member& member) const { return peers_.at(member.key); }

 private:
  void on_up(Peer& peer);
  void on_frame(Peer& peer, const Bytes& frame);
  void on_failure(Peer& peer, const std::string& reason) const;

  const PollOptions options_;
  const std::unique_ptr<boost::asio::io_context> context_;
  net::Asker asker_;
  std::map<Bytes, Peer> peers_;
  Bytes question_;
  Filter is_answer_;
};

}  // namespace steward::connect
