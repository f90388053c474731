#include "cluster.h"

#include <algorithm>
#include <string_view>

#include "site_states.h"

namespace steward::schedules::global {
namespace {

enum class Mode : Move { kPlain, kWithheld };

struct Choice {
  SiteId site = 0;
  Mode mode = Mode::kPlain;
  Id input = 0;
};

Move pack(const Choice& choice) {
  return Move{choice.input} << 4U | static_cast<Move>(choice.mode) << 2U | choice.site;
}
Choice unpack(Move move) { return {move & 3U, static_cast<Mode>(move >> 2U & 3U), move >> 4U}; }

// A state has the state of each site, and then the sorted messages that can still arrive.
constexpr SiteId kFirstMessage = kSites;

std::u32string_view messages_of(const State& state) {
  return std::u32string_view(state).substr(kFirstMessage);
}

// Can the site have a use for this message, now or later?
bool may_need(const Summary& site, const Input& message) {
  if (message.sequence > 0) return message.sequence > site.executed.size();
  if (message.kind != Kind::kAru && message.view % kSites != site.site) return false;
  return message.view > site.view.global || (message.view == site.view.global && !site.is_settled);
}

class Cluster : public System {
 public:
  explicit Cluster(const Bounds& bounds) : bounds_(bounds), sites_(bounds_, inputs_) {
    for (View view = 0; view < bounds.global_views; ++view) {
      elections_.push_back(inputs_.election(view));
    }
  }

  State initial() override { return {0, 1, 2}; }

  std::vector<Move> free_moves(const State& state) override {
    std::vector<Move> moves;
    for (SiteId site = 0; site < kSites; ++site) {
      for_each_input(state, site, [&](Id input) {
        // A step that is still unknown may fail, which apply has to report with its move.
        const Step* step = sites_.known_step(state[site], input);
        const bool is_idle = step != nullptr && step->next == state[site] && step->messages.empty();
        if (!is_idle) moves.push_back(pack({site, Mode::kPlain, input}));
      });
    }
    return moves;
  }

  std::vector<Move> faults(const State& state) override {
    std::vector<Move> moves;
    for (SiteId site = 0; site < kSites; ++site) {
      const auto withhold = [&](Id input) {
        const Step* step = sites_.known_step(state[site], input);
        if (step != nullptr && step->messages.empty()) return;
        moves.push_back(pack({site, Mode::kWithheld, input}));
      };
      for_each_input(state, site, withhold);
      moves.push_back(pack({site, Mode::kPlain, restart_}));
      withhold(restart_);
      const Summary& now = sites_[state[site]];
      if (now.leads && !now.is_constrained && now.view.local > 0) {
        moves.push_back(pack({site, Mode::kWithheld, report_request_}));
      }
    }
    return moves;
  }

  std::optional<State> apply(const State& state, Move move) override {
    State next = state;
    deliver(next, unpack(move));
    drop_useless_messages(next);
    return next;
  }

  void check(const State& state) override {
    bool is_finished = true;
    for (SiteId site = 0; site < kSites; ++site) {
      const auto& one = sites_[state[site]].executed;
      const auto& other = sites_[state[(site + 1) % kSites]].executed;
      const auto [here, there] = std::ranges::mismatch(one, other);
      if (here != one.end() && there != other.end()) {
        throw Violation("The sites have forked: one executed " + *here + ", another " + *there +
                        ".");
      }
      if (bounds_.has_opening && !one.empty() && one.front() != kEmptyBatch) {
        throw Violation("A site has executed " + one.front() + " as the opening batch.");
      }
      is_finished &= one.size() == bounds_.sequences;
    }
    note(Witness::kAllExecuted, is_finished);
    if (!is_finished && is_stuck(state)) throw Violation("The sites are stuck.");
  }

  std::string describe_move(const State& /*before*/, Move move) const override {
    const Choice choice = unpack(move);
    const std::string who = "Site " + std::to_string(choice.site) + " ";
    return who + inputs_[choice.input].text +
           (choice.mode == Mode::kWithheld ? ", and does not see what it signs." : ".");
  }

  std::string describe_state(const State& state) const override {
    std::string text;
    for (SiteId site = 0; site < kSites; ++site) {
      const Summary& now = sites_[state[site]];
      text += "[views " + std::to_string(now.view.global) + "." + std::to_string(now.view.local);
      for (const std::string& name : now.executed) text += " " + name;
      text += "]";
    }
    return text;
  }

  const SiteStates& sites() const { return sites_; }
  const std::set<Witness>& witnesses() const { return witnesses_; }

