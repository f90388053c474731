// Changes of the configuration that meet a fault, an upgrade or a regeneration at the worst moment.
#include "reconfiguration.h"
#include "service/audit/audited_service.h"
#include "service/request/kv.pb.h"
#include "service/store/kv_store.h"
#include "sim/attacks/attacks.h"
#include "wire/pack.h"

namespace steward::sim {
namespace {

class ChangeMeetsFault : public Reconfiguration {
 protected:
  void start_without_users() {
    world_->reconfigurer();
    world_->run_for(1s);
  }
  // Runs until the operator has sent the step that finishes the change.
  bool gets_ready(Edit edit) {
    world_->reconfigurer().change(std::move(edit));
    const epochs::Progress& progress = world_->reconfigurer().progress();
    const Sequence before = progress.ready.state().position();
    const auto all_are_ready = [&] {
      return progress.waiting.empty() && progress.ready.state().position() > before;
    };
    return within(30s, all_are_ready, 100us);
  }
  static Edit replacing_by(ServerId server, Bytes& joining) {
    return [server, &joining](epochs::Draft& draft, const auto& new_key) {
      draft.replace_server(server, joining = new_key(), {});
    };
  }
  bool enters(ServerId server, std::uint32_t number) {
    const auto is_there = [&] {
      return world_->machine(server).running() && world_->machine(server).epoch() == number;
    };
    return within(30s, is_there, 1ms);
  }
  wire::StatusReply status(ServerId server) { return world_->machine(server).server().status(); }

  SiteClients::Done keep_answer() {
    answer_.reset();
    return [this](const Result<Bytes>& result) { answer_ = result.value(); };
  }
  Bytes answer() {
    EXPECT_TRUE(within(60s, [this] { return answer_.has_value(); }));
    return answer_.value_or("no answer");
  }
  static Bytes command(std::initializer_list<const char*> args) {
    kv::Request request;
    kv::Command& one = *request.add_commands();
    for (const char* arg : args) one.add_args(arg);
    return request.SerializeAsString();
  }
  static kv::Value value_in(BytesView result) {
    kv::Response response;
    EXPECT_TRUE(response.ParseFromString(Bytes(result)));
    return response.values().empty() ? kv::Value() : response.values(0);
  }

