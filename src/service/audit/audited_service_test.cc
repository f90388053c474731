#include <gtest/gtest.h>

#include <random>

#include "common/features.h"
#include "service/audit/testing/audited_service_case.h"

namespace steward::audit {
namespace {

TEST_F(AuditedServiceTest, AWriteRestsOnWhatItsUserReadSinceItLastWrote) {
  run(eve_, {"SET", "sighting", "there"});
  const Node sighting = last_;
  EXPECT_EQ(read(ann_, "sighting"), "there");
  run(ann_, {"SET", "plan", "go there"});
  const Node plan = last_;
  run(ann_, {"SET", "lunch", "soup"});
  const Node lunch = last_;
  EXPECT_EQ(run(bob_, {"GET", "plan"}), "go there");
  run(bob_, {"SET", "order", "march"});
  const Node march = last_;
  EXPECT_FALSE(mark(MARK_CORRUPT_UPDATE, sighting).has_error());
  EXPECT_EQ(label(sighting), Label::kCorrupt);
  EXPECT_EQ(label(plan), Label::kSuspect);
  EXPECT_EQ(label(lunch), Label::kExposed) << "it names no taint, but its user has seen some";
  EXPECT_EQ(label(march), Label::kSuspect);
  EXPECT_FALSE(withdraw(MARK_CORRUPT_UPDATE, sighting).has_error());
  EXPECT_EQ(label(march), Label::kNotAffected);
}

TEST_F(AuditedServiceTest, AnUpdateRestsOnWhatItReadsItself) {
  run(eve_, {"SET", "count", "1000"});
  const Node first = last_;
  EXPECT_EQ(run(ann_, {"INCR", "count"}), "1001");
  const Node second = last_;
  // What INCR told her is hers, and rests on the first.
  run(ann_, {"SET", "copy", "1001"});
  const Node copy = last_;
  run(bob_, {"SET", "count", "0"});
  const Node blind = last_;
  mark(MARK_HONEST_BAD, first);
  EXPECT_EQ(label(second), Label::kSuspect);
  EXPECT_EQ(label(copy), Label::kSuspect);
  EXPECT_EQ(label(blind), Label::kNotAffected);
}

TEST_F(AuditedServiceTest, DeletedKeysAndFlushesAreWritesToo) {
  run(ann_, {"SET", "a", "1"});
  run(eve_, {"DEL", "a"});
  const Node gone = last_;
  EXPECT_EQ(read(bob_, "a"), "nil");
  run(bob_, {"SET", "b", "a is gone"});
  const Node after = last_;
  run(eve_, {"FLUSHALL"});
  EXPECT_EQ(read(ann_, "never written"), "nil");
  run(ann_, {"SET", "c", "nothing there"});
  const Node flushed = last_;
  mark(MARK_CORRUPT_UPDATE, gone);
  EXPECT_EQ(label(after), Label::kSuspect);
  EXPECT_EQ(label(flushed), Label::kSuspect);
}

TEST_F(AuditedServiceTest, ForgedDependenciesTaintAndRefuseNothing) {
  run(ann_, {"SET", "a", "1"});
  Request request;
  request.set_service(kv_request({{"SET", "b", "2"}}));
  Dependency& forged = *request.add_any_of()->add_all_of();
  forged.set_update(0);
  forged.set_digest(1);
  Response response = apply(bob_.key, request.SerializeAsString());
  EXPECT_TRUE(response.has_service());
  EXPECT_EQ(label(response.written().update()), Label::kSuspect);
  // So does naming more than anybody may.
  request.clear_any_of();
  for (int i = 0; i < 100; ++i) request.add_any_of();
  response = apply(bob_.key, request.SerializeAsString());
  EXPECT_TRUE(response.has_service());
  EXPECT_EQ(label(response.written().update()), Label::kSuspect);
  EXPECT_EQ(read(ann_, "b"), "2");
}

TEST_F(AuditedServiceTest, AnAlternativeExonerates) {
  run(eve_, {"SET", "a", "1"});
  const Node bad = last_;
  run(ann_, {"SET", "b", "1"});
  const Node good = last_;
  Request request;
  request.set_service(kv_request({{"SET", "c", "1"}}));
  for (const Node node : {bad, good}) {
    *request.add_any_of()->add_all_of() = service_->graph().dependency(node);
  }
  const Node either = apply(bob_.key, request.SerializeAsString()).written().update();
  mark(MARK_CORRUPT_UPDATE, bad);
  EXPECT_EQ(label(either), Label::kNotAffected);
  mark(MARK_CORRUPT_UPDATE, good);
  EXPECT_EQ(label(either), Label::kSuspect);
}

TEST_F(AuditedServiceTest, OnlyOperatorsGiveOrders) {
  run(ann_, {"SET", "a", "1"});
  Order out;
  out.mutable_mark()->set_update(last_);
  EXPECT_TRUE(order(out, eve_.key).has_error());
  EXPECT_EQ(label(last_), Label::kNotAffected);
  Request request;
  *request.mutable_order() = out;
  Response response;
  ASSERT_TRUE(response.ParseFromString(service_->query(request.SerializeAsString())));
  EXPECT_TRUE(response.has_error());
  EXPECT_TRUE(mark(MARK_CORRUPT_UPDATE, 17).has_error());
  EXPECT_TRUE(withdraw(MARK_CORRUPT_UPDATE, last_).has_error());
}

TEST_F(AuditedServiceTest, ACleanStateIsReadAndAdopted) {
  run(ann_, {"SET", "plan", "stay"});
  run(eve_, {"SET", "sighting", "there"});
  const Node sighting = last_;
  read(ann_, "sighting");
  run(ann_, {"SET", "plan", "go there"});
  run(bob_, {"SET", "lunch", "soup"});
  mark(MARK_CORRUPT_UPDATE, sighting);
  EXPECT_NE(read(bob_, "plan", VIEW_CLEAN).find("regenerate"), Bytes::npos);
  EXPECT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_EQ(read(bob_, "plan", VIEW_CLEAN), "stay");
  EXPECT_EQ(read(bob_, "sighting", VIEW_CLEAN), "nil");
  EXPECT_EQ(read(bob_, "lunch", VIEW_CLEAN), "soup");
  EXPECT_EQ(read(eve_, "plan"), "go there");

  Regenerated seen = regenerated();
  EXPECT_EQ(seen.excluded(), 2U);
  EXPECT_EQ(seen.executed(), 2U);
  EXPECT_EQ(seen.different(), 0U);
  run(bob_, {"SET", "dinner", "bread"});  // comes along
  run(eve_, {"SET", "plan", "flee"});     // does not
  Regenerated forged = seen;
  forged.set_digest("x");
  EXPECT_TRUE(adopt(forged).has_error());
  EXPECT_FALSE(adopt(seen).has_error());
  User new_one{Bytes(32, 'n'), {}};
  EXPECT_EQ(read(new_one, "plan"), "stay");
  EXPECT_EQ(read(new_one, "dinner"), "bread");
  EXPECT_TRUE(adopt(seen).has_error());
  // Who reads it now rests on who wrote that.
  run(new_one, {"SET", "x", "1"});
  EXPECT_EQ(label(last_), Label::kNotAffected);
}

TEST_F(AuditedServiceTest, RegenerationNamesWhatReadMoreThanItSaid) {
  run(eve_, {"SET", "a", "1"});
  const Node bad = last_;
  run(ann_, {"DEL", "a"});  // counts, and does not say that it reads
  const Node counted = last_;
  mark(MARK_CORRUPT_UPDATE, bad);
  regenerate(VIEW_CLEAN);
  const Regenerated seen = regenerated();
  ASSERT_EQ(seen.different(), 1U);
  EXPECT_EQ(seen.different_updates(0), counted);
}

TEST_F(AuditedServiceTest, MarksEndWhatWasRegenerated) {
  run(eve_, {"SET", "a", "1"});
  const Node bad = last_;
  run(ann_, {"SET", "b", "1"});
  mark(MARK_CORRUPT_UPDATE, bad);
  regenerate(VIEW_CLEAN);
  const Regenerated seen = regenerated();
  mark(MARK_CORRUPT_UPDATE, last_);
  EXPECT_TRUE(adopt(seen).has_error());
  regenerate(VIEW_CLEAN);
  EXPECT_EQ(read(bob_, "b", VIEW_CLEAN), "nil");
  EXPECT_TRUE(adopt(seen).has_error());  // the same updates under other marks
}

TEST_F(AuditedServiceTest, OnlyTheHistoryThatIsKeptCanBeExecutedAgain) {
  service_ = make_service(10);
  run(eve_, {"SET", "early", "1"});
  const Node early = last_;
  for (int i = 0; i < 20; ++i) run(ann_, {"SET", "a" + std::to_string(i), "1"});
  run(eve_, {"SET", "late", "1"});
  const Node late = last_;
  EXPECT_EQ(service_->base(), late - 9);
  mark(MARK_HONEST_BAD, late);
  EXPECT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_EQ(read(bob_, "late", VIEW_CLEAN), "nil");
  EXPECT_EQ(read(bob_, "early", VIEW_CLEAN), "1");
  EXPECT_EQ(read(bob_, "a3", VIEW_CLEAN), "1");
  mark(MARK_HONEST_BAD, early);
  EXPECT_TRUE(regenerate(VIEW_CLEAN).has_error());
  withdraw(MARK_HONEST_BAD, early);
  EXPECT_FALSE(regenerate(VIEW_CLEAN).has_error());
  // Nobody comes for it: it is given up before the history grows for ever.
  for (int i = 0; i < 11; ++i) run(ann_, {"SET", "b", "1"});
  EXPECT_NE(read(bob_, "b", VIEW_CLEAN).find("no such state"), Bytes::npos);
  for (int i = 0; i < 11; ++i) run(ann_, {"SET", "b", "1"});
  EXPECT_EQ(service_->graph().updates(), 44U);
  EXPECT_EQ(service_->base(), 34U);
}

TEST_F(AuditedServiceTest, AnAdoptionStaysAdoptedWhenItsHistoryIsDropped) {
  service_ = make_service(10);
  run(ann_, {"SET", "a", "good"});
  run(eve_, {"SET", "a", "bad"});
  mark(MARK_CORRUPT_UPDATE, last_);
  regenerate(VIEW_CLEAN);
  ASSERT_FALSE(adopt(regenerated()).has_error());
  for (int i = 0; i < 20; ++i) run(ann_, {"SET", "b", std::to_string(i)});
  run(bob_, {"SET", "c", "1"});
  mark(MARK_HONEST_BAD, last_);
  ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_EQ(read(bob_, "a", VIEW_CLEAN), "good");
  EXPECT_EQ(read(bob_, "b", VIEW_CLEAN), "19");
  EXPECT_EQ(read(bob_, "c", VIEW_CLEAN), "nil");
}

TEST_F(AuditedServiceTest, AnUpdateMayReadWhatThousandsWrote) {
  std::vector<Bytes> keys = {"MGET"};
  for (int i = 0; i < 3000; ++i) {
    const Bytes key = "k" + std::to_string(i);
    run(i == 5 ? eve_ : ann_, {"SET", key, "1"});
    keys.push_back(key);
  }
  const Bytes payload = kv_request({keys, {"SET", "sum", "3000"}});
  Request request;
  request.set_service(payload);
  const Node sum = apply(bob_.key, request.SerializeAsString()).written().update();
  mark(MARK_CORRUPT_UPDATE, 5);
  EXPECT_EQ(label(sum), Label::kSuspect);
  // A connection that reads it names the newest ones.
  EXPECT_TRUE(
      bob_.provenance.result(service_->query(bob_.provenance.request(kv_request({keys}), false)))
          .ok());
  EXPECT_EQ(bob_.provenance.size(), 2047U);
}

TEST_F(AuditedServiceTest, AMarkConcernsOneUserOrAllOfAClient) {
  const Bytes gateway(32, 'g');
  User eve{gateway, {}, "eve"};
  User ann{gateway, {}, "ann"};
  run(ann, {"SET", "a", "1"});
  const Node of_ann = last_;
  run(eve, {"SET", "b", "1"});
  const Node of_eve = last_;
  run(ann, {"SET", "c", "1"});
  mark_client(gateway + "eve", 0);
  EXPECT_EQ(label(of_eve), Label::kCorrupt);
  EXPECT_EQ(service_->account()->corrupt, 1U);
  run(eve, {"SET", "d", "1"});
  EXPECT_EQ(label(last_), Label::kCorrupt);
  // The key itself is in the wrong hands: whoever comes with it from then on is nobody.
  const Node from = last_;
  mark_client(gateway, from);
  User new_name{gateway, {}, "anna"};
  run(new_name, {"SET", "e", "1"});
  EXPECT_EQ(label(last_), Label::kCorrupt);
  EXPECT_EQ(label(of_ann), Label::kNotAffected);
  run(ann, {"SET", "f", "1"});
  EXPECT_EQ(label(last_), Label::kCorrupt);
  run(bob_, {"SET", "g", "1"});
  EXPECT_EQ(label(last_), Label::kNotAffected);
  Order out;
  out.mutable_withdraw()->set_kind(MARK_CLIENT_FROM);
  out.mutable_withdraw()->set_client(gateway);
  out.mutable_withdraw()->set_from(from);
  EXPECT_FALSE(order(out).has_error());
  EXPECT_EQ(service_->account()->corrupt, 2U);
  EXPECT_TRUE(mark_client(gateway, 1000).has_error());  // from an update that is yet to come
}

TEST_F(AuditedServiceTest, AClientCannotMakeUpUsersWithoutEnd) {
  User user{Bytes(32, 'g'), {}};
  for (int i = 0; i < 1100; ++i) {
    user.name = "user" + std::to_string(i);
    run(user, {"SET", "a", "1"});
  }
  EXPECT_EQ(service_->graph().clients().size(), 1001U);
  user.name = "not printable: \n";
  run(user, {"SET", "a", "1"});
  EXPECT_EQ(service_->graph().clients().size(), 1001U);
}

TEST_F(AuditedServiceTest, WhoLooksAtAllKeysRestsOnWhoMadeOrDeletedThem) {
  run(eve_, {"SET", "a", "1"});
  const Node made = last_;
  run(ann_, {"SET", "b", "1"});
  run(ann_, {"SET", "b", "2"});  // changes which keys there are in nothing
  const Node changed = last_;
  const auto look = [this](User& user) {
    const Bytes request = user.provenance.request(kv_request({{"KEYS", "*"}}), false);
    EXPECT_TRUE(user.provenance.result(service_->query(request)).ok());
  };
  look(bob_);
  run(bob_, {"SET", "count", "2"});
  const Node counted = last_;
  run(bob_, {"SET", "lunch", "soup"});
  const Node lunch = last_;
  mark(MARK_HONEST_BAD, changed);
  EXPECT_EQ(label(counted), Label::kNotAffected);
  mark(MARK_HONEST_BAD, made);
  EXPECT_EQ(label(counted), Label::kSuspect);
  EXPECT_EQ(label(lunch), Label::kExposed) << "it names no taint, but its user has seen some";
  // In a state without it, nobody sees that key any more.
  regenerate(VIEW_CLEAN);
  ASSERT_FALSE(adopt(regenerated()).has_error());
  look(bob_);
  run(bob_, {"SET", "count", "1"});
  EXPECT_EQ(label(last_), Label::kExposed) << "by what Bob saw before, and not suspect";
}

TEST_F(AuditedServiceTest, OnlyOperatorsAskAboutTheGraph) {
  run(ann_, {"SET", "a", "1"});
  Request request;
  request.mutable_question()->set_affected_from(0);
  Response response;
  ASSERT_TRUE(
      response.ParseFromString(service_->query_from(ann_.key, request.SerializeAsString())));
  EXPECT_TRUE(response.error().starts_with("NOPERM"));
  EXPECT_TRUE(apply(ann_.key, request.SerializeAsString()).error().starts_with("NOPERM"));
  EXPECT_FALSE(apply(kOperator, request.SerializeAsString()).has_error());
}

// So that `steward status` shows when servers followed different orders, whatever came of them.
TEST_F(AuditedServiceTest, OrdersAreInTheDigest) {
  run(eve_, {"SET", "k", "1"});
  const auto before = service_->account();
  mark(MARK_HONEST_BAD, last_);
  withdraw(MARK_HONEST_BAD, last_);
  const auto after = service_->account();
  EXPECT_EQ(after->corrupt, before->corrupt);
  EXPECT_NE(after->digest, before->digest);
}

std::vector<accountability::Label> labels_of(const AuditedService& service) {
  std::vector<accountability::Label> out;
  const accountability::Classification& labels = service.graph().labels();
  for (Node node = 0; node < labels.graph().end(); ++node) out.push_back(labels.label(node));
  return out;
}

class LoadedState : public AuditedServiceTest, public testing::WithParamInterface<std::uint32_t> {};
INSTANTIATE_TEST_SUITE_P(NewestRules, LoadedState, testing::Values(kNewestRules));
INSTANTIATE_TEST_SUITE_P(OlderRules, LoadedState, testing::Values(0));

// Random use of two servers, one of which restarts or takes the other's pages at any time.
TEST_P(LoadedState, AServerThatLoadsThePagesGoesOnLikeTheOthers) {
  const Rules rules(GetParam());
  std::mt19937_64 random(7);
  const auto below = [&random](std::uint64_t limit) { return random() % limit; };
  int too_old = 0;
  for (int round = 0; round < 20; ++round) {
    // In every other round the oldest updates are forgotten.
    const bool forgets = round % 2 == 1;
    const std::uint64_t memory_bytes = forgets ? 10 << 10 : 1 << 30;
    service_ = make_service(40, memory_bytes, rules);
    auto other = make_service(40, memory_bytes, rules);
    SavedState saved(rules);
    SavedState seen(rules);  // by the other
    User* users[] = {&eve_, &ann_, &bob_};
    for (User* user : users) user->provenance.forget();
    for (int i = 0; i < 300; ++i) {
      User& user = *users[below(3)];
      const Bytes key = "k" + std::to_string(below(8));
      const auto what = below(40);
      const Node any = below(service_->graph().graph().end() + 1);
      if (what < 14) {
        run(user, {"SET", key, std::to_string(i)});
      } else if (what < 22) {
        run(user, {"APPEND", key, "x"});
      } else if (what < 24) {
        run(user, {"DEL", key});
      } else if (what < 34) {
        read(user, key);
      } else if (what < 36) {
        mark(static_cast<MarkKind>(2 * below(2)), any);
      } else if (what < 37) {
        withdraw(MARK_HONEST_BAD, any);
      } else if (what < 39) {
        regenerate(below(2) == 0 ? VIEW_CLEAN : VIEW_CLEAN_AND_SUSPECT);
      } else {
        regenerate(VIEW_CLEAN);
        const Overview seen_now = overview();
        for (const Regenerated& one : seen_now.regenerated()) {
          if (one.view() == VIEW_CLEAN) adopt(one);
        }
      }
      if (below(30) != 0) continue;
      saved.save(*service_);
      seen.save(*other);
      PageChanges changes;
      for (const auto& [page, content] : seen.pages()) {
        if (!saved.pages().contains(page)) changes[page] = std::nullopt;
      }
      for (const auto& [page, content] : saved.pages()) {
        const auto old = seen.pages().find(page);
        if (old == seen.pages().end() || old->second != content) changes[page] = content;
      }
      if (below(2) == 0) {
        ASSERT_TRUE(saved.load_into(*other));
      } else if (!saved.load_changes_into(*other, changes)) {
        // One that was away for too long has nothing left to go on from.
        ASSERT_TRUE(forgets && saved.load_into(*other));
        ++too_old;
      }
      seen = saved;
      ASSERT_EQ(other->account()->digest, service_->account()->digest);
      ASSERT_EQ(labels_of(*other), labels_of(*service_));
      ASSERT_EQ(other->base(), service_->base());
      if (below(2) == 0) std::swap(other, service_);
      std::swap(saved, seen);
    }
    EXPECT_EQ(service_->graph().graph().horizon() > 0, forgets);
  }
  EXPECT_LT(too_old, 40);
}

// Of the servers of a site one is never asked for its pages between checkpoints, one is all the
// time, one restarts from those of the last checkpoint and executes again what came after it, and
// one takes from the others what differs.
class Checkpoints : public AuditedServiceTest {
 protected:
  struct Server {
    std::unique_ptr<AuditedService> service;
    SavedState saved;
  };

