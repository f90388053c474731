// What servers have said about one signed update instead of a result, and what follows from it
// (docs/protocols/clients.md). Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "client/answers.h"
#include "common/result.h"

namespace steward::client {

Error unknown_outcome(const std::string& why);

class Refusals {
 public:
  // What the client knows when a refusal arrives.
  struct Context {
    Sequence seen = 0;  // what had been executed when the update was signed
    bool is_read = false;
    bool taken = false;         // The reply names another origin.
    bool has_answered = false;  // The same server has sent a result.
  };

  void add(ServerIndex from, const wire::Reply& reply, const Context& context);
  void erase(ServerIndex server) { said_.erase(server); }
  bool contains(ServerIndex server) const { return said_.contains(server); }
  ServerList servers() const { return servers_in(said_); }

  bool allow_another_session(const Trust& trust) const;
  // Returns whether a correct server says that the update was executed in its session.
  bool report_execution(const Trust& trust) const;
  bool are_from_all(const Trust& trust) const;
  // Call it at the end of each retry period. Returns whether the client should give up.
  bool end_period(const Trust& trust);
  bool is_last_period() const { return is_last_period_; }

  // Returns an identifier that can still be opened, according to a correct server.
  std::uint64_t next_session(const Trust& trust) const;
  Error error(const Trust& trust) const;

 private:
  struct Refusal {
    bool repeatable = false;  // the update, in another session
    bool executed = false;
    std::uint64_t next_session = 0;
  };

  std::map<ServerIndex, Refusal> said_;
  bool is_last_period_ = false;
};

}  // namespace steward::client
