// Changes of the configuration against forged links and answers, stolen keys, and operators who do
// not follow the rules.
#include "common/rules_field.h"
#include "protocol/epochs/tickets.h"
#include "reconfiguration.h"
#include "service/request/kv.pb.h"
#include "wire/sessions.h"

namespace steward::sim {
namespace {

// The server stays correct. The test reads what clients and guests tell it, and what it answers.
class RecordsItsClients final : public Strategy {
 public:
  std::string name() const override { return "records its clients"; }
  Frame receive_from_client(const Scene& /*scene*/, const Bytes& client, Frame frame) override {
    wire::ClientMessage message;
    if (!message.ParseFromString(*frame)) return frame;
    for (const wire::UpdateName& name : message.inquiry().updates()) {
      if (name.bytes() < kMarkedBytes) continue;
      marked_update.set_client(client);
      marked_update.set_session(name.session());
      marked_update.set_timestamp(name.timestamp());
    }
    return frame;
  }
  std::optional<wire::ClientMessage> answer(const Scene& /*scene*/,
                                            wire::ClientMessage answer) override {
    parts_given += answer.epoch_reply().part().list().empty() ? 0U : 1U;
    return answer;
  }

  static constexpr std::size_t kMarkedBytes = 5000;
  wire::Update marked_update;  // It has the name of the last one of that size.
  std::uint64_t parts_given = 0;
};

// The test takes the operator's steps itself, and holds every key.
class ChangeMeetsForgery : public Reconfiguration {
 protected:
  RecordsItsClients& record(ServerId server) {
    auto strategy = std::make_unique<RecordsItsClients>();
    RecordsItsClients& recorded = *strategy;
    world_->corrupt({server}, std::move(strategy));
    return recorded;
  }
  const crypto::Signer& operator_of(SiteId site) const { return *world_->keys().clients.at(site); }
  epochs::Chain first_epoch() const { return world_->keys().first_epoch(world_->config()); }

  wire::Configuration edited(const epochs::Chain& chain, const Edit& edit,
                             const crypto::SitePublicKeyPtr& site_key = nullptr) {
    epochs::Draft draft(chain.current());
    edit(draft, [this] { return (newest_key_ = world_->keys().new_signer())->public_key(); });
    std::uint16_t port = 1024;
    for (SiteConfig& site : draft.config().sites) {
      site.gateway_port = 0;
      for (ServerConfig& server : site.servers) server = {"127.0.0.1", ++port};
    }
    const auto make_key = [&](const ClusterConfig& config, SiteId site, const auto&) {
      return site_key ? site_key : world_->keys().new_site_key(config, site);
    };
    return draft.finish(make_key).value();
  }
  // A withdrawal if `next` is null.
  wire::SignedChange signed_by(const crypto::Signer& signer, const wire::Configuration* next,
                               std::uint64_t last_serial = 0, const std::set<Bytes>& absent = {}) {
    const epochs::Chain& chain = world_->chain();
    return sign_change(chain, encode_change(chain, last_serial, next, absent), signer);
  }

  // These two return the refusal.
  std::string propose(const wire::SignedChange& change, SiteId sender = 0) {
    wire::ChangeStep step;
    *step.mutable_propose() = change;
    return order(step, sender);
  }
  std::string finish(const wire::AllReady& ready) {
    wire::ChangeStep step;
    *step.mutable_finish() = ready;
    return order(step);
  }
  std::string order(const wire::ChangeStep& step, SiteId sender = 0) {
    mark_ = 0;
    world_->clients(sender).reconfigure(step.SerializeAsString(), [this](const auto& completion) {
      EXPECT_TRUE(result_.ParseFromString(completion.result.value()));
      mark_ = completion.sequence;
    });
    EXPECT_TRUE(within(30s, [this] { return mark_ > 0; }));
    return result_.refusal();
  }
  epochs::Progress progress(const wire::SignedChange& change) {
    return progress(world_->chain().read(change).value());
  }
  epochs::Progress progress(const epochs::Proposal& proposal) {
    const epochs::Chain& chain = world_->chain();
    const wire::EpochRequest request = ready_question(chain, proposal, mark_, Rules::newest());
    world_->run_for(500ms);
    replies_.clear();
    for (const epochs::Member& member : awaited_members(chain, proposal)) {
      world_->epoch_driver().ask_as_client(
          0, member.key, request,
          [this, key = member.key](auto reply) { replies_[key] = std::move(reply); });
    }
    world_->run_for(500ms);
    return progress_of(chain, proposal, mark_, replies_);
  }
  bool enters(std::uint32_t number) {
    return within(30s, [&] { return epoch() == number; });
  }

