// Has the small requests of many connections travel as one, under one signature
// (docs/protocols/clients.md#client-side-batching). What is asked in one turn of the event loop
// leaves together. While packs of its kind are under way the next one gathers until they are
// answered, or for a moment.
//
// On the host's thread. Made with make_shared; `backend` and `seen` outlive it.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "client/connect/backend.h"
#include "common/time.h"
#include "gateway/host.h"

namespace steward::gateway {

class Packer : public std::enable_shared_from_this<Packer> {
 public:
  // Only alike ones share: nobody waits for heavier ones, and the short result of a write is not
  // forgotten with a long one.
  struct Kind {
    bool update = false;
    bool heavy = false;
    bool reads_values = false;
    bool has_deadline = true;      // Only an update can do without.
    bool is_linearizable = false;  // It is set only for a query.
    bool is_ordered_read = false;  // It is set only for an update.
    bool is_signed_once = false;   // It is set only for a write, as in Backend::submit_once.
    auto operator<=>(const Kind&) const = default;
  };

  // `seen`: reads are answered from no older state.
  Packer(Host& host, connect::Backend& backend, const Sequence& seen)
      : host_(host), backend_(backend), seen_(seen) {}

  // `done` is called as the backend would.
  void add(Kind kind, Bytes payload, connect::Backend::Callback done);
  void send_alone(Kind kind, Bytes payload, connect::Backend::Callback done);

 private:
  struct Part {
    Bytes payload;
    connect::Backend::Callback done;
  };
  struct Line {
    std::vector<Part> parts;
    Instant began{};  // The first of them was added then.
    std::size_t bytes = 0;
    std::size_t under_way = 0;
    std::size_t expected = 0;  // have just been answered, and have not asked again yet
    Host::Timer timer;
  };

  void flush_after(Duration pause, Kind kind);
  void give_back(std::vector<Part> parts);
  void landed(Kind kind, std::size_t parts);
  void flush(Kind kind);
  void send(Kind kind, Bytes payload, bool packed, connect::Backend::Callback done);
  void unpack(Kind kind, std::vector<Part>& parts, Duration took, Result<connect::Answer> answer);

  Host& host_;
  connect::Backend& backend_;
  const Sequence& seen_;
  std::map<Kind, Line> lines_;
};

}  // namespace steward::gateway
