// Operators can raise the budgets of work.

#include <cstdint>
#include <string>

#include "service/request/request_limits.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class WorkFactor : public GuardedStoreTest {
 protected:
  std::string set(std::uint32_t factor, const Bytes& client = "operator") {
    Request request;
    request.set_work_factor(factor);
    const Response response = send(client, request);
    return response.values().empty() ? "unknown" : in_brief(response.values(0));
  }
  std::string current() { return set(0, "gateway"); }
  bool succeeds(const Request& request) { return !send("gateway", request).values(0).has_error(); }
};

TEST_F(WorkFactor, OnlyAnOperatorSetsItWithinItsCeiling) {
  EXPECT_EQ(set(2, "gateway"), "NOPERM");
  EXPECT_EQ(set(kMaxWorkFactor + 1), "ERR");
  EXPECT_EQ(current(), "1");
  EXPECT_EQ(set(kMaxWorkFactor), "8");
}

TEST_F(WorkFactor, RaisesTheBudgetsOfCommandsScriptsAndTransactions) {
  for (int i = 0; i < 80; ++i) run("gateway", "RPUSH l " + Bytes(500'000, 'x'));
  Request transaction = request_of_lines(Lines(1000, "EVAL return_1 0"));
  transaction.set_atomic(true);
  const Request search = request_of_lines({"LPOS l " + Bytes(500'000, 'y')});
  for (Request request :
       {search, transaction, request_of_lines({"EVAL for_i=1,6e6_do_end 0"}),
        request_of_lines({"EVAL local_s=('x'):rep(1e6)_for_i=1,20_do_local_t=s..i_end 0"})}) {
    request.set_work_factor(kMaxWorkFactor);  // A client's own claim has no effect.
    set(1);
    EXPECT_FALSE(succeeds(request));
    set(kMaxWorkFactor);
    EXPECT_TRUE(succeeds(request));
  }
  EXPECT_TRUE(decoded_as<Response>(store_.query(search.SerializeAsString())).values(0).has_null());
}

TEST_F(WorkFactor, OutlastsRestartsAndAdoptionsAndComesWithASnapshot) {
  set(3);
  restart();
  EXPECT_EQ(current(), "3");
  KvStore regenerated = new_store();
  regenerated.continue_from(store_);
  EXPECT_EQ(regenerated.keys().work_factor(), 3U);
  const SavedState snapshot = saved_;
  set(1);
  restart();
  EXPECT_EQ(current(), "1");
  restore(snapshot);
  EXPECT_EQ(current(), "3");
}

TEST_F(WorkFactor, IsUnknownAtVersion8) {
  set(3);
  restart();
  store_ = new_store(Rules(8));
  EXPECT_EQ(set(2), "unknown");
  EXPECT_FALSE(saved_.load_into(store_));
}

}  // namespace
}  // namespace steward::kv