  std::optional<Bytes> answer_;
  std::vector<StateMachine*> services_;  // as they were made, beginning with the checker's
};

TEST_F(ChangeMeetsFault, BatchesOfTheOldEpochDoNotFillTheEmptyLogOfTheNewOne) {
  make(test_cluster(1, 3, LocalProtocol::kPaxos));
  const auto sent = std::make_shared<std::vector<std::pair<ServerId, Bytes>>>();
  world_->network().lose([this, sent](ServerId from, ServerId to, const Bytes& frame) {
    if (to == ServerId{0, 1} && epoch() == 0) sent->emplace_back(from, frame);
    return false;
  });
  start();
  world_->clients(0).stop();
  world_->reconfigurer().change(adding_client("later"));
  ASSERT_TRUE(enters({0, 1}, 1));
  for (const auto& [from, frame] : *sent) {
    world_->machine({0, 1}).receive(from, std::make_shared<const Bytes>(frame));
  }
  world_->run_for(1s);
  ASSERT_TRUE(reached("message of another epoch dropped"));
  EXPECT_GE(probes_.at("message of another epoch dropped"), sent->size());
  EXPECT_EQ(status({0, 1}).sequence(), world_->chain().current().initial_state().position());
  EXPECT_EQ(status({0, 1}).local_committed(), status({0, 0}).local_committed());
}

TEST_F(ChangeMeetsFault, TwoPaxosServersOfThreeVoteAfterASwitchEvenIfOneOfThemIsNew) {
  make(test_cluster(1, 3, LocalProtocol::kPaxos));
  start();
  world_->inject(Crash{{0, 2}});
  for (const Edit& edit : {adding_client("later"), replacing({0, 1})}) {
    ASSERT_TRUE(changes(edit));
    EXPECT_TRUE(serves(0));
  }
}

TEST_F(ChangeMeetsFault, AServerThatWasReadmittedInALaterViewVotesInTheFirstViewOfTheNextEpoch) {
  make(test_cluster(1, 4));
  start();
  world_->inject(Wipe{{0, 0}});
  ASSERT_TRUE(serves(0));
  world_->inject(Restart{{0, 0}});
  ASSERT_FALSE(world_->machine({0, 0}).server().voting());
  ASSERT_TRUE(within(60s, [this] {
    return world_->machine({0, 0}).running() && world_->machine({0, 0}).server().voting();
  }));
  ASSERT_GT(status({0, 0}).local_view(), 0U);
  // The next epoch returns to the last leader, so server 0 has to lead again.
  for (const ServerIndex leader : {1U, 2U}) {
    world_->inject(Crash{{0, leader}});
    ASSERT_TRUE(serves(0));
    world_->inject(Restart{{0, leader}});
    world_->run_for(3s);
  }
  world_->inject(Crash{{0, 3}});
  ASSERT_TRUE(serves(0));
  ASSERT_EQ(status({0, 0}).local_leader(), 0U);
  ASSERT_TRUE(changes(adding_client("later")));
  EXPECT_TRUE(serves(0));
  EXPECT_EQ(status({0, 0}).local_view(), 0U);
}

TEST_F(ChangeMeetsFault, AServerThatAloneHasCommittedTheFinalBatchHelpsTheOthersToReachIt) {
  make(test_cluster(1, 4));
  start_without_users();
  world_->inject(Crash{{0, 3}});
  ASSERT_TRUE(gets_ready(adding_client("later")));
  world_->inject(Ambush{.traps = {{Deed::kExecutes, 1}}, .dark = 500ms, .alone = 500ms});
  ASSERT_TRUE(ends());
  world_->run_for(400ms);
  const Sequence last = status({0, 1}).sequence();
  for (const ServerId id : {ServerId{0, 0}, {0, 2}}) ASSERT_EQ(status(id).sequence(), last - 1);
  ASSERT_TRUE(enters({0, 2}, 1));
  EXPECT_EQ(world_->chain().current().initial_state().position(), last);
}

// Site 1 has no quorum of the next configuration, so the link needs the votes of site 2.
TEST_F(ChangeMeetsFault, ASiteThatFetchesACheckpointBeyondTheFinalBatchVotesForTheSameEnd) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.ordering.wide_checkpoint_interval = 16;
  WorldOptions options;
  options.workload = {.users = 40, .think = 100ms, .spread = 200ms, .read_percent = 0};
  world_ = *World::make(config, options);
  (void)take_probe_counts();
  start();
  world_->inject(CutSite{2, true});
  world_->reconfigurer().set_patience(900ms);
  Bytes joining;
  ASSERT_TRUE(gets_ready(replacing_by({1, 0}, joining)));
  world_->cluster().host(joining).pause(true);
  ASSERT_TRUE(ends());
  world_->run_for(2s);
  ASSERT_EQ(epoch(), 0U);
  const Sequence last = world_->checker().agreed();
  ASSERT_TRUE(reached("batch ordered after the end of its epoch"));
  const std::uint64_t later = probes_.at("batch ordered after the end of its epoch") / 2;
  ASSERT_GT((last + later) / 16, last / 16);