  // It names a state that never existed, and has the votes of all servers that these sites had at
  // first.
  wire::EpochLink false_link(const epochs::Chain& chain, const wire::SignedChange& change,
                             const std::set<SiteId>& sites) const {
    wire::EpochLink link;
    *link.mutable_change() = change;
    wire::EpochEnd& end = *link.mutable_end();
    end.set_epoch_id(chain.current().id());
    end.set_change_digest(crypto::sha256(change.change()).str());
    end.mutable_state()->set_position(chain.current().initial_state().position() + 1000);
    end.mutable_state()->set_digest(crypto::sha256("false").str());
    end.set_rules(kRulesFieldLimit.number());
    for (const auto& [id, key] : world_->keys().servers) {
      if (!sites.contains(id.site)) continue;
      wire::KeySignature& vote = *link.add_votes();
      vote.set_key(key->public_key());
      vote.set_signature(key->sign(wire::end_statement(chain.cluster_id(), end)));
    }
    return link;
  }
  wire::EpochLink invented_link(const epochs::Chain& chain, const crypto::Signer& by,
                                const std::set<SiteId>& sites) {
    const auto next = edited(chain, adding_client("thief" + std::to_string(chain.epochs().size())));
    return false_link(chain, sign_change(chain, encode_change(chain, 0, &next, {}), by), sites);
  }
  // Returns the epochs in which the servers and the clients of site 2 are afterwards.
  std::set<std::uint32_t> show(const std::vector<wire::EpochLink>& links) {
    wire::EpochReply reply;
    reply.set_epoch(static_cast<std::uint32_t>(links.size()));
    for (const wire::EpochLink& link : links) *reply.add_links() = link;
    const Bytes from = world_->keys().servers.at({0, 0})->public_key();
    for (const ServerId id : world_->cluster().servers_of(2)) world_->machine(id).hear(from, reply);
    world_->clients(2).hear(reply);
    world_->run_for(2s);
    std::set<std::uint32_t> numbers = {world_->clients(2).epoch()};
    for (const ServerId id : world_->cluster().servers_of(2))
      numbers.insert(world_->machine(id).epoch());
    return numbers;
  }
  static std::set<std::uint32_t> all_in(std::uint32_t number) { return {number}; }

  // Servers 2 and 3 are replaced. The link waits for the new ones until server 3 is asked about an
  // update that comes too late for the old epoch, and which is returned.
  wire::Update update_during_the_switch() {
    const wire::Update& seen = record({0, 3}).marked_update;
    std::vector<Bytes> joining;
    world_->reconfigurer().change([&joining](epochs::Draft& draft, const auto& new_key) {
      for (const ServerIndex index : {2U, 3U}) {
        draft.replace_server({0, index}, joining.emplace_back(new_key()), {});
      }
    });
    const wire::AllReady& ready = world_->reconfigurer().progress().ready;
    EXPECT_TRUE(within(
        30s, [&ready] { return ready.signatures_size() == 4; }, 100us));
    for (const Bytes& key : joining) world_->cluster().host(key).pause(true);
    EXPECT_TRUE(ends());
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const char* arg : {"SET", "key"}) command.add_args(arg);
    command.add_args(Bytes(RecordsItsClients::kMarkedBytes, 'v'));
    world_->clients(0).submit(request.SerializeAsString(),
                              [this](const Result<Bytes>& result) { answer_ = result.value(); });
    EXPECT_TRUE(within(10s, [&] { return seen.session() != 0; }));
    EXPECT_EQ(epoch(), 0U);
    for (const Bytes& key : joining) world_->cluster().host(key).pause(false);
    return seen;
  }
  void acknowledge(ServerId first_holder, const wire::Update& update) {
    wire::ClientMessage message;
    wire::Reply& reply = *message.mutable_reply();
    reply.set_client(update.client());
    reply.set_session(update.session());
    reply.set_timestamp(update.timestamp());
    reply.set_sequence(1000);
    reply.set_result("a lie");
    world_->clients(0).receive(0, world_->keys().servers.at(first_holder)->public_key(), message);
  }
  std::string answer() {
    kv::Response response;
    const bool is_answered = within(30s, [this] { return answer_.has_value(); });
    if (!is_answered || !response.ParseFromString(*answer_)) return answer_.value_or("no answer");
    return response.values().at(0).simple();
  }