  static void save(Server& server) { server.saved.save(*server.service); }
  static Server begin(Rules rules = Rules::newest()) {
    return {make_service(40, 10 << 10, rules), SavedState(rules)};
  }
  void execute(Server& server, std::size_t from) const {
    for (std::size_t i = from; i < updates_since_.size(); ++i) {
      const auto& [client, payload] = updates_since_[i];
      (void)server.service->apply_from({client, "signed " + std::to_string(i), client == kOperator},
                                       payload);
    }
  }
  void order(const Order& order) {
    Request request;
    *request.mutable_order() = order;
    updates_since_.emplace_back(kOperator, request.SerializeAsString());
  }
  void draw_update() {
    const auto below = [this](std::uint64_t limit) { return random_() % limit; };
    const Node end = servers_[0].service->graph().graph().end();
    const auto what = below(20);
    Order out;
    if (what == 0) {
      out.mutable_mark()->set_kind(MARK_HONEST_BAD);
      out.mutable_mark()->set_update(end - 1 - below(std::min<Node>(end, 50)));
    } else if (what == 1) {
      out.mutable_mark()->set_kind(MARK_CLIENT_FROM);
      out.mutable_mark()->set_client(Bytes(32, static_cast<char>('a' + below(20))));
    } else if (what == 2) {
      out.mutable_withdraw()->set_kind(MARK_CLIENT_FROM);
      out.mutable_withdraw()->set_client(Bytes(32, static_cast<char>('a' + below(20))));
    }
    if (what == 3) out.set_regenerate(below(2) == 0 ? VIEW_CLEAN : VIEW_CLEAN_AND_SUSPECT);
    if (what == 4) out.set_forgive(true);
    if (out.order_case() != Order::ORDER_NOT_SET) return order(out);
    // Also of clients that are new.
    Request request;
    request.set_service(kv_request({{"APPEND", "k" + std::to_string(below(8)), "x"}}));
    updates_since_.emplace_back(Bytes(32, static_cast<char>('a' + below(20))),
                                request.SerializeAsString());
  }