  probes_.clear();
  world_->inject(CutSite{2, false});
  ASSERT_TRUE(enters({2, 0}, 1));
  EXPECT_FALSE(reached("epoch ends"));  // It has not executed the final batch.
  EXPECT_EQ(world_->chain().current().initial_state().position(), last);
  world_->cluster().host(joining).pause(false);
  EXPECT_TRUE(serves(2));
}

TEST_F(ChangeMeetsFault, AnEpochDoesNotEndWhileNoQuorumHoldsTheSameState) {
  WorldOptions options;
  options.service = [this] {
    auto service = std::make_unique<kv::KvStore>(kv::HashKey{});
    services_.push_back(service.get());
    return service;
  };
  make(test_cluster(1, 4), options);
  start_without_users();
  for (const ServerIndex index : {2U, 3U}) {
    world_->checker().distrust({0, index});
    (void)services_.at(1 + index)->apply(command({"SET", "stray", "1"}));
  }
  world_->reconfigurer().set_patience(500ms);
  ASSERT_FALSE(changes(adding_client("later")));
  const auto& waiting = world_->reconfigurer().progress().waiting;
  ASSERT_EQ(waiting.size(), 2U);
  EXPECT_EQ(waiting[0].reason, "holds another state than most others");
  world_->clients(0).submit(command({"INCR", "counter"}), keep_answer());
  EXPECT_EQ(value_in(answer()).integer(), 1);
}

TEST_F(ChangeMeetsFault, NoKeyRenewalBeginsWhileAChangeIsPending) {
  ClusterConfig config = test_cluster(3, 4);
  config.crypto.scheme = "bls12-381";
  config.crypto.refresh_interval = 3s;
  make(config);
  start_without_users();
  world_->reconfigurer().set_patience(30s);
  world_->inject(Crash{{2, 3}});
  world_->reconfigurer().change(adding_client("later"));
  world_->run_for(7s);
  ASSERT_TRUE(status({1, 0}).change_is_pending());
  EXPECT_EQ(status({1, 0}).share_epoch(), 0U);
  world_->inject(Restart{{2, 3}});
  ASSERT_TRUE(enters({1, 0}, 1));
  EXPECT_TRUE(within(30s, [this] { return status({1, 0}).share_epoch() > 0; }));
}

TEST_F(ChangeMeetsFault, ASwitchCostsNoFailoverAndOneIfTheFirstLeaderIsAbsent) {
  make(test_cluster(1, 4));
  start();
  const Duration failover = world_->config().timeouts.view_change;
  for (const std::uint32_t failovers : {0U, 1U}) {
    if (failovers > 0) world_->inject(Crash{{0, 0}});
    ASSERT_TRUE(gets_ready(adding_client("later" + std::to_string(failovers))));
    const Duration begun = world_->now();
    ASSERT_TRUE(enters({0, 1}, failovers + 1));
    ASSERT_TRUE(serves(0));
    EXPECT_LT(world_->now() - begun, failover * (failovers + 1));
    EXPECT_EQ(status({0, 1}).local_view(), failovers);
  }
}

TEST_F(ChangeMeetsFault, ASiteThatKnowsNoMemberAnyMoreIsOfferedTheChain) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  world_->reconfigurer().set_patience(900ms);
  world_->inject(Crash{{2, 0}});
  const std::vector<const Machine*> known = {&world_->machine({0, 0}), &world_->machine({1, 0})};
  for (const SiteId site : {0U, 1U, 1U}) ASSERT_TRUE(changes(replacing({site, 0})));
  ASSERT_TRUE(within(30s, [&known] { return std::ranges::none_of(known, &Machine::running); }));
  for (const SiteId site : {0U, 1U}) world_->clients(site).stop();
  world_->inject(Restart{{2, 0}});
  ASSERT_TRUE(enters({2, 0}, 3));
  EXPECT_TRUE(reached("server takes the chain that a member offers"));
  EXPECT_TRUE(serves(2));
  EXPECT_EQ(world_->clients(2).epoch(), 3U);
  EXPECT_EQ(world_->machine({2, 0}).runs(), 3U);  // It has entered no epoch between.
}

TEST_F(ChangeMeetsFault, AServerThatWasRemovedInItsSleepGetsTheChainAndRetires) {
  make(test_cluster(1, 4));
  start();
  const Machine& old = world_->machine({0, 3});
  world_->inject(Crash{{0, 3}});
  world_->reconfigurer().change(replacing({0, 3}));
  ASSERT_TRUE(enters({0, 0}, 1));
  world_->heal();
  ASSERT_TRUE(old.running() && old.epoch() == 0);
  ASSERT_TRUE(within(30s, [this] { return reached("removed server retires"); }));
  EXPECT_EQ(old.epoch(), 1U);
}

// By its own state, the cluster version has no changes, so it asks only because it is refused.
TEST_F(ChangeMeetsFault, AServerThatSleptThroughTheRaiseAndItsRemovalRetires) {
  WorldOptions options;
  options.rules = 6;
  make(test_cluster(1, 4), options);
  start();
  const Machine& old = world_->machine({0, 3});
  world_->inject(Crash{{0, 3}});
  world_->inject(Upgrade{});
  world_->reconfigurer().change(replacing({0, 3}));
  ASSERT_TRUE(enters({0, 0}, 1));
  world_->heal();
  ASSERT_TRUE(old.running() && old.epoch() == 0);
  EXPECT_TRUE(within(30s, [this] { return reached("removed server retires"); }));
}

TEST_F(ChangeMeetsFault, OtherSitesGiveTheStateToALoneJoiningServer) {
  make(test_cluster(3, 4));
  start_without_users();
  world_->inject(Block{{{2, 3}}, {{2, 0}, {2, 1}, {2, 2}}});
  world_->reconfigurer().set_patience(20s);
  ASSERT_TRUE(changes(replacing({2, 3})));
  EXPECT_TRUE(reached("joining server fetches the state"));
}