  std::shared_ptr<const crypto::Signer> newest_key_;
  wire::ChangeResult result_;
  Sequence mark_ = 0;  // of the last step
  std::map<Bytes, wire::EpochReply> replies_;
  std::optional<Bytes> answer_;
};

TEST_F(ChangeMeetsForgery, NeitherServersNorAnOperatorWithOneSiteInventAnEpoch) {
  make(test_cluster(3, 3, LocalProtocol::kPaxos));
  start();
  world_->inject(CutSite{2, true});
  ASSERT_TRUE(changes(replacing({0, 2})));
  const crypto::Signer& removed = *world_->keys().servers.at({0, 2});
  EXPECT_EQ(show({invented_link(first_epoch(), removed, {0, 1, 2})}), all_in(0));
  EXPECT_EQ(show({invented_link(first_epoch(), operator_of(0), {0})}), all_in(0));
  EXPECT_EQ(show({world_->chain().current().link}), all_in(1));
}

TEST_F(ChangeMeetsForgery, TheKeysOfAnOldQuorumDoNotCertifyAFalseStateToASiteThatWasAway) {
  make(test_cluster(3, 4));
  start();
  world_->inject(CutSite{2, true});
  ASSERT_TRUE(changes([](epochs::Draft& draft, const auto& new_key) {
    for (const ServerId id : {ServerId{1, 2}, {1, 3}}) draft.replace_server(id, new_key(), {});
  }));
  const wire::EpochLink genuine = world_->chain().current().link;
  EXPECT_EQ(show({false_link(first_epoch(), genuine.change(), {0, 1})}), all_in(0));
  EXPECT_EQ(show({genuine}), all_in(1));
}

TEST_F(ChangeMeetsForgery, ALongerChainOfStolenKeysDoesNotStopServersThatHaveTheGenuineOne) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  ASSERT_TRUE(changes(adding_client("later")));
  ASSERT_TRUE(serves(2));
  epochs::Chain rival = first_epoch();
  std::vector<wire::EpochLink> links;
  while (links.size() < 2) {
    ASSERT_TRUE(rival.append(links.emplace_back(invented_link(rival, operator_of(0), {0, 1, 2}))));
  }
  const std::uint64_t runs = world_->machine({2, 0}).runs();
  EXPECT_EQ(show(links), all_in(1));
  EXPECT_EQ(world_->machine({2, 0}).runs(), runs);
  EXPECT_TRUE(serves(2));
}

TEST_F(ChangeMeetsForgery, TheLieOfAReplacedServerDoesNotAddToOneInTheNextEpoch) {
  make(test_cluster(1, 4));
  const wire::Update update = update_during_the_switch();
  acknowledge({0, 3}, update);
  ASSERT_TRUE(within(
      5s, [this] { return world_->clients(0).epoch() == 1; }, 100us));
  ASSERT_FALSE(answer_);
  acknowledge({0, 1}, update);
  EXPECT_EQ(answer(), "OK");
}