  std::mt19937_64 random_{11};
  std::vector<std::pair<Bytes, Bytes>> updates_since_;  // the last checkpoint: client and payload
  std::vector<Server> servers_;
};

TEST_F(Checkpoints, AreEqualWhoeverIsAskedOrRestarted) {
  for (int i = 0; i < 4; ++i) servers_.push_back(begin());
  for (int checkpoint = 0; checkpoint < 60; ++checkpoint) {
    updates_since_.clear();
    const SavedState before = servers_[0].saved;
    for (int i = 0; i < 16; ++i) {
      draw_update();
      for (const std::size_t server : {0U, 1U, 2U})
        execute(servers_[server], updates_since_.size() - 1);
      save(servers_[1]);
    }
    if (checkpoint > 0) {
      servers_[2] = begin();
      servers_[2].saved = before;
      ASSERT_TRUE(before.load_into(*servers_[2].service));
      execute(servers_[2], 0);
    }
    for (const std::size_t server : {0U, 1U, 2U}) save(servers_[server]);
    ASSERT_TRUE(servers_[1].saved == servers_[0].saved) << "one was asked, " << checkpoint;
    ASSERT_TRUE(servers_[2].saved == servers_[0].saved) << "one was restarted, " << checkpoint;
    ASSERT_TRUE(servers_[0].saved.load_into(*servers_[3].service));
    servers_[3].saved = servers_[0].saved;
    save(servers_[3]);
    ASSERT_TRUE(servers_[3].saved == servers_[0].saved) << "one was sent the state, " << checkpoint;
    std::swap(servers_[3], servers_[1]);
  }
  EXPECT_GT(servers_[0].service->graph().graph().horizon(), 0U) << "some were forgotten";
}

TEST_F(Checkpoints, AreEqualWithoutAnyMarkOnceMemoryIsFull) {
  for (int i = 0; i < 2; ++i) servers_.push_back(begin());
  for (std::size_t i = 0; i < 1500; ++i) {
    Request request;
    request.set_service(kv_request({{"SET", "k" + std::to_string(i % 9), "1"}}));
    updates_since_.emplace_back(Bytes(32, static_cast<char>(i / 7)), request.SerializeAsString());
    for (Server& server : servers_) execute(server, i);
    if (i % 32 == 18) save(servers_[1]);
    if (i % 32 != 0) continue;
    for (Server& server : servers_) save(server);
    ASSERT_TRUE(servers_[0].saved == servers_[1].saved) << i;
  }
  EXPECT_GT(servers_[0].service->graph().graph().horizon(), 0U) << "some were forgotten";
}

// What servers of the first rules made of the same updates differs until an operator raises them.
TEST_F(Checkpoints, ThatDifferUnderOlderRulesAreMendedByNewOnes) {
  for (int i = 0; i < 2; ++i) servers_.push_back(begin(Rules::oldest()));
  Order out;
  out.mutable_mark()->set_kind(MARK_CLIENT_FROM);
  out.mutable_mark()->set_client(eve_.key);
  order(out);
  for (Server& server : servers_) execute(server, 0);
  save(servers_[1]);
  while (updates_since_.size() < 10) draw_update();
  for (Server& server : servers_) execute(server, 1);
  for (Server& server : servers_) save(server);
  EXPECT_FALSE(servers_[0].saved == servers_[1].saved);
  for (Server& server : servers_) follow_rules(*server.service);
  for (Server& server : servers_) save(server);
  EXPECT_TRUE(servers_[0].saved == servers_[1].saved);
}

}  // namespace
}  // namespace steward::audit
