#include "server/runtime/operator_requests.h"

#include <gtest/gtest.h>

#include "server/state/testing/memory_store.h"

namespace steward::runtime {
namespace {

class OperatorRequestsTest : public ::testing::Test {
 protected:
  ClusterConfig config_;
  crypto::KeyDirectory directory_;
  state::testing::Notebook service_;
  OperatorRequests requests_{config_, directory_, &service_, ""};
};

TEST_F(OperatorRequestsTest, TakesACutOnlyFromAnOperatorOfAnEmulatedNetwork) {
  wire::ClientMessage request;
  request.mutable_cut_request();
  config_.topology.shape = false;
  EXPECT_FALSE(requests_.handles(request));
  config_.topology.shape = true;
  EXPECT_TRUE(requests_.handles(request));
  directory_.operators = {"operator"};
  EXPECT_TRUE(requests_.check_sender("operator", request).ok());
  EXPECT_FALSE(requests_.check_sender("client", request).ok());
}

}  // namespace
}  // namespace steward::runtime
