#include "sim/attacks/attacks_pace.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "sim/checks/steward_words.h"
#include "wire/pace.pb.h"
#include "wire/site.pb.h"

namespace steward::sim {
namespace {

constexpr Duration kReadDebtsEvery = 100ms;
constexpr Duration kLateEchoAnswer = 50ms;
constexpr Duration kFalseAlarmEvery = 50ms;
constexpr std::int64_t kPausesInDelay = 4;  // of a leader with tiny batches
constexpr std::size_t kMostOldUpdates = 256;
constexpr std::size_t kMostPaddedProposals = 256;
constexpr std::size_t kUpdatesInFalseAlarm = 8;

constexpr std::array kTacticNames{"late proposals",     "late commits",      "tiny batches",
                                  "padded batches",     "one follower",      "late forwarder",
                                  "late acks",          "late peer",         "late entry",
                                  "late for all sites", "late for one site", "late representative"};

bool is_link_tactic(Tactic tactic) {
  return tactic == Tactic::kForwarder || tactic == Tactic::kAcknowledgements ||
         tactic == Tactic::kPeer;
}

bool is_site_tactic(Tactic tactic) {
  return tactic == Tactic::kLeaderSite || tactic == Tactic::kOneSite;
}

// The attacker holds a role in `site`. Only a link has another site as its `end`.
struct Office {
  Tactic tactic;
  SiteId site = 0;
  SiteId end = 0;
  auto operator<=>(const Office&) const = default;
};

template <class Value>
Value nth_largest(std::vector<Value> values, std::size_t n) {
  std::ranges::sort(values, std::greater());
  return values[std::min(n, values.size()) - 1];
}

// This is what the correct servers think of a holder.
struct Verdict {
  double spent = 0;  // Enough servers to replace the holder have seen this part of its budget go.
  Duration beat{0};
};

// Representatives of all sites share one allowance, because an update is timed from end to end.
bool is_debt_of(const Office& office, SiteId judge, const wire::RoleDebt& debt) {
  if (is_site_tactic(office.tactic)) {
    return debt.role() == wire::ROLE_LEADER_SITE && debt.site() == office.site;
  }
  if (is_link_tactic(office.tactic)) {
    return debt.role() == wire::ROLE_LINK && debt.site() == office.end;
  }
  return debt.role() == wire::ROLE_LEADER && debt.site() == judge;
}

std::optional<Verdict> read_verdict(const Cluster& cluster, const Office& office,
                                    const ClusterConfig& config) {
  const bool all_judge = is_site_tactic(office.tactic) || office.tactic == Tactic::kRepresentative;
  std::map<SiteId, std::vector<double>> spent;
  Duration beat{0};
  for (const auto& [id, machine] : cluster.machines()) {
    const bool judges = (all_judge || id.site == office.site) && id.site < config.sites.size();
    if (!judges || !machine->running() || machine->is_corrupt()) continue;
    const wire::StatusReply status = machine->server().status();
    beat = std::max(beat, Duration(status.pace().beat_us()));
    for (const wire::RoleDebt& debt : status.pace().debts()) {
      if (!is_debt_of(office, id.site, debt) || debt.budget_us() == 0) continue;
      spent[id.site].push_back(static_cast<double>(debt.debt_us()) /
                               static_cast<double>(debt.budget_us()));
    }
  }
  if (spent.empty()) return std::nullopt;
  std::vector<double> of_sites;
  of_sites.reserve(spent.size());
  for (const auto& [site, parts] : spent) {
    of_sites.push_back(nth_largest(parts, config.sites[site].quorums().complainants()));
  }
  const std::size_t sites = is_site_tactic(office.tactic) ? config.quorums().complainants() : 1;
  return Verdict{nth_largest(std::move(of_sites), sites), beat};
}

// Steering finds the longest delay with which a holder keeps its role. The delay grows while there
// is no debt, and shrinks in proportion to the debt. It therefore settles where the debt is
// constant, which is where the holder uses all the overdue time that it can repay.
class Steering {
 public:
  Duration delay(const Cluster& cluster, const Office& office, const Scene& scene) {
    if (read_at_ && scene.now - *read_at_ < kReadDebtsEvery) return delay_;
    read_at_ = scene.now;
    // Without pace, a holder counts as late after a quarter of its timeout.
    const Duration longest = timeout_against(office.tactic, scene.config) / 4 * 9 / 10;
    const auto verdict = read_verdict(cluster, office, scene.config);
    if (!verdict) return delay_ = longest;
    const Duration guess = first_guess(office.tactic, verdict->beat, scene.config);
    if (verdict->spent < kNoDebt && guess * scale_ < longest) scale_ *= growth(office.tactic);
    const double caution = std::max(0.0, 1 - verdict->spent / kMostSpent);
    return delay_ =
               std::min(longest, std::chrono::duration_cast<Duration>(guess * scale_ * caution));
  }

