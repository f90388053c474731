// Rules 6: who has seen taint, and the ways by which a read could get lost.

#include <random>

#include "service/audit/testing/audited_service_case.h"
#include "service/audit/views.h"

namespace steward::audit {
namespace {

class Exposure : public AuditedServiceTest {
 protected:
  Node write(User& user, std::vector<Bytes> command) {
    run(user, std::move(command));
    return last_;
  }
  void look(User& user, std::vector<Bytes> command) {
    const Bytes request = user.provenance.request(kv_request({std::move(command)}), false);
    EXPECT_TRUE(user.provenance.result(service_->query(request)).ok());
  }
  void repair(View view = VIEW_CLEAN) {
    ASSERT_EQ(regenerate(view).error(), "");
    while (regenerated().digest().empty()) {
    }
    ASSERT_EQ(adopt(regenerated()).error(), "");
  }
  Response restart(const User& user, bool made = true) {
    Order out;
    GraphMark& mark = made ? *out.mutable_mark() : *out.mutable_withdraw();
    mark.set_kind(MARK_RESTARTED);
    mark.set_client(user.key);
    mark.set_from(made ? restarted_at_ = service_->graph().graph().end() : restarted_at_);
    return order(out);
  }
  // More than a write can name; eve wrote the first.
  std::vector<Bytes> write_many() {
    std::vector<Bytes> keys = {"MGET"};
    for (int i = 0; i < 3000; ++i) {
      run(i == 0 ? eve_ : ann_, {"SET", keys.emplace_back(std::to_string(i)), "1"});
    }
    return keys;
  }

