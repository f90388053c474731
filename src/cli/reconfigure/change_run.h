// An operator's part in one change of the configuration: proposing it, asking the members until all
// are ready, finishing it, and waiting until it is in force (docs/protocols/epochs.md).
// Progress goes to standard error.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "cli/client/site_client.h"
#include "cli/client/witnesses.h"
#include "client/connect/server_poll.h"
#include "protocol/epochs/kept_key.h"
#include "protocol/epochs/progress.h"

namespace steward::cli {

class ChangeRun {
 public:
  using Clock = std::chrono::steady_clock;

  // Fails unless the client is an operator. `via` is the name or number of the only site through
  // which steps are ordered, or empty.
  static Result<std::unique_ptr<ChangeRun>> open(const OperatorOptions& options,
                                                 const std::string& via);

  const process::OwnClient& own() const { return own_; }
  const epochs::Chain& chain() const { return own_.chain; }
  // The members of the current epoch that did not answer or did not vote when it was opened.
  const std::set<Bytes>& silent() const { return silent_; }
  const Statuses& statuses() const { return statuses_; }  // from the same time
  // Counts all members of this site as silent.
  void leave_out(SiteId site);
  // Asks the members of the newest epoch again.
  Statuses ask_for_statuses();

  // What a correct server of this site said about its shares at that time.
  epochs::RenewedShares shares_of(SiteId site) const;

  // The page as a correct member shows it, without ordering anything. It fails if the members run
  // with another cluster file, because a change would replace theirs unnoticed.
  Result<wire::ChangePage> look();
  // Chooses the order in which sites are tried. Those that `next` lacks come last, and before them
  // those that are cut off or have too many `absent` members.
  void choose_sites(const ClusterConfig& next, const std::set<Bytes>& absent);
  // The same, so that steps avoid a site which this change removes or does not wait for.
  void avoid_sites_left_out(const epochs::Proposal& proposal);
  // The change with these members absent too. If that is too many, those that have returned since
  // it was drafted are awaited again.
  Result<epochs::Proposal> with_absent(const epochs::Proposal& proposal,
                                       const std::set<Bytes>& further);
  // Orders an empty step, and returns the cluster's page.
  Result<wire::ChangePage> mark();
  // Signs an encoded Change and orders it. Returns the page after it.
  Result<wire::ChangePage> propose(Bytes change);
  // Asks for the withdrawal of the change with this serial number. Returns the page after that.
  Result<wire::ChangePage> withdraw(std::uint64_t serial);
  // Fails with kUnhealthy if the change is still pending at `deadline`.
  Status bring_into_force(epochs::Proposal proposal, std::optional<Clock::time_point> deadline);

 private:
  explicit ChangeRun(process::OwnClient own) : own_(std::move(own)), poll_(*own_.signer) {}

  Status survey();
  Result<Bytes> submit(const Bytes& step);
  Result<wire::ChangeResult> execute(const wire::ChangeStep& step);
  Result<wire::ChangePage> order(const wire::ChangeStep& step);
  wire::ChangeStep step_for(Bytes change) const;
  Result<epochs::Proposal> if_tolerated(const epochs::Proposal& proposal,
                                        std::set<Bytes> absent) const;
  void leave_out_silent(const epochs::Progress& progress, epochs::Proposal& proposal);
  Result<epochs::Progress> await_mark(const epochs::Proposal& proposal,
                                      std::optional<Clock::time_point> deadline);
  Result<wire::AllReady> await_members(epochs::Proposal& proposal,
                                       std::optional<Clock::time_point> deadline);
  void add_absent_tickets(const epochs::Proposal& proposal, wire::AllReady& ready);
  Status finish(const epochs::Proposal& proposal, const wire::AllReady& ready);
  Status await_next_epoch(const epochs::Proposal& proposal,
                          std::optional<Clock::time_point> deadline);
  void await_voters(const epochs::Proposal& proposal);
  void show(const epochs::Progress& progress);

  process::OwnClient own_;
  connect::ServerPoll poll_;
  std::string via_;
  std::deque<std::string> sites_;       // by name, in the order in which they are tried
  std::unique_ptr<SiteClient> client_;  // of the first of them, or null
  Statuses statuses_;                   // when it was opened
  std::set<Bytes> silent_;
  std::uint64_t turn_ = 0;                           // this operator's, at the last step
  std::map<Bytes, Clock::time_point> silent_since_;  // the members that the change waits for
  std::string shown_refusal_;                        // why it cannot go on without them
  std::map<Bytes, std::string> shown_;  // why each member was last said to be waited for
};

}  // namespace steward::cli
