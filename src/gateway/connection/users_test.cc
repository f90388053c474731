#include "gateway/connection/users.h"

#include <gtest/gtest.h>

#include "gateway/connection/connection.h"
#include "gateway/testing/idle_host.h"
#include "service/audit/testing/audited_service_case.h"

namespace steward::gateway {
namespace {

using accountability::Label;

// Eve has written `rate`, and is marked.
class GatewayUsers : public audit::AuditedServiceTest {
 protected:
  GatewayUsers() {
    shared_.accountability = true;
    run(eve_, {"SET", "rate", "9"});
    mark(audit::MARK_HONEST_BAD, last_);
  }

  Bytes answer(const Connection::Request& request) {
    if (!request.update) return service_->query(request.payload);
    return apply(Bytes(32, 'g'), request.payload).SerializeAsString();
  }
  // The label of the last update then.
  Label say(Connection& connection, BytesView lines) {
    connection.receive(lines);
    do {
      if (const auto request = connection.advance()) connection.complete(answer(*request));
    } while (connection.has_backlog());
    return label(service_->graph().graph().end() - 1);
  }
  BytesView user_of(accountability::Node update) const {
    return service_->graph().user_of(update).substr(audit::kClientKeyBytes);
  }

  Shared shared_{idle_host()};
  Connection one_{shared_, "a", "b"};
  Connection other_{shared_, "c", "d"};
};

TEST_F(GatewayUsers, APoolReadsOnOneConnectionAndWritesOnAnother) {
  say(one_, "GET rate\n");
  EXPECT_EQ(say(other_, "SET lastseen now\n"), Label::kSuspect);
  EXPECT_EQ(say(other_, "SET bill 990\n"), Label::kExposed);
  EXPECT_EQ(say(one_, "SET own 1\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, AReturnedElementDependsOnItsPop) {
  run(eve_, {"RPUSH", "jobs", "x"});
  mark(audit::MARK_HONEST_BAD, last_);
  one_.receive("CLIENT SETNAME worker\nBLPOP jobs 0\n");
  one_.complete(answer(one_.advance().value()));
  const Connection::Request pop = one_.advance().value();
  const PoppedElements popped = PoppedElements::in(answer(pop), pop.pop.value()).value();
  EXPECT_EQ(say(other_, "DEL jobs\n"), Label::kNotAffected);
  EXPECT_TRUE(popped.check_result(answer({true, popped.next_request(), {}})).ok());
  EXPECT_EQ(say(other_, "PING\n"), Label::kSuspect);
  EXPECT_EQ(user_of(service_->graph().graph().end() - 1), "worker");
}

TEST_F(GatewayUsers, ABlockingPopDependsOnThePush) {
  run(eve_, {"RPUSH", "jobs", "x"});
  mark(audit::MARK_HONEST_BAD, last_);
  say(one_, "BLPOP jobs 0\n");  // This only reads whether the key exists.
  EXPECT_EQ(say(one_, ""), Label::kSuspect);
}

TEST_F(GatewayUsers, RequestsOfAGatewayThatHasNotSeenTheStartAreSentAgainAndTracked) {
  shared_.accountability = false;
  one_.receive("CLIENT SETNAME ann\nGET rate\nMULTI\nINCR bill\nEXEC\nCLIENT SETNAME bob\n");
  do {
    if (const auto request = one_.advance()) {
      one_.complete(service_->apply_from({Bytes(32, 'g'), "signed"}, request->payload));
    }
  } while (one_.has_backlog());
  EXPECT_EQ(one_.output(), "+OK\r\n$1\r\n9\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n+OK\r\n");
  ASSERT_EQ(service_->graph().graph().end(), 2U);
  EXPECT_EQ(user_of(1), "ann");
  EXPECT_EQ(label(1), Label::kSuspect);
}

TEST_F(GatewayUsers, OnlyALoginGivesTheNameOfAUserWithARule) {
  kv::RuleSet rules;
  rules.add_users()->set_name("ann");
  *rules.mutable_users(0)->mutable_rule() = kv::open_rule();
  shared_.permissions.table = kv::RuleTable(rules);
  const auto author = [](Connection& connection, BytesView lines) {
    connection.receive(lines);
    return kv::decoded_as<audit::Request>(connection.advance().value().payload).user();
  };
  EXPECT_EQ(author(one_, "AUTH ann any\nCLIENT SETNAME bob\nSET a 1\n"), "ann");
  EXPECT_EQ(author(other_, "CLIENT SETNAME ann\nSET a 1\n"), "");
}

TEST_F(GatewayUsers, AMessageCountsAsAReadOfItsSource) {
  const Bytes source =
      service_->query(audit::Provenance().request(audit::kv_request({{"GET", "rate"}}), false));
  EXPECT_EQ(say(other_, "SET before 1\n"), Label::kNotAffected);
  one_.subscriber().on_message(
      1, std::make_shared<const Push>("*0\r\n", shared_.subscribers.queued_bytes, source));
  ASSERT_TRUE(one_.push());
  EXPECT_EQ(say(other_, "SET after 1\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, AWriteAfterGetanyNeedsOneCleanAlternative) {
  say(other_, "SET second 9\n");
  const accountability::Node second = service_->graph().graph().end() - 1;
  say(one_, "GET other\nGETANY rate second\nGET other\n");
  EXPECT_EQ(say(other_, "SET bill 990\n"), Label::kNotAffected);
  EXPECT_EQ(say(one_, "GETANY rate second\nSET total 990\n"), Label::kNotAffected);
  EXPECT_EQ(say(one_, "SET later 1\n"), Label::kNotAffected);
  mark(audit::MARK_HONEST_BAD, second);
  EXPECT_EQ(label(second + 1), Label::kSuspect);
  EXPECT_EQ(label(second + 2), Label::kSuspect);
}

TEST_F(GatewayUsers, NoOtherReadIsAnAlternative) {
  say(other_, "CLIENT SETNAME writer\nSET second 9\n");
  say(other_, "SET gone 9\n");
  say(other_, "DEL gone\n");
  for (const char* reads : {"GETANY rate missing gone\n", "GETANY rate second\nGET rate\n",
                            "MULTI\nGETANY rate second\nGET rate\nEXEC\n", "MGET rate second\n"}) {
    say(one_, reads);
    EXPECT_EQ(say(one_, "SET bill 990\n"), Label::kSuspect) << reads;
  }
}

TEST_F(GatewayUsers, GetanyReadsTheDeletionOfAMissingKey) {
  say(other_, "CLIENT SETNAME writer\nSET first 9\n");
  say(other_, "SET second 9\n");
  say(other_, "SET gone 9\n");
  say(other_, "DEL gone\n");
  mark(audit::MARK_HONEST_BAD, service_->graph().graph().end() - 1);
  say(one_, "GETANY first second missing\n");
  EXPECT_EQ(say(one_, "SET bill 990\n"), Label::kNotAffected);
  say(one_, "GETANY first second gone\n");
  EXPECT_EQ(say(one_, "SET bill 990\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, AlternativesThatDoNotFitAreAllNeeded) {
  say(other_, "CLIENT SETNAME writer\n");
  std::string reads;
  for (int i = 0; i < 7; ++i) {
    say(other_, "SET k" + std::to_string(i) + " 9\n");
    if (i < 6) reads += "GETANY rate k" + std::to_string(i) + "\n";
  }
  EXPECT_EQ(say(one_, reads + "SET bill 990\n"), Label::kNotAffected);
  EXPECT_EQ(say(one_, reads + "GETANY rate k6\nSET bill 990\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, AreToldApartByNameAndOutliveTheirConnections) {
  {
    Connection gone(shared_, "e", "f");
    say(gone, "CLIENT SETNAME lea\nGET rate\nRESET\n");
  }
  EXPECT_EQ(say(one_, "SET a 1\n"), Label::kNotAffected);
  EXPECT_EQ(say(one_, "CLIENT SETNAME tom\nSET a 1\n"), Label::kNotAffected);
  EXPECT_EQ(say(other_, "HELLO 3 SETNAME lea\nSET a 1\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, WhatIsReadWhileAWriteIsUnderWayIsForTheNext) {
  other_.receive("SET a 1\n");
  const auto request = other_.advance();
  say(one_, "GET rate\n");
  other_.complete(answer(*request));
  EXPECT_EQ(say(other_, "SET b 1\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, UnnamedOnesAreApartIfTheOperatorSaysSo) {
  shared_.users.unnamed_apart = true;
  say(one_, "GET rate\n");
  EXPECT_EQ(say(one_, "SET lastseen now\n"), Label::kSuspect);
  EXPECT_EQ(say(other_, "SET a 1\n"), Label::kNotAffected);
  say(one_, "SET b 1\nRESET\n");
  EXPECT_EQ(say(one_, "SET bill 990\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, ANameThatIsTooLongIsStillShared) {
  shared_.users.unnamed_apart = true;
  const std::string name = "CLIENT SETNAME " + std::string(70, 'n') + "\n";
  say(one_, name + "GET rate\n");
  EXPECT_EQ(say(other_, name + "SET bill 990\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, EachNameOfATransactionHasSeenWhatItRead) {
  say(one_, "MULTI\nGET q\nCLIENT SETNAME lea\nGET rate\nEXEC\n");
  EXPECT_EQ(say(other_, "CLIENT SETNAME lea\nSET bill 990\n"), Label::kSuspect);
}

TEST_F(GatewayUsers, AWriteIsOfTheNameThatItWasGivenUnder) {
  say(one_, "CLIENT SETNAME eve\nSET bad 1\nCLIENT SETNAME accounting\nSET good 1\n");
  say(one_, "SET a 1\nHELLO 2 SETNAME eve\n");
  say(one_, "MULTI\nSET bad 2\nCLIENT SETNAME accounting\nEXEC\n");
  say(one_, "MULTI\nGET a\nCLIENT SETNAME eve\nSET bad 3\nEXEC\n");
  const BytesView expected[] = {"eve", "accounting", "accounting", "eve", "eve"};
  for (std::size_t i = 0; i < std::size(expected); ++i) EXPECT_EQ(user_of(i + 1), expected[i]) << i;
}

TEST_F(GatewayUsers, TooManyNamesLoseNoRead) {
  say(one_, "CLIENT SETNAME a\nGET rate\n");
  for (int i = 0; i < 3000; ++i) say(one_, "CLIENT SETNAME u" + std::to_string(i) + "\nGET rate\n");
  EXPECT_GT(shared_.users.dropped, 0U);
  EXPECT_EQ(say(other_, "SET x 1\n"), Label::kNotAffected);
  EXPECT_EQ(say(other_, "CLIENT SETNAME a\nSET x 1\n"), Label::kSuspect);
}

}  // namespace
}  // namespace steward::gateway