 private:
  template <class Visit>
  void for_each_input(const State& state, SiteId site, const Visit& visit) const {
    const Summary& now = sites_[state[site]];
    bool has_proposed = false;
    for (const Id id : messages_of(state)) {
      const Input& message = inputs_[id];
      if (is_deliverable(now, message)) visit(id);
      has_proposed |= message.kind == Kind::kProposal && message.view == now.view.global &&
                      message.sequence == now.next;
    }
    // A site that can use a number twice in one global view is offered another batch.
    if (now.next > 0 && now.next <= bounds_.sequences) visit(has_proposed ? other_batch_ : batch_);
    if (now.leads && now.view.local + 1 < bounds_.local_views) visit(local_timeout_);
    const View first = bounds_.delivers_everything ? 1 : now.view.global + 1;
    for (View view = first; view < bounds_.global_views; ++view) visit(elections_[view]);
  }

  // An Accept that overtakes its Proposal only waits for it, so it may as well arrive later.
  bool is_deliverable(const Summary& site, const Input& message) const {
    if (message.kind == Kind::kNewLocalView && message.signer != site.site) return false;
    if (bounds_.delivers_everything) return true;
    if (!may_need(site, message)) return false;
    if (message.kind != Kind::kAccept) return true;
    const auto held = site.proposals.find(message.sequence);
    return held != site.proposals.end() && held->second == message.view;
  }

  void deliver(State& state, const Choice& choice) {
    const Step& step = sites_.step(state[choice.site], choice.input);
    state[choice.site] = step.next;
    for (const Id id : step.messages) {
      const auto at = std::lower_bound(state.begin() + kFirstMessage, state.end(), id);
      if (at == state.end() || *at != id) {
        state.insert(at, id);
        note_vote(state, inputs_[id]);
      }
      if (choice.mode == Mode::kPlain && is_deliverable(sites_[state[choice.site]], inputs_[id])) {
        deliver(state, {choice.site, choice.mode, id});
      }
    }
  }

  void drop_useless_messages(State& state) const {
    if (bounds_.delivers_everything) return;
    const auto is_useless = [&](Id id) {
      return std::none_of(state.begin(), state.begin() + kSites,
                          [&](Id site) { return may_need(sites_[site], inputs_[id]); });
    };
    state.erase(std::remove_if(state.begin() + kFirstMessage, state.end(), is_useless),
                state.end());
  }

  bool is_stuck(const State& state) {
    bool moves = false;
    for (SiteId site = 0; site < kSites && !moves; ++site) {
      for_each_input(state, site, [&](Id input) {
        moves = moves || sites_.step(state[site], input).next != state[site];
      });
    }
    return !moves;
  }

  void note_vote(const State& state, const Input& vote) {
    if (vote.kind == Kind::kProposal) {
      const auto is_rival = [&](Id id) {
        return inputs_[id].sequence == vote.sequence && inputs_[id].batch != vote.batch;
      };
      note(Witness::kBatchReplaced, std::ranges::any_of(messages_of(state), is_rival));
      note(Witness::kProposalInLaterLocalView, sites_[state[vote.signer]].view.local > 0);
    }
    if (vote.kind != Kind::kAccept) return;
    if (vote.batch == kEmptyBatch) {
      const bool opens = bounds_.has_opening && vote.sequence == 1;
      return note(opens ? Witness::kOpeningInLaterView : Witness::kGapFilled, vote.view > 0);
    }
    const bool is_new = vote.batch.starts_with(batch_name(vote.view, vote.sequence));
    note(Witness::kBatchCarriedOver, !is_new);
    note(Witness::kNewBatchInLastView, is_new && vote.view + 1 == bounds_.global_views);
  }

  void note(Witness witness, bool is_reached) {
    if (is_reached) witnesses_.insert(witness);
  }

  const Bounds bounds_;
  Inputs inputs_;
  SiteStates sites_;
  std::vector<Id> elections_;  // The index is the global view.
  const Id batch_ = inputs_.action(Kind::kBatch, "proposes a batch");
  const Id other_batch_ = inputs_.action(Kind::kOtherBatch, "proposes a batch once more");
  const Id local_timeout_ = inputs_.action(Kind::kLocalTimeout, "changes its local view");
  const Id report_request_ = inputs_.action(Kind::kReportRequest, "is asked for a local report");
  const Id restart_ = inputs_.action(Kind::kRestart, "restarts");
  std::set<Witness> witnesses_;
};

}  // namespace

Findings explore(const Bounds& bounds, const Limits& limits) {
  Cluster cluster(bounds);
  Outcome outcome = search(cluster, limits);
  try {
    if (outcome.failure.empty()) cluster.sites().check_merges();
  } catch (const Violation& violation) {
    outcome.failure = violation.what();
  }
  return {std::move(outcome), cluster.sites().size(), cluster.witnesses()};
}

}  // namespace steward::schedules::global