 private:
  static constexpr double kNoDebt = 1.0 / 64;
  static constexpr double kMostSpent = 0.75;

  // A good guess only shortens the search.
  static Duration first_guess(Tactic tactic, Duration beat, const ClusterConfig& config) {
    if (is_site_tactic(tactic)) return 2 * longest_latency(config) + 16 * beat;
    if (is_link_tactic(tactic)) return 22 * beat;
    return 12 * beat;
  }
  // The later a debt shows, the more slowly the search must go.
  static double growth(Tactic tactic) {
    if (is_link_tactic(tactic)) return 1.01;
    return is_site_tactic(tactic) ? 1.02 : 1.04;
  }

  std::optional<Duration> read_at_;
  double scale_ = 1;
  Duration delay_{0};
};

// A client has no debts to read. It leaves a server that is slower than the others by a sixteenth
// and 4 ms, and no update is faster than its crossings of the wide area.
Duration tolerated_entry_delay(const ClusterConfig& config) {
  const int crossings = config.wide == WideProtocol::kPbft ? 4 : 2;
  return 4ms + (config.sites.size() > 1 ? crossings * longest_latency(config) / 16 : Duration(0));
}

// Padding shows the other servers each proposal with as many old updates as fit into it.
class OldUpdatePadding {
 public:
  void apply(const Scene& scene, wire::AgreementMessage body, step::Outgoing& message) {
    if (body.has_pre_prepare() && message.attachment) {
      wire::PrePrepare& proposal = *body.mutable_pre_prepare();
      wire::BatchPtr& shown = shown_[{proposal.view(), proposal.sequence(), proposal.digest()}];
      if (!shown) shown = padded(*message.attachment, scene.config.ordering);
      proposal.set_digest(shown->digest.str());
      message.attachment = shown;
      if (shown_.size() > kMostPaddedProposals) shown_.erase(shown_.begin());
    } else if (body.has_commit()) {
      wire::Commit& vote = *body.mutable_commit();
      const auto shown = shown_.find({vote.view(), vote.sequence(), vote.digest()});
      if (shown != shown_.end()) vote.set_digest(shown->second->digest.str());
    }
    put_agreement(body, message);
  }

 private:
  wire::BatchPtr padded(const wire::Batch& batch, const OrderingConfig& limits) {
    std::vector<Bytes> items = batch.items;
    std::size_t bytes = 0;
    for (const Bytes& item : items) bytes += item.size();
    for (const Bytes& old : old_) {
      bytes += old.size();
      if (items.size() >= limits.max_batch_items || bytes > limits.max_batch_bytes / 2) break;
      items.push_back(old);
    }
    for (const Bytes& item : batch.items) {
      wire::LmEvent event;
      const bool is_update = event.ParseFromString(item) && event.has_client_update();
      if (is_update && old_.size() < kMostOldUpdates) old_.insert(item);
    }
    return wire::make_batch(std::move(items));
  }

  std::set<Bytes> old_;
  std::map<std::tuple<View, Sequence, Bytes>, wire::BatchPtr> shown_;
};

bool has_only_acknowledgements(const step::Outgoing& message) {
  wire::SiteData data;
  return data.ParseFromString(message.body) &&
         std::ranges::all_of(data.leaves(),
                             [](const wire::Leaf& leaf) { return leaf.type() == wire::LEAF_ACK; });
}

Machine* corrupt_machine(const Cluster& cluster, ServerId id) {
  const auto found = cluster.machines().find(id);
  const bool is_there = found != cluster.machines().end() && found->second->running();
  return is_there && found->second->is_corrupt() ? found->second.get() : nullptr;
}

class WorkSlowly final : public Strategy {
 public:
  WorkSlowly(Insight insight, std::vector<Timing> timings)
      : insight_(std::move(insight)), timings_(std::move(timings)) {}