// Every link needs the votes of the two servers that crash, and their site gets a new key.
TEST_F(ChangeMeetsFault, ServersThatCrashAtAnyMomentOfTheSwitchCompleteIt) {
  make(test_cluster(1, 4));
  start();
  world_->inject(Crash{{0, 3}});
  world_->reconfigurer().set_patience(500ms);
  std::set<std::uint32_t> epochs_gained;
  for (Duration delay = 0ms; delay < 4ms; delay += 400us) {
    const std::uint32_t before = epoch();
    ASSERT_TRUE(gets_ready(replacing({0, 2})));
    (void)take_probe_counts();
    probes_.clear();
    ASSERT_TRUE(within(
        5s, [this] { return reached("epoch ends"); }, 100us));
    world_->run_for(delay);
    for (const ServerId id : {ServerId{0, 0}, {0, 1}}) world_->inject(Crash{id});
    for (const ServerId id : {ServerId{0, 0}, {0, 1}}) world_->inject(Restart{id});
    epochs_gained.insert(world_->machine({0, 1}).epoch() - before);
    ASSERT_TRUE(enters({0, 1}, before + 1));
    ASSERT_TRUE(serves(0));
  }
  EXPECT_EQ(epochs_gained, (std::set<std::uint32_t>{0, 1}));
}

TEST_F(ChangeMeetsFault, ALeaderThatCensorsOnlyTheLastStepIsReplaced) {
  make(test_cluster(1, 4));
  start_without_users();
  ASSERT_TRUE(gets_ready(replacing({0, 0})));
  ASSERT_EQ(status({0, 1}).local_view(), 0U);
  world_->corrupt({{0, 0}}, silent_leader());
  View last_view = 0;
  const auto has_ended = [&] {
    // A server that has ended the epoch is down until it opens the next one.
    if (world_->machine({0, 1}).running()) last_view = status({0, 1}).local_view();
    return reached("epoch ends");
  };
  ASSERT_TRUE(within(30s, has_ended, 100us));
  EXPECT_EQ(last_view, 1U);
  EXPECT_TRUE(enters({0, 0}, 1));
}

TEST_F(ChangeMeetsFault, APackWhoseAnswerWasLostIsAnsweredInTheNextEpochAndCountsOnce) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start_without_users();
  world_->inject(Block{{{0, 0}, {1, 0}}, {{2, 0}}});
  const Bytes count = command({"INCR", "counter"});
  world_->clients(2).submit(wire::pack_of({count, count}), keep_answer(), true);
  ASSERT_TRUE(within(5s, [this] { return reached("pack executed"); }));
  ASSERT_TRUE(changes(adding_client("later")));
  ASSERT_TRUE(enters({0, 0}, 1) && enters({1, 0}, 1));
  ASSERT_FALSE(answer_);
  world_->heal();
  const Bytes results = answer();
  EXPECT_EQ(world_->clients(2).epoch(), 1U);
  ASSERT_EQ(wire::parts_of(results).size(), 2U);
  EXPECT_EQ(value_in(wire::parts_of(results)[1]).integer(), 2);
  world_->clients(2).submit(count, keep_answer());
  EXPECT_EQ(value_in(answer()).integer(), 3);
}

