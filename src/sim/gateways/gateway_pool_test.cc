#include "sim/gateways/gateway_pool.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/probe.h"
#include "sim/checks/job_ledger.h"
#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

std::uint64_t trace_with_gateways() {
  WorldOptions options;
  options.has_redis_writers = options.has_collection_users = options.has_message_users = true;
  options.workload.users = 1;
  options.workload.think = 1s;
  const auto world = World::make(test_cluster(1, 1, LocalProtocol::kSingle), options).value();
  world->start_clients();
  for (int outages = 0; outages < 5; ++outages) {
    world->run_for(10s);
    world->inject(Crash{{0, 0}});
    world->run_for(6s);
    world->heal();
  }
  world->stop_clients();
  EXPECT_TRUE(world->settle(60s));
  return world->trace_hash();
}

TEST(Gateways, ServeTheirUsersAcrossOutagesAndRepeatTheirTrace) {
  (void)take_probe_counts();
  EXPECT_EQ(trace_with_gateways(), trace_with_gateways());
  const ProbeCounts probes = take_probe_counts();
  for (const char* name :
       {"gateway packs the requests of several users", "gateway returns a popped element",
        "gateway waits for room in a socket", "Redis user times out",
        "write waits for an earlier change of subscriptions",
        "user publishes without awaiting its subscription", "waiters of a key pop together",
        "crew of workers gets its jobs", "Redis user repeats a pipeline",
        "gateway reads ahead of unread replies", "transaction of a Redis user meets a conflict"}) {
    EXPECT_GT(probes.at(name), 0U) << name;
  }
}

TEST(Gateways, OnlyAWriteTellsAClosedSocketFromAHalfClosedOne) {
  for (const bool closes : {false, true}) {
    EventQueue events;
    VirtualHost host(events, {}, Random(1));
    Bytes received;
    const Socket::Listener user{[&](BytesView bytes) { received += bytes; }, [] {},
                                [](BytesView) {}};
    const auto socket = std::make_shared<Socket>(events, host, Socket::Path{1ms, 2}, user);
    const auto stream = socket->gateway_end();
    closes ? socket->close() : socket->stop_sending();
    events.run_until(1s);
    EXPECT_TRUE(stream->has_hung_up());
    EXPECT_EQ(stream->write_some("abc").bytes, 2U);
    EXPECT_EQ(stream->write_some("c").outcome, gateway::Io::kWouldBlock);
    events.run_until(2s);
    EXPECT_EQ(stream->write_some("c").outcome, closes ? gateway::Io::kEnded : gateway::Io::kDone);
    EXPECT_EQ(received, closes ? "" : "ab");
  }
}

class JobLedgerTest : public testing::Test {
 protected:
  static kv::Request pop(std::uint64_t gateway, std::uint64_t time) {
    kv::Request request;
    request.add_commands()->add_args("BLPOP");
    request.set_sender(gateway);
    request.set_client_time_ms(time);
    return request;
  }

  static kv::Request return_of(const Bytes& job) {
    kv::Request request;
    request.add_commands()->add_args(job);
    request.set_returns_elements(true);
    return request;
  }

  std::vector<std::string> found_;
  JobLedger ledger_{[this](const std::string& what) { found_.push_back(what); }};
};

TEST_F(JobLedgerTest, NoticesDuplicatesAndLossesWithoutACrash) {
  ledger_.popped("a", pop(1, 1));
  ledger_.popped("b", pop(2, 1));
  ledger_.returned("b");
  ledger_.popped("b", pop(2, 2));
  ledger_.written("b");
  ledger_.gateway_stopped(2);
  EXPECT_TRUE(found_.empty());
  ledger_.returned("b");
  ledger_.popped("c", pop(2, 3));
  EXPECT_EQ(found_, (std::vector<std::string>{"jobs: a return duplicates b",
                                              "jobs: a gateway has lost c without a crash"}));
}

TEST_F(JobLedgerTest, APopExcusesOnlyItsOwnJob) {
  ledger_.excuse_for(pop(1, 1))();
  ledger_.excuse_for(pop(1, 2))();
  ledger_.popped("a", pop(1, 2));
  ledger_.popped("b", pop(1, 3));
  ledger_.check_losses(1);
  EXPECT_EQ(found_, std::vector<std::string>{"jobs: a gateway has lost b without a crash"});
}

TEST_F(JobLedgerTest, AReturnThatWasExecutedExcusesNothing) {
  ledger_.popped("a", pop(1, 1));
  ledger_.excuse_for(return_of("a"))();
  ledger_.popped("b", pop(1, 2));
  const JobLedger::Excuse excuse = ledger_.excuse_for(return_of("b"));
  ledger_.returned("b");
  ledger_.popped("b", pop(1, 3));
  excuse();
  ledger_.check_losses(1);
  EXPECT_EQ(found_, std::vector<std::string>{"jobs: a gateway has lost b without a crash"});
}

}  // namespace
}  // namespace steward::sim
