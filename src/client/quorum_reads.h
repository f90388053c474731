// Linearizable reads that are not ordered (docs/protocols/clients.md#quorum-reads). Each server
// answers from a state that includes every batch that it had prepared when the read arrived, so one
// answer of every quorum is recent enough. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "client/answers.h"
#include "client/servers.h"
#include "wire/client.pb.h"

namespace steward::client {

struct Options;
struct Output;

class QuorumReads {
 public:
  // What the owner lends to each call.
  struct Context {
    const Options& options;
    const Servers& servers;
    Output& out;
  };
  // The end of a read. Without an answer, the owner has to use a barrier.
  struct Outcome {
    std::optional<Answer> answer;
    ServerList liars = {};
  };

  // Whether a read is likely to succeed now.
  bool is_promising(const Options& options, const Servers& servers) const;
  // A read uses the retry timer and the query ids of its request. It lasts until forget().
  void begin(std::uint64_t request, wire::Query query, const Context& context);
  bool has(std::uint64_t request) const { return reads_.contains(request); }
  void forget(std::uint64_t request) { reads_.erase(request); }

  // The read of these two must have begun.
  std::optional<Outcome> on_reply(ServerIndex from, const wire::QueryReply& reply,
                                  const Context& context);
  std::optional<Outcome> on_timer(std::uint64_t request, const Context& context);
  void forget_timeouts() { timeouts_ = 0; }  // kQuorumReadsTimer
  // No answer of the old servers counts any more, so the reads that are under way time out.
  void change_servers();

 private:
  struct Read {
    wire::Query query;
    unsigned earlier_timeouts = 0;  // when it began
    Answers first = {};   // These are the first answers of the servers that have applied the rule.
    Answers newest = {};  // This has each server's last answer in either round.
    bool is_in_second_round = false;
    std::set<ServerIndex> second_repliers = {};
    std::map<ServerIndex, Bytes> results = {};  // These are the small ones of `newest`, in full.
  };

  static std::optional<Outcome> conclude(Read& read, const Trust& trust);
  static std::optional<Answer> judge(const Read& read, const Trust& trust);
  static void ask_again(std::uint64_t request, Read& read, Sequence index, const Context& context);

  std::map<std::uint64_t, Read> reads_;
  // Reads that time out together count once, because a single stall should not cause a pause.
  unsigned timeouts_ = 0;
};

}  // namespace steward::client