// One site with accountability, and a client "other" that a change has added.
class ChangeMeetsRegeneration : public ChangeMeetsFault {
 protected:
  void SetUp() override {
    ClusterConfig config = test_cluster(1, 4);
    config.accountability.enabled = true;
    WorldOptions options;
    options.service = [this] {
      auto service = std::make_unique<audit::AuditedService>(
          std::make_unique<kv::KvStore>(kv::HashKey{}), audit::AuditOptions{});
      services_.push_back(service.get());
      return service;
    };
    make(config, options);
    start_without_users();
    other_ = world_->keys().new_signer();
    ASSERT_TRUE(changes([this](epochs::Draft& draft, const auto&) {
      draft.add_client("other", other_->public_key(), wire::ROLE_CLIENT);
    }));
    world_->run_for(1s);
  }
  void give_role(wire::ClientRole role) {
    ASSERT_TRUE(changes(
        [role](epochs::Draft& draft, const auto&) { EXPECT_TRUE(draft.set_role("other", role)); }));
    world_->run_for(1s);
  }
  static Bytes request(std::initializer_list<const char*> args,
                       audit::View view = audit::VIEW_LIVE) {
    audit::Request out;
    out.set_service(command(args));
    out.set_view(view);
    return out.SerializeAsString();
  }
  static audit::Response response_in(const Bytes& result) {
    audit::Response response;
    EXPECT_TRUE(response.ParseFromString(result));
    return response;
  }
  void other_submits(const Bytes& payload) {
    wire::Update update;
    update.set_client(other_->public_key());
    update.set_session(1);
    update.set_timestamp(++timestamp_);
    update.set_payload(payload);
    const wire::Domain domain{world_->chain().cluster_id(), world_->config().epoch};
    wire::ClientMessage message;
    *message.mutable_update() = client::sign_update(domain, *other_, update.SerializeAsString());
    const auto frame = std::make_shared<const Bytes>(message.SerializeAsString());
    for (const auto& [id, machine] : world_->machines()) {
      machine->receive_from_client(kOthersConnection, other_->public_key(), frame);
    }
    world_->run_for(50ms);
  }
  void order(const audit::Order& order) {
    audit::Request out;
    *out.mutable_order() = order;
    world_->clients(0).submit(out.SerializeAsString(), keep_answer());
    EXPECT_EQ(response_in(answer()).error(), "");
  }
  // The clean state is to be without anything that the operator has done.
  void regenerate() {
    audit::Order out;
    out.mutable_mark()->set_kind(audit::MARK_CLIENT_FROM);
    out.mutable_mark()->set_client(world_->clients(0).public_key());
    order(out);
    out.set_regenerate(audit::VIEW_CLEAN);
    order(out);
  }
  // An operator's question makes this one server complete its regeneration.
  audit::Regenerated complete_at(const StateMachine& service) {
    audit::Request out;
    out.mutable_question()->set_overview(true);
    const Bytes result =
        service.query_from(world_->clients(0).public_key(), out.SerializeAsString());
    return response_in(result).answer().overview().regenerated().at(0);
  }
  Bytes read(const char* key) {
    world_->clients(0).query(request({"GET", key}), keep_answer());
    return value_in(response_in(answer()).service()).bulk();
  }

  static constexpr step::ConnectionId kOthersConnection = 1'000'000;
  std::shared_ptr<const crypto::Signer> other_;
  std::uint64_t timestamp_ = 0;
};

TEST_F(ChangeMeetsRegeneration, ADisabledClientStaysDisabledWhenItsOperatorsUpdatesAreUndone) {
  world_->clients(0).submit(request({"SET", "undone", "1"}), keep_answer());
  (void)answer();
  other_submits(request({"INCR", "counter"}));
  give_role(wire::ROLE_DISABLED);
  ASSERT_EQ(read("undone"), "1");
  regenerate();
  const audit::Regenerated made = complete_at(*services_.back());
  audit::Order adoption;
  adoption.mutable_adopt()->set_view(made.view());
  adoption.mutable_adopt()->set_upto(made.upto());
  adoption.mutable_adopt()->set_digest(made.digest());
  order(adoption);
  ASSERT_EQ(read("undone"), "");

  other_submits(request({"INCR", "counter"}));
  EXPECT_EQ(read("counter"), "1");
  EXPECT_TRUE(world_->machine({0, 0}).refused().contains("a request of an unknown client"));
}

TEST_F(ChangeMeetsRegeneration, UpdatesOfAReadOnlyClientDoNotDependOnHowFarARegenerationIs) {
  world_->clients(0).submit(request({"SET", "undone", "1"}), keep_answer());
  (void)answer();
  for (int i = 0; i < 100; ++i) other_submits(request({"INCR", "counter"}));
  give_role(wire::ROLE_READER);
  regenerate();
  const StateMachine& ahead = *services_.back();
  const StateMachine& behind = *services_.end()[-2];
  ASSERT_NE(complete_at(ahead).digest(), "");

  const Bytes of_clean_state = request({"GET", "counter"}, audit::VIEW_CLEAN);
  other_submits(request({"INCR", "counter"}));
  other_submits(of_clean_state);  // The client table keeps the last result.
  ASSERT_NE(ahead.query(of_clean_state), behind.query(of_clean_state));
  ASSERT_TRUE(reached("update of a read-only client executed"));
  EXPECT_EQ(probes_.at("update of a read-only client executed"), 2U * 4U);
  for (const auto& [id, machine] : world_->machines()) {
    EXPECT_EQ(machine->server().state_digest(), world_->machine({0, 0}).server().state_digest());
  }
  EXPECT_EQ(read("counter"), "100");
}

}  // namespace
}  // namespace steward::sim
