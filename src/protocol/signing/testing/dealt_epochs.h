// A fixture for the parts of a key renewal: the epochs of a site of four servers with BLS keys.
#pragma once

#include <gtest/gtest.h>

#include <set>
#include <utility>
#include <vector>

#include "crypto/bls.h"
#include "crypto/secret.h"
#include "protocol/signing/share_epochs.h"

namespace steward::site::renewing {

class DealtEpochsTest : public ::testing::Test {
 protected:
  static crypto::SecretBytes entropy() { return crypto::SecretBytes::random(32); }

  crypto::Deal filled(crypto::Deal blank) const {
    blank.deal = dealt_.key->make_deal(blank, entropy().view());
    return blank;
  }
  crypto::Offer offer_of(ServerIndex server) const {
    return dealt_.key->make_offer(dealt_.shares[server], 1, entropy().view()).offer;
  }
  // Servers 0 and 1 deal, and server 0 offers new keys.
  void renew(std::set<ServerIndex> done) {
    const crypto::ShareEpoch next = epochs_.next_epoch();
    const std::vector<crypto::Deal> deals = {filled({0, epochs_.context(next), {}}),
                                             filled({1, epochs_.context(next), {}})};
    ShareEpochs::Change change;
    change.steps = {{next, deals[0]}, {next, deals[1]}};
    change.key = epochs_.renewable()->renewed(next, deals);
    change.offers[0] = offer_of(0);
    change.done = std::move(done);
    epochs_.advance(std::move(change), rules_);
  }

  const Quorums site_{4, 1, true};
  const Rules rules_ = Rules::newest();
  const crypto::BlsKeyDeal dealt_ = crypto::deal_bls(3, 4).value();
  ShareEpochs epochs_{dealt_.key, site_, {"cluster", 0}, 0};
};

}  // namespace steward::site::renewing
