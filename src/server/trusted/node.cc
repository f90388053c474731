#include "server/trusted/node.h"

#include <utility>

#include "common/overloaded.h"
#include "protocol/site/site_vote.h"
#include "server/ordering/composed/composed_ordering.h"
#include "server/ordering/operator_commands.h"
#include "server/ordering/updates.h"
#include "server/replica/client_requests.h"
#include "server/replica/epoch/epoch_exchange.h"
#include "server/replica/epoch/outsider.h"
#include "server/replica/epoch/quarantine.h"
#include "server/replica/upgrade.h"
#include "server/step/timer_owners.h"
#include "server/step/unusable_snapshot.h"
#include "server/trusted/counters.h"
#include "server/trusted/feed.h"
#include "server/trusted/log_check.h"
#include "server/trusted/node_transfers.h"
#include "server/trusted/pace.h"
#include "server/trusted/relay.h"
#include "wire/sessions.h"
#include "wire/status_counters.h"

namespace steward::trusted {
namespace {

step::Output abandon_step(const step::UnusableSnapshot& failure) {
  step::Output output;
  output.sync = true;
  output.failure = failure.error;
  return output;
}

// Connects the composed ordering to the executors. A part is given only parts declared above it.
class Node final : public replica::Server {
 public:
  Node(Options& options, const step::layout::Stored& stored);
  Status open(const storage::Store& store, const step::layout::Stored& stored);

  step::Output start() override;
  step::Output step(replica::Input input, Duration now) override;
  Status replay_only() override { return bad_input("a trusted node holds no data of the service"); }
  crypto::Digest state_digest() override { return table_.checkpoint(); }
  Sequence executed() const override { return table_.position(); }
  wire::StatusReply status() override;
  bool is_spare(const wire::AgreementMessage& body) const override {
    return ordering_.is_spare(body);
  }
  bool voting() const override { return ordering_.voting(); }
  bool waits_for_repair() const override { return !has_started_; }
  void check_invariants() const override;

 private:
  Sequence ordered() const { return table_.executed(); }  // in this epoch
  void start_ordering();
  void step_while_stopped(const replica::Input& input);
  void forbid_reads(ServerId executor, wire::Reads reason);
  void on_server_message(ServerId from, const verify::Inbound& message);
  void on_report(ServerIndex from, const verify::Reported& in);
  void on_client_message(step::ConnectionId connection, const verify::ClientInbound& message);
  void on_update(step::ConnectionId connection, const verify::CheckedUpdate& update);
  void on_inquiry(step::ConnectionId connection, const wire::Inquiry& inquiry);
  bool refuses(step::ConnectionId connection, const site::UpdateKey& key, BytesView origin);
  void on_query(step::ConnectionId connection, const wire::Query& query);
  void on_question(step::ConnectionId connection, const verify::EpochAsked& asked);
  void on_answer(const replica::Answered& in);
  void on_timer(step::TimerName timer);
  void follow_change();
  void follow_executors();
  void throttle();
  void confirm_checkpoint();
  wire::Reads reads() const;
  step::Output finish_step();