TEST_F(ChangeMeetsForgery, TwoFormerMembersDoNotAcknowledgeAnUpdateToAClientOfTheirEpoch) {
  make(test_cluster(1, 4));
  const wire::Update update = update_during_the_switch();
  const auto all_switch = [this] {
    return std::ranges::none_of(world_->machines(),
                                [](const auto& one) { return one.second->running(); });
  };
  ASSERT_TRUE(within(5s, all_switch, 1ms));
  ASSERT_EQ(world_->clients(0).epoch(), 0U);
  wire::ClientMessage no_news;
  no_news.mutable_query_reply()->set_id(wire::kEpochProbeId);
  for (const ServerId id : {ServerId{0, 2}, {0, 3}}) {
    world_->clients(0).receive(0, world_->keys().servers.at(id)->public_key(), no_news);
    acknowledge(id, update);
  }
  EXPECT_EQ(answer(), "OK");
}

TEST_F(ChangeMeetsForgery, AQuorumOfContinuingServersDoesNotFinishAChangeWithoutTheNewOne) {
  make(test_cluster(1, 4));
  start();
  const auto next = edited(world_->chain(), replacing({0, 3}));
  const auto change = signed_by(operator_of(0), &next);
  ASSERT_EQ(propose(change), "");
  const wire::AllReady ready = progress(change).ready;
  ASSERT_EQ(ready.signatures_size(), 3);
  EXPECT_EQ(finish(ready), "a member is neither ready nor listed as absent");
  EXPECT_TRUE(serves(0));
  EXPECT_FALSE(reached("epoch ends"));
}

TEST_F(ChangeMeetsForgery, AJoiningServerThatFloodsADonorAndFeignsReadinessIsOneFault) {
  constexpr std::uint64_t kPartsASecond = 1000;  // Each costs at least 1 KiB.
  ClusterConfig config = test_cluster(1, 4);
  config.ordering.transfer_rate_bits_per_s = kPartsASecond * 1024 * 8;
  make(config);
  const RecordsItsClients& donor = record({0, 1});
  start();
  const auto next = edited(world_->chain(), replacing({0, 3}));
  const auto change = signed_by(operator_of(0), &next);
  const Bytes joining = newest_key_->public_key();
  wire::ClientMessage request;
  const auto flood = [&] {
    request.mutable_epoch_request()->mutable_part()->set_sequence(mark_);
    const auto frame = std::make_shared<const Bytes>(request.SerializeAsString());
    for (int i = 0; i < 4000; ++i) {
      world_->machine({0, 1}).receive_from_client(1'000'000, joining, frame);
      world_->run_for(250us);
    }
  };
  ASSERT_EQ(propose(change), "");
  flood();
  EXPECT_GT(donor.parts_given, kPartsASecond / 2);
  EXPECT_LT(donor.parts_given, kPartsASecond * 11 / 10);

  world_->epoch_driver().invite(newest_key_, world_->chain().read(change).value());
  world_->supervisor().dismiss(joining);
  wire::AllReady ready = progress(change).ready;
  wire::KeySignature& feigned = *ready.add_signatures();
  feigned.set_key(joining);
  const wire::Ticket& ticket = *ready.add_tickets() = epochs::make_ticket(joining, 1, 1);
  feigned.set_signature(newest_key_->sign(wire::ready_statement(
      world_->chain().cluster_id(), change.change(), ready.state(), nullptr, &ticket)));
  ASSERT_EQ(finish(ready), "");
  ASSERT_TRUE(enters(1));
  EXPECT_TRUE(serves(0));
  EXPECT_FALSE(reached("joining server fetches the state"));
}

