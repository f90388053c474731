// For tests: vouches for messages without checking them.
#pragma once

#include <memory>
#include <utility>

#include "server/verify/inbound.h"

namespace steward {

struct TestVerifier {
  static wire::Verified<verify::ClientInbound> pass(verify::CheckedUpdate update) {
    return {std::move(update), wire::Voucher{}};
  }
  static verify::LocalAgreement proposal_of(wire::BatchPtr batch) {
    const agreement::Message message{0, {}, std::move(batch), {}};
    return {{std::make_shared<const agreement::Message>(message), wire::Voucher{}}, {}};
  }
};

}  // namespace steward