  const ordering::EpochConfig epoch_;
  step::Outbox box_;
  replica::Upgrade upgrade_;
  replica::EpochExchange exchange_;
  replica::Quarantine quarantine_;
  ordering::GoneStatements gone_{epoch_, box_};
  OrderTable table_;
  ExecutorReports reports_;
  NodeSnapshots snapshots_;
  state::ForkWatch forks_;
  Relay relay_;
  NodeTransfers transfers_;
  ordering::ComposedOrdering ordering_;
  Feed feed_;
  Pace pace_;
  LogCheck log_check_;
  bool has_started_ = false;
  replica::Resting heavy_keys_;  // as the host has named them
  bool holds_back_ = false;      // the updates of all clients
  Sequence voted_for_ = 0;       // the checkpoint, since the last position timer
  Sequence compared_ = 0;        // the last checkpoint that `forks_` was given
};

Node::Node(Options& options, const step::layout::Stored& stored)
    : epoch_(replica::take_epoch(options)),
      box_(epoch_.self, epoch_.site().servers.size()),
      upgrade_(epoch_, options.serves_old_version, box_),
      exchange_(*options.chain, options.chain->current().member(epoch_.self), options.memory->run,
                std::move(options.signer), box_),
      quarantine_(epoch_, exchange_, options.memory, box_),
      table_(*epoch_.keys, options.table, box_,
             crypto::Digest::from(options.chain->current().initial_state().digest())),
      reports_(epoch_.site()),
      snapshots_(table_, box_),
      forks_(epoch_.cluster, box_),
      relay_(epoch_.cluster, box_),
      transfers_(epoch_, table_, snapshots_, reports_, forks_, relay_, box_),
      ordering_(epoch_, {std::move(options.share), quarantine_.open(stored)}, stored,
                {table_, table_, table_, snapshots_, transfers_}, box_),
      feed_(epoch_, ordering_.machine(), table_.change(), reports_, box_),
      pace_(box_),
      log_check_(epoch_, box_) {}

Status Node::open(const storage::Store& store, const step::layout::Stored& stored) {
  upgrade_.open(store);
  if (Status opened = ordering_.open_core(stored.records); !opened) return opened;
  if (!snapshots_.open(stored) ||
      (stored.snapshot > 0 && !ordering_.load(snapshots_.ordering_pages()))) {
    return Error{ErrorCode::kCorrupt, "the stored snapshot does not match its digest"};
  }
  transfers_.open(stored);
  forks_.open(stored.fork, stored.digests);
  return {};
}

step::Output Node::start() try {
  upgrade_.start();
  quarantine_.start();
  if (!quarantine_.holds()) start_ordering();
  for (ServerIndex member = 0; member < epoch_.site().members(); ++member) {
    if (!quarantine_.is_contradicted() || !epoch_.site().is_executor(member)) continue;
    forbid_reads(box_.in_site(member), wire::READS_OUTDATED);
  }
  exchange_.start();
  return finish_step();
} catch (const step::UnusableSnapshot& failure) {
  return abandon_step(failure);
}

void Node::start_ordering() {
  has_started_ = true;
  ordering_.replay();
  ordering_.start(std::nullopt);
  forks_.start();
  feed_.start();
}

// --- inputs

step::Output Node::step(replica::Input input, Duration now) try {
  box_.set_time(now);
  if (forks_.has_stopped()) {
    step_while_stopped(input);
    return std::exchange(box_.output(), {});
  }
  const Overloaded take{
      [&](replica::FromServer& in) { on_server_message(in.from, *in.message); },
      [&](replica::FromClient& in) { on_client_message(in.connection, *in.message); },
      [&](replica::TimerFired& in) { on_timer(step::TimerName::of(in.timer)); },
      [&](replica::SigningDone& in) { ordering_.on_signing_result(in.result); },
      [&](replica::Resting& in) {
        heavy_keys_ = std::move(in);
        throttle();
      },
      [&](replica::Leaving&) {
        box_.output().has_handed_over = !has_started_ || !ordering_.hand_over();
      },
      [&](replica::Stopping&) { ordering_.prepare_stop(); },
      [&](replica::PeerLoss& in) { ordering_.on_peer_loss(in.peer, in.is_lost); },
      [&](replica::Answered& in) { on_answer(in); }};
  std::visit(take, input);
  return finish_step();
} catch (const step::UnusableSnapshot& failure) {
  return abandon_step(failure);
}

// After a fork, the other sites and the operator can still find out what has happened. The
// executors are told to answer no more reads.
void Node::step_while_stopped(const replica::Input& input) {
  box_.output().has_handed_over = true;
  if (const auto* server = std::get_if<replica::FromServer>(&input)) {
    const auto* in = std::get_if<verify::Introduced>(&*server->message);
    if (in != nullptr && in->body.has_digest_question()) {
      forks_.on_question(server->from, in->body.digest_question());
    }
    if (!std::holds_alternative<verify::Reported>(*server->message)) return;
    forbid_reads(server->from, wire::READS_STOPPED);
  } else if (const auto* client = std::get_if<replica::FromClient>(&input)) {
    const auto* request = std::get_if<wire::StatusRequest>(&*client->message);
    if (request != nullptr) box_.tell_status(client->connection, request->id(), status());
  }
}

// A node that runs no ordering has no timer for this, and repeats it in answer to each report.
void Node::forbid_reads(ServerId executor, wire::Reads reason) {
  wire::TrustedSiteMessage answer;
  answer.mutable_position()->set_reads(reason);
  box_.send({executor}, wire::KIND_TRUSTED_SITE, answer);
}

void Node::on_server_message(ServerId from, const verify::Inbound& message) {
  if (std::holds_alternative<verify::OtherEpoch>(message)) return exchange_.on_other_epoch(from);
  if (!upgrade_.admits(from)) return;
  const ordering::Ordering* running = has_started_ ? &ordering_ : nullptr;
  if (quarantine_.on_message(from, message, running, table_.change().ended_at() > 0)) return;
  if (quarantine_.is_contradicted() && std::holds_alternative<verify::Reported>(message)) {
    return forbid_reads(from, wire::READS_OUTDATED);
  }
  if (!has_started_) return;
  const Overloaded take{
      [&](const verify::Reported& in) { on_report(from.server, in); },
      [&](const wire::TrustedSiteMessage& in) {
        if (in.has_batch_request()) feed_.on_request(from.server, in.batch_request());
        if (in.has_pages_request()) snapshots_.on_request(from.server, in.pages_request());
        if (!in.has_pages_answer()) return;
        ordering_.on_fetched(transfers_.on_answer(from.server, in.pages_answer()));
      },
      [&](const wire::StateRequest& in) { relay_.pass(in); },
      [&](const wire::StateAnswer& in) { relay_.pass(in); },
      [&](const verify::Introduced& in) {
        const wire::Introduction& body = in.body;
        if (body.has_digest_question()) return forks_.on_question(from, body.digest_question());
        if (body.has_digest_answer()) return forks_.on_answer(from, body.digest_answer());
        ordering_.receive(from, message);
      },
      [&](const auto& /*other*/) { ordering_.receive(from, message); }};
  std::visit(take, message);
}

void Node::on_report(ServerIndex from, const verify::Reported& in) {
  reports_.on_report(from, in.body);
  for (const ServerIndex executor : reports_.dissenters()) {
    ordering_.keep_evidence(executor, wire::OFFENCE_WRONG_STATE);
  }
  log_check_.on_report(from, in);
  if (in.body.has_sessions()) ordering_.on_fetched(transfers_.on_offer());
  if (in.clock && log_check_.has_passed() && table_.due(ordering::key_of(*in.clock))) {
    ordering_.submit(*in.clock);
  }
}

void Node::on_client_message(step::ConnectionId connection, const verify::ClientInbound& message) {
  const bool needs_ordering = std::holds_alternative<verify::CheckedUpdate>(message) ||
                              std::holds_alternative<wire::Inquiry>(message) ||
                              std::holds_alternative<verify::RefreshOrdered>(message) ||
                              std::holds_alternative<verify::DeclaredGone>(message);
  if (!has_started_ && needs_ordering) return;
  if (!upgrade_.serves(table_.rules()) && replica::needs_newest_version(message)) return;
  const Overloaded take{
      [&](const verify::CheckedUpdate& in) { on_update(connection, in); },
      [&](const wire::Inquiry& in) { on_inquiry(connection, in); },
      [&](const wire::Query& in) { on_query(connection, in); },
      [&](const verify::RefreshOrdered& in) {
        ordering::renew_keys(connection, in, ordering_, box_);
      },
      [&](const wire::StatusRequest& in) { box_.tell_status(connection, in.id(), status()); },
      [](const wire::SnapshotRequest&) {},  // Only the executors have the state.
      [&](const verify::EpochAsked& in) { on_question(connection, in); },
      [&](const wire::LeadRequest& in) {
        ordering_.move_lead(in);
        box_.tell_status(connection, in.id(), status());
      },
      [&](const verify::FoundingAsked& in) { quarantine_.on_request(connection, in); },
      [&](const verify::DeclaredGone& in) {
        gone_.take(in, ordering_);
        box_.tell_status(connection, in.request.id(), status());
      }};
  std::visit(take, message);
}

bool Node::refuses(step::ConnectionId connection, const site::UpdateKey& key, BytesView origin) {
  auto refusal = table_.refusal(key, origin);
  if (!refusal) return false;
  step::ToClient answer{connection, key.client, {}};
  *answer.message.mutable_reply() = std::move(*refusal);
  box_.output().to_clients.push_back(std::move(answer));
  return true;
}

void Node::on_update(step::ConnectionId connection, const verify::CheckedUpdate& update) {
  const site::UpdateKey key = ordering::key_of(update);
  if (refuses(connection, key, update.origin)) return;
  if (table_.settled(key)) {  // also after the end of the epoch
    box_.output().settled.push_back(key);
  } else if (!log_check_.has_passed()) {
    log_check_.hold(update);
  } else if (!ordering_.submit(update)) {
    replica::tell_full(connection, key, box_);
  }
}

void Node::on_inquiry(step::ConnectionId connection, const wire::Inquiry& inquiry) {
  const auto is_answered = [&](const site::UpdateKey& key, std::size_t /*bytes*/) {
    return refuses(connection, key, inquiry.origin()) || table_.settled(key);
  };
  replica::tell_holdings(connection, inquiry, is_answered, ordering_, box_);
}

// The answer to a probe shows the client that this node is alive, and in which epoch.
void Node::on_query(step::ConnectionId connection, const wire::Query& query) {
  if (!wire::is_probe(query)) return box_.count(counters::kReadAtNode);
  if (!upgrade_.serves(table_.rules()) && query.id() != wire::kEpochProbeId) return;
  quarantine_.answer_probe(connection, query.id());
}

void Node::on_question(step::ConnectionId connection, const verify::EpochAsked& asked) {
  const auto asker = exchange_.routes().take(connection, asked);
  if (!asker || asked.request.has_part()) return;
  wire::EpochReply reply = exchange_.answer(asker->key, asked.request);
  if (asked.request.ready_at() > 0 && epoch_.keys->is_operator(asker->key)) {
    *reply.mutable_readiness() =
        exchange_.readiness(asked.request, {}, exchange_.obstacle_in(asked.request, status()));
  }
  exchange_.routes().answer(*asker, std::move(reply));
}

void Node::on_answer(const replica::Answered& in) {
  if (const auto source = exchange_.routes().take(in.member, in.reply)) {
    exchange_.on_reply(*source, in.reply);
  }
}

void Node::on_timer(step::TimerName timer) {
  using Own = step::NodeTimer;
  const auto [type, number] = timer;
  const auto own = step::timer_of<Own>(type);
  if (!own) return ordering_.on_timer(timer);
  switch (*own) {
    case Own::kFetch:
      return ordering_.on_fetched(transfers_.on_timer(number != 0));
    case Own::kForkWatch:
      return forks_.on_timer();
    case Own::kSupply:
      return feed_.on_supply_timer();
    case Own::kRelay:
      return relay_.on_timer();
    case Own::kPace:
      return pace_.on_timer();
    case Own::kLogCheck:
      return log_check_.on_timer(ordered());
    case Own::kEpochPoll:
    case Own::kEpochRelay:
      return exchange_.on_timer(type);
    case Own::kQuarantine:
    case Own::kFoundingStored:
      return quarantine_.on_timer(type);
    case Own::kPosition:
      feed_.on_position_timer();
      voted_for_ = 0;  // The last votes may have been lost.
      return snapshots_.allow_repeat();
  }
}

// --- the end of a step

step::Output Node::finish_step() {
  if (!has_started_) {
    exchange_.finish_step();
    return std::exchange(box_.output(), {});
  }

  // 1. The executors decide what the leader may propose in this step.
  follow_executors();
  ordering_.finish_step();

  // 2. The ordering may have executed batches, installed a snapshot or begun a transfer.
  confirm_checkpoint();
  follow_change();
  transfers_.finish_step();
  const auto& wanted = transfers_.wanted();
  forks_.on_transfer(wanted || transfers_.is_fetching());
  feed_.finish_step({reads(), wanted ? &*wanted : nullptr, log_check_.wants_receipts()});

  // 3. A node that has found a fork in this step only writes that down.
  step::Output& out = box_.output();
  if (forks_.has_stopped()) {
    out.sends.clear();
    out.to_clients.clear();
    out.jobs.clear();
  }
  quarantine_.finish_step(ordering_);
  ordering_.seal_output();
  return std::exchange(out, {});
}

void Node::follow_change() {
  if (table_.rules().has(Feature::kReconfiguration)) exchange_.begin_asking();
  exchange_.follow(table_.change());
  exchange_.finish_step();
}

// A node that is behind a receipt asks for empty batches. They make a new leader finish what a
// crashed one has delivered.
void Node::follow_executors() {
  for (const verify::CheckedUpdate& update : log_check_.follow(ordered())) ordering_.submit(update);
  const Sequence interval = epoch_.cluster.ordering.wide_checkpoint_interval;
  const bool wants_wide = reports_.want_checkpoint(ordered() / interval * interval);
  snapshots_.set_wishes({log_check_.is_behind(ordered()), log_check_.has_passed() && wants_wide});
  const bool holds_back = pace_.holds_back(ordered(), reports_.executed());
  if (holds_back != std::exchange(holds_back_, holds_back)) throttle();
}

void Node::throttle() {
  const std::vector<Bytes>& all = epoch_.keys->clients;
  ordering_.throttle(holds_back_ ? std::set<Bytes>(all.begin(), all.end()) : heavy_keys_.clients,
                     heavy_keys_.liable);
}

void Node::confirm_checkpoint() {
  for (const auto& [sequence, digest] : reports_.checkpoints()) {
    // A node that has lost its log must still notice that its executors hold a fork.
    if (sequence > compared_ && table_.rules().has(Feature::kComparedCheckpoints)) {
      compared_ = sequence;
      forks_.on_checkpoint(sequence, crypto::Digest::from(digest).value());
    }
    if (sequence <= voted_for_ ||
        !ordering_.machine().armed(site::timer_of(site::SiteVote::kDigest), sequence))
      continue;
    voted_for_ = sequence;
    wire::TimerExpired vote;
    vote.set_timer(site::timer_of(site::SiteVote::kDigest));
    vote.set_generation(sequence);
    vote.set_digest(digest);
    ordering::vote_for_expiry(vote, box_);
  }
}

wire::Reads Node::reads() const {
  if (ordering_.may_read()) return wire::READS_ALLOWED;
  return ordering_.machine().memory().outdated(ordered()) ? wire::READS_OUTDATED
                                                          : wire::READS_UNKNOWN;
}

// --- questions

wire::StatusReply Node::status() {
  wire::StatusReply reply;
  reply.set_site(epoch_.self.site);
  reply.set_server(epoch_.self.server);
  reply.set_sequence(executed());
  reply.set_epoch(exchange_.chain().current().number);
  table_.add_change_status(reply);
  reply.set_updates_executed(table_.updates());
  reply.set_sessions(table_.table().sessions());
  reply.set_rules(table_.rules().number());
  wire::add_counters(reply, "server.", box_.counters());
  ordering_.add_status(reply);
  transfers_.add_status(reply);
  log_check_.add_status(reply);
  forks_.add_status(reply);
  ordering_.add_core_counters(reply);
  if (forks_.has_stopped()) {
    reply.clear_wait();
    reply.set_silent("has stopped, because a quorum of sites holds another state");
  }
  quarantine_.add_status(reply);
  if (reply.has_wait()) reply.mutable_wait()->set_run(epoch_.nonce);
  return reply;
}

void Node::check_invariants() const {
  if (!has_started_) return;
  reports_.check_invariants();
  transfers_.check_invariants();
  ordering_.check_invariants();
  feed_.check_invariants();
}

}  // namespace

Result<std::unique_ptr<replica::Server>> open_node(replica::Server::Options options,
                                                   const storage::Store& store) {
  if (!options.chain) options.chain.emplace(options.config, options.keys);
  if (replica::is_outsider(options)) {
    return std::unique_ptr<replica::Server>(std::make_unique<replica::Outsider>(options));
  }
  // Only a member's keys tell: a proposal has the version with which the current epoch began.
  if (!Rules(options.keys->rules).has(Feature::kSessionOwners)) {
    return bad_input("the keys are of a cluster version that has no trusted nodes: make new ones");
  }
  const auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  auto node = std::make_unique<Node>(options, *stored);
  if (const Status opened = node->open(store, *stored); !opened) return opened.error();
  return std::unique_ptr<replica::Server>(std::move(node));
}

}  // namespace steward::trusted