TEST_F(ChangeMeetsForgery, NeitherAConcurrentNorAWithdrawnChangeComesIntoForce) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  const auto next = edited(world_->chain(), adding_client("one"));
  const auto other = edited(world_->chain(), adding_client("other"));
  const auto change = signed_by(operator_of(0), &next);
  ASSERT_EQ(propose(change), "");
  const epochs::Progress all = progress(change);
  ASSERT_TRUE(all.waiting.empty());
  EXPECT_EQ(propose(signed_by(operator_of(1), &other)), "another change was made first");
  ASSERT_EQ(propose(signed_by(operator_of(1), nullptr, 1)), "");
  EXPECT_EQ(propose(change), "another change was made first");
  EXPECT_EQ(finish(all.ready), "no change is pending");

  ASSERT_EQ(propose(signed_by(operator_of(1), &other, 2)), "");
  EXPECT_EQ(finish(all.ready), "the members are ready for another change than the pending one");
  EXPECT_FALSE(reached("epoch ends"));
}

TEST_F(ChangeMeetsForgery, MembersRefuseAChangeUnderWhichTheKeysOfARemovedServerWouldCount) {
  make(test_cluster(1, 4));
  start();
  const crypto::SitePublicKeyPtr first_key = world_->keys().directory->sites[0].site;
  const Bytes removed = world_->machine({0, 3}).key();
  const auto obstacle_to = [this](const wire::Configuration& next) {
    const auto change = signed_by(operator_of(0), &next);
    EXPECT_EQ(propose(change), "");
    const epochs::Progress all = progress(change);
    EXPECT_EQ(all.ready.signatures_size(), 0);
    return all.waiting.at(0).reason;
  };
  ASSERT_TRUE(changes(replacing({0, 3})));
  EXPECT_NE(world_->chain().current().keys->sites[0].site->identity(), first_key->identity());
  EXPECT_EQ(obstacle_to(edited(world_->chain(), replacing({0, 2}), first_key)),
            "refuses the change: the servers of site 'site0' change, so it needs a new key");

  const auto plain = edited(world_->chain(), adding_client("later"));
  const auto change = signed_by(operator_of(0), &plain, 1);
  ASSERT_EQ(propose(change), "");
  ASSERT_EQ(finish(progress(change).ready), "");
  ASSERT_TRUE(enters(2));
  const Edit bring_back = [&removed](epochs::Draft& draft, const auto&) {
    draft.replace_server({0, 2}, removed, {});
  };
  EXPECT_EQ(obstacle_to(edited(world_->chain(), bring_back)),
            "refuses the change: the key of a removed server cannot return: make a new one");
}

TEST_F(ChangeMeetsForgery, OneOperatorDoesNotBecomeTwoWithAKeyThatItAdds) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  ASSERT_TRUE(changes([](epochs::Draft& draft, const auto&) { draft.set_operators_needed(2); }));
  const auto next = edited(world_->chain(), [](epochs::Draft& draft, const auto& new_key) {
    draft.add_client("puppet", new_key(), wire::ROLE_OPERATOR);
  });
  const auto change = signed_by(operator_of(0), &next);
  ASSERT_EQ(propose(change), "");
  EXPECT_EQ(propose(signed_by(*newest_key_, &next)), "no operator has signed the change");
  EXPECT_EQ(propose(change), "");
  EXPECT_EQ(finish(progress(change).ready), "no change is pending");

  ASSERT_EQ(propose(signed_by(operator_of(1), &next), 1), "");
  EXPECT_EQ(finish(progress(change).ready), "");
  EXPECT_TRUE(enters(2));
}

TEST_F(ChangeMeetsForgery, AStolenKeyIsRevokedWhileItInterferes) {
  WorldOptions options;
  options.bad_clients = 1;
  options.bad_client_pause = 20ms;
  make(test_cluster(3, 1, LocalProtocol::kSingle), options);
  start();
  ASSERT_TRUE(changes([](epochs::Draft& draft, const auto&) {
    draft.set_operators_needed(2);
    (void)draft.set_role("client-3", wire::ROLE_OPERATOR);
  }));
  world_->run_for(3s);
  const auto next = edited(world_->chain(), [](epochs::Draft& draft, const auto&) {
    (void)draft.set_role("client-3", wire::ROLE_DISABLED);
  });
  ASSERT_EQ(propose(signed_by(operator_of(0), &next)), "");
  world_->run_for(3s);
  const auto change = signed_by(operator_of(1), &next);
  ASSERT_EQ(propose(change, 1), "");
  world_->run_for(3s);
  EXPECT_EQ(finish(progress(change).ready), "");
  EXPECT_TRUE(enters(2));
  EXPECT_TRUE(reached("operator that is being revoked marks no state"));
}

