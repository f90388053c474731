// Snapshots on their way between this server and its peers: asks for them (state_fetch.h) and gives
// them (state_donor.h), each with its timer. Not thread-safe.
#pragma once

#include <vector>

#include "server/state/transfer/routes.h"
#include "server/state/transfer/state_donor.h"
#include "server/state/transfer/state_fetch.h"
#include "server/step/outbox.h"

namespace steward::state {

class Transfer {
 public:
  struct Options {
    bool wide = false;            // as requests and answers say
    std::vector<ServerId> peers;  // those of its site, itself included, then others
    std::uint32_t near = 0;       // how many are of its site
    std::vector<Quorums> far;     // the other sites
    std::uint32_t faults = 0;     // of these
    std::uint32_t liars = 0;      // at most, of all that ask
    std::uint64_t rate_bytes_per_s = 0;
    std::uint64_t first_number = 0;  // of the first request
    FarOptions far_options;
  };
  // `routes` and `box` outlive it.
  Transfer(Options options, std::shared_ptr<records::Forest> forest, Routes& routes,
           step::Outbox& box);
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // Is this one of the servers that give each other these snapshots?
  bool knows(ServerId server) const;

  // --- given
  void keep(Sequence sequence, Pages pages);
  void keep_stored(Pages records) { donor_.keep_stored(std::move(records)); }
  void keep_initial(Pages records) { donor_.keep_initial(std::move(records)); }
  void retain_from(std::optional<Sequence> first) { donor_.retain_from(first); }
  void forget_before(Sequence sequence);
  void forget_all() { donor_.forget_all(); }
  const std::map<Sequence, Pages>& kept() const { return donor_.snapshots(); }
  void on(ServerId from, const wire::StateRequest& in);
  bool is_fetched_by(SiteId other_site) const;
  void on_donor_timer();
  std::uint64_t given_bytes() const { return donor_.given_bytes(); }

  // --- taken
  // What came of a step: pages to be staged; a whole snapshot; or `gone`: nobody gives any up to
  // this one.
  struct Outcome {
    PageMap fetched;
    Sequence gone = 0;
    std::optional<StateFetch::Snapshot> snapshot;
  };
  // `own`: what this server has; `from` is asked first.
  void fetch(const wire::StableCheckpoint& certificate, ServerId from);
  [[nodiscard]] Outcome on(ServerId from, const wire::StateAnswer& in, const Pages& own);
  [[nodiscard]] Outcome on_fetch_timer();
  void resume(PageMap fetched) { fetch_.resume(std::move(fetched)); }
  void stop() { fetch_.stop(); }
  void abandon() { fetch_.abandon(); }
  bool fetching() const { return fetch_.active(); }
  Sequence target() const { return fetch_.target(); }
  Sequence newest() const { return fetch_.newest(); }
  StateFetch::Progress progress() const { return fetch_.progress(); }

 private:
  ServerIndex index_of(ServerId server) const;
  void answer(StateDonor::Answers answers);
  void prepare_fetch();  // before each of its events
  Outcome perform(StateFetch::Actions actions);

  const bool wide_;
  const std::vector<ServerId> peers_;
  Routes& routes_;
  step::Outbox& box_;
  StateFetch fetch_;
  StateDonor donor_;
  bool fetch_timer_ = false;
  bool donor_timer_ = false;
};

}  // namespace steward::state
