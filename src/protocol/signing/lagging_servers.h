// Tracks the servers that have not confirmed a share of the site's current epoch, so that scheduled
// renewals can pause before the site forgets deals that one of them needs. It is part of the
// replicated state (docs/protocols/site-keys.md#renewal). Not thread-safe.
#pragma once

#include <map>

#include "common/ids.h"
#include "crypto/site_key.h"
#include "wire/site.pb.h"

namespace steward::site {

class LaggingServers {
 public:
  // The site has left `epoch`, and `server` has not confirmed a share of the next one.
  void on_left_behind(ServerIndex server, crypto::ShareEpoch epoch);
  // The server asks for a share of `epoch`, so it is back and needs no earlier deals.
  void on_request(ServerIndex server, crypto::ShareEpoch epoch);
  void on_confirmed(ServerIndex server) { servers_.erase(server); }
  void clear() { servers_.clear(); }

  bool contains(ServerIndex server) const { return servers_.contains(server); }
  // Is the site waiting for a server whose last confirmed share is older than `epoch`?
  bool waits_before(crypto::ShareEpoch epoch) const;
  // Stops waiting for those servers until they confirm a share or ask for one.
  void waive_before(crypto::ShareEpoch epoch);

  void collect(wire::RefreshPage& page) const;
  void load(const wire::RefreshPage& page);

 private:
  struct Lag {
    crypto::ShareEpoch since = 0;
    bool waived = false;
  };

  std::map<ServerIndex, Lag> servers_;
};

}  // namespace steward::site