TEST_F(ChangeMeetsForgery, AChangeGoesOnAfterACrashButMembersRefuseAnAbsenceThatIsNotTolerated) {
  make(test_cluster(1, 5));
  start();
  const epochs::Chain chain = world_->chain();
  const auto next = edited(chain, adding_client("later"));
  const auto change = signed_by(operator_of(0), &next);
  ASSERT_EQ(propose(change), "");
  world_->inject(Crash{{0, 3}});
  EXPECT_EQ(progress(change).waiting.size(), 1U);

  auto without = with_absent(chain, chain.read(change).value(), {world_->machine({0, 3}).key()});
  epochs::Proposal too_many = without.value();
  too_many.absent.insert(world_->machine({0, 4}).key());
  const epochs::Progress refused = progress(too_many);
  ASSERT_EQ(refused.waiting.size(), 3U);
  EXPECT_NE(refused.waiting[0].reason.find("does not tolerate"), std::string::npos);

  EXPECT_EQ(finish(progress(*without).ready), "");
  ASSERT_TRUE(enters(1));
  world_->inject(Restart{{0, 3}});
  EXPECT_TRUE(within(30s, [this] { return world_->machine({0, 3}).epoch() == 1; }));
}

TEST_F(ChangeMeetsForgery, AReturningServerAcceptsAChangeByAnOperatorWhoWasAddedInItsAbsence) {
  make(test_cluster(1, 4));
  start();
  world_->inject(Crash{{0, 3}});
  const auto added = world_->keys().new_signer();
  ASSERT_TRUE(changes([&added](epochs::Draft& draft, const auto&) {
    draft.add_client("added", added->public_key(), wire::ROLE_OPERATOR);
  }));
  const auto next = edited(world_->chain(), adding_client("later"));
  const auto change = signed_by(*added, &next, 0, {world_->machine({0, 3}).key()});
  ASSERT_EQ(propose(change), "");
  ASSERT_EQ(finish(progress(change).ready), "");
  ASSERT_TRUE(enters(2));
  world_->inject(Restart{{0, 3}});
  EXPECT_TRUE(within(30s, [this] { return world_->machine({0, 3}).epoch() == 2; }));
}

// The id of a cluster of the first release covers neither the names of clients nor any setting.
TEST_F(ChangeMeetsForgery, PartiesWhoseFirstFilesDifferAgreeOnEverythingAfterTheFirstChange) {
  WorldOptions options;
  options.rules = Rules::oldest().number();
  make(test_cluster(1, 4), options);
  start();
  world_->inject(Upgrade{});
  ASSERT_TRUE(changes(adding_client("later")));

  ClusterConfig config = world_->config();
  config.timeouts.view_change *= 2;
  auto keys = std::make_shared<crypto::KeyDirectory>(*world_->keys().directory);
  keys->client_names = {"renamed"};
  epochs::Chain other(config, keys, [&keys](const std::string& /*scheme*/, BytesView /*key*/) {
    return Result<crypto::SitePublicKeyPtr>(keys->sites[0].site);
  });
  ASSERT_NE(other.current().listed.SerializeAsString(),
            first_epoch().current().listed.SerializeAsString());
  ASSERT_TRUE(other.take_file(world_->chain().to_file()));
  const epochs::Epoch& now = world_->chain().current();
  EXPECT_EQ(other.current().id(), now.id());
  EXPECT_EQ(other.current().keys->client_names, now.keys->client_names);
  EXPECT_EQ(other.current().config.timeouts.view_change, now.config.timeouts.view_change);
}

}  // namespace
}  // namespace steward::sim
