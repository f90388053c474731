#include "server/replica/coming_updates.h"

#include <gtest/gtest.h>

#include <vector>

#include "server/replica/testing/verifier.h"
#include "server/state/testing/cold_forest.h"

namespace steward::replica {
namespace {

class PayloadList final : public BuiltInService {
 public:
  void predict_reads(BytesView payload, const Visit& /*visit*/) override {
    payloads.emplace_back(payload);
  }

  std::vector<Bytes> payloads;
};

Bytes update_with(const Bytes& payload) {
  wire::Update update;
  update.set_payload(payload);
  wire::SignedUpdate outer;
  outer.set_update(update.SerializeAsString());
  return outer.SerializeAsString();
}

std::vector<Bytes> payloads_in(const verify::Inbound& message) {
  PayloadList service;
  records::Forest forest;
  state::testing::open_cold(forest);
  state::Prefetcher prefetcher(&service, forest);
  prefetch_coming_updates(message, prefetcher);
  return service.payloads;
}

TEST(ComingUpdates, AreFoundInALocalProposal) {
  wire::LmEvent update;
  update.set_client_update(update_with("proposed"));
  wire::LmEvent other;
  other.set_refresh("no update");
  const auto batch = wire::make_batch({other.SerializeAsString(), update.SerializeAsString()});
  EXPECT_EQ(payloads_in(TestVerifier::proposal_of(batch)), std::vector<Bytes>{"proposed"});
}

TEST(ComingUpdates, AreFoundInTheProposalOfAnotherSiteUnlessItIsTooLarge) {
  const auto data = std::make_shared<wire::SiteData>();
  data->add_leaves()->set_attachment("malformed");
  const Bytes large(state::Prefetcher::kMostBytes, 'x');
  data->add_leaves()->set_attachment(wire::make_batch({update_with(large)})->encoded);
  data->add_leaves()->set_attachment(wire::make_batch({update_with("proposed")})->encoded);
  EXPECT_EQ(payloads_in(verify::SiteDataReceived{data}), std::vector<Bytes>{"proposed"});
}

TEST(ComingUpdates, AreFoundWhenTheyAreForwarded) {
  const verify::ForwardedUpdates forwarded{{{"client", 1, 1, update_with("forwarded")}}};
  EXPECT_EQ(payloads_in(forwarded), std::vector<Bytes>{"forwarded"});
}

}  // namespace
}  // namespace steward::replica
