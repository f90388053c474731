// When a chain file is replaced, and what that costs.
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "crypto/secret.h"
#include "process/chain_file.h"
#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::process {
namespace {

class CountingVerifier final : public crypto::SignatureVerifier {
 public:
  bool verify(BytesView key, BytesView message, BytesView signature) const override {
    ++count;
    return real_.verify(key, message, signature);
  }

  mutable int count = 0;

 private:
  crypto::Ed25519Verifier real_;
};

TEST(ChainSaving, VerifiesNoSignatureAndNeverShortensTheFile) {
  epochs::ChangingCluster cluster(1);
  const auto verifier = std::make_shared<CountingVerifier>();
  const auto keys = std::make_shared<crypto::KeyDirectory>(*cluster.now().keys);
  keys->signatures = verifier;
  const epochs::Chain first(cluster.now().config, keys);
  const auto one_longer = [&] {
    EXPECT_TRUE(cluster.bring_into_force(cluster.with_replaced({0, 0})));
    epochs::Chain chain = first;
    EXPECT_TRUE(chain.take_file(cluster.chain().to_file()));
    return chain;
  };
  const epochs::Chain shorter = one_longer();
  const epochs::Chain longer = one_longer();
  const std::string file = testing::TempDir() + to_hex(crypto::SecretBytes::random(8).view());

  verifier->count = 0;
  for (const epochs::Chain* chain : {&shorter, &longer, &longer, &shorter}) {
    EXPECT_TRUE(save_chain(file, *chain));
  }
  EXPECT_EQ(verifier->count, 0);
  epochs::Chain loaded = first;
  EXPECT_TRUE(extend_from_file(file, loaded));
  EXPECT_EQ(loaded.current().number, 2U);
  std::filesystem::remove(chain_path(file));
}

}  // namespace
}  // namespace steward::process
