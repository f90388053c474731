// Holders remembers which servers were given one signed update and have not denied that they hold
// it, and decides whether another one needs a copy (docs/protocols/repeats.md#clients). It is not
// thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "client/trust.h"

namespace steward::client {

class Holders {
 public:
  // The copy leaves after the inquiry with this number.
  void add(ServerIndex server, std::uint64_t last_inquiry) {
    holders_.insert(server);
    if (!last_copies_.insert_or_assign(server, last_inquiry).second) repeated_.insert(server);
  }
  // A server gets the update again at most once in a period, however often it is asked.
  void begin_period() { repeated_.clear(); }
  // Returns whether it was a holder.
  bool remove(ServerIndex server) { return holders_.erase(server) > 0; }
  // The server lacks the update, according to its answer to this inquiry, or unasked if that is 0.
  // Returns false if the inquiry has left before the server's last copy, and so says nothing.
  bool deny(ServerIndex server, std::uint64_t inquiry);

  bool empty() const { return holders_.empty(); }
  // Whether a copy for this server brings a late update nearer to having a holder that works.
  bool should_include(ServerIndex server, const Trust& trust) const;

 private:
  std::set<ServerIndex> holders_;
  std::set<ServerIndex> repeated_;
  std::map<ServerIndex, std::uint64_t> last_copies_;
};

}  // namespace steward::client