  std::string name() const override {
    std::string out = "work slowly";
    for (const Timing& timing : timings_) {
      out += std::string(" (") + kTacticNames.at(static_cast<std::size_t>(timing.tactic));
      out += timing.delay ? ", " + std::to_string(*timing.delay / 1ms) + " ms)" : ", steered)";
    }
    return out;
  }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    if (parcel.to == scene.self) return out.push_back(std::move(parcel));
    if (parcel.message.kind == wire::KIND_PACE) return cover_up(scene, std::move(parcel), out);
    // The server would show the proposal that it has meant, which convicts it beside a padded one.
    if (parcel.message.kind == wire::KIND_PROPOSALS && !paddings_.empty()) return;
    const auto body = agreement_in(parcel.message);
    if (body && body->has_pre_prepare()) leaders_.insert(scene.self);
    if (body && (body->has_prepare() || body->has_view_change())) leaders_.erase(scene.self);
    for (const Timing& timing : timings_) {
      if (body && timing.tactic == Tactic::kPadding) {
        paddings_[scene.self.site].apply(scene, *body, parcel.message);
      }
      const bool is_late = body ? delays_agreement(timing.tactic, scene, parcel.to, *body)
                                : delays_other(timing.tactic, scene, parcel);
      const SiteId end = is_link_tactic(timing.tactic) ? parcel.to.site : scene.self.site;
      if (is_late) parcel.delay += delay_of(timing, scene, scene.self.site, end);
    }
    out.push_back(std::move(parcel));
  }

  Frame receive(const Scene& scene, ServerId from, Frame frame) override {
    if (*is_releasing_) return frame;
    Duration delay{0};
    for (const Timing& timing : timings_) delay += hold_time(timing, scene, from, *frame);
    Machine* machine = corrupt_machine(insight_.cluster, scene.self);
    if (delay == Duration(0) || machine == nullptr) return frame;
    insight_.after(delay, [=, run = machine->runs(), is_releasing = is_releasing_] {
      *is_releasing = true;
      if (machine->runs() == run) machine->receive(from, frame);
      *is_releasing = false;
    });
    return nullptr;
  }

 private:
  // A late answer leaves the slowest correct server to complete an echo. A server that asks nothing
  // about its links never votes against them.
  static void cover_up(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) {
    wire::PaceMessage message;
    if (!message.ParseFromString(parcel.message.body)) return out.push_back(std::move(parcel));
    if (message.has_impatient() || message.has_link_question()) return;
    if (message.has_link_answer()) message.mutable_link_answer()->set_missed(0);
    if (message.has_echo_answer()) {
      message.mutable_echo_answer()->set_sync_us(std::numeric_limits<std::uint32_t>::max());
      message.mutable_echo_answer()->set_beat_us(std::numeric_limits<std::uint32_t>::max());
      if (parcel.to.site == scene.self.site) parcel.delay += kLateEchoAnswer;
    }
    parcel.message.body = message.SerializeAsString();
    out.push_back(std::move(parcel));
  }

  // This is the correct server with the highest index.
  bool is_victim(const Scene& scene, ServerId server) const {
    if (server.site != scene.self.site) return false;
    ServerId last{server.site, scene.config.sites[server.site].quorums().peers - 1};
    while (last.server > 0 && corrupt_machine(insight_.cluster, last) != nullptr) --last.server;
    return server == last;
  }

  // With late Commits, the leader itself commits on time, so its window never holds it back.
  bool delays_agreement(Tactic tactic, const Scene& scene, ServerId to,
                        const wire::AgreementMessage& body) const {
    if (tactic == Tactic::kProposals || tactic == Tactic::kPadding) return body.has_pre_prepare();
    if (tactic != Tactic::kCommits) return false;
    return body.has_commit() || body.has_committed() ||
           (body.has_pre_prepare() && is_victim(scene, to));
  }

