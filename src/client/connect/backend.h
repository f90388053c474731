// What stands behind a gateway: something that executes updates in order and answers reads. The
// real one speaks to a cluster and believes only what enough servers say.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/result.h"
#include "common/time.h"
#include "wire/signals.h"

namespace steward::connect {

// A request fails if it has no answer after this time, unless its sender chooses another.
inline constexpr Duration kRequestDeadline = 60s;

// The agreed result and the sequence of the state that it came from.
struct Answer {
  Sequence sequence = 0;
  Bytes result;
  std::string proof = {};  // Only prove() gives one, and only for a read that can be proved.
};

class Backend {
 public:
  // Called exactly once, on the gateway's thread, never from inside submit or query.
  using Callback = std::function<void(Result<Answer>)>;

  virtual ~Backend() = default;

  // wire/pack.h describes a payload that is `packed`, and its result.
  // Any number may be under way; their order among each other is open. After a failure the update
  // may or may not have been executed. It is signed again whenever it misses its window.
  virtual void submit(Bytes payload, bool packed, Callback done) = 0;
  // The update has no window, and its result is awaited however long that takes. A backend that has
  // deadlines overrides it.
  virtual void submit_without_deadline(Bytes payload, bool packed, Callback done) {
    submit(std::move(payload), packed, std::move(done));
  }
  // The update has one window, around this moment. If it misses that, it fails with kOutsideWindow,
  // and is never executed. A backend that has windows overrides it.
  virtual void submit_once(Bytes payload, bool packed, bool has_deadline, Callback done) {
    if (has_deadline) return submit(std::move(payload), packed, std::move(done));
    submit_without_deadline(std::move(payload), packed, std::move(done));
  }
  // The payload changes nothing, so it may be executed several times, and the servers do not keep
  // its result at the expense of others.
  virtual void order_read(Bytes payload, bool packed, Callback done) {
    submit(std::move(payload), packed, std::move(done));
  }

  // It orders a read, and has the servers sign its reply (docs/protocols/proofs.md).
  virtual void prove(Bytes payload, Bytes /*nonce*/, Callback done) {
    order_read(std::move(payload), false, std::move(done));
  }

  // Answered from a state at or after `min_sequence`.
  virtual void query(Bytes payload, bool packed, Sequence min_sequence, Callback done) = 0;
  // The answer includes every update that has completed anywhere. A backend whose queries can lag
  // overrides it.
  virtual void query_linearizable(Bytes payload, bool packed, Sequence min_sequence,
                                  Callback done) {
    query(std::move(payload), packed, min_sequence, std::move(done));
  }
  // Whether such a query is likely to need no ordering now. Otherwise it had better wait among the
  // updates, so that it does not hold up other queries while nothing can be ordered.
  virtual bool tries_quorum_reads() { return false; }

  // The result is the signal's value (wire::decode_signal). It comes as soon as that is `at_least`,
  // but a lower value or a failure may come after some seconds. The caller may then ask again at
  // once.
  virtual void await_signal(wire::SignalWait wait, Callback done) = 0;

  // Whether an update crosses the wide area, where many are under way at once.
  virtual bool is_wide() const = 0;
  // Whether the cluster keeps the Accountability Graph, as far as is known by now. It is nullopt if
  // the backend follows no configuration.
  virtual std::optional<bool> keeps_graph() const { return std::nullopt; }

  // What INFO shows of it: names as in INFO (lower case, underscores) and values.
  virtual std::vector<std::pair<std::string, std::string>> facts() const = 0;
};

}  // namespace steward::connect
