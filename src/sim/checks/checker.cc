#include "sim/checks/checker.h"

#include <algorithm>

#include "common/features.h"
#include "sim/checks/steward_words.h"
#include "sim/checks/violation_observer.h"
#include "sim/exemptions.h"
#include "wire/client.pb.h"
#include "wire/offence.h"

namespace steward::sim {
namespace {

constexpr std::size_t kMaxViolations = 20;   // the first ones tell
constexpr std::size_t kMaxSlots = 16 << 10;  // votes of one server that are remembered

ViolationObserver violation_observer = nullptr;

}  // namespace

void observe_violations(ViolationObserver observer) { violation_observer = observer; }

Checker::Checker(std::shared_ptr<const crypto::KeyDirectory> keys, wire::Domain domain,
                 std::unique_ptr<StateMachine> reference, const state::ClientTable::Limits& table)
    : keys_(std::move(keys)),
      domain_(std::move(domain)),
      reference_(std::in_place, keys_, std::move(reference), table) {}

Checker::Checker(Checker& first, std::shared_ptr<const crypto::KeyDirectory> keys,
                 wire::Domain domain)
    : keys_(std::move(keys)), domain_(std::move(domain)), first_(first) {
  for (const auto& [server, spoken] : first.backed_up_) backed_up_[server] = {};
  if (first.effects_.bounds_volume()) effects_.bound_volume();
  for (SiteId site = 0; site < keys_->sites.size(); ++site) {
    if (first.sites_.distrusts(site)) sites_.distrust(site);
  }
}

Checker& Checker::begin_epoch(std::shared_ptr<const crypto::KeyDirectory> keys,
                              wire::Domain domain) {
  reference_->begin_epoch(keys);
  return *later_.emplace_back(new Checker(*this, std::move(keys), std::move(domain)));
}

void Checker::violation(std::string what) {
  if (&first_ != this) return first_.violation(std::move(what));
  // The observer comes first, because `hear_` may end the process.
  if (violation_observer != nullptr) violation_observer(what);
  if (hear_) hear_(what);
  if (violations_.size() < kMaxViolations) violations_.push_back(std::move(what));
}

void Checker::miss(Bound bound, std::string what) {
  if (&first_ != this) return first_.miss(bound, std::move(what));
  if (std::ranges::count(misses_, bound, &Miss::bound) > 0) return;
  if (!excuses_misses()) return violation(std::move(what));
  misses_.push_back({bound, std::move(what)});
}

void Checker::server_started(ServerId server) {
  executed_.erase(server);
  reached_.erase(server);
  sites_.server_started(server);
  effects_.server_started(server);
}

void Checker::server_refused(ServerId server, ServerId from, const std::string& why) {
  if (distrusts(server) || distrusts(from)) return;
  violation("no refusal: server " + to_string(server) + " refuses what server " + to_string(from) +
            " says: " + why);
}

void Checker::server_ordered(ServerId server, const step::Ordered& ordered) {
  if (distrusts(server) || !exemptions::own_order_is_checked(gone_back_.contains(server.site))) {
    return;
  }
  sites_.server_executed(server, ordered);
}

void Checker::server_sent(ServerId server, const step::Outgoing& outgoing) {
  learn_round(outgoing);
  if (const auto word = site_word_in(outgoing)) {
    count_wide(server, outgoing, word->body);
    return site_said(word->site, word->body);
  }
  note_proposal(server, outgoing);
  if (!exemptions::own_order_is_checked(gone_back_.contains(server.site))) return;
  sites_.server_sent(server, outgoing);
  if (const auto body = hierarchy_in(outgoing)) return server_said(server, *body, outgoing.body);
  const bool votes =
      outgoing.kind == wire::KIND_AGREEMENT || outgoing.kind == wire::KIND_VIEW_CHANGE;
  wire::AgreementMessage body;
  if (!votes || !body.ParseFromString(outgoing.body)) return;
  const auto voted = [&](const auto& vote) {
    server_voted(server, {vote.sequence(), body.message_case(), vote.view()}, vote.digest(),
                 outgoing.body);
  };
  if (body.has_pre_prepare()) voted(body.pre_prepare());
  if (body.has_prepare()) voted(body.prepare());
  if (body.has_commit()) voted(body.commit());
  if (body.has_proposal()) voted(body.proposal());
  if (body.has_accept()) voted(body.accept());
  if (body.has_checkpoint()) {
    const wire::Checkpoint& checkpoint = body.checkpoint();
    server_voted(server, {checkpoint.sequence(), body.message_case(), 0}, checkpoint.digest(),
                 outgoing.body);
  }
  if (body.has_view_change()) {
    View& promised = spoken_[server].promised;
    promised = std::max(promised, body.view_change().view());
  }
}

void Checker::server_heard(ServerId server, const Bytes& frame) {
  Spoken& spoken = spoken_[server];
  spoken.is_heard = true;
  // A vote may also arrive as a proof in another message.
  const auto is_in_frame = [&frame](const Bytes& body) { return frame.find(body) != Bytes::npos; };
  if (std::ranges::none_of(spoken.unheard, is_in_frame)) return;
  spoken.is_vote_heard = true;
  spoken.unheard.clear();
}

void Checker::server_backed_up(ServerId server) {
  for (const auto& later : later_) later->server_backed_up(server);
  Spoken& spoken = spoken_[server];
  spoken.is_heard = spoken.is_vote_heard = false;
  spoken.unheard.clear();
  backed_up_[server] = spoken;
}

void Checker::server_rolled_back(ServerId server) {
  for (const auto& later : later_) later->server_rolled_back(server);
  const auto before = backed_up_.find(server);
  Spoken& spoken = spoken_[server];
  const bool may_recover = before == backed_up_.end() || spoken.is_heard;
  if (before != backed_up_.end() && exemptions::forgets_votes_since_copy(spoken.is_vote_heard)) {
    spoken = before->second;
  }
  spoken.is_heard = may_recover;
  spoken.is_copy = true;
  if (may_recover) spoken.promised = 0;
}

void Checker::server_lost_memory(ServerId server) {
  for (const auto& later : later_) later->server_lost_memory(server);
  Spoken& spoken = spoken_[server];
  spoken.promised = 0;
  if (!spoken.votes.empty()) spoken.forgotten = spoken.votes.rbegin()->first.sequence;
}

void Checker::site_lost_memory(SiteId site) {
  for (const auto& later : later_) later->site_lost_memory(site);
  std::erase_if(spoken_, [site](const auto& entry) { return entry.first.site == site; });
  for (ServerIndex i = 0; site < keys_->sites.size() && i < keys_->sites[site].servers.size();
       ++i) {
    spoken_[{site, i}].is_copy = true;
  }
  sites_.site_lost_memory(site);
}

void Checker::server_regained_disk(ServerId server) {
  for (const auto& later : later_) later->server_regained_disk(server);
  spoken_[server].forgotten = 0;
}

void Checker::site_went_back(SiteId site) {
  site_lost_memory(site);
  gone_back_.insert(site);
  for (const auto& later : later_) later->gone_back_.insert(site);
}

void Checker::note_proposal(ServerId server, const step::Outgoing& outgoing) {
  wire::AgreementMessage body;
  if (outgoing.kind != wire::KIND_AGREEMENT || !outgoing.attachment ||
      !body.ParseFromString(outgoing.body) || !body.has_pre_prepare()) {
    return;
  }
  const auto& proposal = body.pre_prepare();
  std::map<Slot, Bytes>& earlier = proposals_[server];
  const Slot slot{proposal.sequence(), body.message_case(), proposal.view()};
  if (earlier.emplace(slot, proposal.digest()).first->second != proposal.digest()) {
    proposed_twice_.insert(server);
  }
  if (earlier.size() > kMaxSlots) earlier.erase(earlier.begin());
}

void Checker::server_voted(ServerId server, const Slot& slot, const Bytes& digest,
                           const Bytes& body) {
  Spoken& spoken = spoken_[server];
  const auto where = [&] {
    return "server " + to_string(server) + ", sequence " + std::to_string(slot.sequence) +
           ", view " + std::to_string(slot.view);
  };
  const auto [vote, first] = spoken.votes.emplace(slot, digest);
  // The votes of a server that is alone in its site never arrive, and would pile up.
  const bool may_be_heard = keys_->sites[server.site].servers.size() > 1;
  if (first && may_be_heard && !spoken.is_vote_heard && backed_up_.contains(server)) {
    spoken.unheard.insert(body);
  }
  if (slot.sequence <= spoken.forgotten) {
    violation("one word: " + where() + " votes although it forgot what it voted for up to " +
              std::to_string(spoken.forgotten));
  }
  if (!first && vote->second != digest) violation("one word: " + where() + " voted twice");
  const bool about_view = slot.type != wire::AgreementMessage::kCheckpoint;
  if (first && about_view && slot.view < spoken.promised) {
    violation("one word: " + where() + " voted below its promise of " +
              std::to_string(spoken.promised));
  }
  if (spoken.votes.size() > kMaxSlots) spoken.votes.erase(spoken.votes.begin());
}

void Checker::server_status(ServerId server, const wire::StatusReply& status) {
  if (distrusts(server)) return;
  Reached& reached = reached_[server];
  const bool back = status.local_view() < reached.view || status.local_stable() < reached.stable ||
                    status.sequence() < reached.executed;
  if (back) violation("no going back: server " + to_string(server) + " did");
  const bool may_drop_view =
      status.local_changing() &&
      exemptions::may_drop_view_change(spoken_[server].is_copy, status.silent().empty());
  reached = {may_drop_view ? reached.view : status.local_view(), status.local_stable(),
             status.sequence()};
  if (!exemptions::owes_quick_failover(Rules(status.rules())) &&
      (status.local_changing() || status.wide_changing())) {
    views_left_alone_[server] = {status.local_view(), status.wide_view()};
  }
  sites_.server_status(server, status);
  for (const SiteId site : status.fork().sites()) {
    if (sites_.distrusts(site) || sites_.distrusts(server.site)) continue;
    violation("no fork: server " + to_string(server) + " reports another state at site " +
              std::to_string(site));
  }
  for (const wire::Evidence& evidence : status.evidence()) {
    const ServerId accused{server.site, evidence.server()};
    const bool guilty =
        evidence.has_site() ? sites_.distrusts(evidence.site()) : distrusts(accused);
    // The leader of a site that has gone back really has proposed twice for one place.
    const Checker& then = evidence.has_epoch() ? first_.of_epoch(evidence.epoch()) : *this;
    const bool has_forked =
        !evidence.has_site() && then.proposed_twice_.contains(accused) &&
        evidence.offence() == wire::OFFENCE_TWO_PROPOSALS &&
        !exemptions::own_order_is_checked(then.gone_back_.contains(server.site));
    if (guilty || has_forked) continue;
    violation("no slander: server " + to_string(server) + " says that " +
              (evidence.has_site() ? "site " + std::to_string(evidence.site())
                                   : "server " + to_string(accused)) +
              " " + wire::to_string(evidence.offence()));
  }
}

bool Checker::is_left_behind(ServerId server, const wire::StatusReply& status) const {
  const auto left = views_left_alone_.find(server);
  if (left == views_left_alone_.end()) return false;
  const auto [local, wide] = left->second;
  return (status.local_changing() && status.local_view() == local) ||
         (status.wide_changing() && status.wide_view() == wide);
}

void Checker::server_executed(ServerId server, const step::Executed& executed) {
  if (distrusts(server)) return;
  const Sequence sequence = executed.sequence;
  const std::string where =
      "server " + to_string(server) + ", sequence " + std::to_string(sequence);
  // A snapshot may jump forward.
  const auto last = executed_.find(server);
  if (last != executed_.end() && sequence <= last->second) {
    violation("order: " + where + " executed after " + std::to_string(last->second));
  }
  executed_[server] = sequence;
  const auto [batch, first] = first_.batches_.emplace(sequence, executed.batch->digest);
  if (!first) {
    if (batch->second != executed.batch->digest) {
      violation("agreement: " + where + " executed another batch than an earlier server");
    }
    return;
  }
  if (sequence != first_.agreed_ + 1) violation("order: " + where + " came before its predecessor");
  first_.agreed_ = sequence;
  first_.reference_->begin_batch();
  for (const Bytes& item : executed.batch->items) execute_update(sequence, item);
  first_.reference_->end_batch();
}

void Checker::execute_update(Sequence sequence, const Bytes& signed_update) {
  wire::SignedUpdate outer;
  wire::Update update;
  const auto is_signed = [&](const auto& statement) {
    return keys_->signatures->verify(update.client(), statement(domain_, outer.update()),
                                     outer.signature());
  };
  const bool valid = outer.ParseFromString(signed_update) &&
                     update.ParseFromString(outer.update()) &&
                     (keys_->is_client(update.client()) ||
                      (keys_->find_server(update.client()) && update.payload().empty())) &&
                     (is_signed(wire::client_statement) || is_signed(wire::whole_update_statement));
  if (!valid) {
    violation("validity: sequence " + std::to_string(sequence) + " holds what no client signed");
    return;
  }
  if (!keys_->is_client(update.client())) {
    if (!update.renewal().empty()) return;  // It must change nothing that a client can see.
    ++first_.clock_reports_;
    return first_.reference_->report_clock(sequence, update, config_, *keys_);
  }
  auto result = first_.reference_->execute(sequence, update, outer.update(),
                                           keys_->is_reader(update.client()));
  if (!result) return;
  ++first_.updates_;
  first_.outcomes_.insert({crypto::sha256(update.payload()), {sequence, std::move(*result)}});
}

void Checker::server_at(ServerId server, Sequence sequence, const crypto::Digest& state) {
  if (distrusts(server)) return;
  const auto [known, first] = states_.emplace(sequence, state);
  if (first) return;
  ++first_.digests_compared_;
  if (known->second != state) {
    violation("agreement: server " + to_string(server) + " has another state after sequence " +
              std::to_string(sequence));
  }
}

bool Checker::clients_waited(std::vector<Duration> longest, Duration allowed) {
  if (longest.empty()) return true;
  std::sort(longest.begin(), longest.end());
  const Duration median = longest[longest.size() / 2];
  if (longest.back() <= std::max(allowed, kUnfair * median)) return true;
  miss(Bound::kFairness, "fairness: a client has waited " +
                             std::to_string(longest.back().count() / 1000) + " ms, more than " +
                             std::to_string(allowed.count() / 1000) + " ms and than " +
                             std::to_string(kUnfair) + " times the median of clients, which is " +
                             std::to_string(median.count() / 1000) + " ms");
  return false;
}

void Checker::update_completed(const Bytes& payload, const Bytes& result, Sequence sequence) {
  const auto [first, end] = outcomes_.equal_range(crypto::sha256(payload));
  if (first == end) {
    return violation(
        "exactly once: a client was told of an update that was not executed, or twice");
  }
  auto outcome = std::find_if(first, end, [&](const auto& one) {
    return one.second.sequence == sequence && one.second.result == result;
  });
  if (outcome == end) {
    outcome = first;
    violation("exactly once: the reply from sequence " + std::to_string(sequence) +
              " is not what the history gives at " + std::to_string(outcome->second.sequence));
  }
  outcomes_.erase(outcome);
}

}  // namespace steward::sim