  static bool delays_other(Tactic tactic, const Scene& scene, const Parcel& parcel) {
    const wire::Kind kind = parcel.message.kind;
    if (tactic == Tactic::kEntry) return kind == wire::KIND_FORWARD;
    if (tactic == Tactic::kRepresentative) {
      const auto body = hierarchy_in(parcel.message);
      return kind == wire::KIND_SITE_WORD || (body && body->has_pre_prepare());
    }
    if (kind != wire::KIND_SITE_DATA || parcel.to.site == scene.self.site) return false;
    if (tactic == Tactic::kAcknowledgements) return has_only_acknowledgements(parcel.message);
    if (tactic == Tactic::kOneSite) {
      return parcel.to.site == (scene.self.site + 1) % scene.config.sites.size();
    }
    return tactic == Tactic::kForwarder || tactic == Tactic::kLeaderSite;
  }

  Duration hold_time(const Timing& timing, const Scene& scene, ServerId from, const Bytes& frame) {
    const SiteId site = scene.self.site;
    const bool as_peer = timing.tactic == Tactic::kPeer && from.site != site;
    const bool as_leader =
        (timing.tactic == Tactic::kTinyBatches || timing.tactic == Tactic::kOneFollower) &&
        leaders_.contains(scene.self);
    wire::Envelope envelope;
    if ((!as_peer && !as_leader) || !envelope.ParseFromString(frame)) return Duration(0);
    const bool is_data = envelope.kind() == wire::KIND_SITE_DATA;
    if (as_peer) return is_data ? delay_of(timing, scene, from.site, site) : Duration(0);
    wire::Forward forward;
    const bool has_updates =
        envelope.kind() == wire::KIND_FORWARD && forward.ParseFromString(envelope.body());
    if (timing.tactic == Tactic::kOneFollower) {
      const bool is_held = has_updates && (forward.overdue() || is_victim(scene, from));
      return is_held ? delay_of(timing, scene, site, site) : Duration(0);
    }
    if (!is_data && !has_updates) return Duration(0);
    const Duration longest = delay_of(timing, scene, site, site);
    Duration& next = next_turn_[scene.self];
    next = std::min(std::max(next, scene.now) + longest / kPausesInDelay, scene.now + longest);
    return next - scene.now;
  }

  Duration delay_of(const Timing& timing, const Scene& scene, SiteId site, SiteId end) {
    if (timing.delay) return *timing.delay;
    if (timing.tactic == Tactic::kEntry) return tolerated_entry_delay(scene.config);
    const bool is_shared = timing.tactic == Tactic::kRepresentative;
    const Office office{timing.tactic, is_shared ? 0 : site, is_shared ? 0 : end};
    return steerings_[office].delay(insight_.cluster, office, scene);
  }

  const Insight insight_;
  const std::vector<Timing> timings_;
  // A frame that was held passes the adversary again. Its event may outlive this strategy.
  const std::shared_ptr<bool> is_releasing_ = std::make_shared<bool>(false);
  std::set<ServerId> leaders_;
  std::map<Office, Steering> steerings_;
  std::map<SiteId, OldUpdatePadding> paddings_;
  std::map<ServerId, Duration> next_turn_;  // of a leader with tiny batches
};

class RaiseFalseAlarms final : public Strategy {
 public:
  explicit RaiseFalseAlarms(const Cluster& cluster) : cluster_(cluster) {}
  std::string name() const override { return "raise false alarms"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    wire::PaceMessage message;
    if (parcel.message.kind == wire::KIND_PACE && message.ParseFromString(parcel.message.body)) {
      if (message.has_echo_answer()) {
        message.mutable_echo_answer()->clear_sync_us();
        message.mutable_echo_answer()->clear_beat_us();
        lie_in(scene, *message.mutable_echo_answer()->mutable_condition());
      }
      if (message.has_echo()) lie_in(scene, *message.mutable_echo()->mutable_condition());
      if (message.has_condition()) lie_in(scene, *message.mutable_condition());
      if (message.has_link_answer()) {
        message.mutable_link_answer()->set_missed(std::numeric_limits<std::uint32_t>::max());
      }
      parcel.message.body = message.SerializeAsString();
    }
    out.push_back(std::move(parcel));
    Duration& next = next_alarm_[scene.self];
    if (scene.now < next) return;
    next = scene.now + kFalseAlarmEvery;
    alarm(scene, out);
  }