  Node restarted_at_ = 0;
};

TEST_F(Exposure, AReadCountsForAllLaterWritesOfItsUser) {
  const Node early = write(ann_, {"SET", "early", "1"});
  const Node rate = write(eve_, {"SET", "rate", "9"});
  read(ann_, "rate");
  const Node lastseen = write(ann_, {"SET", "lastseen", "now"});
  write(ann_, {"SET", "other", "1"});
  const Node bill = write(ann_, {"SET", "bill", "990"});
  read(bob_, "bill");
  const Node copy = write(bob_, {"SET", "copy", "990"});
  mark(MARK_HONEST_BAD, rate);
  EXPECT_EQ(label(early), Label::kNotAffected);
  EXPECT_EQ(label(lastseen), Label::kSuspect);
  EXPECT_EQ(label(bill), Label::kExposed);
  EXPECT_EQ(label(copy), Label::kExposed);
  EXPECT_EQ(label(write(eve_, {"SET", "later", "1"})), Label::kNotAffected) << "a mistake";

  Question question;
  question.set_explain(copy);
  const Answer way = ask(question).answer();
  ASSERT_EQ(way.updates_size(), 4);
  EXPECT_EQ(way.updates(2).had_seen(), lastseen);
  EXPECT_EQ(way.updates(3).because(), bill);

  regenerate(VIEW_CLEAN);
  regenerate(VIEW_CLEAN_AND_EXPOSED);
  EXPECT_EQ(read(bob_, "lastseen", VIEW_CLEAN) + read(bob_, "bill", VIEW_CLEAN), "nilnil");
  EXPECT_EQ(read(bob_, "lastseen", VIEW_CLEAN_AND_EXPOSED), "nil");
  EXPECT_EQ(read(bob_, "bill", VIEW_CLEAN_AND_EXPOSED), "990");

  mark(MARK_CLEARED, lastseen);
  EXPECT_EQ(label(bill), Label::kExposed) << "she has seen it all the same";
  withdraw(MARK_HONEST_BAD, rate);
  EXPECT_EQ(overview().exposed(), 0U);
}

TEST_F(Exposure, EndsWhereTheUserWasRestarted) {
  mark(MARK_HONEST_BAD, write(eve_, {"SET", "rate", "9"}));
  run(ann_, {"INCR", "rate"});
  repair();
  ann_.provenance.forget();
  const Node before = write(ann_, {"SET", "a", "1"});
  ASSERT_EQ(restart(ann_).error(), "");
  const Node after = write(ann_, {"SET", "b", "1"});
  EXPECT_EQ(label(before), Label::kExposed);
  EXPECT_EQ(label(after), Label::kNotAffected);
  ASSERT_EQ(restart(ann_, false).error(), "");
  EXPECT_EQ(label(after), Label::kExposed);
}

TEST_F(Exposure, AlsoCoversWhatIsHeldFromOlderRules) {
  service_ = make_service(1000, 1 << 30, Rules(5));
  mark(MARK_HONEST_BAD, write(eve_, {"SET", "rate", "9"}));
  read(ann_, "rate");
  run(ann_, {"SET", "lastseen", "now"});
  const Node bill = write(ann_, {"SET", "bill", "990"});
  EXPECT_EQ(label(bill), Label::kNotAffected);
  EXPECT_EQ(restart(ann_).error(), "ERR there is no such mark");
  EXPECT_EQ(regenerate(VIEW_CLEAN_AND_EXPOSED).error(), "ERR there is no such view");
  regenerate(VIEW_CLEAN);
  const Regenerated with_bill = regenerated();
  service_->set_rules(kNewestRules);
  EXPECT_EQ(label(bill), Label::kExposed);
  EXPECT_TRUE(adopt(with_bill).has_error());
}

TEST_F(Exposure, OutlastsWhatIsForgotten) {
  service_ = make_service(10, 10 << 10);
  mark_client(eve_.key, 0);
  run(eve_, {"SET", "rate", "9"});
  read(ann_, "rate");
  run(ann_, {"SET", "lastseen", "now"});
  const Node bill = write(ann_, {"SET", "bill", "990"});
  while (service_->graph().graph().horizon() <= bill) run(bob_, {"SET", "x", "1"});
  EXPECT_EQ(label(last_), Label::kNotAffected);
  EXPECT_EQ(label(write(ann_, {"SET", "late", "1"})), Label::kExposed);
  read(bob_, "bill");
  EXPECT_EQ(label(write(bob_, {"SET", "copy", "990"})), Label::kExposed);
}

TEST_F(Exposure, ReadsBeyondWhatAWriteCanNameCount) {
  const std::vector<Bytes> keys = write_many();
  const Node unread = write(eve_, {"SET", "unread", "1"});
  look(bob_, keys);
  const Node at_once = write(bob_, {"SET", "sum", "3000"});
  User slow{Bytes(32, 's'), {}};
  for (std::size_t i = 1; i < keys.size(); ++i) read(slow, keys[i]);
  const Node one_by_one = write(slow, {"SET", "sum", "3000"});
  mark(MARK_HONEST_BAD, unread);
  EXPECT_EQ(overview().suspect(), 0U);
  mark(MARK_HONEST_BAD, 0);
  EXPECT_EQ(label(at_once), Label::kSuspect);
  EXPECT_EQ(label(one_by_one), Label::kSuspect);
}

TEST_F(Exposure, WhatWasReadBeforeAnAdoptionCountsAfterIt) {
  service_ = make_service(10'000);
  const std::vector<Bytes> keys = write_many();
  for (const std::vector<Bytes>& command : {keys, {"KEYS", "*"}}) {
    User before{Bytes(32, command[0][0]), {}, "before"};
    User after{before.key, {}, "after"};
    look(before, command);
    mark(MARK_HONEST_BAD, 0);
    repair();
    look(after, command);
    EXPECT_EQ(label(write(after, {"SET", "1", "1"})), Label::kNotAffected) << command[0];
    EXPECT_EQ(label(write(before, {"SET", "2", "1"})), Label::kSuspect) << command[0];
  }
}

TEST_F(Exposure, WhatChangesNothingIsNoWriter) {
  const Node bad = write(eve_, {"SET", "plan", "bad"});
  for (const std::vector<Bytes>& command :
       std::vector<std::vector<Bytes>>{{"SETNX", "plan", "x"},
                                       {"SET", "plan", "x", "NX"},
                                       {"SET", "plan", "x", "nx", "GET"},
                                       {"SET", "none", "x", "XX"},
                                       {"SET", "none", "x", "GET", "XX"},
                                       {"GETDEL", "none"},
                                       {"FLUSHALL", "now"},
                                       {"MSET", "plan", "x", "odd"}}) {
    run(ann_, command);
    EXPECT_EQ(service_->graph().updates(), 1U) << testing::PrintToString(command);
  }
  run(bob_, {"SET", "a", "x", "NX"});
  run(bob_, {"SET", "b", "x", "NX", "GET"});
  run(bob_, {"SET", "b", "y", "XX"});
  run(bob_, {"SET", "b", "z", "XX", "GET"});
  EXPECT_EQ(service_->graph().updates(), 5U);
  mark(MARK_HONEST_BAD, bad);
  EXPECT_EQ(label(write(ann_, {"SET", "it is taken", "1"})), Label::kSuspect);
}

TEST_F(Exposure, WhoDeletesLearnsThatItWasThere) {
  mark(MARK_HONEST_BAD, write(eve_, {"SET", "lock", "1"}));
  EXPECT_EQ(label(write(ann_, {"DEL", "lock"})), Label::kNotAffected);
  EXPECT_EQ(label(write(ann_, {"SET", "it was locked", "1"})), Label::kSuspect);
}

TEST_F(Exposure, WhoListsKeysRestsOnWhoMadeThemInTheAdoptedState) {
  const Node first = write(eve_, {"SET", "door", "1"});
  const Node second = write(ann_, {"SET", "door", "2"});
  mark(MARK_HONEST_BAD, first);
  repair();
  look(bob_, {"KEYS", "*"});
  const Node report = write(bob_, {"SET", "report", "there is a door"});
  EXPECT_EQ(label(report), Label::kNotAffected);
  mark(MARK_HONEST_BAD, second);
  EXPECT_EQ(label(report), Label::kSuspect);
}

TEST_F(Exposure, WhatAnAdoptionExecutesOnOtherWritersRestsOnThese) {
  run(bob_, {"SET", "a", "5"});
  const Node bad = write(eve_, {"SET", "a", "BAD"});
  mark(MARK_HONEST_BAD, bad);
  repair();
  const Node appended = write(ann_, {"APPEND", "a", "+1"});
  withdraw(MARK_HONEST_BAD, bad);
  repair();
  EXPECT_EQ(read(bob_, "a"), "BAD+1");
  const Node copy = write(bob_, {"SET", "copy", "BAD+1"});
  mark(MARK_HONEST_BAD, bad);
  EXPECT_EQ(label(appended), Label::kSuspect);
  EXPECT_EQ(label(copy), Label::kSuspect);
  repair();
  EXPECT_EQ(read(eve_, "a") + read(eve_, "copy"), "5nil");
}

TEST_F(Exposure, AlsoOnWritersThatAreForgotten) {
  service_ = make_service(10, 1 << 20);
  run(ann_, {"SET", "k", "5"});
  while (service_->graph().graph().horizon() == 0) run(bob_, {"SET", "x", "1"});
  const Node bad = write(eve_, {"SET", "k", "7"});
  const Node counted = write(bob_, {"INCR", "k"});
  mark(MARK_HONEST_BAD, bad);
  repair(VIEW_CLEAN_AND_SUSPECT);
  withdraw(MARK_HONEST_BAD, bad);
  EXPECT_EQ(label(counted), Label::kNotAffected);
  mark_client(ann_.key, 0);
  EXPECT_EQ(label(counted), Label::kSuspect);
}

// Its gate does not fit into the segment of 64 any more, and later it is the first that is held.
TEST_F(Exposure, AnUpdateThatReadsManyRestsOnTheSameAfterARestart) {
  service_ = make_service(10, 10 << 10);
  while (last_ < 126) {
    run(ann_, {"SET", std::to_string(service_->graph().updates()), "1"});
    if (last_ == 10) mark(MARK_HONEST_BAD, 10);
  }
  std::vector<Bytes> many = {"EXISTS"};
  for (int i = 10; i < 75; ++i) many.push_back(std::to_string(i));
  const Bytes request = Provenance().request(kv_request({many, {"SET", "sum", "1"}}), true);
  const Node sum = apply(bob_.key, request).written().update();
  ASSERT_EQ(sum, 129U);
  while (service_->graph().graph().horizon() < 128) run(ann_, {"SET", "x", "1"});
  SavedState saved;
  saved.save(*service_);
  service_ = make_service(10, 10 << 10);
  ASSERT_TRUE(saved.load_into(*service_));
  EXPECT_EQ(label(sum), Label::kSuspect);
}

// One server is asked all the time, and so makes its views early; one never; one is restarted.
class ExposureOfServers : public testing::TestWithParam<std::uint64_t> {
 protected:
  struct Server {
    std::unique_ptr<AuditedService> service;
    SavedState saved;
  };

  static std::unique_ptr<AuditedService> begin() {
    return make_service(60, GetParam() % 2 == 0 ? 1 << 30 : 24 << 10);
  }
  std::uint64_t below(std::uint64_t end) { return random_() % end; }

  Overview ask_first() {
    Request request;
    request.mutable_question()->set_overview(true);
    const Bytes answer = servers_[0].service->query_from(kOperator, request.SerializeAsString());
    return parse_response(answer)->answer().overview();
  }

  Order draw_order(const Overview& now) {
    Order order;
    const std::uint64_t what = below(8);
    if (what < 2 && now.regenerated_size() > 0) {
      order.mutable_adopt()->set_view(now.regenerated(0).view());
      order.mutable_adopt()->set_upto(now.regenerated(0).upto());
      order.mutable_adopt()->set_digest(now.regenerated(0).digest());
    } else if (what < 5) {
      order.set_regenerate(kViews[below(3)]);
    } else if (now.marks_size() > static_cast<int>(below(3))) {
      *order.mutable_withdraw() = now.marks(0);
    } else {
      const MarkKind kinds[] = {MARK_HONEST_BAD, MARK_HONEST_BAD, MARK_CLEARED, MARK_RESTARTED};
      order.mutable_mark()->set_kind(kinds[below(4)]);
      order.mutable_mark()->set_update(now.end() - below(std::min<Node>(now.end() + 1, 10)));
      order.mutable_mark()->set_client(client(below(4)));
      order.mutable_mark()->set_from(order.mark().update());
    }
    return order;
  }

  static Bytes client(std::uint64_t number) { return Bytes(32, static_cast<char>('a' + number)); }

  void step() {
    const Overview now = ask_first();
    Request request;
    const char* const verbs[] = {"SET", "APPEND", "SETNX", "DEL"};
    if (below(3) == 0) {
      *request.mutable_order() = draw_order(now);
    } else {
      request.set_service(kv_request({{verbs[below(4)], std::to_string(below(5)), "x"}}));
      if (below(8) == 0) request.add_any_of()->add_all_of()->set_records(true);
      const bool names_what_is_not = GetParam() % 4 == 3 && below(32) == 0;
      if (names_what_is_not) request.add_any_of()->add_all_of()->set_update(1 << 30);
      if (below(8) == 0) request.set_read_before(below(now.end() + 1));
      if (below(8) == 0) request.set_adoptions(below(20));
    }
    const Bytes author = request.has_order() ? kOperator : client(below(4));
    std::set<Bytes> results;
    for (Server& server : servers_) {
      results.insert(server.service->apply_from({author, "signed", author == kOperator},
                                                request.SerializeAsString()));
    }
    EXPECT_EQ(results.size(), 1U);
  }

  std::mt19937_64 random_{GetParam()};
  Server servers_[3] = {{begin(), SavedState()}, {begin(), SavedState()}, {begin(), SavedState()}};
};

TEST_P(ExposureOfServers, IsTheSameAtAll) {
  for (int checkpoint = 0; checkpoint < 40; ++checkpoint) {
    for (int i = 0; i < 15; ++i) step();
    for (Server& server : servers_) {
      server.saved.save(*server.service);
      ASSERT_TRUE(server.saved == servers_[0].saved) << checkpoint;
      ASSERT_EQ(server.service->account()->digest, servers_[0].service->account()->digest);
    }
    servers_[2].service = begin();
    ASSERT_TRUE(servers_[2].saved.load_into(*servers_[2].service));
  }
  EXPECT_GT(servers_[0].service->graph().adoptions(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ExposureOfServers, testing::Range<std::uint64_t>(1, 21));

}  // namespace
}  // namespace steward::audit
