// A site of one server, which runs the real core of the Steward protocol. Its writes are durable at
// once, and it gets a missing batch as soon as it asks. Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "bounds.h"
#include "inputs.h"
#include "protocol/steward/history.h"

namespace steward::schedules::global {

// What the search needs to know about a site.
struct Summary {
  SiteId site = 0;
  hierarchy::ViewPair view;
  bool leads = false;
  bool is_constrained = false;
  // The site has its constraint, and the bounds leave it no further local view.
  bool is_settled = false;
  Sequence next = 0;  // A new batch would get this number. It is 0 if the site cannot propose.
  std::vector<std::string> executed;
  std::map<Sequence, View> proposals;  // These are the global views of the Proposals that it holds.
};

class Site {
 public:
  // The bounds and the inputs must outlive the site.
  Site(SiteId self, const Bounds& bounds, Inputs& inputs);

  // Returns the messages that the site signs. The search decides when they arrive, even here.
  std::vector<Id> take(Id id);

  Summary summary() const;
  // Sites with equal keys are expected to behave alike. The core cannot save its memory, so the key
  // has the messages that it keeps there instead. SiteStates::check_merges tests this expectation.
  std::string key() const;

 private:
  struct Stored {
    Bytes data;
    View written_in = 0;
  };

  void start();
  hierarchy::Event event_of(const Input& input);
  void perform(const hierarchy::Actions& actions);
  void send(const hierarchy::Send& send);
  void sign(const hierarchy::Sign& sign);
  void execute(const agreement::Commit& commit);
  void remember(Id id);
  Sequence next() const;
  std::vector<agreement::Record> records() const;
  hierarchy::History history() const;

  const SiteId self_;
  const Bounds& bounds_;
  Inputs& inputs_;
  std::unique_ptr<hierarchy::Core> core_;
  std::map<std::pair<Sequence, std::uint8_t>, Stored> disk_;
  std::vector<std::string> executed_;
  std::deque<hierarchy::Event> queue_;
  std::vector<Id> signed_;

  // These mirror the core's memory since its start.
  hierarchy::ViewPair view_;
  std::map<std::tuple<Kind, SiteId, Sequence>, Id> kept_;
  Bytes local_view_change_;  // This is its NewLocalView in `view_`, or else its report.
  bool has_constructed_ = false;
  bool was_asked_ = false;  // It has not answered a request for that report yet.
};

}  // namespace steward::schedules::global
