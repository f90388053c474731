// What a client knows of the servers: who is connected, who answers, who is slow, and who was given
// an update in vain. Decides whom to ask, never what to believe. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "client/avoidance.h"
#include "client/entry_pace.h"
#include "client/trust.h"
#include "common/ids.h"
#include "common/time.h"

namespace steward::client {

class Servers {
 public:
  explicit Servers(Trust trust);

  void set_time(Duration time);  // of the host's monotonic clock

  // False: that is no news.
  bool connect(ServerIndex server);
  bool disconnect(ServerIndex server);
  // Those that answer requests, and the same with the trusted nodes.
  const std::set<ServerIndex>& connected() const { return answering_; }
  ServerList all_connected() const { return {connected_.begin(), connected_.end()}; }

  // Nothing can be ordered then, but the executors converge. A read is therefore repeated until its
  // deadline, and each round lasts a whole timeout.
  bool has_only_executors() const { return !answering_.empty() && !best(0); }

  void heard(ServerIndex server) { servers_[server].silent = false; }

  // It owes an answer: silent until it is heard.
  void await(ServerIndex server) { servers_[server].silent = true; }
  void await_all() {
    for (const ServerIndex server : connected_) await(server);
  }
  bool silent(ServerIndex server) const { return servers_[server].silent; }

  // Nothing came of an update that it alone got.
  void failed(ServerIndex server);
  void forgive_own_site();

  // The best one for an update; `turn` spreads requests over those that are as good.
  std::optional<ServerIndex> best(std::uint64_t turn) const;

  // The server for the first copy of an update, which is timed until end_update().
  std::optional<ServerIndex> begin_update(std::uint64_t update, std::uint64_t turn,
                                          std::size_t bytes);
  void end_update(std::uint64_t update, bool counts) { pace_.end(update, counts, time_); }
  bool is_slow(ServerIndex server, Duration time) const { return pace_.is_slow(server, time); }

  // Whom the next read goes to first: the quickest of the last that went to all. None: to all, as
  // now and then, and for a while after a few were not enough.
  std::vector<ServerIndex> next_readers();
  void were_quickest(std::vector<ServerIndex> servers) { readers_ = std::move(servers); }
  void few_failed() { reads_ = 0; }

 private:
  struct Server {
    bool silent = false;
    Avoidance after_failure;
  };

  // Those that are equally good, in the order of their indices from `turn` on.
  ServerList all_best(std::uint64_t turn) const;
  ServerIndex usual(std::uint64_t turn, const ServerList& equals) const;

  Trust trust_;
  std::vector<Server> servers_;
  std::size_t entries_ = 0;  // servers that take updates
  std::set<ServerIndex> connected_;
  std::set<ServerIndex> answering_;  // of these
  Duration time_{0};
  EntryPace pace_;  // of its own site
  // The last to have failed; also over a new connection, which costs a liar nothing.
  std::vector<ServerIndex> avoided_;
  std::vector<ServerIndex> readers_;
  std::uint64_t reads_ = 0;  // since a few have failed
};

}  // namespace steward::client
