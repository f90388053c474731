// Helps a site that has fallen too far behind to take the state of other sites
// (docs/protocols/catch-up.md). It fetches the state that the logical
// machine wants, votes that it holds it, and delays the batch that installs it until it does. Not
// thread-safe.
#pragma once

#include <deque>
#include <optional>

#include "server/ordering/composed/timeout_votes.h"
#include "server/step/replicated_state.h"
#include "wire/client.pb.h"

namespace steward::ordering {

class SiteCatchUp {
 public:
  // All references outlive this object.
  SiteCatchUp(const EpochConfig& epoch, const site::LogicalMachine& machine,
              step::Transfers& transfers, TimeoutVotes& votes, step::Outbox& box)
      : epoch_(epoch), machine_(machine), transfers_(transfers), votes_(votes), box_(box) {}

  // Returns false if it keeps this batch, because that or an earlier one needs the state.
  bool admit(const agreement::Commit& commit);
  // The next kept batch that can be executed now. It drops those that a snapshot has covered.
  std::optional<agreement::Commit> take_ready();
  // Follows the fetch of the wanted state. If execution waits for that in vain, it asks the site
  // for its next checkpoint, which this server can fetch instead.
  void on_fetched(const step::Fetched& fetched);
  void finish_step();

  bool is_stalled() const { return !stalled_.empty(); }
  // Whether this server is behind its site, so that what waits here may have been executed.
  bool lags() const { return transfers_.is_fetching() || !stalled_.empty(); }
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  bool lacks_state(const wire::Batch& batch) const;
  void fetch_wanted_state();

  const EpochConfig& epoch_;
  const site::LogicalMachine& machine_;
  step::Transfers& transfers_;
  TimeoutVotes& votes_;
  step::Outbox& box_;
  std::deque<agreement::Commit> stalled_;
  std::uint32_t stalled_ticks_ = 0;  // of the fetch, since execution began to wait
  std::optional<Sequence> wanted_;   // the state that the machine wants
  bool has_started_ = false;
  std::uint64_t voted_generation_ = 0;  // of the state timer, when this server last voted
};

}  // namespace steward::ordering