  Frame receive_from_client(const Scene& /*scene*/, const Bytes& /*client*/, Frame frame) override {
    wire::ClientMessage message;
    const bool is_small = frame->size() < kMostUpdateBytes;
    if (is_small && message.ParseFromString(*frame) && message.has_update()) {
      updates_.push_back(message.update().SerializeAsString());
      if (updates_.size() > kUpdatesInFalseAlarm) updates_.pop_front();
    }
    return frame;
  }

 private:
  static constexpr std::size_t kMostUpdateBytes = 2 << 10;

  // It resigns in its site's name, and reports broken links or offers itself as a relay.
  static void lie_in(const Scene& scene, wire::Condition& condition) {
    const std::uint64_t sites = scene.config.sites.size();
    condition.set_silent_sites(static_cast<std::uint32_t>(scene.random.below(1ULL << sites)));
    condition.set_keeps_up(true);
    condition.set_resigns_before(1 + scene.self.site + sites * scene.random.below(2));
    condition.set_moves_before(std::numeric_limits<std::uint64_t>::max());
  }

  void alarm(const Scene& scene, std::vector<Parcel>& out) const {
    Machine* machine = corrupt_machine(cluster_, scene.self);
    if (machine == nullptr) return;
    wire::PaceMessage complaint;
    complaint.mutable_impatient()->set_view(machine->server().status().local_view());
    complaint.mutable_impatient()->set_agrees(true);
    wire::Forward overdue;
    overdue.set_overdue(true);
    for (const Bytes& update : updates_) overdue.add_updates(update);
    const auto add = [&out](ServerId to, wire::Kind kind, Bytes body) {
      out.push_back({to, {}});
      out.back().message.kind = kind;
      out.back().message.body = std::move(body);
    };
    for (ServerIndex i = 0; i < scene.config.sites[scene.self.site].servers.size(); ++i) {
      const ServerId to{scene.self.site, i};
      if (to == scene.self) continue;
      add(to, wire::KIND_PACE, complaint.SerializeAsString());
      if (!updates_.empty()) add(to, wire::KIND_FORWARD, overdue.SerializeAsString());
    }
  }

  const Cluster& cluster_;
  std::deque<Bytes> updates_;
  std::map<ServerId, Duration> next_alarm_;
};

// Each list has the tactics of one role.
std::vector<std::vector<Tactic>> tactics_in(const ClusterConfig& config, bool whole_site) {
  using enum Tactic;
  if (whole_site) return {{kLeaderSite, kOneSite}};
  if (config.wide == WideProtocol::kSteward) return {{kRepresentative}, {kEntry}};
  const std::vector leader{kProposals, kCommits, kTinyBatches, kPadding, kOneFollower};
  if (config.sites.size() == 1) return {leader, {kEntry}};
  return {leader, {kForwarder, kAcknowledgements, kPeer}, {kEntry}};
}

}  // namespace

StrategyPtr work_slowly(const Insight& insight, std::vector<Timing> timings) {
  return std::make_unique<WorkSlowly>(insight, std::move(timings));
}

StrategyPtr raise_false_alarms(const Insight& insight) {
  return std::make_unique<RaiseFalseAlarms>(insight.cluster);
}

Duration timeout_against(Tactic tactic, const ClusterConfig& config) {
  if (is_site_tactic(tactic)) return wide_view_change(config);
  if (is_link_tactic(tactic)) return config.timeouts.link;
  return tactic == Tactic::kEntry ? config.timeouts.client_retry : config.timeouts.view_change;
}

// Most other strategies cost a server its role at once, so these often come alone.
void draw_timing_strategies(const Insight& insight, const ClusterConfig& config, bool whole_site,
                            Random random, std::vector<StrategyPtr>& strategies) {
  if (random.below(3) != 0) return;
  if (!whole_site && random.below(5) == 0) return strategies.push_back(raise_false_alarms(insight));
  if (random.below(2) == 0) strategies.clear();
  std::vector<Timing> timings;
  for (const std::vector<Tactic>& of_role : tactics_in(config, whole_site)) {
    if (!timings.empty() && random.below(3) == 0) continue;
    Timing& timing = timings.emplace_back(Timing{of_role[random.below(of_role.size())]});
    if (random.below(2) == 0) continue;
    timing.delay = random.between(Duration(0), timeout_against(timing.tactic, config));
  }
  strategies.push_back(work_slowly(insight, std::move(timings)));
}

}  // namespace steward::sim
