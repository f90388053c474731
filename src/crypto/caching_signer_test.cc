#include "crypto/caching_signer.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <thread>

#include "crypto/ideal.h"

namespace steward::crypto {
namespace {

class CachedSignatures : public ::testing::Test {
 protected:
  void sign_numbers(std::size_t count) const {
    for (std::size_t i = 0; i < count; ++i) {
      ASSERT_EQ(signer_.sign(std::to_string(i)), key_->sign(std::to_string(i)));
    }
  }

  std::shared_ptr<const Signer> key_ = IdealAuthority(1).signer("server 0.0");
  CachingSigner signer_{key_};
};

TEST_F(CachedSignatures, AMessageIsSignedOnceForAllFollowers) {
  for (int follower = 0; follower < 15; ++follower) sign_numbers(64);
  EXPECT_EQ(signer_.computed(), 64U);
  EXPECT_EQ(signer_.public_key(), key_->public_key());
}

TEST_F(CachedSignatures, AFullCacheForgetsOnlyItsOldestSignature) {
  sign_numbers(CachingSigner::kCapacity + 1);
  EXPECT_EQ(signer_.sign("1"), key_->sign("1"));
  EXPECT_EQ(signer_.computed(), CachingSigner::kCapacity + 1);
  EXPECT_EQ(signer_.sign("0"), key_->sign("0"));
  EXPECT_EQ(signer_.computed(), CachingSigner::kCapacity + 2);
}

TEST_F(CachedSignatures, TwoThreadsGetTheRightSignatures) {
  const std::jthread other([this] { sign_numbers(2 * CachingSigner::kCapacity); });
  sign_numbers(2 * CachingSigner::kCapacity);
}

}  // namespace
}  // namespace steward::crypto
